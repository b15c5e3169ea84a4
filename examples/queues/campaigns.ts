/** A key for each newsletter, which starts a job for each address. */
import {
  actor,
  type ActorDefinition,
  type JobAttempt,
  type JobQueue,
  jobQueue,
  type KeyedStorage,
  Refusal,
} from "../../src/mod.ts";

/**
 * Sends one email, with the attempt's `signal` and `idempotencyKey`. It calls `refuse()` if the
 * provider rejects the address permanently.
 */
export type SendMail = (campaign: string, to: string, attempt: JobAttempt) => Promise<void>;

export interface Campaign {
  launch(addresses: string[]): void;
  startJobs(batch: string[]): void;
  pending(): number;
}

export const createMailQueue = (storage: KeyedStorage): JobQueue =>
  jobQueue({
    name: "mail",
    storage,
    rate: { max: 1, per: 120 },
    concurrency: 500, // twice the 250 attempts that can begin within one timeout
    retryAfterPauses: "queue",
  });

/** The keys must have the name "campaign", under which `launch()` sends to its own key. */
export const createCampaign = (
  mail: JobQueue,
  sendMail: SendMail,
): ActorDefinition<string, Campaign> =>
  actor(async (ctx, id: string) => {
    const progress = await ctx.state({ total: 0, finished: 0 });
    const outcomes = ctx.entries<"sent" | "rejected">("outcomes");

    const delivery = ctx.job("delivery", {
      queue: mail,
      concurrency: Infinity, // the emails are independent
      run: (to: string, attempt) => sendMail(id, to, attempt),
      done: (_result, to) => finish(to, "sent"),
      failed(error, to) {
        if (!(error instanceof Refusal)) throw error; // keeps the job for an operator
        finish(to, "rejected");
      },
      timeout: 30_000,
    });

    function finish(to: string, outcome: "sent" | "rejected"): void {
      outcomes.set(to, outcome);
      progress.value = { ...progress.value, finished: progress.value.finished + 1 };
    }

    return {
      launch(addresses: string[]) {
        if (progress.value.total > 0) return; // makes launch() safe to repeat
        const unique = [...new Set(addresses)];
        progress.value = { total: unique.length, finished: 0 };
        const { send } = ctx.registry.via<Campaign>(`campaign/${id}`);
        for (let at = 0; at < unique.length; at += 100) send.startJobs(unique.slice(at, at + 100));
      },
      startJobs: (batch: string[]) => batch.forEach((to) => delivery.start(to)),
      pending: () => progress.value.total - progress.value.finished,
    };
  });

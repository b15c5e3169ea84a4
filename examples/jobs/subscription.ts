/** A key that charges a customer every 30 days. */
import { actor, type ActorDefinition, type JobAttempt, Refusal } from "../../src/mod.ts";

export type Charge = (
  payment: { order: string; amount: number },
  attempt: JobAttempt,
) => Promise<void>;

export interface Subscription {
  subscribe(): void;
  cancel(): Promise<string>;
  /** Returns the outcome of each charge, by the start of its period. */
  invoices(): Promise<[number, string][]>;
}

const PERIOD_MS = 30 * 24 * 3_600_000;

export const createSubscription = (charge: Charge): ActorDefinition<string, Subscription> =>
  actor(async (ctx, customer: string) => {
    const state = await ctx.state({ isActive: false, isScheduled: false, dueAt: 0 });
    const invoices = ctx.entries<string, number>("invoices");

    const renewal = ctx.job("renewal", {
      run: (period: number, attempt) =>
        charge({ order: `${customer}-${period}`, amount: 10 }, attempt),
      done: (_result, period) => finish(period, "paid"),
      failed: (error, period) => finish(period, error instanceof Refusal ? "declined" : "unknown"),
    });

    function finish(period: number, outcome: string): void {
      invoices.set(period, outcome); // even if the customer cancelled during the charge
      state.value = { ...state.value, isScheduled: false, dueAt: period + PERIOD_MS };
      if (state.value.isActive) schedule();
    }

    function schedule(): void {
      const now = ctx.clock.wall();
      const period = Math.ceil(Math.max(state.value.dueAt, now));
      renewal.start(period, { id: "next", delay: period - now });
      state.value = { ...state.value, isScheduled: true };
    }

    return {
      subscribe() {
        state.value = { ...state.value, isActive: true };
        if (!state.value.isScheduled) schedule();
      },
      async cancel() {
        state.value = { ...state.value, isActive: false };
        if (await renewal.cancel("next")) state.value = { ...state.value, isScheduled: false };
        return state.value.isScheduled ? "cancelled after the current charge" : "cancelled";
      },
      invoices: () => invoices.list(),
    };
  });

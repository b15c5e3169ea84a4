/** A key that sends a login code within a minute, or not at all. */
import { actor, type ActorDefinition, type JobQueue } from "../../src/mod.ts";

export type SendCode = (code: string, signal: AbortSignal) => unknown;

export interface Login {
  sendCode(code: string): void;
  status(): string;
}

export const createLogin = (sms: JobQueue, send: SendCode): ActorDefinition<string, Login> =>
  actor(async (ctx) => {
    const status = await ctx.state("new");
    const message = ctx.job("message", {
      queue: sms,
      concurrency: Infinity,
      run: (code: string, { signal }) => send(code, signal),
      done: () => status.value = "sent",
      failed: () => status.value = "failed",
    });
    ctx.onAlarm(async () => {
      if (await message.cancel("code", { abort: true })) status.value = "expired";
    });
    return {
      sendCode(code: string) {
        status.value = "sending";
        status.alarm = ctx.clock.wall() + 60_000;
        message.start(code, { id: "code" });
      },
      status: () => status.value,
    };
  });

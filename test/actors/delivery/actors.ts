// The actors of the random delivery tests. They record their work in shared memory, which survives
// a kill on real and simulated threads.

import { actor } from "../../../src/actor.ts";

/** Each message has its own method, so that a dead letter identifies it. */
export const METHODS = Array.from({ length: 40 }, (_, number) => `m${number}`);

/** The first integer is the length of the log. A damaged buffer is logged as -1. */
export const createLog = () => new Int32Array(new SharedArrayBuffer(4 * (1 + 2 * METHODS.length)));

export const readLog = (log) => [...log.subarray(1, 1 + log[0])];

export const receiver = actor(async (ctx, { log, initMs, cleanupMs }) => {
  if (initMs > 0) await ctx.sleep(initMs);
  if (cleanupMs > 0) {
    ctx.onTerminate(() => new Promise((resolve) => ctx.clock.setTimeout(resolve, cleanupMs)));
  }
  const handle = (number) => async ({ ms, end }, buffer) => {
    const isIntact = buffer === undefined || new Uint8Array(buffer)[0] === number;
    log[1 + Atomics.add(log, 0, 1)] = isIntact ? number : -1;
    if (ms > 0) await ctx.sleep(ms);
    if (end === "throw") throw new Error("a bad message");
    if (end === "stop") ctx.stop();
  };
  return { ping() {}, ...Object.fromEntries(METHODS.map((name, i) => [name, handle(i)])) };
});

export function sendAll(registry, ref, name, messages): void {
  for (const { number, kind, via, ms, end, hasBuffer } of messages) {
    const buffer = hasBuffer ? Uint8Array.of(number).buffer : undefined;
    const target = (via === "name" ? registry.via(name) : ref)
      .with({ timeout: 60_000, background: true, ...(buffer && { transfer: [buffer] }) });
    target[kind][METHODS[number]]({ ms, end }, buffer)?.catch(() => {});
  }
}

export const sender = actor((ctx) => ({
  send: (ref, name, messages) => sendAll(ctx.registry, ref, name, messages),
  // This ask follows the sender's earlier calls by name.
  finish: (name) =>
    ctx.registry.via(name).with({ timeout: 60_000 }).ask.ping().then(() => true, () => false),
}));

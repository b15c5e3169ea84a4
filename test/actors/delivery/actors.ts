// The actors of the random delivery tests. They record their work in shared memory, which survives
// a kill on real and simulated threads.

import { AsyncLocalStorage } from "node:async_hooks";
import process from "node:process";
import { actor } from "../../../src/actor.ts";

/** Each message has its own method, so that a dead letter identifies it. */
export const METHODS = Array.from({ length: 40 }, (_, number) => `m${number}`);

/** Holds the number of the message while it is sent. */
const sending = new AsyncLocalStorage();

/** What the log has in place of a number if a message has arrived damaged. */
export const DAMAGE = { arguments: -1, context: -2 };

/** The first integer is the length of the log. */
export const createLog = () => new Int32Array(new SharedArrayBuffer(4 * (1 + 2 * METHODS.length)));

export const readLog = (log) => [...log.subarray(1, 1 + log[0])];

export const receiver = actor(startReceiver);

export async function startReceiver(ctx, { log, initMs, cleanupMs }) {
  if (initMs > 0) await ctx.sleep(initMs);
  if (cleanupMs > 0) {
    ctx.onTerminate(() => new Promise((resolve) => ctx.clock.setTimeout(resolve, cleanupMs)));
  }
  const handle = (number) => async ({ ms, end, stamp, thread, ref }, buffer) => {
    const isIntact = stamp === number &&
      (buffer === undefined || new Uint8Array(buffer)[0] === number) &&
      (ref === undefined || typeof ref.with === "function");
    // A message that has crossed a thread has an empty context.
    const context = sending.getStore() ?? (thread === ctx.self.node ? "none" : number);
    const damage = !isIntact ? DAMAGE.arguments : context !== number ? DAMAGE.context : undefined;
    log[1 + Atomics.add(log, 0, 1)] = damage ?? number;
    if (ms > 0) await ctx.sleep(ms);
    if (end === "throw") throw new Error("a bad message");
    if (end === "stop") ctx.stop();
  };
  return { ping() {}, ...Object.fromEntries(METHODS.map((name, i) => [name, handle(i)])) };
}

/** @param thread the sender's thread, if the messages stay in it whenever their receiver runs there */
export function sendAll(registry, ref, name, messages, thread?): void {
  // Each call must have copied this object before the next one changes it.
  const header = { thread, ref: undefined };
  for (const { number, kind, via, ms, end, hasBuffer, hasRef } of messages) {
    const buffer = hasBuffer ? Uint8Array.of(number).buffer : undefined;
    const target = (via === "name" ? registry.via(name) : ref)
      .with({ timeout: 60_000, background: true, ...(buffer && { transfer: [buffer] }) });
    Object.assign(header, { ms, end, stamp: number, ref: hasRef ? ref : undefined });
    sending.run(number, () => target[kind][METHODS[number]](header, buffer)?.catch(() => {}));
  }
}

/** Sends messages, and then ends its own thread. */
export const job = actor((ctx) => ({
  async run(ref, name, messages, { knowsOwner, waitMs, end }) {
    if (knowsOwner) await ctx.registry.via(name).ask.ping().catch(() => {});
    sendAll(ctx.registry, ref, name, messages);
    if (waitMs > 0) await ctx.sleep(waitMs);
    if (end === "exit") process.exit(1);
    if (end === "throw") throw new Error("the job has failed");
    ctx.stop();
  },
}));

export const sender = actor((ctx) => ({
  send: (ref, name, messages) => sendAll(ctx.registry, ref, name, messages),
  // This ask follows the sender's earlier calls by name.
  finish: (name) =>
    ctx.registry.via(name).with({ timeout: 60_000 }).ask.ping().then(() => true, () => false),
}));

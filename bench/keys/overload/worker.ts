import { actor, type ActorDefinition } from "../../../src/actor.ts";

const NEVER_NOTIFIED = new Int32Array(new SharedArrayBuffer(4));

/** Blocks its thread as a computation does, but for a time that other programs cannot prolong. */
const worker: ActorDefinition<void, { work(ms: number): void }> = actor(() => ({
  work: (ms: number) => void Atomics.wait(NEVER_NOTIFIED, 0, 0, ms),
}));

export default worker;

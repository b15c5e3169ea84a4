import assert from "node:assert/strict";
import { it } from "node:test";
import { Worker } from "node:worker_threads";
import { afterNextPoll } from "../../../../src/actors/runtime/threads/event_loop.ts";
import { fixture } from "../support.ts";

/** A loop that keeps others waiting does so for some thirty rounds, or a hundred. */
const SOON = 8;

/** Goes round until `done`; gives how many rounds that took. */
async function roundsUntil(done: () => boolean): Promise<number> {
  let rounds = 0;
  while (!done()) {
    await new Promise<void>((resolve) => afterNextPoll(resolve));
    rounds++;
  }
  return rounds;
}

it("a spinning event loop promptly receives messages from another thread", async () => {
  const said = new Int32Array(new SharedArrayBuffer(4));
  const worker = new Worker(fixture("answers_and_tells.ts"), { workerData: said.buffer });
  let heard = 0;
  worker.on("message", () => heard++);
  const rounds: number[] = [];
  for (let asked = 1; asked <= 20; asked++) {
    worker.postMessage(asked);
    let since = 0;
    await roundsUntil(() => since++ === SOON);
    Atomics.wait(said, 0, asked - 1, 30_000);
    rounds.push(await roundsUntil(() => heard === asked));
  }
  await worker.terminate();
  assert.ok(Math.max(...rounds) <= SOON, rounds.join(" "));
});

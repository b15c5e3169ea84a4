import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Congestion } from "../../../src/keys/overload/congestion.ts";

const SAMPLE_MS = 100;

/** A queue of 20 items that serves one item in each sample, so a new item waits for 2 seconds. */
class Queue {
  size = 20;
  now = 0;
  readonly congestion: Congestion;
  #served = 0;

  constructor(minWaitMs = 0) {
    this.congestion = new Congestion(() => [this.size, this.#served], minWaitMs, 0);
  }

  /** Returns false if the queue has recovered. */
  sample(served = 1): boolean {
    this.now += SAMPLE_MS;
    this.#served += served;
    return this.congestion.sample(this.now);
  }

  timeOut(samples: number, served = 1): this {
    for (let n = 0; n < samples; n++) {
      this.congestion.recordTimeout();
      this.sample(served);
    }
    return this;
  }

  /** Returns the time until `isDone` holds before a sample, or Infinity after a minute. */
  measure(isDone: () => boolean): number {
    const from = this.now;
    for (; this.now - from < 60_000; this.sample()) if (isDone()) return this.now - from;
    return Infinity;
  }

  admits(timeout: number): boolean {
    return !this.congestion.sheds("entry", timeout);
  }
}

const overload = (): Queue => new Queue().timeOut(3);

describe("Congestion", () => {
  const BEGINNINGS: [string, () => Queue, boolean][] = [
    ["sheds after three samples with timeouts and progress", overload, false],
    ["admits after two such samples", () => new Queue().timeOut(2), true],
    ["admits after timeouts without progress", () => new Queue().timeOut(10, 0), true],
    ["admits if the queue is too short to be the cause", () => new Queue(2_001).timeOut(10), true],
  ];
  for (const [title, create, isAdmitted] of BEGINNINGS) {
    it(title, () => assert.equal(create().admits(1_000), isAdmitted));
  }

  const LIMITS = [
    ["entry", 9_999, true],
    ["entry", 10_001, false],
    ["entry", Infinity, false],
    ["exit", 1_099, true],
    ["exit", 1_101, false],
  ] as const;
  for (const [at, leftMs, isShed] of LIMITS) {
    it(`${isShed ? "sheds" : "keeps"} a call with ${leftMs} ms left at the ${at}`, () => {
      assert.equal(overload().congestion.sheds(at, leftMs), isShed);
    });
  }

  const TRIALS: [string, (queue: Queue) => unknown, number][] = [
    ["begins a trial four timeouts after the last timeout", () => {}, 12_000],
    [
      "does not take a shed call that could finish for an overload",
      ({ congestion }) => congestion.sheds("exit", 101),
      12_000,
    ],
    [
      "takes a shed call that could not finish for an overload",
      ({ congestion }) => congestion.sheds("exit", 99),
      Infinity,
    ],
    [
      "does not postpone the trial for an early patient call",
      (queue) => queue.now < 1_000 && queue.admits(9_000),
      12_000,
    ],
    [
      "postpones the trial while patient calls keep exceeding the limit",
      (queue) => queue.now % 1_000 === 0 && queue.admits(9_000),
      36_000,
    ],
  ];
  for (const [title, beforeSample, trialMs] of TRIALS) {
    it(title, () => {
      const queue = overload();
      const isInTrial = (): boolean => {
        beforeSample(queue);
        return queue.admits(3_000);
      };
      assert.equal(queue.measure(isInTrial), trialMs);
    });
  }

  it("recovers after a trial that finds no overload", () => {
    const queue = overload();
    do queue.admits(3_000); while (queue.sample() && queue.now < 60_000);
    assert.equal(queue.now, 300 + 24_000);
  });

  it("returns to the strict limit if the wait grows in a trial", () => {
    const queue = overload();
    queue.measure(() => queue.admits(3_000));
    queue.size = 30;
    // The measured wait needs four samples to grow by a fifth.
    for (let n = 0; n < 4; n++) {
      assert.equal(queue.admits(3_000), false);
      queue.sample();
    }
    queue.size = 20;
    assert.equal(queue.measure(() => queue.admits(3_000)), 12_000);
  });

  it("recovers after five seconds in which no call exceeds the limit", () => {
    const queue = overload();
    do queue.admits(10_001); while (queue.sample() && queue.now < 60_000);
    assert.equal(queue.now, 300 + 5_000);
  });
});

// Tests how long a download waits for one holder, and what it remembers about failures.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { HolderHealth } from "../../../../../src/p2p/sharing/download/holder_health.ts";
import {
  BadChunkError,
  BadManifestError,
  BadMessageError,
} from "../../../../../src/p2p/sharing/errors.ts";
import { createTime, errorWith, never } from "./support.ts";

function createHealth(options: object = {}, hasAlternative = false) {
  const time = createTime();
  const { signal } = new AbortController();
  const wakes: number[] = [];
  const health = new HolderHealth("a", {
    options: { clock: time.clock, random: { next: () => 0 }, ...options },
    signal,
    membersExcept: () => [{ id: "b", lacks: new Set(hasAlternative ? [] : [0]) }],
    wake: () => wakes.push(time.clock.now()),
  } as never);
  const request = (send: () => Promise<unknown>, usualMs?: number) =>
    health.request("chunk 1", signal, send, usualMs);
  return { ...time, health, wakes, request };
}

/** Returns a function that resolves with `values` in turn, and then with false. */
function replies(...values: unknown[]) {
  return () => Promise.resolve(values.shift() ?? false);
}

describe("a request without a reply", () => {
  for (
    const [title, ms, usualMs, options, hasAlternative] of [
      ["the speed is unknown", 15_000, undefined, {}],
      ["the holder was fast", 3_000, 10, {}],
      ["the holder needed a second for a chunk", 8_000, 1_000, {}],
      ["the holder was very slow", 60_000, 50_000, {}],
      ["the options say so", 100, undefined, { stall: { firstMs: 100 } }],
      ["it was queued, and then in transit", 33_000, 10, { askQueued: replies(true, "sending") }],
      ["one of two holders had a backlog", 18_000, 10, { askQueued: replies("working") }, true],
      ["the only holder was working", 33_000, 10, { isServing: replies(true, true) }],
      ["a working holder can be replaced", 3_000, 10, { isServing: replies(true) }, true],
    ] as const
  ) {
    it(`fails after ${ms} ms if ${title}`, async () => {
      const { clock, request, pass } = createHealth(options, hasAlternative);
      await pass(5);
      await assert.rejects(clock.run(request(never, usualMs)), {
        message: `a did not send chunk 1 within ${ms} ms`,
      });
    });
  }

  it("is reported as overdue unless it is queued", async () => {
    const log: string[] = [];
    const [queued, serving] = [replies(true), replies(true)];
    const { clock, request } = createHealth({
      askQueued: () => (log.push("queue"), queued()),
      isServing: () => (log.push("probe"), serving()),
      onOverdue: () => log.push("overdue"),
    });
    await assert.rejects(clock.run(request(never)));
    assert.deepEqual(log, ["queue", "queue", "overdue", "probe", "queue", "overdue", "probe"]);
  });

  it("may be replaced after its timeout, unlike a later request", async () => {
    const { health, request, pass, after } = createHealth({ isServing: () => true });
    void request(() => after(5_000), 10);
    await pass(2_999);
    assert.equal(health.isReplaceable(0), false);
    await pass(2);
    assert.deepEqual([health.isReplaceable(0), health.isReplaceable(1)], [true, false]);
  });
});

describe("a question to a holder", () => {
  it("shows which requests are queued, and is shared and spaced out", async () => {
    let questions = 0;
    const askQueued = () => (questions++, after(40, true));
    const { health, clock, after, wakes } = createHealth({ askQueued });
    assert.deepEqual([health.nextCheckAt <= 0, health.isQueued(0)], [true, false]);
    const signs = Promise.all([health.checkQueue(), health.checkQueue()]);
    assert.deepEqual([health.isChecking, health.nextCheckAt], [true, Infinity]);
    assert.deepEqual([await clock.run(signs), questions], [["queued", "queued"], 1]);
    assert.deepEqual([health.isChecking, health.nextCheckAt, wakes], [false, 290, [40]]);
    assert.deepEqual([health.isReplaceable(0), health.isReplaceable(1)], [true, false]);
  });

  it("shows no queue for a reply in transit, or for an error", async () => {
    for (const [reply, sign] of [["sending", "sending"], [new Error("down"), "none"]] as const) {
      const askQueued = () => reply === "sending" ? Promise.resolve(reply) : Promise.reject(reply);
      const { health, clock } = createHealth({ askQueued });
      assert.deepEqual([await clock.run(health.checkQueue()), health.isQueued(0)], [sign, false]);
    }
  });

  it("measures the shortest round trip", async () => {
    const { health, clock, after } = createHealth();
    for (const ms of [50, 30, 90]) await clock.run(health.query(() => after(ms)));
    assert.equal(health.roundTripMs, 30);
  });

  it("makes the requests of a silent holder replaceable until any reply arrives", async () => {
    for (const reply of ["question", "chunk"]) {
      let onSilence = () => {};
      const onSubstitute = (_id, _others, replace) => (onSilence = replace, null);
      const { health, clock, after, request, wakes } = createHealth({ onSubstitute });
      const asked = health.query(() => reply === "question" ? after(10) : never());
      onSilence();
      assert.deepEqual([health.isReplaceable(0), wakes], [true, [0]]);
      await clock.run(reply === "question" ? asked : request(() => after(10)));
      assert.equal(health.isReplaceable(0), false);
    }
  });
});

describe("a holder that fails", () => {
  it("may return after a growing delay, but not after three failures without a chunk", async () => {
    const { health, pass } = createHealth();
    for (const delay of [1_000, 2_000, 1_000, 2_000]) {
      assert.equal(health.recordFailure(new Error("down"), true), "drop");
      await pass(delay - 1);
      assert.equal(health.isUsable, false);
      await pass(1);
      assert.equal(health.isUsable, true);
      if (delay === 2_000) health.recordChunk();
    }
    for (let i = 0; i < 3; i++) health.recordFailure(new Error("down"), true);
    await pass(60_000);
    assert.equal(health.isUsable, false);
  });

  it("is banned only for invalid data", async () => {
    const badMessage = new BadMessageError("have", 1, "a string");
    for (
      const [error, isForChunk, isBanned] of [
        [new BadChunkError("a", 1, "wrong hash"), true, true],
        [new BadManifestError("wrong hash"), false, true],
        [badMessage, false, true],
        [badMessage, true, false],
        [new Error("down"), false, false],
      ] as const
    ) {
      const { health, pass } = createHealth();
      health.recordFailure(error, isForChunk);
      await pass(1_000);
      assert.deepEqual([health.isBanned, health.isUsable], [isBanned, !isBanned], error.message);
    }
  });

  for (const code of ["too_many", "mailbox_full", "busy", "EMFILE", "ENFILE", "EAGAIN", "EBUSY"]) {
    it(`is paused for ${code}`, () => {
      const { health } = createHealth();
      assert.equal(health.recordFailure(errorWith(code), true), "wait");
      assert.equal(health.isPaused, true);
    });
  }

  it("is paused for a random time, so that its downloaders do not return together", () => {
    const { health } = createHealth({ random: { next: () => 0.5 } });
    health.recordFailure(errorWith("busy"), true);
    assert.equal(health.pausedUntil, 87.5);
  });

  it("is paused twice as long each time, and is dropped after six pauses", async () => {
    const { health, clock, pass } = createHealth();
    const pause = async () => {
      const since = clock.now();
      const verdict = health.recordFailure(errorWith("busy"), true);
      await pass(10_000);
      assert.equal(health.isPaused, false);
      return verdict === "wait" ? health.pausedUntil - since : verdict;
    };
    await pause();
    health.recordChunk();
    for (const ms of [100, 200, 400, 800, 1_600, 3_200, "drop", 100]) {
      assert.equal(await pause(), ms);
    }
  });
});

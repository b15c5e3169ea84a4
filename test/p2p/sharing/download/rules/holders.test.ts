// Tests how a download finds its holders, and what it knows about their chunks.
import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { describe, it } from "node:test";
import type { Swarm } from "../../../../../src/p2p/sharing/download/swarm.ts";
import { BadChunkError } from "../../../../../src/p2p/sharing/errors.ts";
import { MAX_NO_CHUNK_REPLIES } from "../../../../../src/p2p/sharing/limits.ts";
import { createSwarm, createTime, errorWith, never } from "./support.ts";

const NO_CHUNK = errorWith("no_chunk");

function idsOf(swarm: Swarm): string {
  return swarm.members().map(({ id }) => id).join("");
}

function lackingOf({ lacking }: Swarm): number[] | undefined {
  return lacking && [...lacking];
}

/** Starts a download of three chunks. `lists` has the chunk list of each holder. Default: `all`. */
async function startSwarm(holders: string, lists: Record<string, unknown> = {}, more = {}) {
  const asked: string[] = [];
  const askHave = (id: string) => (asked.push(id), Promise.resolve(lists[id] ?? "all"));
  const world = createSwarm(holders, { askHave, ...more });
  world.swarm.begin(3, 10);
  await world.pass(0);
  return { ...world, takeAsked: () => asked.splice(0).join("") };
}

describe("the holders of a download", () => {
  it("join once, in random order, and not after the end", () => {
    const { swarm } = createSwarm("abca", { random: { below: () => 0 } as never });
    assert.deepEqual([swarm.add("a"), swarm.add("d"), idsOf(swarm)], [false, true, "bcad"]);
    swarm.end();
    assert.deepEqual([swarm.add("e"), idsOf(swarm), swarm.seen], [false, "", 4]);
  });

  it("leave no timer, listener or request after the end", async () => {
    const { signal } = new AbortController();
    const { swarm, timers } = await startSwarm("ab", { a: never() }, { signal, askQueued: never });
    const member = swarm.get("b")!;
    void member.health.checkQueue();
    swarm.failed(member, 0, errorWith("busy"));
    swarm.end();
    assert.deepEqual([timers.size, getEventListeners(signal, "abort")], [0, []]);
    assert.match(member.signal.reason.message, /the download has ended/);
  });

  it("wake the download when one joins or is dropped, and when the download is aborted", async () => {
    const controller = new AbortController();
    const { swarm, clock } = createSwarm("", { signal: controller.signal });
    const drop = () => swarm.failed(swarm.get("a")!, 0, new Error("down"));
    for (const cause of [() => swarm.add("a"), drop, () => controller.abort()]) {
      const dueAt = clock.now() + 10;
      clock.setTimeout(cause, 10);
      await clock.run(swarm.wait());
      assert.equal(clock.now(), dueAt);
    }
  });

  it("are dropped once with their chunk list, and may return later", async () => {
    const lost: unknown[][] = [];
    const onHolderLost = (...args: unknown[]) => lost.push(args);
    const { swarm, pass } = await startSwarm("abc", { a: "0-1" }, { onHolderLost });
    const [a, b] = swarm.members();
    const [stalled, invalid] = [errorWith("stalled"), new BadChunkError("b", 0, "wrong hash")];
    for (const error of [stalled, stalled]) swarm.failed(a!, 0, error);
    swarm.failed(b!, 0, invalid);
    assert.deepEqual(lost, [["a", stalled, false], ["b", invalid, true]]);
    assert.deepEqual(
      [a!.signal.reason, swarm.lastLoss, swarm.counts.stalled],
      [stalled, invalid, 1],
    );
    assert.deepEqual([swarm.lacking, swarm.add("a")], [undefined, false]);
    await pass(1_000);
    assert.deepEqual([swarm.add("a"), swarm.add("b")], [true, false]);
  });

  it("are probed with the others, and are not awaited if another has every chunk", async () => {
    for (const [list, probes] of [["all", 0], ["0", 1]] as const) {
      const [others, probed]: string[][] = [[], []];
      const { swarm, clock } = await startSwarm(
        "abc",
        { b: list, c: "0" },
        {
          onSubstitute: (id, listOthers) => void (id === "a" && others!.push(...listOthers())),
          isServing: (id: string) => void probed!.push(id),
        },
      );
      const { health, signal } = swarm.get("a")!;
      await assert.rejects(clock.run(health.request("chunk 0", signal, never, 1)));
      assert.deepEqual([others, probed!.length], [["b", "c"], probes]);
    }
  });
});

describe("the chunk lists of a download", () => {
  it("come from five holders, and are polled only while they are incomplete", async () => {
    const lists = { a: "0", b: "0-1" };
    const { swarm, takeAsked, pass } = await startSwarm("abcde", lists);
    assert.deepEqual([takeAsked(), lackingOf(swarm)], ["abcde", [0, 1, 2]]);
    // A further holder is assumed to be downloading too.
    swarm.add("f");
    assert.deepEqual([takeAsked(), lackingOf(swarm)], ["", [1, 2, 3]]);
    Object.assign(lists, { a: "all", b: "all" });
    await pass(501);
    assert.deepEqual([takeAsked(), swarm.lacking], ["abf", undefined]);
    swarm.add("g");
    await pass(501);
    assert.deepEqual([takeAsked(), swarm.lacking], ["", undefined]);
  });

  it("are polled from five random holders at a time, without a second open question", async () => {
    const lists = { a: never(), b: "0", c: "0", d: "0", e: "0", f: "0", g: "0", h: "0" };
    const random = { below: () => 0 };
    const { swarm, takeAsked, pass } = await startSwarm("ba", lists, { random });
    for (const id of "cdefgh") swarm.add(id);
    await pass(1);
    assert.deepEqual([takeAsked(), swarm.get("a")!.roundTripMs], ["abcde", Infinity]);
    swarm.failed(swarm.get("a")!, 0, NO_CHUNK);
    await pass(500);
    assert.equal(takeAsked(), "cdefg");
  });

  it("cost a holder its place if they are invalid or never arrive", async () => {
    const lost: string[] = [];
    const onHolderLost = (_id, error, isBanned) => lost.push(`${isBanned}: ${error.message}`);
    const lists = { a: "0-9", b: never(), c: Promise.reject(NO_CHUNK) };
    const { pass } = await startSwarm("abc", lists, { onHolderLost });
    await pass(15_001);
    assert.match(
      lost.sort().join("\n"),
      /^false: b did not send its chunk list.*\nfalse: no_chunk\ntrue: have/,
    );
  });

  it("can be known without a message, and then only five holders are timed", async () => {
    const timed: string[] = [];
    const missing = { a: [1], b: [1, 2] };
    const { swarm, pass } = createSwarm("abcde", {
      listMissing: (id) => missing[id] ?? [],
      askQueued: (id) => Promise.resolve(void timed.push(id)),
    });
    await pass(501);
    swarm.begin(3, 10);
    swarm.add("f");
    assert.deepEqual([lackingOf(swarm), timed.join("")], [[0, 2, 1], "abcde"]);
    assert.equal(swarm.reloadChunkLists(), false);
    missing.b = [2];
    assert.equal(swarm.reloadChunkLists(), true);
    missing.b = [];
    await pass(500);
    assert.deepEqual(lackingOf(swarm), [0, 1, 0]);
  });
});

describe("a refused chunk", () => {
  it("counts as returned if the holder has listed it, until that holder is idle", async () => {
    const { swarm, takeAsked, pass } = await startSwarm("ab", { b: "0" });
    const [a, b] = swarm.members();
    takeAsked();
    for (const member of [a, a, b]) swarm.failed(member!, 1, NO_CHUNK);
    assert.deepEqual([swarm.counts.returned, lackingOf(swarm), takeAsked()], [1, [0, 2, 1], ""]);
    a!.inFlight = 1;
    await pass(501);
    assert.deepEqual([lackingOf(swarm), takeAsked()], [[0, 2, 1], "b"]);
    a!.inFlight = 0;
    await pass(500);
    assert.deepEqual([lackingOf(swarm), a!.returned.size], [[0, 1, 1], 0]);
  });

  it("may be requested again when the holder lists it again", async () => {
    const { swarm, pass } = await startSwarm("a", { a: "0-1" });
    Object.assign(swarm.get("a")!, { inFlight: 1 });
    swarm.failed(swarm.get("a")!, 1, NO_CHUNK);
    await pass(501);
    assert.deepEqual(lackingOf(swarm), [0, 0, 1]);
  });

  it("makes the download ask a holder that it had assumed to be complete", async () => {
    const { swarm, takeAsked, pass } = await startSwarm("abcdef", { f: "0" });
    for (let i = 0; i < MAX_NO_CHUNK_REPLIES; i++) swarm.failed(swarm.get("f")!, 1, NO_CHUNK);
    await pass(1);
    assert.deepEqual([takeAsked(), lackingOf(swarm), swarm.counts.returned], ["f", [0, 1, 1], 0]);
  });

  it("drops a holder only if it keeps refusing while no chunk arrives", async () => {
    for (const [options, extra] of [[{}, 0], [{ listMissing: () => [] }, 3]] as const) {
      const { swarm } = await startSwarm("ab", {}, options);
      const [a, b] = swarm.members();
      const refuse = (count: number) => {
        for (let i = 0; i < count; i++) swarm.failed(a!, 0, NO_CHUNK);
        return idsOf(swarm);
      };
      refuse(1);
      for (const bytes of [10, 5]) swarm.recordChunk(b!, bytes);
      assert.deepEqual([refuse(MAX_NO_CHUNK_REPLIES + extra - 1), refuse(1)], ["ab", "b"]);
      assert.deepEqual([...swarm.from], [["b", 15]]);
    }
  });
});

describe("the search for holders", () => {
  /** Returns the time at which a download without a usable source gives up. */
  async function timeToGiveUp({ swarm, clock }: ReturnType<typeof createSwarm>): Promise<number> {
    while (clock.now() < 60_000 && swarm.seekHolders()) await clock.run(swarm.wait());
    return clock.now();
  }

  for (
    const [title, holders, moreHolders, ms] of [
      ["no more holders are expected", "", undefined, 0],
      ["the tracker names no holder", "", () => Promise.resolve([]), 4_500],
      ["a holder may still gain chunks", "a", undefined, 9_500],
      ["the tracker names a new holder", "", () => Promise.resolve(["a"]), 10_000],
    ] as const
  ) {
    it(`ends after ${ms} ms if ${title}`, async () => {
      assert.equal(await timeToGiveUp(createSwarm(holders, { moreHolders })), ms);
    });
  }

  it("waits longer for a holder that may restart than for a banned holder", async () => {
    for (const [named, ms] of [["a", 4_500], ["ab", 9_500]] as const) {
      const world = createSwarm("ab", { moreHolders: () => Promise.resolve([...named]) });
      const [a, b] = world.swarm.members();
      world.swarm.failed(a!, 0, new BadChunkError("a", 0, "wrong hash"));
      for (let i = 0; i < 2; i++) b!.health.recordFailure(new Error("down"), true);
      world.swarm.failed(b!, 0, new Error("down"));
      assert.equal(await timeToGiveUp(world), ms);
    }
  });

  it("starts again after a holder has gained chunks, or after a request", async () => {
    const lists = { a: "0" };
    const world = await startSwarm("ab", lists);
    world.clock.setTimeout(() => lists.a = "0-1", 4_900);
    assert.equal(await timeToGiveUp(world), 15_000);
    world.takeAsked();
    await world.pass(1_000);
    assert.equal(world.takeAsked(), "");
    world.swarm.poll.endSearch();
    assert.equal(await timeToGiveUp(world), 25_500);
  });

  it("does not begin while a holder is paused", async () => {
    const world = createSwarm("ab");
    world.swarm.failed(world.swarm.get("a")!, 0, errorWith("busy"));
    assert.equal(await timeToGiveUp(world), 9_600);
  });

  it("ends although the chunk lists of two holders always overlap", async () => {
    const time = createTime();
    const world = createSwarm("a", { askHave: () => time.after(700, "0") }, time);
    world.swarm.begin(3, 10);
    time.clock.setTimeout(() => world.swarm.add("b"), 500);
    assert.ok(await timeToGiveUp(world) < 30_000);
  });

  it("waits for a chunk list that takes longer than the search", async () => {
    const time = createTime();
    const world = createSwarm("a", { askHave: () => time.after(14_000, "0") }, time);
    world.swarm.begin(3, 10);
    assert.equal(await timeToGiveUp(world), 14_000);
  });

  it("ends at once if the chunk lists are known, and no holder has a missing chunk", async () => {
    const world = createSwarm("a", { listMissing: () => [1] });
    world.swarm.begin(3, 10);
    assert.equal(await timeToGiveUp(world), 0);
  });

  it("asks twice as many holders for their chunks each time", async () => {
    const { swarm, takeAsked, pass } = await startSwarm("abcdefghijkl");
    swarm.seekHolders();
    for (const count of [5, 10, 12]) {
      await pass(499);
      assert.equal(takeAsked().length, count);
    }
  });

  it("reports the error of a failed lookup", async () => {
    const error = new Error("no tracker");
    const world = createSwarm("", { moreHolders: () => Promise.reject(error) });
    assert.deepEqual([await timeToGiveUp(world), world.swarm.lastLoss], [0, error]);
  });

  it("continues during a download, with one lookup at a time", async () => {
    const time = createTime();
    const lookups: number[] = [];
    const currentHolders = () => (lookups.push(time.clock.now()), time.after(700, ["b"]));
    const { swarm, pass } = createSwarm("a", { currentHolders }, time);
    await pass(1_600);
    assert.deepEqual([lookups, idsOf(swarm)], [[500, 1_500], "ab"]);
  });

  it("ignores a lookup that ends after the download has continued", async () => {
    const time = createTime();
    const world = createSwarm("", { moreHolders: () => time.after(100) }, time);
    world.swarm.seekHolders();
    world.swarm.poll.endSearch();
    await world.pass(200);
    assert.equal(await timeToGiveUp(world), 300);
  });
});

describe("the speed of a holder", () => {
  it("is smoothed, and is lowered by a request that lost to another holder", async () => {
    const { swarm, pass } = createSwarm("a");
    const member = swarm.get("a")!;
    assert.equal(member.window, 1);
    swarm.begin(9, 1_000);
    assert.deepEqual(swarm.progress(), [
      { holder: "a", bytes: 0, rate: 0, inFlight: 0, secondsLeft: undefined },
    ]);
    member.recordWithdrawal(70);
    assert.equal(member.msPerChunk, 70);
    await pass(80);
    for (const ms of [40, 80]) member.recordChunk(1_000, ms, 0);
    member.recordWithdrawal(20);
    member.inFlight = 3;
    assert.deepEqual([member.msPerChunk, member.bestMs], [50, 40]);
    const [{ bytes, rate, secondsLeft }] = swarm.progress();
    assert.deepEqual([bytes, secondsLeft, rate > 0], [2_000, 3_000 / rate, true]);
  });

  it("opens a window of three round trips, unless the holder is busy", async () => {
    const time = createTime();
    const { swarm, pass } = createSwarm("a", { askQueued: () => time.after(100) }, time);
    const member = swarm.get("a")!;
    swarm.begin(9, 1e9);
    member.recordChunk(1, 80, 0);
    assert.equal(member.roundTripMs, undefined);
    member.recordChunk(1, 81, 0);
    assert.equal(member.roundTripMs, Infinity);
    await pass(101);
    for (const ms of [200, 200, 200]) member.recordChunk(1, ms, 1);
    assert.deepEqual([member.roundTripMs, member.window], [100, 6]);
    member.recordChunk(1, 50, 1);
    assert.deepEqual([member.window, member.health.isChecking], [15, false]);
    swarm.failed(member, 0, errorWith("busy"));
    assert.equal(member.window, 0);
  });

  it("forgives its failures with each chunk", () => {
    const { swarm } = createSwarm("a");
    const { health } = swarm.get("a")!;
    for (let i = 0; i < 6; i++) {
      health.recordFailure(errorWith("busy"), true);
      health.pausedUntil = -Infinity;
    }
    swarm.get("a")!.recordChunk(1, 1, 0);
    assert.equal(health.recordFailure(errorWith("busy"), true), "wait");
  });
});

// Tests when the scheduler requests which chunk, with scripted holders.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { onAbort } from "../../../../../src/actors/cell/lifetime.ts";
import { rotateRandomly, schedule } from "../../../../../src/p2p/sharing/download/scheduler.ts";
import { createSwarm, createTime, never } from "./support.ts";

const CHUNK_BYTES = 10;

/**
 * Starts a download of `count` chunks. `speeds` has the milliseconds that each holder needs for a
 * reply. `requests` lists each request with its time, such as `a0@10` for chunk 0 at the holder `a`.
 */
function start(count: number, speeds: Record<string, number>, more = {}, chunks = {}) {
  const time = createTime();
  const { clock, after } = time;
  const requests: string[] = [];
  const cancelled: string[] = [];
  const saved: number[] = [];
  const buffers = new Set<ArrayBuffer>();
  const { swarm } = createSwarm(Object.keys(speeds).join(""), more, time);
  const done = schedule(
    {
      count,
      maxBytes: CHUNK_BYTES,
      wanted: [...Array(count).keys()],
      bytesOf: () => CHUNK_BYTES,
      isMissing: (index) => !saved.includes(index),
      fetch(holder, index, buffer, signal) {
        requests.push(`${holder}${index}@${clock.now()}`);
        buffers.add(buffer);
        onAbort(signal, () => cancelled.push(`${holder}${index}: ${signal.reason.message}`));
        return speeds[holder] === Infinity ? never() : after(speeds[holder]!, buffer);
      },
      verify: (_holder, index, buffer) => ({
        buffer,
        save: () => Promise.resolve(void saved.push(index)),
      }),
      ...chunks,
    },
    swarm,
  );
  return {
    ...time,
    swarm,
    requests,
    cancelled,
    saved,
    buffers,
    done,
    finish: () => clock.run(done),
  };
}

describe("the scheduler", () => {
  it("keeps the requests within the buffer size, and reuses the buffers", async () => {
    const { finish, requests, buffers, swarm, timers } = start(
      5,
      { a: 10, b: 10 },
      { bufferBytes: 30 },
    );
    const [a] = swarm.members();
    assert.equal(await finish(), true);
    assert.deepEqual(requests, ["a0@0", "b1@0", "a2@0", "a3@10", "b4@10"]);
    assert.deepEqual([buffers.size, [...swarm.from], timers.size], [3, [["a", 30], ["b", 20]], 0]);
    assert.deepEqual([a!.msPerChunk, a!.inFlight], [10, 0]);
  });

  it("does not reuse a buffer of another size", async () => {
    const { finish, buffers } = start(
      3,
      { a: 10 },
      { window: 1 },
      {
        verify: () => ({ buffer: new ArrayBuffer(1), save: () => Promise.resolve() }),
        isMissing: () => false,
      },
    );
    await finish();
    assert.deepEqual([...buffers].map(({ byteLength }) => byteLength), [10, 10, 10]);
  });

  it("opens more requests beside late ones, up to four times its limit", async () => {
    const speeds = Object.fromEntries([..."abcdefghij"].map((id) => [id, Infinity]));
    const { requests, swarm, pass } = start(20, speeds, { bufferBytes: 20 });
    const counts: number[] = [];
    for (let i = 0; i < 5; i++) {
      await pass(i === 0 ? 999 : 1_000);
      counts.push(requests.length);
    }
    assert.deepEqual(counts, [2, 4, 6, 8, 8]);
    swarm.end();
  });

  it("judges a stalled holder by its own speed, and requests its chunk elsewhere", async () => {
    const speeds = { a: 500 };
    const { finish, pass, requests, cancelled, swarm, clock } = start(2, speeds, {
      window: 1,
      moreHolders: () => Promise.resolve(["a"]),
    });
    speeds.a = Infinity;
    await pass(4_600);
    assert.deepEqual(cancelled, ["a1: a did not send chunk 1 within 4000 ms"]);
    speeds.a = 0;
    await finish();
    assert.deepEqual([requests, swarm.counts.stalled], [["a0@0", "a1@500", "a1@5500"], 1]);
    assert.equal(clock.now(), 5_500);
  });

  it("ends with the first error of a write, after the other writes", async () => {
    const writes: number[] = [];
    const { finish, after, cancelled } = start(
      3,
      { a: 10, b: 10, c: Infinity },
      {},
      {
        verify: (_holder, index, buffer) => ({
          buffer,
          async save() {
            await after(10 * (index + 1));
            writes.push(index);
            throw new Error(`write ${index} failed`);
          },
        }),
      },
    );
    await assert.rejects(finish(), /write 0 failed/);
    assert.deepEqual([writes, cancelled], [[0, 1], ["c2: the download has ended"]]);
  });

  it("ends when its signal is aborted or a step fails", async () => {
    const controller = new AbortController();
    const aborted = start(1, { a: 100 }, { signal: controller.signal });
    controller.abort(new Error("cancelled"));
    await assert.rejects(aborted.finish(), /cancelled/);
    const onStep = () => assert.fail("no space");
    await assert.rejects(start(1, { a: 100 }, {}, { onStep }).finish(), /no space/);
  });

  it("does not search for holders while it waits for a reply", async () => {
    let searches = 0;
    const moreHolders = () => Promise.resolve(void searches++);
    assert.deepEqual(
      [await start(1, { a: 12_000 }, { moreHolders }).finish(), searches],
      [true, 0],
    );
  });

  it("gives up if no holder is left", async () => {
    const fetch = () => Promise.reject(new Error("down"));
    assert.equal(await start(1, { a: 0 }, {}, { fetch }).finish(), false);
  });

  it("searches for the full time again after each request", async () => {
    const missing = [0, 1];
    const moreHolders = () => Promise.resolve(["a"]);
    const { finish, clock } = start(2, { a: 10 }, { listMissing: () => missing, moreHolders });
    for (const ms of [9_000, 18_000]) clock.setTimeout(() => missing.pop(), ms);
    assert.equal(await finish(), true);
  });
});

describe("a duplicate request", () => {
  it("replaces one slow request at the end, and further ones only when they have stalled", async () => {
    const speeds = { a: 5_000, b: 5_000, c: 10 };
    const { finish, requests, cancelled, saved, swarm, timers } = start(3, speeds, { window: 1 });
    const [a] = swarm.members();
    await finish();
    assert.deepEqual(requests, ["a0@0", "b1@0", "c2@0", "c0@50", "c1@1000"]);
    assert.deepEqual(cancelled, ["a0", "b1"].map((each) => `${each}: another holder was faster`));
    assert.deepEqual([saved, a!.msPerChunk, timers.size], [[2, 0, 1], 60, 0]);
    assert.deepEqual(swarm.counts, { returned: 0, duplicated: 2, stalled: 0, wasted: 2 });
  });

  it("may replace one slow request for each hundred chunks", async () => {
    const wanted = [0, 1, 2];
    const { finish, requests } = start(
      200,
      { a: 5_000, b: 5_000, c: 10 },
      { window: 1 },
      { wanted },
    );
    await finish();
    assert.deepEqual(requests.slice(3), ["c0@50", "c1@60"]);
  });

  it("replaces any number of queued requests, and wastes only its first guess", async () => {
    const askQueued = () => Promise.resolve(true);
    const speeds = { a: 5_000, b: 5_000, c: 5_000, d: 10 };
    const { finish, clock, swarm } = start(4, speeds, { window: 1, askQueued });
    await finish();
    assert.deepEqual([clock.now() < 200, swarm.counts.wasted], [true, 1]);
  });

  it("waits for a reply in transit, and asks about it four times a second", async () => {
    const asked: number[] = [];
    const askQueued = (id: string) => {
      if (id === "b") asked.push(clock.now());
      return Promise.resolve("sending");
    };
    const { finish, clock } = start(3, { a: 5_000, b: 700, c: 10 }, { window: 1, askQueued });
    await finish();
    assert.deepEqual(asked.slice(0, 3), [60, 310, 560]);
  });

  it("goes to an idle holder before the end only if the first request has stalled", async () => {
    // No holder has chunk 2 at first.
    const missing = [2];
    const { finish, pass, requests } = start(
      3,
      { a: 2_000, b: 10 },
      { listMissing: () => missing, moreHolders: () => Promise.resolve(["a", "b"]) },
    );
    await pass(1_100);
    assert.deepEqual(requests, ["a0@0", "b1@0", "b0@1000"]);
    missing.pop();
    assert.equal(await finish(), true);
  });

  it("is not saved if both replies arrive together", async () => {
    const { finish, saved, requests } = start(1, { a: 1_050, b: 50 });
    await finish();
    assert.deepEqual([requests, saved], [["a0@0", "b0@1000"], [0]]);
  });

  it("does not return to a holder that already has the request", async () => {
    const askQueued = () => Promise.resolve(true);
    const { finish, requests } = start(1, { a: 900, b: 900, c: 900 }, { askQueued });
    await finish();
    assert.deepEqual(requests.map((request) => request[0]), ["a", "b", "c"]);
  });

  it("makes a failure of the first request harmless", async () => {
    const { finish, pass, requests, swarm } = start(1, { a: Infinity, b: 40 });
    await pass(1_010);
    swarm.failed(swarm.get("a")!, 0, new Error("down"));
    await finish();
    assert.deepEqual(requests, ["a0@0", "b0@1000"]);
  });
});

describe("the download limit", () => {
  it("delays each request once, and ends its wait with the download", async () => {
    const signals: AbortSignal[] = [];
    const throttle = (bytes: number, signal: AbortSignal) => {
      signals.push(signal);
      return Promise.resolve().then(() => download.after(bytes * 70));
    };
    const download = start(3, { a: 10 }, { throttle });
    await download.finish();
    assert.deepEqual(download.requests, ["a0@700", "a1@1400", "a2@2100"]);
    assert.deepEqual(signals.map(({ aborted }) => aborted), [true, true, true]);
  });
});

describe("a download in a crowd", () => {
  const listMissing = (id: string) => id === "b" ? [0, 1, 2, 3, 4, 5] : [];

  it("continues at a random position twice a second, unlike a download from full holders", async () => {
    const orderWith = async (options: object) => {
      const { finish, saved } = start(6, { a: 200 }, { window: 1, ...options });
      await finish();
      return saved.join("");
    };
    assert.equal(await orderWith({}), "012345");
    assert.equal(await orderWith({ holders: ["a", "b"], listMissing }), "012534");
  });

  it("divides the chunks that it has not requested", async () => {
    const split = (index: number) => index === 0 ? [4, 5] : [index];
    const { finish, saved } = start(
      6,
      { a: 10, b: 10 },
      { listMissing },
      { wanted: [0, 1], split },
    );
    await finish();
    assert.deepEqual(saved, [4, 5, 1]);
  });

  it("needs no random number for a single chunk", () => {
    const random = { below: () => 1 } as never;
    assert.deepEqual(
      [rotateRandomly([7], undefined as never), rotateRandomly([7, 8], random)],
      [[7], [8, 7]],
    );
  });
});

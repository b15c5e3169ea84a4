import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { UploadQueue } from "../../../../src/p2p/sharing/mod.ts";
import { wait } from "../download_world.ts";
import { virtualClock } from "../virtual_clock.ts";

const signal = new AbortController().signal;

describe("UploadQueue", () => {
  it("serves a peer with few requests promptly while another peer has many", async () => {
    const clock = virtualClock();
    const desk = new UploadQueue(clock, { uploads: 1 });
    const order: string[] = [];
    const ask = (asker: string): Promise<void> =>
      desk.serve(asker, 2 ** 20, signal, async () => {
        await wait(clock, 1);
        order.push(asker);
      });
    const much = Array.from({ length: 60 }, () => ask("greedy"));
    await clock.run(ask("modest"));
    assert.ok(order.length <= 10, `${order.length} were served before`);
    await clock.run(Promise.all(much).then(() => {}));
    assert.equal(order.length, 61);
  });

  it("does not keep an upload slot for a peer whose connection has stalled", async () => {
    const clock = virtualClock();
    const desk = new UploadQueue(clock, { uploads: 1 });
    const ask = (asker: string, ms: number): Promise<void> =>
      desk.serve(asker, 2 ** 18, signal, () => Promise.resolve(), undefined, (reply) => {
        return wait(clock, ms).then(reply);
      });
    const stalled = [ask("stalled", 10_000), ask("stalled", 10_000), ask("stalled", 10_000)];
    await clock.run(Promise.all([ask("fast", 10), ask("fast", 10)]));
    assert.ok(clock.now() < 1_000, `${clock.now()} ms`);
    await clock.run(Promise.all(stalled));
  });

  it("divides its rate limit by bytes, also if a peer has one request at a time", async () => {
    const clock = virtualClock();
    const desk = new UploadQueue(clock, { bytesPerSecond: 1_000 });
    const received = { large: 0, small: 0 };
    const keepAsking = async (asker: keyof typeof received, bytes: number): Promise<void> => {
      while (clock.now() < 40_000) {
        await desk.serve(asker, bytes, signal, () => Promise.resolve());
        received[asker] += bytes;
      }
    };
    await clock.run(Promise.all([keepAsking("large", 1_000), keepAsking("small", 250)]));
    assert.ok(Math.abs(received.large - received.small) <= 2_000, JSON.stringify(received));
  });

  it("rejects a flood of requests, and then blocks that peer temporarily", async () => {
    const clock = virtualClock();
    const desk = new UploadQueue(clock);
    const blocked = new Promise<void>(() => {});
    const codes: string[] = [];
    for (let i = 0; i < 400; i++) {
      desk.serve("flooder", 1, signal, () => blocked).catch((error) => codes.push(error.code));
    }
    await desk.serve("other", 1, signal, () => Promise.resolve());
    assert.deepEqual([codes.at(0), codes.at(-1)], ["busy", "muted"]);
    assert.equal(codes.length, 400 - 128);
    await clock.run(wait(clock, 10_001));
    // One of its requests is under way meanwhile, so there is room for one.
    void desk.serve("flooder", 1, signal, () => blocked);
    await assert.rejects(desk.serve("flooder", 1, signal, () => blocked), { code: "busy" });
  });

  it("enforces its rate limit, and skips cancelled requests", async () => {
    const clock = virtualClock();
    const desk = new UploadQueue(clock, { bytesPerSecond: 1_000 });
    const controller = new AbortController();
    let served = 0;
    const ask = (given: AbortSignal): Promise<void> =>
      desk.serve("a", 500, given, () => Promise.resolve(void served++));
    const all = Array.from({ length: 10 }, () => ask(signal));
    const gone = assert.rejects(ask(controller.signal), /gone/);
    controller.abort(new Error("gone"));
    await clock.run(Promise.all(all).then(() => {}));
    await gone;
    assert.equal(served, 10);
    assert.ok(clock.now() >= 4_000 && clock.now() < 5_500, `${clock.now()} ms`);
    desk.setLimits({ bytesPerSecond: Infinity });
    await desk.serve("a", 1e9, signal, () => Promise.resolve());
  });

  it("propagates an error from the work function", async () => {
    const desk = new UploadQueue(virtualClock());
    await assert.rejects(desk.serve("a", 1, signal, () => Promise.reject(new Error("no"))), /no/);
  });
});

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { judgeRequest, type Sign } from "../../../../src/p2p/sharing/download/holder_health.ts";
import { download, NoChunkError } from "../../../../src/p2p/sharing/mod.ts";
import { wait, world } from "../download_world.ts";

const NONE = { returned: 0, duplicated: 0, stalled: 0, wasted: 0 };

describe("judgeRequest()", () => {
  const cases: [Sign, string, string][] = [
    ["none", "wait", "drop"],
    ["silent", "replace", "drop"],
    ["queued", "replace", "replace"],
    ["sending", "wait", "replace"],
    ["working", "wait", "replace"],
  ];
  for (const [sign, before, after] of cases) {
    it(`returns ${before} before the timeout and ${after} after it for the sign ${sign}`, () => {
      assert.equal(judgeRequest(sign, 1_000, false), before);
      assert.equal(judgeRequest(sign, 15_000, true), after);
      assert.equal(judgeRequest(sign, 3_600_000, true), "drop");
    });
  }
});

describe("a download's request counts", () => {
  it("show duplicates of queued requests, which waste nothing", async () => {
    const w = world(320);
    const holders = { a: { ms: 60_000 }, b: { ms: 60_000 }, fast: {} };
    const askQueued = (id: string) => Promise.resolve(id !== "fast");
    const { requests, fetched } = await w.clock.run(
      download(w.options(holders, { askQueued })).done,
    );
    assert.deepEqual({ ...requests, duplicated: 0, wasted: 0 }, NONE);
    assert.ok(requests.duplicated >= 4 && requests.wasted <= 1, JSON.stringify(requests));
    assert.ok(w.clock.now() < 500, `${w.clock.now()} ms`);
    assert.equal(fetched, 320);
  });

  it("show only one duplicate of a reply that is in transit", async () => {
    const w = world(16);
    const holders = Object.fromEntries([..."abcde"].map((id) => [id, { ms: 10_000 }]));
    const askQueued = () => Promise.resolve("sending");
    const { requests } = await w.clock.run(download(w.options(holders, { askQueued })).done);
    assert.deepEqual(requests, { ...NONE, duplicated: 1, wasted: 1 });
  });

  it("show a request that has stalled", async () => {
    const w = world(16);
    const options = w.options(
      { a: { deeds: ["hang"] } },
      { moreHolders: () => Promise.resolve(["a"]) },
    );
    assert.deepEqual((await w.clock.run(download(options).done)).requests, { ...NONE, stalled: 1 });
  });

  it("show a returned request, which does not count against the download limit", async () => {
    const w = world(64);
    const options = w.options({ a: {} });
    let [calls, counted] = [0, 0];
    const { done } = download({
      ...options,
      askHave: () => Promise.resolve("all"),
      throttle: (bytes) => wait(w.clock, 10).then(() => void (counted += bytes)),
      fetch: (id, index, ...rest) =>
        ++calls === 2
          ? Promise.reject(new NoChunkError(w.manifest.fileId, index))
          : options.fetch(id, index, ...rest),
    });
    assert.deepEqual((await w.clock.run(done)).requests, { ...NONE, returned: 1 });
    assert.equal(counted, 64);
  });
});

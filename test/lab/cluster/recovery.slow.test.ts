import assert from "node:assert/strict";
import { test } from "node:test";
import type { Cluster } from "../../../src/p2p/cluster/mod.ts";
import { runSchedule } from "../../../src/lab/run/mod.ts";
import { recover } from "../../../src/lab/cluster/recovery.ts";
import { scheduleOf } from "../run/support.ts";

/** The recovery of a cluster of one tracker, which answers as `peer` does. */
async function recoveryOf(peer: object, busy: boolean) {
  const cluster = {
    view: () => [{ id: "peer-1", up: true, role: "tracker", tracker: "peer-1", epoch: 1 }],
    peer: () => peer,
    inspect: () => Promise.resolve({ nodes: [] }),
  };
  let time = 0;
  return await recover({
    cluster: cluster as unknown as Cluster,
    within: 1_000,
    files: true,
    signal: new AbortController().signal,
    gone: () => new Set(),
    lastDeparture: () => 0,
    stepDownMs: 300,
    busy: () => busy,
    now: () => time,
    async pause(ms) {
      time += ms;
      await new Promise((resolve) => setImmediate(resolve));
    },
  });
}

test("recover() returns on time even if a peer never lists its files", async () => {
  const silent = { files: () => new Promise(() => {}) };
  const { agreedAt, catalogueAt } = await recoveryOf(silent, false);
  assert.deepEqual([agreedAt, catalogueAt], [0, undefined]);
});

test("recover() reads the file index even if the workload is never idle", async () => {
  const peer = { files: () => Promise.resolve([]), network: () => Promise.resolve([]) };
  const { network } = await recoveryOf(peer, true);
  assert.ok(network !== undefined);
});

test("a failed download is retried as long as the recovery period allows", async () => {
  const schedule = scheduleOf({
    cluster: { peers: 4, files: { perPeer: 2, size: 100 * 1024 } },
    faults: [
      { id: "f", when: { at: 950 }, verb: "link", who: "all", with: { loss: 0.5 }, for: 450 },
    ],
    work: [{ id: "w", when: { at: 1_000 }, work: "download", who: "all", with: { files: 3 } }],
    checks: [{ check: "downloads", within: 8_000 }],
    until: 1_500,
    quiet: 1_000,
  });
  const { verdict, checks } = await runSchedule(schedule, { seed: 1, mode: "sim" });
  assert.equal(verdict, "pass", checks[0]?.message);
});

for (
  const [who, verdict] of [["tracker", "pass"], ["followers", "fail"]] as const
) {
  test(`agreed considers only surviving peers after a permanent crash of the ${who}: ${verdict}`, async () => {
    const schedule = scheduleOf({
      cluster: { peers: 3 },
      faults: [{ id: "f1", when: { at: 1_000 }, verb: "crash", who, with: { stay: true } }],
      checks: [{ check: "agreed" }],
      until: 1_000,
      quiet: 2_000,
    });
    const { checks: [agreed] } = await runSchedule(schedule, { seed: 1, mode: "sim" });
    assert.equal(agreed?.verdict, verdict, agreed?.message);
    if (verdict === "pass") assert.ok(agreed.measured! > 100, agreed.message);
  });
}

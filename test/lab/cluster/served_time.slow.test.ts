import assert from "node:assert/strict";
import { it } from "node:test";
import { createCluster } from "../../../src/p2p/cluster/mod.ts";
import { runSchedule } from "../../../src/lab/run/mod.ts";
import { scheduleOf } from "../run/support.ts";
import {
  SystemEventFeed,
  TraceChecker,
  watchCluster,
} from "../../../src/lab/election/invariants/mod.ts";

it("I6 ignores a tracker's clock skew but detects a real overlap", () => {
  for (const [begins, overlaps] of [[250, false], [150, true]] as const) {
    let broken = 0;
    const feed = new SystemEventFeed(
      new TraceChecker({ voters: ["a", "b", "c"], only: ["I6"] }, () => broken++),
    );
    const see = (at: number, kind: string, data: Record<string, unknown>): void => {
      feed.observe({ kind: `election.${kind}`, at, data } as never);
    };
    see(100, "lease_gained", { peer: "a", epoch: 1 });
    see(begins, "lease_gained", { peer: "b", epoch: 2 });
    // By its own clock, far ahead, it served until 60 200; by the true one until 200.
    see(300, "served", { peer: "a", epoch: 1, until: 60_200, lapsed: 100 });
    see(400, "served", { peer: "b", epoch: 2, until: 400, lapsed: 0 });
    assert.equal(broken > 0, overlaps);
  }
});

it("I6 reports no overlap for a tracker with a slow clock that was paused for long", async () => {
  const broken: string[] = [];
  const onEvent = watchCluster({}, ({ message }) => broken.push(message));
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, onEvent });
  const { tracker } = await cluster.tracker();
  cluster.faults.clock(tracker, { rate: 0.98 });
  const pause = cluster.faults.pause(tracker);
  await cluster.world.advance(5_000);
  await pause.undo();
  await cluster.tracker({ above: 1 });
  assert.deepEqual(broken, []);
});

it("a tracker without replies does not count as serving, even if it never steps down", async () => {
  const schedule = scheduleOf({
    cluster: { peers: 5, mutant: "no-check-quorum" },
    faults: [{
      id: "f1",
      when: { at: 500 },
      verb: "link",
      who: "followers",
      for: 2_000,
      with: { to: "tracker", blocked: true },
    }],
    until: 3_000,
  });
  const { stats } = await runSchedule(schedule, { seed: 1, mode: "sim" });
  assert.ok(stats.unavailable >= 2_000 && stats.unavailable < 2_100, `${stats.unavailable} ms`);
});

it("a tracker counts as serving until its voter set changes, regardless of the new voters' replies", async () => {
  const told: number[] = [];
  const schedule = scheduleOf({
    cluster: { peers: 3, voters: 1 },
    faults: [{ id: "f1", when: { at: 500 }, verb: "addVoter", who: ["peer-2"] }],
    until: 1_000,
  });
  const { stats } = await runSchedule(schedule, {
    seed: 1,
    mode: "sim",
    onLine: ({ kind, data = {} }) =>
      kind === "election.served" && told.push(Number(data["lapsed"])),
  });
  assert.ok(told.length === 1 && told[0]! < 10, `told of ${told.join()} ms`);
  assert.ok(stats.unavailable < 10, `${stats.unavailable} ms`);
});

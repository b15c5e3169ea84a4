// The series of dense faults that aim at an exchange of messages, on a made-up recording.

import assert from "node:assert/strict";
import { test } from "node:test";
import { keyedRandom } from "../../src/actors/mod.ts";
import { drawSeries } from "../../src/simulation/nemesis/fault_series.ts";
import {
  drawMissedBroadcasts,
  drawRecoveryFaults,
} from "../../src/simulation/nemesis/method_series.ts";
import type { FaultAction, RandomFaultKind } from "../../src/simulation/nemesis/schedule.ts";
import type { SeriesSetting } from "../../src/simulation/nemesis/series_setting.ts";

const ACTORS = ["c", "s1", "s2"].map((name) =>
  ({ name, thread: name, kind: "worker", up: true, supervised: true }) as const
);

/** `c` broadcasts `prepare` to both servers, and each sends a `promise`. */
const MOMENTS = Array.from({ length: 100 }, (_, sentIn) =>
  ["s1", "s2"].flatMap((server) => [
    { label: "", action: "tell prepare", thread: server, sender: "c", sentIn, receivers: [] },
    { label: "", action: "tell promise", thread: "c", sender: server, sentIn, receivers: [] },
  ])).flat();

/** Returns the faults of each seed, by event. The run without faults had no `promise`. */
function listSeeds(
  draw: typeof drawMissedBroadcasts,
  kinds: readonly RandomFaultKind[],
  toleratesPowerFailure = true,
): (readonly FaultAction[])[][] {
  const setting: SeriesSetting = {
    profile: {
      moments: MOMENTS,
      actors: ACTORS,
      hasDurableKeys: false,
      leaseStores: [],
      timers: [20],
      durationMs: MOMENTS.length,
      toleratedCrashes: 100,
      toleratesPowerFailure,
    },
    actions: new Map([["tell prepare", 200]]),
    // `s2` must not crash.
    targets: new Map(kinds.map((kind) => [kind, kind === "crash" ? ACTORS.slice(0, 2) : ACTORS])),
    kinds,
    hasMessages: true,
    neverCrash: ["s2"],
    maxDuration: 150,
    maxClockDrift: 0,
  };
  return Array.from({ length: 40 }, (_, seed) => {
    const series = draw(keyedRandom(`${seed}`), setting)!;
    return MOMENTS.map((moment, now) => series(moment, now));
  });
}

const isCrash = (fault: FaultAction): boolean => fault.do === "crash";

test("dense faults use only the allowed kinds, targets and durations", () => {
  const sets = [["pause"], ["delay", "loss"], ["crash", "delay"], ["crash", "partition"]] as const;
  for (const kinds of sets) {
    const faults = listSeeds(drawSeries, kinds).flat(2);
    assert.deepEqual([...new Set(faults.map((fault) => fault.do))].sort(), kinds);
    assert.ok(faults.every((fault) => !isCrash(fault) || fault.who !== "s2"));
    assert.ok(faults.every((fault) => (fault.for ?? 0) <= 150));
  }
});

test("crashes meet missed broadcasts in some seeds, and each also occurs without the other", () => {
  const mixes = listSeeds(drawSeries, ["crash", "loss"]).map((seed) =>
    `${seed.flat().some(isCrash)} ${seed.flat().some(({ only, peer }) => only && peer)}`
  );
  for (const mix of ["true true", "true false", "false true"]) assert.ok(mixes.includes(mix), mix);
});

test("a crash strikes every crashable actor at once only if the supervisors tolerate that", () => {
  const hasPowerFailures = (isTolerated: boolean): boolean =>
    listSeeds(drawSeries, ["crash"], isTolerated).some((seed) => {
      const strikes = seed.filter(({ length }) => length > 0);
      return strikes.length > 3 && strikes.every(({ length }) => length >= 2);
    });
  assert.deepEqual([hasPowerFailures(true), hasPowerFailures(false)], [true, false]);
});

test("a broadcast misses single receivers, and other calls are left alone", () => {
  const faults = listSeeds(drawMissedBroadcasts, ["loss"]).flat(2);
  const links = new Set(faults.map(({ who, peer, only }) => `${who} ${only} ${peer}`));
  assert.deepEqual([...links].sort(), ["c prepare s1", "c prepare s2"]);
});

test("a method that only a run with faults calls is disturbed too", () => {
  const faults = listSeeds(drawRecoveryFaults, ["delay", "loss"]).flat(2);
  const effects = new Set(faults.map((fault) => `${fault.do} ${fault.only}`));
  assert.deepEqual([...effects].sort(), ["delay promise", "loss promise"]);
});

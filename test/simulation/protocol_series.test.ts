// The series of dense faults that aim at an exchange of messages, on a made-up recording.

import assert from "node:assert/strict";
import { test } from "node:test";
import { keyedRandom } from "../../src/actors/mod.ts";
import { drawEpisodes } from "../../src/simulation/nemesis/episode_series.ts";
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
  { toleratesPowerFailure = true, moments = MOMENTS } = {},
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
    return moments.map((moment, now) => series(moment, now));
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
  const hasPowerFailures = (toleratesPowerFailure: boolean): boolean =>
    listSeeds(drawSeries, ["crash"], { toleratesPowerFailure }).some((seed) => {
      const strikes = seed.filter(({ length }) => length > 0);
      return strikes.length > 3 && strikes.every(({ length }) => length >= 2);
    });
  assert.deepEqual([hasPowerFailures(true), hasPowerFailures(false)], [true, false]);
});

test("many seeds leave most of the run to one source of faults", () => {
  const isPursuit = ({ do: kind, who, peer, only }: FaultAction): boolean =>
    kind === "delay" && who !== "*" && peer === undefined && only === undefined;
  const undisturbed = listSeeds(drawSeries, ["crash", "delay"]).filter((seed) =>
    seed.flat().some(isPursuit) && !seed.slice(MOMENTS.length / 3).flat().some(isCrash)
  );
  assert.ok(undisturbed.length >= 4, `${undisturbed.length} seeds`);
});

test("some seeds have only power failures at first, and other faults later", () => {
  const opened = listSeeds(drawSeries, ["crash", "partition"]).filter((seed) => {
    const early = seed.slice(0, MOMENTS.length / 4).filter(({ length }) => length > 0);
    return early.length > 0 && !seed.flat().every(isCrash) &&
      early.every((faults) => faults.length >= 2 && faults.every(isCrash));
  });
  assert.ok(opened.length >= 4, `${opened.length} seeds`);
});

test("in some seeds, the sender of every overtaken message is cut off", () => {
  const late = [100, 101, 200];
  const moments = MOMENTS.map((moment, i) => late.includes(i) ? { ...moment, sentIn: 0 } : moment);
  const seeds = listSeeds(drawEpisodes, ["partition"], { moments });
  const following = seeds.filter((seed) =>
    late.every((i) => seed[i]![0]?.who === moments[i]!.sender)
  );
  assert.ok(following.length >= 10, `${following.length} seeds`);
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

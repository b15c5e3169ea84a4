// The series of dense faults that aim at an exchange of messages, on a made-up recording.

import assert from "node:assert/strict";
import { test } from "node:test";
import { keyedRandom } from "../../../src/actors/mod.ts";
import { drawMissedBroadcasts } from "../../../src/actors/simulation/nemesis/broadcast_series.ts";
import { CallCensus } from "../../../src/actors/simulation/nemesis/call_census.ts";
import { drawEpisodes } from "../../../src/actors/simulation/nemesis/episode_series.ts";
import type { RandomFaultKind } from "../../../src/actors/simulation/nemesis/schedule.ts";
import type { SeriesSetting } from "../../../src/actors/simulation/nemesis/series_setting.ts";
import type { NetworkMessage } from "../../../src/actors/simulation/network/network.ts";

const ACTORS = ["c", "s1", "s2"].map((name) =>
  ({ name, thread: name, kind: "worker", up: true, supervised: true }) as const
);

/** `c` broadcasts `prepare` to both servers, and each sends a `promise`. */
const MOMENTS = Array.from({ length: 100 }, () => ["s1", "s2"]).flat().flatMap((server) => [
  { label: "", action: "tell prepare", thread: server, sender: "c", receivers: [] },
  { label: "", action: "tell promise", thread: "c", sender: server, receivers: [] },
]);

function listFaults(draw: typeof drawEpisodes, kinds: readonly RandomFaultKind[]) {
  const setting: SeriesSetting = {
    profile: {
      moments: MOMENTS,
      actors: ACTORS,
      hasDurableKeys: false,
      leaseStores: [],
      methods: ["prepare", "promise"],
      broadcasts: [["prepare", ["s1", "s2"]]],
      timers: [20],
      durationMs: MOMENTS.length,
      toleratedCrashes: 100,
    },
    actions: new Map(),
    // `s2` must not crash.
    targets: new Map(kinds.map((kind) => [kind, kind === "crash" ? ACTORS.slice(0, 2) : ACTORS])),
    neverCrash: ["s2"],
    maxDuration: 150,
    maxClockDrift: 0,
  };
  return Array.from({ length: 30 }, (_, seed) => draw(keyedRandom(`${seed}`), setting))
    .flatMap((series) => MOMENTS.flatMap((moment, now) => series?.(moment, now) ?? []));
}

test("episodes use only the allowed kinds, targets and durations", () => {
  const sets = [["delay"], ["delay", "loss"], ["crash", "delay", "pause"], ["crash", "partition"]];
  for (const kinds of sets) {
    const faults = listFaults(drawEpisodes, kinds);
    assert.deepEqual([...new Set(faults.map((fault) => fault.do))].sort(), kinds);
    assert.ok(faults.every((fault) => fault.do !== "crash" || fault.who !== "s2"));
    assert.ok(faults.every((fault) => (fault.for ?? 0) <= 150));
  }
});

test("a broadcast misses single receivers, and other calls are left alone", () => {
  const faults = listFaults(drawMissedBroadcasts, ["loss"]);
  const links = new Set(faults.map(({ who, peer, only }) => `${who} ${only} ${peer}`));
  assert.deepEqual([...links].sort(), ["c prepare s1", "c prepare s2"]);
});

test("a method counts as broadcast only if one event calls it on several threads", () => {
  const census = new CallCensus();
  const add = (method: string, sentIn: number, to: string): void =>
    census.add({ envelopes: [{ method }], sentIn } as unknown as NetworkMessage, to);
  for (const [i, to] of ["s1", "s2"].entries()) {
    add("prepare", 1, to);
    add("grant", 2 + i, to);
  }
  assert.deepEqual(census.broadcasts, [["prepare", ["s1", "s2"]]]);
});

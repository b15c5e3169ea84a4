import assert from "node:assert/strict";
import { test } from "node:test";
import { keyedRandom } from "../../src/actors/mod.ts";
import { drawBadNetwork } from "../../src/simulation/nemesis/network_series.ts";
import { checkSchedule } from "../../src/simulation/nemesis/schedule.ts";

const DURATION_MS = 3_000;
const TIMEOUT_MS = 100;

/** Returns each seed's faults on single links, in a run with one event per millisecond. */
function listSlowLinks(size: number, maxDuration = DURATION_MS) {
  const actors = Array.from({ length: size }, (_, i) => ({ name: `n${i}`, thread: `n${i}` }));
  const moments = Array(DURATION_MS).fill({ action: "timer" });
  const profile = { moments, actors, timers: [TIMEOUT_MS], durationMs: DURATION_MS };
  const setting = { profile, targets: new Map([["delay", actors]]), maxDuration };
  return Array.from({ length: 10 }, (_, seed) => {
    const series = drawBadNetwork(keyedRandom(`${seed}`), setting);
    return moments.flatMap((moment, at) =>
      (series?.(moment, at) ?? []).map((fault) => ({ at, fault }))
    );
  }).filter((faults) => faults.some(({ fault }) => fault.peer !== undefined));
}

test("some links are slower than a timeout in both directions, and they change", () => {
  const seeds = listSlowLinks(5);
  assert.ok(seeds.length >= 3);
  for (const faults of seeds) {
    checkSchedule(faults.map(({ fault }) => ({ ...fault, nth: 1 })));
    const slowAt = (time: number) =>
      faults.filter(({ at, fault }) => at <= time && time < at + fault.for).map(({ fault }) =>
        `${fault.who} ${fault.peer}`
      );
    const [early, late] = [slowAt(0), slowAt(DURATION_MS - 1)];
    assert.ok(early.length > 0 && early.length < 5 * 4 / 2, "only some links are slow");
    assert.ok(faults.every(({ fault }) => fault.both));
    assert.notDeepEqual(late, early);
  }
  assert.ok(seeds.flat().some(({ fault }) => fault.jitter > TIMEOUT_MS));
});

test("slow links obey maxDuration, and 100 actors get no more of them than a series may have", () => {
  const seeds = listSlowLinks(100, 50);
  assert.ok(seeds.length >= 3);
  for (const faults of seeds) {
    assert.ok(faults.length <= 2 * 256, `${faults.length} faults`);
    assert.ok(faults.every(({ fault }) => fault.for <= 50 && fault.jitter <= 50));
  }
});

test("an actor without peers has no slow link", () => {
  assert.deepEqual(listSlowLinks(1), []);
});

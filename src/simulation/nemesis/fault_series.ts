// Draws the dense faults of one seed while its run proceeds, so that they also reach the events
// that only faults cause, such as those of a recovery.

import type { Random } from "../../actors/mod.ts";
import { drawsJumps, drawWrongClocks } from "./clock_series.ts";
import { drawEpisodes, drawPursuit } from "./episode_series.ts";
import { drawMethodFaults, drawMissedBroadcasts, drawRecoveryFaults } from "./method_series.ts";
import { drawBadNetwork, drawDuplicates, drawPartitions } from "./network_series.ts";
import {
  combine,
  type FaultSeries,
  NONE,
  type Range,
  type SeriesSetting,
} from "./series_setting.ts";
import { drawCrashes, drawPauses } from "./strike_series.ts";

/** Returns `undefined` if the system or the requested kinds allow none of the source's faults. */
type Source = (random: Random, setting: SeriesSetting) => FaultSeries | undefined;

/** Sources, each with the probability that a seed chooses it. */
type Sources = readonly (readonly [source: Source, share: number])[];

/**
 * A seed chooses each source independently, which is known as swarm testing, and chooses again if it
 * has none of these. The shares are so low that few seeds have several, because a second source
 * often stops the progress that exposes a bug.
 */
const MAIN_SOURCES: Sources = [
  [drawEpisodes, 0.08],
  [drawPursuit, 0.048],
  [drawMissedBroadcasts, 0.036],
  [drawCrashes, 0.018],
  [drawBadNetwork, 0.008],
  [drawPartitions, 0.005],
  [drawPauses, 0.003],
  [drawMethodFaults, 0.003],
];

/** The sources that matter most in combination with others, or that leave the actors their progress. */
const ADDED_SOURCES: Sources = [
  [inBurst(drawCrashes), 0.25],
  [inBurst(drawPauses), 0.12],
  [drawRecoveryFaults, 0.7],
  [drawDuplicates, 0.1],
];

/**
 * The fraction of seeds that open with power failures alone, and the fraction of the run that they
 * take. A system confirms little during other faults, so it would have nothing to lose then.
 */
const OPENING = { share: 0.25, length: 0.3 };
/** The length of a burst, as a fraction of the run. */
const BURST_LENGTH = 0.25;

/** Draws a few series for one seed, and combines them. The result serves one run. */
export function drawSeries(random: Random, setting: SeriesSetting): FaultSeries {
  const drawn = new Map<Source, FaultSeries | undefined>();
  const choose = (sources: Sources): FaultSeries[] =>
    sources.flatMap(([source, share]) => {
      if (drawn.has(source) || random.next() >= share) return [];
      drawn.set(source, source(random.stream(`source ${drawn.size}`), setting));
      return drawn.get(source) ?? [];
    });
  let main: FaultSeries[] = [];
  while (main.length === 0 && drawn.size < MAIN_SOURCES.length) main = choose(MAIN_SOURCES);
  const clocks = random.stream("clocks");
  const jumps = drawsJumps(clocks, setting) ? drawWrongClocks(clocks, setting) : [];
  const all = combine([...jumps, ...main, ...choose(ADDED_SOURCES)]);
  const opening = random.next() < OPENING.share && drawCrashes(random.stream("power"), setting, 1);
  if (!opening) return all;
  return combine([
    limitToPart(opening, [0, OPENING.length], setting),
    limitToPart(all, [OPENING.length, Infinity], setting),
  ]);
}

/** Limits a source to a random part of the run, which leaves the rest to the other sources. */
function inBurst(source: Source): Source {
  return (random, setting) => {
    const series = source(random, setting);
    const from = random.next() * (1 - BURST_LENGTH);
    return series && limitToPart(series, [from, from + BURST_LENGTH], setting);
  };
}

/** Runs `series` only in a part of the run, given as fractions of the profile's number of events. */
export function limitToPart(
  series: FaultSeries,
  [from, to]: Range,
  { profile }: SeriesSetting,
): FaultSeries {
  let count = 0;
  return (moment, now) => {
    const elapsed = count++ / profile.moments.length;
    return elapsed >= from && elapsed < to ? series(moment, now) : NONE;
  };
}

// Draws the dense faults of one seed while its run proceeds, so that they also reach the events
// that only faults cause, such as those of a recovery.

import type { Random } from "../../actors/mod.ts";
import { drawsJumps, drawWrongClocks } from "./clock_series.ts";
import { drawEpisodes, drawPursuit } from "./episode_series.ts";
import { drawMethodFaults, drawMissedBroadcasts, drawRecoveryFaults } from "./method_series.ts";
import { drawBadNetwork, drawDuplicates, drawPartitions } from "./network_series.ts";
import { combine, type FaultSeries, type SeriesSetting } from "./series_setting.ts";
import { drawCrashes, drawStrikes } from "./strike_series.ts";

/** Returns `undefined` if the system or the requested kinds allow none of the source's faults. */
type Source = (random: Random, setting: SeriesSetting) => FaultSeries | undefined;

/** Sources, each with the probability that a seed chooses it. */
type Sources = readonly (readonly [source: Source, share: number])[];

/**
 * A seed chooses each source independently, which is known as swarm testing, and chooses again if it
 * has none of these. The shares are low, because together these sources keep most systems from making
 * the progress that exposes a bug.
 */
const MAIN_SOURCES: Sources = [
  [drawEpisodes, 0.24],
  [drawPursuit, 0.12],
  [drawMissedBroadcasts, 0.12],
  [drawCrashes, 0.08],
  [drawStrikes, 0.06],
  [drawBadNetwork, 0.04],
  [drawMethodFaults, 0.03],
  [drawPartitions, 0.015],
];

/** The sources that matter most in combination with others, or that leave the actors their progress. */
const ADDED_SOURCES: Sources = [
  [drawCrashes, 0.22],
  [drawRecoveryFaults, 0.5],
  [drawDuplicates, 0.15],
];

/** Draws a few series for one seed, and combines them. The result serves one run. */
export function drawSeries(random: Random, setting: SeriesSetting): FaultSeries {
  const drawn = new Map<Source, FaultSeries | undefined>();
  const draw = (source: Source): FaultSeries | undefined =>
    drawn.getOrInsertComputed(source, () => source(random.stream(`source ${drawn.size}`), setting));
  const choose = (sources: Sources): FaultSeries[] =>
    sources.flatMap(([source, share]) => random.next() < share ? draw(source) ?? [] : []);
  const possible = MAIN_SOURCES.filter(([source]) => draw(source) !== undefined);
  let main: FaultSeries[] = [];
  while (main.length === 0 && possible.length > 0) main = choose(possible);
  const clocks = random.stream("clocks");
  const jumps = drawsJumps(clocks, setting) ? drawWrongClocks(clocks, setting) : [];
  return combine([...new Set([...jumps, ...main, ...choose(ADDED_SOURCES)])]);
}

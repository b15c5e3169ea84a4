import process from "node:process";
import { generateSwarm, runChaos, type Swarm } from "../../../test/support/random_elections/mod.ts";
import type { Row } from "../../harness/section.ts";
import { median } from "../../../test/support/statistics.ts";

const ROUNDS = 5;
const PEERS = 5;
const SEEDS = 1_000;

/** The measured values, one per round. */
interface RoundSamples {
  /** The virtual milliseconds per real millisecond. */
  readonly speeds: number[];
  /** Events per real second. */
  readonly events: number[];
  /**
   * Events per CPU second, including garbage collection. Other load on the machine affects this
   * figure less than the wall-clock figures.
   */
  readonly busy: number[];
}

/**
 * Measures the simulation speed of the election state machines under random faults, with and
 * without invariant checks. Each seed runs in a new world.
 */
export function measureElections(): Row[] {
  const swarms = Array.from({ length: SEEDS }, (_, i) => generateSwarm(i + 1, PEERS));
  const checked: RoundSamples = { speeds: [], events: [], busy: [] };
  const unchecked: RoundSamples = { speeds: [], events: [], busy: [] };
  for (let round = -1; round < ROUNDS; round++) {
    for (const [check, sums] of [[true, checked], [false, unchecked]] as const) {
      const { speed, events, busy } = measure(swarms, check);
      if (round < 0) continue;
      sums.speeds.push(speed);
      sums.events.push(events);
      sums.busy.push(busy);
    }
  }
  return [
    ...createRows(`${PEERS} election state machines, chaos`, checked, true),
    ...createRows("  without invariant checks", unchecked, false),
  ];
}

function measure(
  swarms: readonly Swarm[],
  check: boolean,
): { readonly speed: number; readonly events: number; readonly busy: number } {
  const [began, used] = [performance.now(), process.cpuUsage()];
  let [ms, events] = [0, 0];
  for (const swarm of swarms) {
    const run = runChaos(swarm.seed, { swarm, check });
    ms += run.ms;
    events += run.events;
  }
  const took = performance.now() - began;
  const { user, system } = process.cpuUsage(used);
  return { speed: ms / took, events: events / took * 1e3, busy: events / (user + system) * 1e6 };
}

function createRows(name: string, { speeds, events, busy }: RoundSamples, aimed: boolean): Row[] {
  const aim = (text: string): { readonly aim?: string } => aimed ? { aim: text } : {};
  return [
    {
      name,
      value: median(speeds),
      unit: "",
      reference: { name: "real time", value: 1 },
      ratios: speeds,
      ...aim(">= 5000"),
    },
    {
      name: "  events",
      value: median(events),
      unit: "/s",
      samples: events,
      ...aim(">= 1.5 M"),
    },
    { name: "  per CPU second", value: median(busy), unit: "/s", samples: busy },
  ];
}

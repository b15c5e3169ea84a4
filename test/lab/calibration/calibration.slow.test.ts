import process from "node:process";
import { budget } from "../../support/budget.ts";
import { testElectionTrials, testSimulatedSeeds } from "./calibrate.ts";
import { SLOW_SEEDS } from "./seeds.ts";

/** Expands a range such as `1-500`. */
function listSeeds(range: string): number[] {
  const [first, last = first] = range.split("-").map(Number);
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

const range = process.env.TROUPE_SEEDS;
const seeds = range === undefined ? budget(SLOW_SEEDS, listSeeds("1-200")) : listSeeds(range);

testSimulatedSeeds(seeds);
for (const seed of seeds.filter((_, index) => index % 50 === 0)) testElectionTrials(seed);

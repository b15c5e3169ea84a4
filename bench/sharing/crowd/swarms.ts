// Measures random swarms under limits against their lower bounds.

import process from "node:process";
import { sum } from "../../../test/support/swarm/bound.ts";
import { generateSwarm } from "../../../test/support/swarm/generate.ts";
import { simulateSwarm, type SwarmResult } from "../../../test/support/swarm/simulate.ts";
import type { Row } from "../../harness/section.ts";

const FIRST_SEED = 7_001;
const DEFAULT_COUNT = 60;
/** Lookups and latency cost a fixed time, which would dominate the ratio to a tiny bound. */
const MIN_MS = 1_000;
const QUANTILES = [
  { name: "median", fraction: 0.5, aim: 1.15 },
  { name: "90th percentile", fraction: 0.9, aim: 1.5 },
  { name: "worst", fraction: 1, aim: 2.5 },
];

/** Each ranked row shows the swarm whose ratio has that rank. `--rounds` sets the number of swarms. */
export async function measureSwarms(report: (text: string) => void): Promise<Row[]> {
  const count = Number(process.env["BENCH_ROUNDS"] ?? DEFAULT_COUNT);
  const results: (SwarmResult & { readonly ratio: number })[] = [];
  for (let seed = FIRST_SEED; seed < FIRST_SEED + count; seed++) {
    const result = await simulateSwarm(generateSwarm(seed, "limits"));
    if (result.failures.length > 0) throw new Error(`Swarm ${seed}: ${result.failures.join("; ")}`);
    const [lastMs, boundMs] = [Math.max(result.lastMs, MIN_MS), Math.max(result.boundMs, MIN_MS)];
    results.push({ ...result, lastMs, boundMs, ratio: lastMs / boundMs });
    report(`swarm ${seed}: ${Math.round(lastMs)} ms, bound ${Math.round(boundMs)} ms`);
  }
  results.sort((a, b) => a.ratio - b.ratio);
  const mean = (key: "wasted" | "requestsPerChunk"): number =>
    sum(results.map((result) => result[key])) / count;
  return [
    ...QUANTILES.map(({ name, fraction, aim }): Row => {
      const { lastMs, boundMs, ratio } = results[Math.ceil(fraction * count) - 1]!;
      return {
        name: `${count} random swarms of 5 to 20 peers: ${name}`,
        value: lastMs,
        unit: "ms",
        reference: { name: "lower bound", value: boundMs },
        ratios: [ratio],
        aim: `<= ${aim}`,
      };
    }),
    { name: "  wasted bytes in %, mean", value: mean("wasted") * 100, unit: "" },
    { name: "  requests per chunk, mean", value: mean("requestsPerChunk"), unit: "" },
  ];
}

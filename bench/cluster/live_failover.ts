import process from "node:process";
import { fileURLToPath } from "node:url";
import {
  parseScenario,
  readScenario,
  runMany,
  type RunResult,
  type Schedule,
} from "../../src/lab.ts";
import { LagProbe } from "../support/lag_probe.ts";
import { runSelectedParts } from "../harness/parts.ts";
import type { Row, Section } from "../harness/section.ts";
import { median, quantile } from "../../test/support/statistics.ts";

const LIVE_RUNS = 40;
/** Simulated runs are cheap, so their median adds little sampling error to the ratio. */
const SIMULATED_RUNS_PER_LIVE_RUN = 10;

const ROOT = import.meta.url.endsWith(".ts") ? "../../" : "../../../";
const RAFT = fileURLToPath(new URL(`${ROOT}examples/elections/algorithms.yaml`, import.meta.url));

/** Has the same size, latency and crash as the Raft example. */
const CLUSTER = `
scenario: failover with latency
cluster: { peers: 5, latency: 7ms..8ms }
faults:
  - { at: 1s..1.15s, do: crash, who: tracker, hold: true }
until: 2500ms
`;

/** Runs the same scenarios on real threads and in simulation, and compares their failovers. */
export const liveFailover: Section = {
  name: "live-failover",
  title: "median failover on real threads and in simulation, 5 members, latency 7 to 8 ms",
  async run(report) {
    const rows = await runSelectedParts(report, {
      cluster: async () =>
        await compare("built-in cluster", (await parseScenario(CLUSTER)).schedule),
      raft: async () => await compare("Raft example", (await readScenario(RAFT)).schedule),
    });
    return { rows };
  },
};

async function compare(name: string, schedule: Schedule): Promise<Row[]> {
  const runs = Number(process.env["BENCH_ROUNDS"] ?? LIVE_RUNS);
  const lag = new LagProbe();
  const live = failoversOf(await runMany(schedule, { mode: "live", seeds: seeds(runs) }));
  const lags = lag.stop();
  const simulated = failoversOf(
    await runMany(schedule, { mode: "sim", seeds: seeds(runs * SIMULATED_RUNS_PER_LIVE_RUN) }),
  );
  return [
    {
      name: `${name}, median of ${live.length} failovers`,
      unit: "ms",
      value: median(live),
      reference: { name: "simulated", value: median(simulated) },
      ratios: [median(live) / median(simulated)],
      samples: live,
      aim: "0.85 to 1.15",
    },
    { name: `${name}, event loop lag, 99th percentile`, unit: "ms", value: quantile(lags, 0.99) },
  ];
}

function seeds(count: number): number[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}

/** An unfinished failover counts with its lower bound. */
function failoversOf(results: readonly RunResult[]): number[] {
  return results.flatMap(({ stats }) => {
    const { values = [], unfinished = [] } = stats.samples?.["failover"] ?? {};
    return [...values, ...unfinished];
  });
}

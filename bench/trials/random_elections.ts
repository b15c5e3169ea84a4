// Runs thousands of random election simulations: `node dist/bench/trials/random_elections.js
// --seeds 200000 --jobs 2 [--from 1]`. Prints totals and the failing seeds. Use `--from SEED
// --seeds 1` to repeat one seed. Exits with code 1 if a seed failed, or 2 on a usage error.

import process from "node:process";
import { parseArgs } from "node:util";
import { isMainThread, parentPort, Worker, workerData } from "node:worker_threads";
import { formatViolation } from "../../src/lab/election/invariants/mod.ts";
import {
  Campaign,
  type CampaignReport,
  runChaos,
} from "../../test/support/random_elections/chaos.ts";

/**
 * Size of each worker's young-generation heap. A large size lets a run's objects die before the
 * next collection, so that few of them are copied.
 */
const YOUNG_GENERATION_MB = 64;

interface SeedShard {
  readonly from: number;
  readonly below: number;
  readonly every: number;
}

if (isMainThread) process.exitCode = await main();
else parentPort?.postMessage(runShard(workerData as SeedShard));

function runShard({ from, below, every }: SeedShard): CampaignReport {
  const campaign = new Campaign();
  for (let seed = from; seed < below; seed += every) campaign.run(seed);
  return campaign.report;
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      seeds: { type: "string", default: "20000" },
      from: { type: "string", default: "1" },
      jobs: { type: "string", default: "2" },
    },
  });
  const [seeds, from, jobs] = [Number(values.seeds), Number(values.from), Number(values.jobs)];
  if (![seeds, from, jobs].every((value) => Number.isInteger(value) && value > 0)) {
    console.error("--seeds, --from and --jobs must be positive integers");
    return 2;
  }
  const began = performance.now();
  const campaign = new Campaign();
  const shares = Array.from(
    { length: Math.min(jobs, seeds) },
    (_, job) => ({ from: from + job, below: from + seeds, every: Math.min(jobs, seeds) }),
  );
  for (const report of await Promise.all(shares.map(runInWorker))) campaign.add(report);
  const { failures, events, ms, slowest, seen } = campaign.report;
  const seconds = (performance.now() - began) / 1000;
  console.log(
    `${seeds} seeds from ${from}: ${
      failures.length === 0 ? "0" : `at least ${failures.length}`
    } broken; ` +
      `${events} events in ${seconds.toFixed(1)} s (${(events / seconds / 1e6).toFixed(2)} M/s), ` +
      `${(ms / 1000 / seconds).toFixed(0)} x real time; slowest recovery ${slowest.toFixed(0)} ms`,
  );
  console.log([...seen].map(([kind, count]) => `${kind} ${count}`).join(", "));
  for (const { seed, invariant, message } of failures) {
    console.log(`seed ${seed}: ${invariant}: ${message}`);
  }
  const [first] = failures;
  if (first === undefined) return 0;
  for (const violation of runChaos(first.seed).violations.slice(0, 1)) {
    console.log(formatViolation(violation).join("\n"));
  }
  return 1;
}

function runInWorker(share: SeedShard): Promise<CampaignReport> {
  return new Promise((resolve, reject) => {
    const worker = new Worker(new URL(import.meta.url), {
      workerData: share,
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
    });
    worker.once("message", resolve);
    worker.once("error", reject);
    worker.once(
      "exit",
      () => reject(new Error("A worker thread exited before it returned a result")),
    );
  });
}

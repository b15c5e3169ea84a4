/**
 * The entry point of `npm run bench`. Pass section names, as in `npm run bench -- messages
 * threads`, to run only those sections, and `--size 64` for smaller files. Only the ratios, not the
 * absolute times, are comparable between machines. `--update-docs` regenerates the tables of
 * docs/reference/performance.md, and `--against FOLDER` compares them with another built checkout.
 */
import process from "node:process";
import { compareCheckouts } from "./harness/comparison/compare_checkouts.ts";
import { describeMachine, formatTable } from "./harness/report.ts";
import { searchFailover } from "./cluster/search_failover.ts";
import type { Section } from "./harness/section.ts";
import { actors } from "./actors/runtimes.ts";
import { crowd } from "./sharing/crowd.ts";
import { distance } from "./sharing/distance.ts";
import { durableKeys } from "./keys/durable_keys.ts";
import { keys } from "./keys/keyed.ts";
import { largeClusters } from "./cluster/large_clusters.ts";
import { liveFailover } from "./cluster/live_failover.ts";
import { machines } from "./network/machines.ts";
import { remoteAsks } from "./network/machines/remote_asks.ts";
import { idleMachine } from "./network/idle_machine.ts";
import { memory } from "./actors/memory.ts";
import { messages } from "./actors/messages.ts";
import { observer } from "./actors/observer.ts";
import { overload } from "./keys/overload.ts";
import { updatePerformancePage } from "./harness/performance_page/update.ts";
import { replicaFaults, replicas } from "./keys/replicas.ts";
import { restarts } from "./actors/restarts.ts";
import { jobCrashes } from "./keys/job_crashes.ts";
import { jobs } from "./keys/jobs.ts";
import { queues } from "./keys/queues.ts";
import { sentMessages } from "./keys/sent_messages.ts";
import { rooms } from "./keys/rooms.ts";
import { savina } from "./actors/savina.ts";
import { service } from "./actors/service.ts";
import { simulation } from "./lab/simulation.ts";
import { singleton } from "./network/singleton.ts";
import { singletonLeases } from "./network/singleton_leases.ts";
import { start } from "./cluster/start.ts";
import { idlePool, tasks } from "./actors/tasks.ts";
import { threads } from "./actors/threads.ts";
import { tracker } from "./cluster/tracker.ts";
import { growthSection, indexSection, smallFilesSection, transfer } from "./sharing/transfer.ts";

const SECTIONS: readonly Section[] = [
  messages,
  actors,
  savina,
  keys,
  durableKeys,
  rooms,
  sentMessages,
  jobs,
  queues,
  jobCrashes,
  overload,
  observer,
  tasks,
  idlePool,
  service,
  transfer,
  smallFilesSection,
  crowd,
  indexSection,
  growthSection,
  start,
  largeClusters,
  idleMachine,
  tracker,
  liveFailover,
  searchFailover,
  threads,
  restarts,
  machines,
  distance,
  singleton,
  singletonLeases,
  replicas,
  replicaFaults,
  remoteAsks,
  memory,
  simulation,
];

/** The environment variable through which the sections read each option. */
const VARIABLES: Readonly<Record<string, string>> = {
  "--size": "BENCH_MIB", // MiB, for file transfers
  "--rounds": "BENCH_ROUNDS", // for `actors`, `start` and failovers; 1 for a quick check
  "--minutes": "BENCH_MINUTES", // for `service`, `overload` and `sent-messages`
  "--entries": "BENCH_ENTRIES", // for `rooms`
  "--messages": "BENCH_MESSAGES", // for `sent-messages`, `jobs` and `queues`
  "--warm": "BENCH_WARM", // for `tasks`
  "--part": "BENCH_PART", // for the sections that have parts, such as `replica-faults`
};

await main(process.argv.slice(2));

async function main(args: readonly string[]): Promise<void> {
  const names = args.filter((arg) => arg !== "--update-docs");
  const options: Record<string, string> = {};
  const take = (flag: string): string | undefined => {
    const at = names.indexOf(flag);
    return at < 0 ? undefined : names.splice(at, 2)[1] ?? "";
  };
  for (const [flag, variable] of Object.entries(VARIABLES)) {
    const value = take(flag);
    if (value !== undefined) process.env[variable] = options[flag] = value;
  }
  const [checkout, pairs] = [take("--against"), take("--pairs")];
  const unknown = names.filter((name) => !SECTIONS.some((section) => section.name === name));
  if (unknown.length > 0) {
    console.error(
      `Unknown benchmark: ${unknown.join(", ")}. Choose from: ${
        SECTIONS.map((section) => section.name).join(", ")
      }`,
    );
    process.exitCode = 2;
    return;
  }
  if (args.includes("--update-docs")) return await updatePerformancePage(names, options);
  console.log(describeMachine());
  if (checkout !== undefined) return await compareCheckouts(checkout, names, options, pairs);
  console.log(
    "Values are medians of interleaved rounds. A ratio is value / reference, and its spread is over the rounds.",
  );
  for (const section of SECTIONS) {
    if (names.length > 0 && !names.includes(section.name)) continue;
    await runSection(section);
  }
}

/** Runs one section and prints its table. A failure is logged, so that later sections still run. */
async function runSection(section: Section): Promise<void> {
  const startedAt = performance.now();
  console.log(`\n${section.name}: ${section.title}`);
  try {
    const { rows, notes = [] } = await section.run((text) => console.error(`  ... ${text}`));
    for (const line of formatTable(rows)) console.log(`  ${line}`);
    for (const note of notes) console.log(`  ${note}`);
    console.log(`  (${((performance.now() - startedAt) / 1e3).toFixed(1)} s)`);
    // With `--update-docs`, the parent process writes the rows to the page.
    process.send?.(rows);
  } catch (error) {
    console.error(`  failed:`, error);
    process.exitCode = 1;
  }
}

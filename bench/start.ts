import { spawnSync } from "node:child_process";
import { join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { moduleUrl, RUNTIME } from "../src/actor.ts";
import type { ClusterOptions } from "../src/p2p/cluster/mod.ts";
import { createCluster } from "../src/p2p/cluster/mod.ts";
import { startBareWorker } from "./bare_worker.ts";
import { measureIdleCluster, measureIdleWorkers } from "./idle.ts";
import { installPackage, timeInstalledStart } from "./installed_package.ts";
import { compare, runRounds, timed } from "./rounds.ts";
import type { Row, Section } from "./section.ts";
import { tempFolder } from "./temp_folder.ts";

const PEERS = 5;
/** The wait after a peer's crash, during which the runtime prepares the next thread. */
const SPARE_THREAD_WAIT_MS = 1_500;

/**
 * Measures the startup time of clusters, peers and commands, against plain workers and an empty
 * process.
 */
export const start: Section = {
  name: "start",
  title: "startup times (use `--rounds 1` for a quick run)",
  async run() {
    const count = Number(process.env["BENCH_ROUNDS"] || 5);
    const rows = await measureStarts(count);
    // Deno runs the benchmarks from the sources, so there may be no build to install.
    if (RUNTIME !== "deno") rows.push(...await measureInstalledStarts(count));
    return { rows };
  },
};

async function measureStarts(count: number): Promise<Row[]> {
  const results = await runRounds(count, {
    six: () => timed(() => startEmptyWorkers(PEERS + 1)),
    cluster: () => timeClusterStart({ peers: PEERS }),
    one: () => timed(() => startEmptyWorkers(1)),
    restart: timePeerRestart,
    nothing: () => timed(() => runProcess(RUNTIME === "deno" ? ["eval", "0"] : ["-e", "0"])),
    program: () => timed(() => runProcess([...EVAL, PROGRAM])),
    help: () => timed(() => runProcess([...TROUPE, "--help"])),
    ps: () => timed(() => runProcess([...TROUPE, "ps"])),
  }, count > 1 ? 1 : 0);
  const idle = await runRounds(Math.min(count, 3), {
    peers: () => measureIdleCluster(PEERS),
    bare: () => measureIdleWorkers(PEERS),
  }, 0);
  return [
    {
      name: `${PEERS} peers, until a tracker is elected`,
      unit: "ms",
      ...compare(results, "cluster", "six", "six empty workers"),
      aim: "<= 2.2",
    },
    {
      name: "restart of a crashed peer",
      unit: "ms",
      ...compare(results, "restart", "one", "an empty worker"),
    },
    {
      name: `${PEERS} idle peers, CPU time per second`,
      unit: "ms",
      ...compare(idle, "peers", "bare", "the same heartbeats between empty workers"),
    },
    {
      name: "a program with one actor and one ask",
      unit: "ms",
      ...compare(results, "program", "nothing", "an empty program"),
    },
    {
      name: "troupe --help",
      unit: "ms",
      ...compare(results, "help", "nothing", "an empty program"),
    },
    {
      name: "troupe ps",
      unit: "ms",
      ...compare(results, "ps", "nothing", "an empty program"),
    },
  ];
}

async function measureInstalledStarts(count: number): Promise<Row[]> {
  await using project = await tempFolder();
  installPackage(project.path);
  const contestants = {
    six: () => timed(() => startEmptyWorkers(PEERS + 1)),
    cluster: () => Promise.resolve(timeInstalledStart(project.path, PEERS)),
  };
  const measure = async (runs: string, rounds: number): Promise<Row> => ({
    name: `${PEERS} peers from an installed package, ${runs}`,
    unit: "ms",
    ...compare(await runRounds(rounds, contestants, 0), "cluster", "six", "six empty workers"),
  });
  return [await measure("first run", 1), await measure("later runs", count)];
}

const TROUPE: readonly string[] = [
  ...(RUNTIME === "deno" ? ["run", "-A", "--no-check"] : []),
  fileURLToPath(moduleUrl("../src/cli/main.ts", import.meta.url)),
];

const ACTOR = moduleUrl("../src/actor.ts", import.meta.url);
const PROGRAM = `import { actor, createSystem } from "${ACTOR}";
const system = await createSystem();
const greeter = await system.spawn(actor(() => ({ greet: () => "hello" })), undefined);
await greeter.ask.greet();
await system.shutdown();`;
const EVAL = RUNTIME === "deno" ? ["eval"] : ["--input-type=module", "-e"];

function runProcess(args: readonly string[]): Promise<void> {
  const { status } = spawnSync(process.execPath, args, { stdio: "ignore" });
  if (status !== 0) throw new Error(`${args.join(" ")} exited with code ${status}`);
  return Promise.resolve();
}

async function startEmptyWorkers(count: number): Promise<void> {
  const started = await Promise.all(
    Array.from({ length: count }, () => startBareWorker("empty.ts")),
  );
  for (const worker of started) void worker.terminate();
}

async function timeClusterStart(options: ClusterOptions): Promise<number> {
  await using folder = await tempFolder();
  const startedAt = performance.now();
  await using cluster = await createCluster({ ...options, folder: join(folder.path, "run") });
  await cluster.tracker({ timeout: 60_000 });
  return performance.now() - startedAt;
}

async function timePeerRestart(): Promise<number> {
  await using folder = await tempFolder();
  await using cluster = await createCluster({ peers: 3, folder: join(folder.path, "run") });
  await cluster.crash(3, "terminate", { hold: true });
  await new Promise((resolve) => setTimeout(resolve, SPARE_THREAD_WAIT_MS));
  return await timed(() => cluster.restart(3));
}

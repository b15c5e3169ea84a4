import process from "node:process";
import { moduleUrl } from "../../src/actor.ts";
import { RUNTIME } from "../../src/actors/runtime/mod.ts";
import type { Measurement } from "../fixtures/measure_start.ts";
import { installPackage, timeFirstStart, timeLaterStart } from "./installed_package.ts";
import { runProcess, timeProcess, toRunArguments, TROUPE } from "../support/processes.ts";
import { compare, type Measure, runRounds } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";
import { tempFolder } from "../support/temp_folder.ts";

const PEERS = 5;

/**
 * Measures the startup time of clusters, peers and commands, against plain workers and an empty
 * process. Each measurement has its own process, so none profits from code that another compiled.
 */
export const start: Section = {
  name: "start",
  title: "startup times (use `--rounds 1` for a quick run)",
  async run() {
    const count = Number(process.env["BENCH_ROUNDS"] || 5);
    return { rows: [...await measureClusterStarts(count), ...await measureOtherCosts(count)] };
  },
};

/** All rows share their rounds and their reference, so that their ratios are comparable. */
async function measureClusterStarts(count: number): Promise<Row[]> {
  await using project = await tempFolder();
  const clusters: Record<string, Measure> = {
    [`${PEERS} peers from a clone`]: () => measureInNewProcess("cluster", PEERS),
  };
  // Deno runs the benchmarks from the sources, so there may be no build to install.
  if (RUNTIME !== "deno") {
    installPackage(project.path);
    const name = `${PEERS} peers from an installed package`;
    clusters[`${name}, first run`] = () => timeFirstStart(project.path, PEERS);
    clusters[`${name}, later runs`] = () => timeLaterStart(project.path, PEERS);
  }
  const workers = (): number => measureInNewProcess("workers", PEERS + 1);
  const results = await runRounds<string>(count, { workers, ...clusters }, 0);
  return Object.keys(clusters).map((name) => ({
    name,
    unit: "ms",
    ...compare(results, name, "workers", "six empty workers"),
  }));
}

async function measureOtherCosts(count: number): Promise<Row[]> {
  const results = await runRounds(count, {
    one: () => measureInNewProcess("workers", 1),
    restart: () => measureInNewProcess("restart", 3),
    nothing: () => timeProcess(RUNTIME === "deno" ? ["eval", "0"] : ["-e", "0"]),
    program: () => timeProcess([...EVAL, PROGRAM]),
    help: () => timeProcess([...TROUPE, "--help"]),
    ps: () => timeProcess([...TROUPE, "ps"]),
  }, count > 1 ? 1 : 0);
  const idle = await runRounds(Math.min(count, 3), {
    peers: () => measureInNewProcess("idleCluster", PEERS),
    bare: () => measureInNewProcess("idleWorkers", PEERS),
  }, 0);
  return [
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

const ACTOR = moduleUrl("../../src/actor.ts", import.meta.url);
const PROGRAM = `import { actor, createSystem } from "${ACTOR}";
const system = await createSystem();
const greeter = await system.spawn(actor(() => ({ greet: () => "hello" })), undefined);
await greeter.ask.greet();
await system.shutdown();`;
const EVAL = RUNTIME === "deno" ? ["eval"] : ["--input-type=module", "-e"];

function measureInNewProcess(name: Measurement, count: number): number {
  const program = toRunArguments("../fixtures/measure_start.ts");
  return JSON.parse(runProcess([...program, name, String(count)]));
}

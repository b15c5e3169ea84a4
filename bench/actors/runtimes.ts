import { execFile } from "node:child_process";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { moduleUrl } from "../../src/actor.ts";
import { RUNTIME } from "../../src/actors/runtime/mod.ts";
import { compileErlang, measureErlang } from "./runtimes/erlang.ts";
import { type WorkloadName, WORKLOADS } from "./runtimes/workloads.ts";
import { compare, type Measure, runRounds } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";
import { tempFolder } from "../support/temp_folder.ts";

const MEASURE = fileURLToPath(moduleUrl("./runtimes/measure.ts", import.meta.url));
const FLAGS = RUNTIME === "deno" ? ["run", "-A", "--v8-flags=--expose-gc"] : ["--expose-gc"];

/** The highest acceptable ratio, by workload and other runtime. */
const AIMS: Readonly<Record<string, string>> = {
  "spawnStop nact": "<= 2.0",
  "idle nact": "<= 2.2",
  "skynet nact": "<= 2.3",
  "ask nact": "<= 0.8",
  "restart Erlang": "<= 5.0",
};

/** Compares the cost of an actor with nact, XState and, if it is installed, Erlang. */
export const actors: Section = {
  name: "actors",
  title: "CPU time and memory of an actor, against other actor runtimes",
  async run(report) {
    await using folder = await tempFolder();
    const hasErlang = await compileErlang(folder.path);
    const rounds = Number(process.env["BENCH_ROUNDS"] ?? 3);
    const rows: Row[] = [];
    for (const name of Object.keys(WORKLOADS) as WorkloadName[]) {
      const { title } = WORKLOADS[name];
      report(title);
      // Neither nact nor XState starts a new actor after a crash.
      const runtimes = name === "restart" ? ["troupe"] : ["troupe", "nact", "XState"];
      const contestants: Record<string, Measure> = Object.fromEntries(
        runtimes.map((runtime) => [runtime, () => measureJavaScript(runtime, name)]),
      );
      if (hasErlang) contestants["Erlang"] = () => measureErlang(folder.path, name);
      const others = Object.keys(contestants).slice(1);
      if (others.length === 0) continue;
      const results = await runRounds(rounds, contestants, 0);
      rows.push(...others.map((other): Row => ({
        name: title,
        unit: name === "idle" ? "" : "µs",
        ...compare(results, "troupe", other, other),
        aim: AIMS[`${name} ${other}`] ?? "",
      })));
    }
    return {
      rows,
      notes: [
        "Times are the CPU time of all threads. Each measurement runs in a new process.",
        "Only troupe and Erlang copy messages. XState delivers synchronously and has no timeouts.",
        ...hasErlang ? [] : ["Erlang was left out, because it needs Linux and the erl command."],
      ],
    };
  },
};

async function measureJavaScript(runtime: string, name: WorkloadName): Promise<number> {
  const args = [...FLAGS, MEASURE, runtime, name];
  return JSON.parse((await promisify(execFile)(process.execPath, args)).stdout);
}

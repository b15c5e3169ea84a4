// `troupe replay`: reruns one seed of a saved run and prints its events.

import { printable } from "../../../actors/util/text.ts";
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { isCode } from "../../../lab/programs/load_scenario.ts";
import type { ProgramOptions } from "../../../lab/programs/mod.ts";
import type { RunResult, TraceLine } from "../../../lab/run/mod.ts";
import { UsageError } from "../../errors.ts";
import { EXIT } from "../../exit_codes.ts";
import { describeReproduction, explainDivergence } from "../../lab/reproduction.ts";
import { formatVerdict } from "../../lab/summary_lines.ts";
import { ClusterTraceFormatter, SystemTraceFormatter } from "../../lab/trace_text.ts";
import { parseDurationOption } from "../../parser/parse_options.ts";
import { jsonLine } from "../../text/json.ts";
import type { CliCommand } from "../command.ts";
import { addRunArgument, getRunArgument, requireResults } from "./run_argument.ts";

interface ReplayOptions {
  readonly seed?: string;
  readonly until?: number;
}

export const replay: CliCommand = {
  examples: [
    [
      "troupe replay latest",
      "replay the worst seed of the newest run",
    ],
    ["troupe replay latest --seed 67 --json", "print the full trace of seed 67 as JSON"],
  ],
  completes: ["run"],
  configure(command) {
    addRunArgument(command)
      .option(
        "--seed <seed>",
        "seed to replay (default: the first failed seed, else the seed farthest beyond a failed threshold, else the slowest seed)",
      )
      .option(
        "--until <time>",
        "stop printing events after this time in the run, such as 2s",
        parseDurationOption,
      );
  },
  async run(options, { io, args, json, out, signal }) {
    const { seed: wanted, until = Infinity } = options as ReplayOptions;
    const { findRun, loadOutcome, scheduleForReplay } = await import(
      "../../../lab/run_folder/mod.ts"
    );
    const { concretise, runIsolated } = await import("../../../lab/run/mod.ts");
    const folder = await findRun(io.cwd, getRunArgument(args));
    const results = await requireResults(folder);
    const { verdict, summary } = await loadOutcome(folder);
    const seed = wanted ?? summary?.worst ?? results[0]?.seed;
    const before = results.find((result) => result.seed === seed);
    if (before === undefined) {
      throw new UsageError(
        `${folder.id} has no run with seed ${seed}, expected one of ${formatSeeds(results)}`,
      );
    }
    const schedule = scheduleForReplay(await folder.schedule(), verdict.thresholds);
    // A run on real threads (`live` mode) is not deterministic, so its seed alone does not
    // reproduce it. Replay the faults that the run actually injected, with the same times and
    // targets.
    const same = verdict.mode === "live" ? concretise(schedule, before.fired) : schedule;
    const isSystem = schedule.system !== undefined;
    const formatter = isSystem ? new SystemTraceFormatter(out) : new ClusterTraceFormatter(out);
    const origin = isSystem ? "the system had started" : "the first tracker was elected";
    if (!json) {
      io.stdout.write(
        `${folder.id}, seed ${before.seed}; time 0 is when ${origin}\n`,
      );
    }
    const printLine = (line: TraceLine): void => {
      if (line.t > until) return;
      if (json) io.stdout.write(jsonLine(line));
      else for (const text of formatter.format(line)) io.stdout.write(`${text}\n`);
    };
    const runOptions = { seed: before.seed, mode: before.mode, signal, onLine: printLine };
    const again = verdict.file !== undefined && isCode(verdict.file)
      ? await rerunCodeScenario(resolveScenarioPath(folder.path, verdict.file, io.cwd), {
        ...runOptions,
        params: schedule.programParams ?? {},
      })
      : await runIsolated(same, runOptions);
    const saved = { result: before, schedule, version: await folder.version() };
    if (json) {
      const divergence = explainDivergence(saved, again);
      if (divergence !== undefined) io.stderr.write(`${divergence}\n`);
    } else {
      const verdicts = again.checks.map((one) => one.verdict);
      for (const result of again.checks) {
        const { check, label = check, verdict: checkVerdict, message, caveat, details } = result;
        const more = caveat === undefined ? "" : `; ${caveat}`;
        const text = printable(`${label}: ${message}${more}`);
        io.stdout.write(`  ${formatVerdict(checkVerdict, out, verdicts)}  ${text}\n`);
        if (details !== undefined) io.stdout.write(`${details.replace(/^/gm, "      ")}\n`);
      }
      io.stdout.write(`${describeReproduction(saved, again)}\n`);
    }
    if (again.verdict === "fail") return EXIT.failed;
    return again.verdict === "pass" ? EXIT.ok : EXIT.inconclusive;
  },
};

/** Lists the seeds for an error message. More than ten seeds are abbreviated to a range. */
function formatSeeds(results: readonly RunResult[]): string {
  const seeds = results.map(({ seed }) => seed);
  return seeds.length <= 10
    ? seeds.join(", ")
    : `its ${seeds.length} seeds, from ${seeds[0]} to ${seeds.at(-1)}`;
}

/**
 * Resolves the path of a saved run's scenario `file`. Tries the project folder, which contains the
 * run's `.troupe` folder, and falls back to `cwd`.
 */
function resolveScenarioPath(run: string, file: string, cwd: string): string {
  const candidate = resolve(run, "../../..", file);
  return existsSync(candidate) ? candidate : resolve(cwd, file);
}

/**
 * Reruns a scenario that is written in code. Such a scenario chooses its faults as it runs, so its
 * schedule cannot be replayed.
 */
async function rerunCodeScenario(path: string, options: ProgramOptions): Promise<RunResult> {
  const { loadScenario } = await import("../../../lab/programs/mod.ts");
  const loaded = await loadScenario(path);
  if (loaded.kind !== "code") {
    throw new UsageError(`${path} is no longer a scenario written in code`);
  }
  return (await loaded.scenario.run(options)).result;
}

// `troupe runs`: lists the saved runs, or deletes old runs.

import { Option } from "commander";
import { join } from "node:path";
import { type MatrixSettings, RUNS_FOLDER, shortKeys } from "../../../lab/run_folder/layout.ts";
import type { RunFolder } from "../../../lab/run_folder/read.ts";
import type { Io } from "../../io.ts";
import { applyInvocationToText } from "../../invocation.ts";
import { UsageError } from "../../errors.ts";
import { EXIT } from "../../exit_codes.ts";
import { formatVerdict } from "../../lab/summary_lines.ts";
import { integerParser } from "../../parser/parse_options.ts";
import { prune } from "../../prune.ts";
import { formatBytes } from "../../../actors/util/units.ts";
import { jsonLine } from "../../text/json.ts";
import { pluralize, printable } from "../../../actors/util/text.ts";
import { formatTable } from "../../text/columns.ts";
import type { CliCommand, CommandContext } from "../command.ts";

interface RunsOptions {
  readonly number: number;
  readonly verdict?: string;
  readonly name?: string;
  readonly prune?: boolean;
  readonly downloads?: boolean;
}

export const runs: CliCommand = {
  examples: [
    ["troupe runs", "list the 20 newest runs"],
    ["troupe runs --verdict fail --json", "print the failed runs as JSON"],
    [
      "troupe runs --prune",
      "delete all but the 20 newest scenario runs and the 20 newest cluster runs",
    ],
  ],
  configure(command) {
    command
      .option(
        "-n, --number <n>",
        "maximum number of runs to list; with --prune, the number of runs to keep",
        integerParser(0, 1e6),
        20,
      )
      .addOption(
        new Option("--verdict <word>", "list only runs with this verdict").choices([
          "pass",
          "fail",
          "inconclusive",
        ]),
      )
      .option("--name <text>", "list only runs whose scenario name contains this text")
      .option(
        "--prune",
        "delete old runs; --number sets how many scenario runs and how many cluster runs to keep",
      )
      .option(
        "--downloads",
        "with --prune, also delete downloads and any files that you added to the run folders",
      );
  },
  async run(parsed, context) {
    const options = parsed as unknown as RunsOptions;
    if (options.prune === true) return await pruneRuns(options, context);
    const { number, verdict: wanted, name, downloads } = options;
    if (downloads) {
      throw new UsageError("--downloads requires --prune");
    }
    const { io, json, out } = context;
    const { listRuns } = await import("../../../lab/run_folder/read.ts");
    const rows: string[][] = [];
    const settings: MatrixSettings[] = [];
    for (const folder of await listRuns(io.cwd)) {
      if (rows.length >= number) break;
      const verdict = await folder.verdict();
      const plan = verdict ?? await folder.plan();
      const schedule = await folder.schedule();
      if (wanted !== undefined && verdict?.verdict !== wanted) continue;
      if (name !== undefined && !schedule.name.includes(name)) continue;
      if (json) {
        io.stdout.write(
          jsonLine({ id: folder.id, path: folder.path, name: schedule.name, ...verdict }),
        );
      }
      rows.push([
        folder.id,
        verdict === undefined ? "unfinished" : formatVerdict(verdict.verdict, out).trim(),
        plan?.mode ?? "",
        plan === undefined ? "" : await formatRunCount(folder, plan.seeds.length),
        printable(plan?.matrix?.scenario ?? schedule.name),
      ]);
      settings.push(plan?.matrix?.settings ?? {});
    }
    if (!json) {
      const keys = [...new Set(settings.flatMap((one) => Object.keys(one)))];
      rows.forEach((row, i) => row.push(...keys.map((key) => printable(settings[i]![key] ?? "-"))));
      const heads = [
        "run",
        "verdict",
        "mode",
        { title: "runs", align: "right" as const },
        "scenario",
        ...shortKeys(keys).map((key) => printable(key)),
      ];
      if (rows.length > 0) io.stdout.write(`${formatTable(heads, rows)}\n`);
      else if (number > 0) io.stderr.write(`${await explainEmptyList(options, io)}\n`);
    }
    return EXIT.ok;
  },
};

/** Ctrl+C and `--bail` can end a run before its last seed. */
async function formatRunCount(folder: RunFolder, planned: number): Promise<string> {
  const finished = (await folder.summary())?.runs.all ?? countResults(folder);
  return finished < planned ? `${finished} of ${planned}` : String(planned);
}

/** A killed experiment has no summary. Counts the results up to the first that is corrupt. */
function countResults(folder: RunFolder): number {
  let count = 0;
  try {
    for (const _result of folder.streamResults()) count++;
  } catch {
    // One damaged folder must not hide the others from the list.
  }
  return count;
}

async function explainEmptyList(
  { verdict, name }: RunsOptions,
  { cwd, called }: Io,
): Promise<string> {
  const { listRuns, noRunsError } = await import("../../../lab/run_folder/read.ts");
  if ((verdict ?? name) !== undefined && (await listRuns(cwd)).length > 0) {
    return `No saved run matches the filter. List all runs with ${called} runs`;
  }
  const { message, hint } = noRunsError(cwd);
  return `${message}\n  ${applyInvocationToText(hint, called)}`;
}

async function pruneRuns(
  { number, verdict, name, downloads = false }: RunsOptions,
  { io, json }: CommandContext,
): Promise<number> {
  if (verdict !== undefined || name !== undefined) {
    throw new UsageError(
      "--prune selects runs by age and cannot be combined with --verdict or --name",
    );
  }
  const folder = join(io.cwd, RUNS_FOLDER);
  const pruned = await prune(folder, { newest: number, files: !downloads });
  if (json) io.stdout.write(jsonLine(pruned));
  else {
    const { removed, bytes, left } = pruned;
    io.stdout.write(`removed ${pluralize(removed.length, "run")}, ${formatBytes(bytes)}\n`);
    for (const id of left) {
      io.stdout.write(`kept downloaded or added files in ${join(RUNS_FOLDER, id)}\n`);
    }
  }
  return EXIT.ok;
}

// `troupe report`: writes an HTML report of a saved run or of a cluster's logs.

import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { Command } from "commander";
import { findFailedSetting } from "../../../lab/run_folder/matrix.ts";
import { findLogs, findRun, listRuns, RunNotFoundError } from "../../../lab/run_folder/read.ts";
import { isSuperseded, SUPERSEDED_NOTE } from "../../../lab/run_folder/superseded.ts";
import type { ReportFacts } from "../../../web/page/report/mod.ts";
import { writeReport, writeReportOfLogs } from "../../../web/page/report/mod.ts";
import { UsageError } from "../../errors.ts";
import { EXIT } from "../../exit_codes.ts";
import { resolveUserPath } from "../../paths.ts";
import { jsonLine } from "../../text/json.ts";
import { VERSION } from "../../../actors/util/version.ts";
import type { CliCommand, CommandContext } from "../command.ts";
import { checkPageFile } from "./output_file.ts";
import { requireResults, RUN_ARGUMENT_HELP } from "./run_argument.ts";

export const report: CliCommand = {
  examples: [
    ["troupe report --open", "write a report of the newest run and open it"],
    [
      "troupe report 1128-1050 --out crash.html --title 'A crash'",
      "write a report of a specific run to crash.html",
    ],
  ],
  completes: ["run"],
  needsNoCleanup: true,
  configure(command: Command): void {
    command
      .argument("[run...]", `saved runs (default: latest). ${RUN_ARGUMENT_HELP}`)
      .option(
        "-o, --out <file>",
        "output file (default: report.html in the run folder); cannot be used with several runs",
      )
      .option("--open", "open the report in a browser")
      .option("--title <text>", "report title (default: the scenario name)");
  },
  run: runReport,
};

interface ReportOptions {
  readonly out?: string;
  readonly title?: string;
  readonly open?: boolean;
}

async function runReport(
  { out, title, open = false }: ReportOptions,
  { io, json, args }: CommandContext,
): Promise<number> {
  const which = args.length === 0 ? ["latest"] : args;
  if (out !== undefined && which.length > 1) {
    throw new UsageError(
      `--out ${out} can hold only one report, but ${which.length} runs were given`,
      { hint: "Omit --out to write each report to its run folder." },
    );
  }
  const [newest] = args.length === 0 ? await listRuns(io.cwd) : [];
  if (newest !== undefined && isSuperseded(newest)) {
    throw new UsageError("The latest fuzz found no failure, so it saved no run to report", {
      hint: `To report the failure of an earlier fuzz, run troupe report ${newest.id}.`,
    });
  }
  if (out !== undefined) await checkPageFile(resolveUserPath(io.cwd, out), "report");
  for (const name of which) {
    const path = await writeNamedReport(io, name, {
      ...(out !== undefined && { path: resolveUserPath(io.cwd, out) }),
      ...(title !== undefined && { title }),
      // A path to troupe on this machine is of no use to the report's readers.
      called: /[\\/]/.test(io.called) ? "troupe" : io.called,
      // Stack traces name troupe's own files. Its program is `src/cli/main`.
      localFolders: [io.cwd, join(io.self.at(-1) ?? "", "../../..")],
      facts: { "made with": `troupe ${VERSION}, ${io.runtime}` },
    });
    const { size } = await stat(path);
    io.stdout.write(json ? jsonLine({ report: path, bytes: size }) : `${path}\n`);
    if (open && !await io.open(path)) io.stderr.write("no browser was found to open the report\n");
  }
  return EXIT.ok;
}

/** `name` is a saved run, or else a cluster with logs. Returns the path of the report. */
async function writeNamedReport(
  { cwd, stderr }: CommandContext["io"],
  name: string,
  how: ReportFacts & { readonly path?: string },
): Promise<string> {
  try {
    const named = await findRun(cwd, name);
    // `troupe run --matrix` saves one run for each combination of settings, and `latest` refers to
    // the last of those runs. If one of the combinations failed, report on that run instead.
    const run = name === "latest" ? await findFailedSetting(named) ?? named : named;
    await requireResults(run);
    if (isSuperseded(run)) stderr.write(`${run.id}: ${SUPERSEDED_NOTE}\n`);
    return await writeReport(run, how);
  } catch (error) {
    const logs = error instanceof RunNotFoundError ? await findLogs(cwd, name) : undefined;
    if (logs === undefined) throw error;
    return await writeReportOfLogs(logs, how);
  }
}

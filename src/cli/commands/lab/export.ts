// `troupe export`: writes a saved run as CSV, JSON or a trace.

import { Option } from "commander";
import { join } from "node:path";
import { csvLines } from "../../../lab/results/csv.ts";
import type { TraceLine } from "../../../lab/run/mod.ts";
import { RUN_FILES } from "../../../lab/run_folder/layout.ts";
import { findRun, type RunFolder } from "../../../lab/run_folder/read.ts";
import { writeWhole } from "../../../lab/run_folder/write_whole.ts";
import { chromeTrace } from "../../../web/page/chrome_trace.ts";
import { UsageError } from "../../errors.ts";
import { EXIT } from "../../exit_codes.ts";
import { resolveUserPath } from "../../paths.ts";
import { parseNonEmptyOption } from "../../parser/parse_options.ts";
import { jsonLine } from "../../text/json.ts";
import { type CliCommand, type CommandContext, warnUnusedOption } from "../command.ts";
import { addRunArgument, getRunArgument, requireMatrixMembers } from "./run_argument.ts";

const FORMATS = ["csv", "ndjson", "json", "trace"] as const;

/** The formats that export a single seed of a run. */
const SINGLE_SEED_FORMATS: ReadonlySet<string> = new Set(["ndjson", "trace"]);

interface ExportOptions {
  readonly format: (typeof FORMATS)[number];
  readonly seed?: string;
  readonly matrix?: boolean;
  readonly out?: string;
}

export const exportRun: CliCommand = {
  examples: [
    ["troupe export latest --format csv", "print one CSV row per failover"],
    [
      "troupe export latest --format trace -o run.json",
      "write a trace for chrome://tracing or Perfetto",
    ],
  ],
  completes: ["run"],
  needsNoCleanup: true,
  configure(command) {
    addRunArgument(command)
      .addOption(
        new Option(
          "--format <name>",
          "output format: csv for failovers, json for results, ndjson for the event trace, trace for Chrome trace events",
        ).choices(FORMATS).default("csv"),
      )
      .option(
        "--seed <seed>",
        "seed to export with --format ndjson or trace (default: the first seed with a saved trace)",
        parseNonEmptyOption,
      )
      .option(
        "--matrix",
        "for a run created by troupe run --matrix, export the results of all the settings; requires --format csv",
      )
      .option("-o, --out <file>", "output file (default: stdout)", parseNonEmptyOption);
  },
  run: (options, context) => runExport(options as unknown as ExportOptions, context),
};

async function runExport(options: ExportOptions, context: CommandContext): Promise<number> {
  const { io, args, json } = context;
  const { format, seed } = options;
  if (seed !== undefined && !SINGLE_SEED_FORMATS.has(format)) {
    const formats = [...SINGLE_SEED_FORMATS].join(" and ");
    warnUnusedOption(
      context,
      `Ignoring --seed because --format ${format} includes all seeds; --seed applies to ${formats}`,
    );
  }
  if (options.matrix === true && format !== "csv") {
    throw new UsageError(`--matrix requires --format csv, not ${format}`);
  }
  const folder = await findRun(io.cwd, getRunArgument(args));
  const text = await serializeRun(folder, options).catch((error: unknown) => {
    if (!(error instanceof RangeError)) throw error;
    throw new UsageError(`${folder.id} is too large to export as ${format}`, {
      hint: `Read ${
        join(folder.path, RUN_FILES.results)
      } instead, which has one JSON line per seed.`,
      cause: error,
    });
  });
  if (options.out === undefined) io.stdout.write(text);
  else {
    const path = resolveUserPath(io.cwd, options.out);
    await writeWhole(path, text);
    io.stdout.write(json ? jsonLine({ file: path, bytes: Buffer.byteLength(text) }) : `${path}\n`);
  }
  return EXIT.ok;
}

async function serializeRun(
  folder: RunFolder,
  { format, seed, matrix }: ExportOptions,
): Promise<string> {
  switch (format) {
    case "csv": {
      const folders = matrix === true
        ? (await requireMatrixMembers(folder)).map((one) => one.folder)
        : [folder];
      const tables: string[][] = [];
      for (const one of folders) {
        const lines = csvLines(await one.results(), (await one.verdict())?.matrix?.settings);
        tables.push(tables.length === 0 ? lines : lines.slice(1));
      }
      return `${tables.flat().join("\r\n")}\r\n`;
    }
    case "json": {
      const [schedule, verdict, summary, results] = await Promise.all([
        folder.schedule(),
        folder.verdict(),
        folder.summary(),
        folder.results(),
      ]);
      return jsonLine({ schedule, verdict, summary, results });
    }
    case "ndjson":
      return (await readSavedTrace(folder, seed)).lines.map((line) => `${JSON.stringify(line)}\n`)
        .join(
          "",
        );
    case "trace": {
      const { seed: of, lines } = await readSavedTrace(folder, seed);
      const result = (await folder.results()).find((one) => one.seed === of);
      if (result === undefined) throw new UsageError(`${folder.id} has no result for seed ${of}`);
      return `${JSON.stringify(chromeTrace(result, lines))}\n`;
    }
  }
}

/**
 * Reads the trace of the requested seed, or else of the first seed that has one.
 *
 * @throws UsageError if no such trace was saved
 */
async function readSavedTrace(
  folder: RunFolder,
  requestedSeed: string | undefined,
): Promise<{ readonly seed: string; readonly lines: readonly TraceLine[] }> {
  const traced = await folder.tracedSeeds();
  const seed = requestedSeed ?? traced[0];
  if (seed === undefined || !traced.includes(seed)) {
    const kept = traced.length === 0 ? "none" : traced.join(", ");
    throw new UsageError(
      `${folder.id} has no saved trace${
        seed === undefined ? "" : ` for seed ${seed}`
      }; seeds with a trace: ${kept}`,
      {
        hint: `Recreate the trace with troupe replay ${folder.id}${
          seed === undefined ? "" : ` --seed ${seed}`
        } --json`,
      },
    );
  }
  const lines: TraceLine[] = [];
  for await (const line of folder.events(seed)) lines.push(line);
  return { seed, lines };
}

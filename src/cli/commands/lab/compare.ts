// `troupe compare`: tests whether a metric differs significantly between two saved runs.

import { findRun } from "../../../lab/run_folder/read.ts";
import { compare as compared, type Comparison } from "../../../lab/summary/compare.ts";
import { formatEstimate, markLowerBound } from "../../../lab/core/statistics/format.ts";
import { METRICS } from "../../../lab/core/statistics/metrics.ts";
import { MIN_RUNS_FOR_INTERVAL } from "../../../lab/core/statistics/intervals.ts";
import { EXIT } from "../../exit_codes.ts";
import { parseFractionOption, parseNonEmptyOption } from "../../parser/parse_options.ts";
import { formatDuration } from "../../../actors/util/units.ts";
import { jsonLine } from "../../text/json.ts";
import { formatTable } from "../../text/columns.ts";
import type { CliCommand, CommandContext } from "../command.ts";
import { requireResults, RUN_ARGUMENT_HELP } from "./run_argument.ts";
import { pluralize, printable } from "../../../actors/util/text.ts";

interface CompareOptions {
  readonly metric: string;
  readonly confidence: number;
}

export const compare: CliCommand = {
  examples: [
    ["troupe compare", "compare failover times between the two newest runs"],
    [
      "troupe compare 1128-10 1128-11 --metric messages",
      "compare message counts between two specific runs",
    ],
  ],
  completes: ["run"],
  needsNoCleanup: true,
  configure(command) {
    command
      .argument("[a]", `baseline run (default: latest~1). ${RUN_ARGUMENT_HELP}`)
      .argument("[b]", "run to compare with the baseline (default: latest)")
      .option(
        "--metric <name>",
        `metric to compare: ${
          METRICS.map(({ name }) => name).join(", ")
        }, messages.<kind>, or the name of your own samples`,
        parseNonEmptyOption,
        "failover",
      )
      .option(
        "--confidence <fraction>",
        "confidence level of the interval, such as 0.95 or 95%",
        parseFractionOption,
        0.95,
      );
  },
  run: (options, context) => runCompare(options as unknown as CompareOptions, context),
};

async function runCompare(
  { metric, confidence }: CompareOptions,
  context: CommandContext,
): Promise<number> {
  const { io, args, json, quiet } = context;
  const [a, b] = await Promise.all(
    [args[0] ?? "latest~1", args[1] ?? "latest"].map((name) => findRun(io.cwd, name)),
  );
  const [ofA, ofB] = [await requireResults(a!), await requireResults(b!)];
  const comparison = compared(ofA, ofB, { metric, confidence });
  const older = [ofA, ofB].map(([first]) => first!.stats.samples === undefined);
  if (older[0] !== older[1] && !quiet) {
    io.stderr.write(
      `An earlier release saved ${(older[0] ? a : b)!.id}, and defined some figures differently. ` +
        "Run that scenario again before you rely on this comparison.\n",
    );
  }
  io.stdout.write(
    json
      ? jsonLine({ runs: { a: a!.id, b: b!.id }, ...comparison })
      : `${
        formatComparison(comparison, [a!.id, ofA.length], [b!.id, ofB.length], context).join("\n")
      }\n`,
  );
  return EXIT.ok;
}

/** The ID of a saved run, and its number of seeds. */
type Side = readonly [name: string, runs: number];

function formatComparison(
  comparison: Comparison,
  [nameA, runsOfA]: Side,
  [nameB, runsOfB]: Side,
  { out }: CommandContext,
): string[] {
  const { metric, unit, confidence, a, b, paired, pairs, difference, differenceIs } = comparison;
  const { ci, same, enough, needed, says } = comparison;
  const text = (value: number): string => formatAmount(value, unit);
  const right = (title: string): { title: string; align: "right" } => ({ title, align: "right" });
  const row = (letter: string, name: string, runs: number, all: Comparison["a"]): string[] => [
    letter,
    name,
    all.sampledRuns === runs ? String(runs) : `${all.sampledRuns} of ${runs}`,
    String(all.n),
    ...(["mean", "p50", "p90", "max"] as const).map((stat) => {
      const interval = { ...all.intervals, mean: all.ci, max: undefined }[stat];
      const estimate = formatEstimate(all[stat], interval, text);
      return markLowerBound(estimate, all.lowerBounds?.includes(stat), unit);
    }),
    ...(differenceIs === undefined ? [] : [String(all.unfinished ?? 0)]),
  ];
  const heads = [
    "",
    printable(metric),
    ...["runs", "n", "mean", "median", "p90", "max"].map(right),
  ];
  if (differenceIs !== undefined) heads.push(right("unfinished"));
  const amount = differenceIs === "unknown" ? [] : [text(difference)];
  // Whether the two runs have the same result for every seed that they share. The confidence
  // interval of the difference is then [0, 0], which is not worth printing.
  const alike = paired && ci?.[0] === 0 && ci[1] === 0;
  let interval = "";
  if (ci !== undefined && !alike) {
    interval = `   ${confidence * 100} % interval ${text(ci[0])} to ${text(ci[1])}`;
  } else if (ci === undefined && enough && differenceIs === undefined) {
    interval = `   too few runs for an interval, which needs ${MIN_RUNS_FOR_INTERVAL}`;
  }
  const hasIntervals = [a, b].some(({ ci, intervals }) => ci ?? intervals);
  const rare = 1 - (1 - confidence) ** (1 / pairs);
  let doubt = "The difference is within the variation between seeds, so it may be chance.";
  if (!enough) {
    const data = paired ? "seeds common to both runs" : "seeds with samples on each side";
    doubt =
      `Too little data to distinguish a difference from noise. The comparison needs ${needed} ${data}.`;
  } else if (differenceIs !== undefined) {
    doubt =
      'Unfinished samples make a mean only a lower bound. Leave them time to finish before "until", ' +
      "or compare the medians.";
  } else if (alike) {
    const percent = (rare * 100).toPrecision(2);
    doubt =
      `Both runs have the same result for every seed. At this confidence level, fewer than ${percent} % of all seeds would differ.`;
  }
  const warnings: string[] = [];
  if (nameA === nameB) warnings.push(out.yellow("A and B are the same run."));
  else if (same) warnings.push(out.yellow(doubt));
  return [
    ...formatTable(heads, [row("A", nameA, runsOfA, a), row("B", nameB, runsOfB, b)]).split("\n"),
    ...(hasIntervals ? [out.dim("Parentheses show 95% confidence intervals.")] : []),
    "",
    `B - A    ${[...(differenceIs ? [differenceIs] : []), ...amount].join(" ")}${interval}`,
    paired
      ? `pairs    ${pluralize(pairs, "seed")} common to both runs`
      : "pairs    none: the runs have too few seeds in common, so the comparison is less precise",
    ...warnings,
    printable(says),
  ];
}

function formatAmount(value: number, unit: string): string {
  if (unit !== "ms") return String(Math.round(value * 1_000) / 1_000);
  return Math.abs(value) < 100 ? `${value.toFixed(1)} ms` : formatSignedDuration(value);
}

function formatSignedDuration(ms: number): string {
  return `${ms < 0 ? "-" : ""}${formatDuration(Math.abs(ms))}`;
}

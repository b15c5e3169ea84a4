// Formats the verdict, checks and statistics of a scenario's runs for a terminal.

import { basename } from "node:path";
import { DEFAULT_PEERS } from "../../p2p/cluster/targets.ts";
import type { Verdict } from "../../lab/run/mod.ts";
import { isExpectedFailure } from "../../lab/run_folder/overall.ts";
import type { Schedule } from "../../lab/scenario/mod.ts";
import { type CheckSummary, type Summary, verdictOfCounts } from "../../lab/summary/summarise.ts";
import {
  describeEvidence,
  describeUncertainty,
  formatEstimate,
  formatValue,
  markLowerBound,
} from "../../lab/core/statistics/format.ts";
import type { Distribution } from "../../lab/core/statistics/distribution.ts";
import { FAILOVER_PHASES } from "../../lab/core/statistics/metrics.ts";
import type { StatValue } from "../../lab/core/statistics/stat.ts";
import { applyInvocationToLine } from "../invocation.ts";
import type { Style } from "../io.ts";
import { displayWidth, padEnd, padStart } from "../text/columns.ts";
import { formatDuration } from "../../actors/util/units.ts";
import { pluralize, printable } from "../../actors/util/text.ts";
import { countSkippedRuns, type VerdictFile } from "../../lab/run_folder/layout.ts";

interface SummaryInput {
  readonly schedule: Schedule;
  readonly verdict: VerdictFile;
  readonly summary: Summary | undefined;
  /** The folder of the run, relative to the working directory. */
  readonly folder: string;
  /** The command that starts troupe here, such as `npx troupe`, for suggested commands. */
  readonly called: string;
  /** Whether the runs are a setting of a matrix, or a shard of such a setting. */
  readonly isOfMatrix?: boolean;
}

export const VERDICT_LABELS: Readonly<Record<Verdict, string>> = {
  pass: "ok",
  fail: "FAIL",
  inconclusive: "inconclusive",
};
/** For more seeds, only the count and the first seed are printed. */
const MAX_LISTED_SEEDS = 5;

/** Pads the label to line up with `columnVerdicts`, the other verdicts in its column. */
export function formatVerdict(
  verdict: Verdict,
  style: Style,
  columnVerdicts: readonly Verdict[] = [],
): string {
  const width = Math.max(
    VERDICT_LABELS.fail.length,
    ...columnVerdicts.map((one) => VERDICT_LABELS[one].length),
  );
  const word = VERDICT_LABELS[verdict].padEnd(width);
  const paint = { pass: style.green, fail: style.red, inconclusive: style.yellow }[verdict];
  return paint(word);
}

export function summaryLines(input: SummaryInput, style: Style): string[] {
  const { schedule, verdict, summary } = input;
  const { seeds, shard } = verdict;
  const range = seeds.length === 1 ? seeds[0] : `${seeds[0]}..${seeds.at(-1)}`;
  const { peers = DEFAULT_PEERS, protocol = "troupe", policy } = schedule.cluster;
  const rules = policy === undefined ? "" : `   policy ${printable(basename(policy))}`;
  const runs = pluralize(seeds.length, "run");
  const subject = schedule.system === undefined
    ? `${pluralize(peers, "peer")}   protocol ${protocol}${rules}`
    : `system ${printable(basename(schedule.system))}`;
  const name = style.bold(printable(schedule.name));
  const part = shard === undefined ? `seed ${range}` : `shard ${shard.index}/${shard.count}`;
  const head = `${name}   ${runs} ${verdict.mode}${formatReused(verdict)}   ${subject}   ${part}`;
  if (summary === undefined) return [head, "", "  no run finished"];
  return [
    head,
    "",
    style.dim("  CHECKS"),
    ...checkLines(summary, verdict, style),
    ...detailLines(summary),
    ...(summary.measured === undefined
      ? [...failoverLines(summary, style), ...statisticsLines(summary, style)]
      : measuredLines(summary.measured, summary.runs.all, style)),
    ...summary.notes.map((note) => `  ${formatNote(note, style)}`),
    "",
    ...endLines(input, summary, style),
  ];
}

export function formatNote(note: string, style: Style): string {
  return `${style.yellow("!")} ${printable(note)}`;
}

function formatReused(verdict: VerdictFile): string {
  const reused = countSkippedRuns(verdict);
  return reused === 0 ? "" : ` (${reused} reused)`;
}

function checkLines(
  { checks, runs }: Summary,
  { thresholds }: VerdictFile,
  style: Style,
): string[] {
  const counts = checks.map(({ pass }) => `${pass} of ${runs.all}`);
  const room = Math.max(...counts.map((count) => count.length));
  const rows = [
    ...checks.map((one, i) => ({
      check: printable(one.label ?? one.check),
      verdict: verdictOfCounts(one),
      notes: [counts[i]!.padStart(room), ...listCheckMessages(one)],
    })),
    ...thresholds.map(({ check, label = check, verdict, message, caveat }) => ({
      check: printable(label),
      verdict,
      notes: caveat === undefined ? [message] : [message, caveat],
    })),
  ];
  const width = Math.max(...rows.map(({ check }) => check.length));
  const verdicts = rows.map(({ verdict }) => verdict);
  return rows.map(({ check, verdict, notes }) =>
    `    ${formatVerdict(verdict, style, verdicts)}  ${check.padEnd(width)}  ${
      printable(notes.join("  "))
    }`
  );
}

/** Returns the details, such as a multi-line error, of the first failed check that has any. */
function detailLines({ checks }: Summary): string[] {
  const details = checks.find(({ firstFailure }) => firstFailure?.details)?.firstFailure?.details;
  return details === undefined
    ? []
    : ["", ...details.split("\n").map((line) => `    ${printable(line)}`), ""];
}

/** Covers the first failure, inconclusive runs, and runs that passed only after a recovery. */
function listCheckMessages(
  { firstFailure, undecided = [], caveats = [] }: CheckSummary,
): string[] {
  return [
    ...(firstFailure === undefined ? [] : [`${firstFailure.message} (seed ${firstFailure.seed})`]),
    ...[...undecided, ...caveats].map(({ message, seeds }) => `${message} (${formatSeeds(seeds)})`),
  ];
}

function formatSeeds(seeds: readonly string[]): string {
  if (seeds.length === 1) return `seed ${seeds[0]}`;
  return seeds.length <= MAX_LISTED_SEEDS
    ? `seeds ${seeds.join(", ")}`
    : `${seeds.length} runs, starting with seed ${seeds[0]}`;
}

function measuredLines(measured: readonly StatValue[], runs: number, style: Style): string[] {
  const names = measured.map(({ stat }) => printable(stat));
  const values = measured.map(({ value, unit, lowerBound }) =>
    value === undefined ? "-" : markLowerBound(formatValue(value, unit), lowerBound, unit)
  );
  const counts = measured.map((one) => describeEvidence(one, runs));
  const widthOf = (texts: readonly string[]): number => Math.max(...texts.map(displayWidth));
  return [
    "",
    style.dim("  MEASURED"),
    ...measured.map((one, i) =>
      [
        `    ${padEnd(names[i]!, widthOf(names))}`,
        padStart(values[i]!, widthOf(values)),
        padEnd(counts[i]!, widthOf(counts)),
        describeUncertainty(one, (value) => formatValue(value, one.unit)),
      ].join("  ").trimEnd()
    ),
  ];
}

function failoverLines(
  { failover, splitRate, epochs, floor, runs }: Summary,
  style: Style,
): string[] {
  const { all } = failover;
  if (all === undefined) return [];
  const parts = FAILOVER_PHASES
    .flatMap((part) =>
      failover[part] === undefined ? [] : [`${part} ${formatMean(failover[part])}`]
    );
  const more = [
    ...(splitRate === undefined ? [] : [`split ${(splitRate * 100).toFixed(0)} %`]),
    ...(epochs === undefined ? [] : [`epochs ${epochs.toFixed(2)}`]),
    ...(floor?.ratio === undefined ? [] : [
      `mean time to win ${formatDuration(floor.ratio * floor.ms)} (random timeouts alone ` +
      `would take ${formatDuration(floor.ms)} after a crash)`,
    ]),
  ];
  return [
    "",
    `${style.dim("  FAILOVER")}   ${formatDistribution(all)}`,
    `    ${describeEvidence(all, runs.all)}${describeIntervals(all)}`,
    ...(parts.length > 0 && all.unfinished !== undefined ? ["    finished failovers only:"] : []),
    ...(parts.length > 0 ? [`    ${parts.join("   ")}`] : []),
    ...(more.length > 0 ? [`    ${more.join("   ")}`] : []),
  ];
}

/** Omits an interval that an earlier release saved, because it treated samples as independent. */
function formatMean({ mean, ci, sampledRuns, unfinished }: Distribution): string {
  const estimate = formatEstimate(mean, sampledRuns === undefined ? undefined : ci, formatDuration);
  return markLowerBound(estimate, unfinished !== undefined);
}

function formatDistribution(distribution: Distribution): string {
  const { n, p99, intervals, lowerBounds = [] } = distribution;
  const text = (stat: "p50" | "p90" | "p99" | "max"): string => {
    const ci = stat === "max" ? undefined : intervals?.[stat];
    const estimate = formatEstimate(distribution[stat]!, ci, formatDuration);
    return markLowerBound(estimate, lowerBounds.includes(stat));
  };
  return [
    `n ${n}`,
    `mean ${formatMean(distribution)}`,
    `median ${text("p50")}`,
    `p90 ${text("p90")}`,
    ...(p99 === undefined ? [] : [`p99 ${text("p99")}`]),
    `max ${text("max")}`,
  ].join("   ");
}

/** Explains the parentheses, or why there are none. */
function describeIntervals(distribution: Distribution): string {
  const { ci, intervals, sampledRuns } = distribution;
  if (sampledRuns === undefined) return "";
  return (ci ?? intervals) === undefined
    ? `   ${describeUncertainty(distribution, formatDuration)}`
    : "   parentheses show 95% intervals";
}

function statisticsLines(
  { messages, downloads, spurious, unavailable, system, runs }: Summary,
  style: Style,
): string[] {
  const kinds = Object.entries(messages).map(([kind, count]) =>
    `${printable(kind)} ${formatValue(count / runs.all, "count")}`
  );
  const lines: string[] = [];
  if (system !== undefined) {
    const { operations, answered, restarts } = system;
    const calls = `${answered} of ${pluralize(operations, "operation")} succeeded`;
    lines.push(`${style.dim("  TOTALS")}   ${calls}   ${pluralize(restarts, "restart")}`);
  }
  if (kinds.length > 0) lines.push(`${style.dim("  MESSAGES")}   per run: ${kinds.join("   ")}`);
  if (downloads && (downloads.done || downloads.failed || downloads.running)) {
    const { done, late, failed, running = 0 } = downloads;
    const caveat = late === undefined ? "" : ` (${late} only after "until" undid a fault)`;
    const counts = [`${done} done${caveat}`, `${failed} missing`];
    if (running > 0) counts.push(`${running} unfinished`);
    lines.push(`${style.dim("  DOWNLOADS")}  ${counts.join(", ")}`);
  }
  if (spurious?.count) {
    lines.push(`  ${pluralize(spurious.count, "spurious election")} (not caused by a fault)`);
  }
  if (unavailable !== undefined) {
    const time = formatMean(unavailable);
    lines.push(`  time without a serving ${system ? "leader" : "tracker"}: ${time} per run`);
  }
  return lines;
}

function endLines(input: SummaryInput, summary: Summary, style: Style): string[] {
  const { verdict: { verdict, replay }, folder, called } = input;
  return [
    `  verdict  ${
      [formatVerdict(verdict, style).trim(), ...listVerdictNotes(input, summary)].join("   ")
    }`,
    ...(verdict === "fail" ? [`  replay   ${applyInvocationToLine(replay, called)}`] : []),
    `  folder   ${folder}`,
  ];
}

/** The notes report an early stop, inconclusive runs, or an expected failure. */
function listVerdictNotes(
  { schedule: { fails }, verdict: { verdict, seeds, unfinished } }: SummaryInput,
  { runs }: Summary,
): string[] {
  const planned = pluralize(seeds.length, "run");
  const decided = runs.all - runs.inconclusive;
  const shown = {
    pass: "failed as expected",
    fail: undefined,
    inconclusive: runs.fail === 0 ? "was expected to fail, but never did" : undefined,
  }[verdict];
  return [
    ...(runs.all < seeds.length ? [`stopped after ${runs.all} of ${planned}`] : []),
    ...(unfinished ? ["killed or still running"] : []),
    ...(decided < runs.all ? [`${decided} of ${pluralize(runs.all, "run")} conclusive`] : []),
    ...(fails !== undefined && shown !== undefined ? [`${fails} ${shown}`] : []),
  ];
}

/** Summarizes one of several scenarios. The notes of a matrix follow its last setting instead. */
export function shortSummaryLines(input: SummaryInput, style: Style): string[] {
  const notes = input.isOfMatrix ? [] : input.summary?.notes ?? [];
  return [
    ...outcomeLines(input, style),
    ...notes.map((note) => `      ${formatNote(note, style)}`),
  ];
}

/**
 * One line for the verdict. Failed and inconclusive runs add their reasons, and a scenario that did
 * not pass adds the replay command.
 */
function outcomeLines(input: SummaryInput, style: Style): string[] {
  const { schedule, verdict, summary, called } = input;
  const took = formatDuration(summary?.tookMs ?? 0);
  const runs = pluralize(summary?.runs.all ?? 0, "run");
  const line = `${formatVerdict(verdict.verdict, style)}  ${
    printable(schedule.name)
  }   ${runs}, ${took}${formatReused(verdict)}`;
  const { fails } = schedule;
  if (verdict.verdict === "pass" && fails === undefined && !summary?.runs.inconclusive) {
    return [line];
  }
  if (verdict.verdict === "pass" && fails !== undefined) {
    // This scenario declares that one check must fail (`fails`), and it passed because that check
    // did fail. Print the message of the expected failure.
    const shown = [
      ...(summary?.checks ?? []).map(({ check, firstFailure }) => ({ check, ...firstFailure })),
      ...verdict.thresholds,
    ].find(({ check }) => isExpectedFailure(fails, check));
    return [line, printable(`        ${fails} failed as expected: ${shown?.message}`)];
  }
  return [
    line,
    ...(summary === undefined ? [] : listVerdictNotes(input, summary)).map((why) =>
      `        ${why}`
    ),
    ...(summary?.checks ?? []).flatMap((one) =>
      listCheckMessages(one).map((reason) =>
        printable(`        ${one.label ?? one.check}: ${reason}`)
      )
    ),
    ...verdict.thresholds.filter((one) => one.verdict !== "pass").map((one) =>
      printable(`        ${one.label ?? one.check}: ${one.message}`)
    ),
    ...(verdict.verdict === "pass"
      ? []
      : [`        ${applyInvocationToLine(verdict.replay, called)}`]),
  ];
}

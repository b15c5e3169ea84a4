// Selects the trace entries that led to a failure, and formats them as lines.

import { LOAD_METHOD, OUTCOME_METHOD } from "../../actors/key_protocol/storage.ts";
import { TEST, type TraceEntry } from "./trace_recorder.ts";

interface FailureTrace {
  readonly entries: readonly TraceEntry[];
  /** The most recent entries, formatted as lines. */
  readonly story: readonly string[];
}

/** A reply matches a linearizability error's operation if their times are closer than this. */
const TIME_TOLERANCE_MS = 1e-3;

/** If `error` names an operation that violated linearizability, the trace ends at its reply. */
export function buildFailureTrace(entries: readonly TraceEntry[], error: unknown): FailureTrace {
  const at = blamedReplyTime(error);
  const end = at === undefined
    ? -1
    : entries.findLastIndex(({ kind, to, came: deliveredAt }) =>
      kind === "answer" && to === TEST && Math.abs(deliveredAt! - at) < TIME_TOLERANCE_MS
    );
  const until = end === -1 ? entries : entries.slice(0, end + 1);
  return { entries: selectCausalEntries(until), story: formatTrace(until) };
}

/**
 * Returns `error.operation.end`, if present. In a `NotLinearizableError`, that is the end time of
 * the operation that violates linearizability. The time matches a reply in the trace only if the
 * operation was timed with the simulation's clock.
 */
function blamedReplyTime(error: unknown): number | undefined {
  const { operation } = Object(error) as { readonly operation?: { readonly end?: unknown } };
  return typeof operation?.end === "number" ? operation.end : undefined;
}

/** The number of most recent trace lines that are shown. */
const MAX_TRACE_LINES = 40;
/** The maximum number of older faults that are shown in addition to the most recent lines. */
const MAX_EARLIER_FAULTS = 40;
/** The maximum number of older crashes that are shown together with the lines around them. */
const MAX_EARLIER_CRASHES = 3;
/** The number of lines that are shown before an older crash. */
const LINES_BEFORE_CRASH = 4;
/** The number of the crashed actor's own lines that are shown after an older crash. */
const LINES_AFTER_CRASH = 12;
/** Internal calls that explain nothing about the user's code, unless they fail. */
export const ROUTINE_METHODS: readonly unknown[] = [
  LOAD_METHOD,
  OUTCOME_METHOD,
  "holdRestart",
  "releaseRestart",
];
/** The maximum number of lines in a repeating block that is collapsed. */
const MAX_CYCLE_LINES = 8;
/** A block of lines is collapsed if it occurs at least this many times in a row. */
const MIN_CYCLES = 4;

/**
 * Returns the trace entries that may have caused the end of the trace, in their original order.
 * Starts with the actors that were active last, and walks backward through the trace. Keeps the
 * messages to those actors and their replies, and treats each sender as relevant from then on.
 * Faults and real calls are always kept, because they can affect any actor.
 */
export function selectCausalEntries(entries: readonly TraceEntry[]): TraceEntry[] {
  const actors = lastActors(entries);
  const causes: TraceEntry[] = [];
  /** A reply to the test from an actor that has no causal link to the end of the trace. */
  const isUnrelatedReply = ({ by, to }: TraceEntry): boolean => to === TEST && !actors.has(by);
  for (let i = entries.length - 1; i >= 0; i--) {
    const entry = entries[i]!;
    const { by, to, kind } = entry;
    const isOutcome = entry.lost !== undefined || kind === "answer" || kind === "refusal";
    const isRelevant = kind === "act" || entry.outcome !== undefined || to === TEST ||
      actors.has(to ?? by) ||
      (isOutcome && actors.has(by));
    if (!isRelevant) continue;
    causes.push(entry);
    if (by !== TEST && to !== TEST) actors.add(by);
  }
  return causes.reverse().filter((entry) => !isUnrelatedReply(entry));
}

/**
 * Returns the actors that are involved at the end of the trace, from which the search for causes
 * starts. If the trace ends with messages to or from the test, these are the actors in those
 * messages. Otherwise, they are the actors in the last entry.
 */
function lastActors(entries: readonly TraceEntry[]): Set<string> {
  const actors = new Set<string>();
  for (let i = entries.length - 1; i >= 0; i--) {
    const { by, to } = entries[i]!;
    const involvesTest = by === TEST || to === TEST;
    if (!involvesTest && actors.size > 0) break;
    for (const who of [by, to]) if (who !== undefined && who !== TEST) actors.add(who);
    if (!involvesTest) break;
  }
  return actors;
}

/** One line of the printed trace, which represents `count` entries. */
interface Row {
  readonly text: string;
  readonly count: number;
  readonly entry?: TraceEntry;
}

/**
 * Formats the end of a trace as lines of text. Shows the most recent entries that may have caused
 * the last entry, older injected faults, and what a crashed actor did next. Repeating blocks of
 * lines, such as polling, are collapsed.
 */
export function formatTrace(entries: readonly TraceEntry[]): string[] {
  const rows = foldRepeats(selectCausalEntries(entries).filter((entry) => !isRoutine(entry)));
  const last = Math.max(0, rows.length - MAX_TRACE_LINES);
  const faults = rows.slice(0, last).flatMap(({ entry }, i) => entry?.kind === "act" ? [i] : [])
    .slice(-MAX_EARLIER_FAULTS);
  const crashes = faults.filter((i) => rows[i]!.entry!.text.startsWith("crash ")).slice(
    -MAX_EARLIER_CRASHES,
  );
  const afterCrashes = crashes.flatMap((at) => findRowsAfterCrash(rows, at));
  const isShown = (i: number): boolean =>
    i >= last || faults.includes(i) || afterCrashes.includes(i) ||
    crashes.some((at) => at - LINES_BEFORE_CRASH <= i && i <= at);
  const lines: string[] = [];
  let skipped = 0;
  rows.forEach(({ text, count }, i) => {
    if (!isShown(i)) {
      skipped += count;
      return;
    }
    if (skipped > 0) lines.push(`(${skipped} ${lines.length === 0 ? "earlier" : "more"})`);
    skipped = 0;
    lines.push(text);
  });
  return lines;
}

function isRoutine({ kind, method, lost, came: deliveredAt }: TraceEntry): boolean {
  const hasFailed = kind === "refusal" || lost !== undefined || deliveredAt === undefined;
  return ROUTINE_METHODS.includes(method) && !hasFailed;
}

/** Returns the indexes of the next rows that involve the actor that crashed in the row `at`. */
function findRowsAfterCrash(rows: readonly Row[], at: number): number[] {
  const crash = `${rows[at]!.entry!.text} `;
  const isVictim = (name: string | undefined): boolean => crash.startsWith(`crash ${name} `);
  const found: number[] = [];
  for (let i = at + 1; i < rows.length && found.length < LINES_AFTER_CRASH; i++) {
    const { entry } = rows[i]!;
    if (entry !== undefined && (isVictim(entry.by) || isVictim(entry.to))) found.push(i);
  }
  return found;
}

/** Keeps the first and last occurrence of a sequence that repeats, and counts the others. */
function foldRepeats(entries: readonly TraceEntry[]): Row[] {
  // Each injected fault (`act`) gets a unique key, so that faults are never collapsed.
  const keys = entries.map((entry, i) => entry.kind === "act" ? i : describeEntry(entry));
  const toRow = (entry: TraceEntry): Row => ({ text: formatTraceLine(entry), count: 1, entry });
  const rows: Row[] = [];
  for (let start = 0; start < entries.length;) {
    const { length = 1, cycles = 1 } = findCycle(keys, start) ?? {};
    rows.push(...entries.slice(start, start + length).map(toRow));
    start += length;
    if (cycles === 1) continue;
    const folded = cycles - 2;
    const lines = length === 1 ? "line repeats" : `${length} lines repeat`;
    rows.push({ text: `(the last ${lines} ${folded} more times)`, count: folded * length });
    start += folded * length;
  }
  return rows;
}

function findCycle(
  keys: readonly unknown[],
  start: number,
): { readonly length: number; readonly cycles: number } | undefined {
  for (let length = 1; length <= MAX_CYCLE_LINES; length++) {
    let end = start + length;
    while (end < keys.length && keys[end] === keys[end - length]) end++;
    const cycles = Math.floor((end - start) / length);
    if (cycles >= MIN_CYCLES) return { length, cycles };
  }
  return undefined;
}

function formatTraceLine(entry: TraceEntry): string {
  return `${(entry.came ?? entry.at).toFixed(3).padStart(10)}  ${describeEntry(entry)}`;
}

/** Describes a trace entry in words, such as `client asks bank: pay(10)`. */
export function describeEntry(
  { kind, by, to, method, text, came: deliveredAt, lost, doubled, random, outcome }: TraceEntry,
): string {
  let deliveryNote = "";
  if (lost !== undefined) deliveryNote = ` (message ${lost})`;
  else if (deliveredAt === undefined) deliveryNote = " (not yet delivered)";
  else if (doubled) deliveryNote = " (duplicate)";
  switch (kind) {
    case "ask":
      return `${by} asks ${to}: ${method}${text}${deliveryNote}`;
    case "tell":
      return `${by} tells ${to}: ${method}${text}${deliveryNote}`;
    case "answer":
      return `${by} replies to ${to}'s ${method}: ${text}${deliveryNote}`;
    case "refusal":
      return `${by} rejects ${to}'s ${method}: ${text}${deliveryNote}`;
    default:
      return `${random ? "random fault" : by}: ${text}${outcome ? ` ${outcome}` : ""}`;
  }
}

// Selects the trace lines of a user's system that a report shows, without loading the whole trace.

import type { Narration } from "../../p2p/cluster/events/narrate.ts";
import { crashedBy } from "../../p2p/cluster/faults/reachability.ts";
import { inOrder, type TraceLine } from "../results/run_result.ts";
import { createLineDescriber } from "../system/describe_line.ts";
import type { TracedRun } from "./trace_digest.ts";

/** Maximum number of messages, and of other history lines. Those nearest to the failure are kept. */
const MAX_LINES = 2_000;

const LANE_KINDS: ReadonlySet<string> = new Set(["actor.started", "actor.exited", "leader"]);

interface HistoryRow {
  readonly line: TraceLine;
  readonly narration: Narration;
}

interface SystemDigest {
  /** The lines that start or end a bar in an actor's lane, sorted by time. */
  readonly laneLines: readonly TraceLine[];
  /** The earliest line of the history that shows a failure. */
  readonly culprit: TraceLine | undefined;
  /** The part of the history that the report shows, sorted by time. */
  readonly rows: readonly HistoryRow[];
  readonly omittedRows: number;
}

/** @param evidence the `seq` numbers of the lines that show a failure */
export function digestSystemRun(
  { lines, result }: TracedRun,
  evidence: ReadonlySet<number>,
): SystemDigest {
  const describe = createLineDescriber();
  const laneLines: TraceLine[] = [];
  const failures: TraceLine[] = [];
  for (const line of lines) {
    if (LANE_KINDS.has(line.kind) || crashedBy(line).length > 0) laneLines.push(line);
    if (evidence.has(line.seq) && describe(line) !== undefined) failures.push(line);
  }
  const [culprit] = inOrder(failures);
  const focus = culprit?.t ?? result.fired[0]?.at ?? 0;
  return { laneLines: inOrder(laneLines), culprit, ...selectNearest(lines, focus) };
}

function selectNearest(
  lines: Iterable<TraceLine>,
  focus: number,
): Pick<SystemDigest, "rows" | "omittedRows"> {
  const describe = createLineDescriber();
  const distanceOf = ({ line }: HistoryRow): number => Math.abs(line.t - focus);
  const trim = (rows: HistoryRow[]): void =>
    void rows.sort((a, b) => distanceOf(a) - distanceOf(b)).splice(MAX_LINES);
  const messages: HistoryRow[] = [];
  const others: HistoryRow[] = [];
  let count = 0;
  for (const line of lines) {
    const narration = describe(line);
    if (narration === undefined) continue;
    count++;
    const rows = line.kind === "lab.message" ? messages : others;
    if (rows.push({ line, narration }) > 2 * MAX_LINES) trim(rows);
  }
  [messages, others].forEach(trim);
  const rows = [...messages, ...others].sort((a, b) =>
    a.line.t - b.line.t || a.line.seq - b.line.seq
  );
  return { rows, omittedRows: count - rows.length };
}

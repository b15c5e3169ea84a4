// Assembles a report: the verdict, the web UI with the embedded runs, and the figures.

import { renderReport, type ReportInput, type TracedRun } from "../../../lab/report/mod.ts";
import type { TraceLine } from "../../../lab/run/mod.ts";
import type { Schedule } from "../../../lab/scenario/mod.ts";
import { dropRunSpecificNotes } from "../history/notes.ts";
import { createRunSpec, type RunWithLines } from "../embedded_run.ts";
import { describeRun } from "../opening.ts";
import { simulationPage } from "../write_page.ts";
import { renderStaticPage } from "./static_page.ts";

/**
 * Renders a report as one self-contained HTML page. The page works offline, in print and in dark
 * mode.
 *
 * @throws InvalidOptionError if `input` has no results
 */
export async function reportPage(input: ReportInput): Promise<string> {
  const text = renderReport(input);
  const { system, cluster } = input.schedule;
  // Without a trace, the player would simulate the run, which is impossible with a policy.
  const isUnplayable = cluster.policy !== undefined && input.traced.length === 0;
  if (system !== undefined || isUnplayable) return renderStaticPage(text);
  const runs = await Promise.all(
    input.traced.map((run) => prepareEmbeddedRun(input.schedule, run)),
  );
  const spec = runs[0]?.spec ?? await createRunSpec(input.schedule, input.results[0]!.seed);
  return await simulationPage(spec, runs, text);
}

async function prepareEmbeddedRun(
  schedule: Schedule,
  { why, result, lines }: TracedRun,
): Promise<RunWithLines> {
  const { seed = "1", verdict = "inconclusive", checks, fired, mode = "live" } = result;
  const longestFailover = result.stats?.failovers.toSorted((a, b) => b.all - a.all)[0];
  return {
    why,
    run: describeRun(dropRunSpecificNotes(schedule)),
    ending: { verdict, checks, longestFailover },
    ms: result.ms,
    spec: await createRunSpec(schedule, seed, { mode, fired }),
    repeats: mode === "sim",
    hasPolicy: schedule.cluster.policy !== undefined,
    ...limitTraceLines(lines),
  };
}

/**
 * The maximum number of trace lines to embed per run. That is about 5 MB, which a browser opens in
 * a second or two.
 */
const MAX_EMBEDDED_LINES = 200_000;

/** Removes delivered heartbeats first, and then truncates the trace at the end. */
export function limitTraceLines(
  lines: Iterable<TraceLine>,
  maxLines: number = MAX_EMBEDDED_LINES,
): Pick<RunWithLines, "lines" | "leftOut"> {
  const notableMessages = new Set<unknown>();
  let count = 0;
  for (const line of lines) {
    count++;
    if (isNotable(line) && notableMessages.size < maxLines) notableMessages.add(line.data?.["mid"]);
  }
  if (count <= maxLines) return { lines: [...lines], leftOut: 0 };
  const kept: TraceLine[] = [];
  for (const line of lines) {
    if (line.kind.startsWith("message.") && !notableMessages.has(line.data?.["mid"])) continue;
    if (kept.push(line) === maxLines) break;
  }
  return { lines: kept, leftOut: count - kept.length };
}

/** Returns whether the line drops a message, or sends a message other than a heartbeat. */
function isNotable({ kind, data }: TraceLine): boolean {
  return kind === "message.dropped" ||
    kind === "message.sent" && !String(data?.["message"]).startsWith("heartbeat");
}

// The report section on the peers of a run with downloads: a chart of their progress, and a table.

import { largest } from "../../actors/util/largest.ts";
import { compareNatural, pluralize } from "../../actors/util/text.ts";
import { formatBytes } from "../../actors/util/units.ts";
import type { Schedule } from "../scenario/mod.ts";
import {
  atLowerBounds,
  findMetric,
  markLowerBound,
  mean,
  type SampleSet,
} from "../statistics/mod.ts";
import { COLORS, renderSparkline, renderStepChart, type Series } from "./charts.ts";
import { describeDataSource, listFaultShades } from "./cluster_run.ts";
import { html, type Markup, section, table } from "./html.ts";
import type { PeerActivity, Timeline } from "./peer_activity.ts";
import type { DigestedRun } from "./trace_digest.ts";

const HEAD = ["peer", "progress", "arrival", "download time", "sent", "received", "line", "limit"];
/** The most values of a changing line or limit that one cell lists. */
const MAX_LISTED_VALUES = 3;

interface PeerRow extends PeerActivity {
  readonly id: string;
  /** Time of the first request. Undefined if the peer requested nothing. */
  readonly arrival: number | undefined;
  readonly times: SampleSet;
}

/** The time from the first request to the end of the last download, in milliseconds. */
interface Period {
  readonly from: number;
  readonly to: number;
}

/** Returns undefined if the run had no download. */
export function renderPeersSection(run: DigestedRun, schedule: Schedule): Markup | undefined {
  const rows = listRows(run);
  const arrivals = rows.flatMap(({ arrival }) => arrival ?? []);
  if (arrivals.length === 0) return undefined;
  const period = { from: Math.min(...arrivals), to: Math.max(1, ...rows.map(findEnd)) };
  const most = largest(rows.map(({ received }) => received));
  // Earlier releases recorded neither the results by peer nor the event `lab.limit`.
  const lacksLimits = run.result.stats?.peers === undefined &&
    schedule.work.some(({ work }) => work === "limit");
  const cells = rows.map((row) => [
    row.id,
    row.progress.length > 0 &&
    renderSparkline([...row.progress, [findEnd(row), row.received]], period.to, most),
    row.arrival === undefined ? "-" : formatSeconds(row.arrival),
    describeTimes(row.times),
    formatBytes(row.sent),
    formatBytes(row.received),
    describeLine(row, period),
    lacksLimits ? "not recorded" : describeLimits(row, schedule, period),
  ]);
  return section(
    "peers",
    "Peers",
    html`<p>${describeDataSource(run)}.</p>`,
    most > 0 && renderProgressChart(run, rows, period.to, most),
    table(HEAD, cells),
  );
}

/** A run of an earlier release has no requests by peer, so its transfers take their place. */
function listRows({ peers, result: { stats } }: DigestedRun): PeerRow[] {
  return [...peers].sort(([a], [b]) => compareNatural(a, b)).map(([id, activity]) => ({
    ...activity,
    id,
    arrival: stats?.peers?.downloads.find(({ peer }) => peer === id)?.arrivedAt ??
      activity.progress[0]?.[0],
    times: stats?.peers === undefined
      ? { values: activity.transferTimes, unfinished: [] }
      : findMetric(`download.time(${id})`).samples({ stats }),
  }));
}

/** A stalled download lasts beyond its last progress. */
function findEnd({ progress, arrival = 0, times }: PeerRow): number {
  return Math.max(progress.at(-1)?.[0] ?? 0, ...times.unfinished.map((ms) => arrival + ms));
}

/** If there are more peers than colors, the peers of one `limit` action share a color. */
function renderProgressChart(
  run: DigestedRun,
  rows: readonly PeerRow[],
  end: number,
  most: number,
): Markup {
  const [yLabel, unitBytes] = most < 2 ** 20 ? ["KiB", 2 ** 10] : ["MiB", 2 ** 20];
  const downloaders = rows.filter(({ progress }) => progress.length > 0);
  const rest = downloaders.some(({ limits }) => limits.length > 0) ? "other peers" : "all peers";
  const series = downloaders.map(({ id, progress, limits }): Series => {
    const action = limits.at(-1)?.[1].id;
    return {
      name: id,
      points: progress.map(([t, bytes]) => [t, bytes / unitBytes]),
      ...(downloaders.length > COLORS.length &&
        { group: action === undefined ? rest : `limit "${action}"` }),
    };
  });
  const shades = listFaultShades(run).filter(({ from }) => from < end)
    .map((shade) => ({ ...shade, to: Math.min(shade.to, end) }));
  const title = "File data that each peer has received";
  return html`
    <figure>
      ${renderStepChart(series, shades, { title, end, yLabel })}
      <figcaption>${title}.${shades.length > 0 && " Shaded areas mark faults."}</figcaption>
    </figure>
  `;
}

function describeTimes(times: SampleSet): string {
  const all = atLowerBounds(times);
  if (all.length === 0) return "-";
  const time = markLowerBound(formatSeconds(mean(all)), times.unfinished.length > 0);
  return all.length === 1 ? time : `${time} (mean of ${all.length})`;
}

function describeLine({ line }: PeerRow, period: Period): string {
  return describeChanges(line.map(([t, rates]) => [t, describeBounds({ ...rates })]), period);
}

function describeLimits({ limits }: PeerRow, { cluster }: Schedule, period: Period): string {
  const describe = (changes: object): string => {
    const { upBytesPerSecond, downBytesPerSecond, ...counts } = { ...cluster.limits, ...changes };
    return describeBounds({ ...counts, up: upBytesPerSecond, down: downBytesPerSecond });
  };
  const changes: Timeline<string> = limits.map(([t, action]) => [t, describe(action.limits)]);
  return describeChanges([[-Infinity, describe({})], ...changes], period);
}

/** Returns a string such as `up 1.0 MiB/s, 2 uploads`, without the values that are unlimited. */
function describeBounds({ up, down, uploads, downloads }: Record<string, unknown>): string {
  const isSet = (value: unknown): value is number => Number.isFinite(value);
  return [
    isSet(up) && `up ${formatBytes(up)}/s`,
    isSet(down) && `down ${formatBytes(down)}/s`,
    isSet(uploads) && pluralize(uploads, "upload"),
    isSet(downloads) && pluralize(downloads, "download"),
  ].filter(Boolean).join(", ");
}

/** Describes the value at the start of `period`, and its changes during the period. */
function describeChanges(values: Timeline<string>, { from, to }: Period): string {
  const byTime = new Map([[from, ""]]);
  for (const [t, text] of values) if (t < to) byTime.set(Math.max(t, from), text);
  const changes = [...byTime].filter(([, text], i, all) => text !== all[i - 1]?.[1]);
  if (changes.length === 1) return changes[0]![1] || "-";
  const listed = changes.slice(0, MAX_LISTED_VALUES)
    .map(([t, text], i) => `${i > 0 ? `from ${formatSeconds(t)}: ` : ""}${text || "unlimited"}`);
  const omitted = changes.length - listed.length;
  return [...listed, ...(omitted > 0 ? [pluralize(omitted, "more change")] : [])].join("\n");
}

function formatSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(3)} s`;
}

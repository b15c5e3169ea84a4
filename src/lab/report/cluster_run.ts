// The report sections for a single cluster run: votes by epoch, and files and messages over time.

import type { RunResult, TraceLine } from "../results/run_result.ts";
import { renderStepChart, type Series, type ShadedInterval } from "./charts.ts";
import { html, type Markup, section, table } from "./html.ts";

interface EpochVotes {
  readonly winners: Set<string>;
  readonly grants: Map<string, Set<string>>;
  /**
   * Time at which the epoch's first tracker was elected, in milliseconds since the start of the
   * run. The next field, `left`, is the time at which the epoch's last tracker stepped down or
   * crashed, if known.
   */
  elected?: number;
  left?: number;
}

export function renderVotesSection(run: TracedRun): Markup {
  const epochs = votesByEpoch(run.lines);
  const rows = [...epochs].sort(([a], [b]) => a - b).map(
    ([epoch, { winners, grants, elected, left }]) => {
      const bad = winners.size > 1;
      const votes = [...grants].map(([candidate, voters]) =>
        `${candidate} from ${[...voters].sort().join(" ")}`
      ).join("; ");
      return [
        epoch,
        bad
          ? html`<strong class="fail">${[...winners].join(" and ")}</strong>`
          : [...winners][0] ?? html`<span class="dim">nobody</span>`,
        votes,
        elected === undefined ? "-" : formatSeconds(elected),
        elected === undefined ? "-" : left === undefined ? "the end" : formatSeconds(left),
      ];
    },
  );
  return section(
    "votes",
    "Votes",
    html`<p>${describeDataSource(run)}.</p>`,
    rows.length === 0
      ? html`<p>No votes were cast.</p>`
      : table(["epoch", "tracker", "votes", "elected", "until"], rows),
  );
}

/** A run begins once it has a tracker, so the first election has a negative time. */
function formatSeconds(ms: number): string {
  return ms < 0 ? "before the start" : `${(ms / 1000).toFixed(3)} s`;
}

function votesByEpoch(lines: readonly TraceLine[]): Map<number, EpochVotes> {
  const epochs = new Map<number, EpochVotes>();
  const of = (epoch: number): EpochVotes => {
    const known = epochs.get(epoch) ?? { winners: new Set<string>(), grants: new Map() };
    epochs.set(epoch, known);
    return known;
  };
  const writeOf = ({ peer, inc, data }: TraceLine): string => `${peer} ${inc} ${data?.["write"]}`;
  const failed = new Set(
    lines.filter(({ kind }) => kind === "election.persist_failed").map(writeOf),
  );
  /** The epoch of each peer that is currently a tracker, by peer ID. */
  const trackers = new Map<string, number>();
  const leaves = (peer: string, t: number): void => {
    const epoch = trackers.get(peer);
    if (epoch !== undefined) of(epoch).left = t;
    trackers.delete(peer);
  };
  for (const line of lines) {
    const { kind, peer, t, epoch: top, data } = line;
    if (peer !== undefined && endsLeadership(line)) leaves(peer, t);
    const epoch = data?.["epoch"] ?? top;
    if (peer === undefined || typeof epoch !== "number") continue;
    // A vote whose disk write failed was never sent.
    if (failed.has(writeOf(line)) && /grant$|candidate$/.test(kind)) continue;
    let candidate: string | undefined;
    if (kind === "election.grant") candidate = String(data?.["candidate"]);
    else if (kind === "election.candidate") candidate = peer;
    if (candidate !== undefined) {
      const { grants } = of(epoch);
      grants.set(candidate, (grants.get(candidate) ?? new Set()).add(peer));
    } else if (kind === "election.win") {
      of(epoch).winners.add(peer);
      of(epoch).elected ??= t;
      trackers.set(peer, epoch);
    }
  }
  return epochs;
}

function endsLeadership({ kind, role }: TraceLine): boolean {
  return kind === "peer.down" || kind === "election.stepdown" && role === "tracker";
}

/** Number of time buckets in the chart of message rates. */
const TIME_BUCKETS = 60;

/** Renders charts of the file index size, the downloads and the message rates during a run. */
export function renderOverTimeSection(run: TracedRun): Markup {
  const { result, lines } = run;
  const end = Math.max(result.ms, 1);
  const shades: ShadedInterval[] = result.fired.filter(({ failed }) => failed === undefined).map((
    fault,
  ) => ({
    from: fault.at,
    to: fault.undoneAt ?? fault.at + (fault.for ?? 0),
    name: `${fault.verb} ${fault.peers.join(" ")}`,
  }));
  const charts = [
    renderSeriesFigure(
      catalogueSeries(lines),
      shades,
      end,
      "files in the tracker's index",
      "files",
    ),
    renderSeriesFigure(downloadSeries(lines), shades, end, "downloads", "downloads"),
    renderSeriesFigure(messageSeries(lines, end), shades, end, "messages by kind", "per second"),
  ].flatMap((chart) => chart ?? []);
  return section(
    "over-time",
    "Over time",
    html`
      <p>${describeDataSource(run)}. Shaded areas mark faults.</p>
      <div class="pair">${charts}</div>
    `,
  );
}

/** Renders a step chart with a caption. Returns undefined if no series has data. */
function renderSeriesFigure(
  series: readonly Series[],
  shades: readonly ShadedInterval[],
  end: number,
  title: string,
  yLabel: string,
): Markup | undefined {
  if (series.every(({ points }) => points.length === 0)) return undefined;
  return html`<figure>${renderStepChart(series, shades, { title, end, yLabel })}<figcaption>${
    title[0]!.toUpperCase()
  }${title.slice(1)}.</figcaption></figure>`;
}

/** The number of files in the tracker's index, which restarts at 0 after each election. */
function catalogueSeries(lines: readonly TraceLine[]): Series[] {
  const points = lines.flatMap(({ kind, t, data }) => {
    if (kind === "election.win") return [[t, 0] as const];
    const files = data?.["files"];
    return kind.startsWith("catalogue.") && typeof files === "number" ? [[t, files] as const] : [];
  });
  return points.some(([, files]) => files > 0) ? [{ name: "files", points }] : [];
}

function downloadSeries(lines: readonly TraceLine[]): Series[] {
  const count = (kind: string): (readonly [number, number])[] => {
    const times = lines.filter((line) => line.kind === kind).map(({ t }) => t);
    return times.length === 0 ? [] : [[0, 0], ...times.map((t, i) => [t, i + 1] as const)];
  };
  return [
    { name: "done", points: count("download.done") },
    { name: "failed", points: count("download.failed") },
  ].filter(({ points }) => points.length > 0);
}

/** Returns the messages sent per second over time, with one series per message kind. */
function messageSeries(lines: readonly TraceLine[], end: number): Series[] {
  const width = end / TIME_BUCKETS;
  const counts = new Map<string, number[]>();
  for (const { kind, t, data } of lines) {
    if (kind !== "message.sent") continue;
    const name = String(data?.["message"]);
    const of = counts.get(name) ?? new Array<number>(TIME_BUCKETS).fill(0);
    of[Math.min(TIME_BUCKETS - 1, Math.floor(t / width))]! += 1;
    counts.set(name, of);
  }
  return [...counts].map(([name, of]) => ({
    name,
    points: of.map((count, i) => [i * width, count / (width / 1000)] as const),
  }));
}

/** A run whose full event trace is included in the report. */
export interface TracedRun {
  /** Why the run was selected, as a noun phrase such as `the worst run` or `the median run`. */
  readonly why: string;
  readonly result: Pick<RunResult, "ms" | "fired" | "checks"> & Partial<RunResult>;
  readonly lines: readonly TraceLine[];
}

/** An interactive session has no seed, so its caption omits the seed. */
function describeDataSource({ why, result: { seed } }: TracedRun): string {
  return `Data from ${why}${seed === undefined ? "" : `, seed ${seed}`}`;
}

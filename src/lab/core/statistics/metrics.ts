// The table of built-in metrics, and the lookup of a metric by name.

import { InvalidOptionError } from "../../../actors/mod.ts";
import { nearest } from "../../../actors/util/text.ts";
import type { FiredFault, RunStats, Samples } from "../results/run_result.ts";
import {
  addUpFailedSearches,
  addUpSent,
  PEER_METRICS,
  restrictMetric,
  splitGroup,
} from "./peer_groups.ts";

export type Unit = Samples["unit"];

/** Samples without their unit. */
export interface SampleSet extends Omit<Samples, "unit"> {
  /** The peer of each of `values`, followed by the peer of each of `unfinished`, if known. */
  readonly peers?: readonly string[];
}

/** The part of a run's result that metrics read. */
export interface MeasuredRun {
  readonly stats: RunStats;
  /** The faults, which can name a group of peers. */
  readonly fired?: readonly FiredFault[];
}

/** A quantity that is measured in a run. A run that did not measure it yields no samples. */
export interface Metric {
  readonly name: string;
  readonly unit: Unit;
  readonly description: string;
  samples(run: MeasuredRun): SampleSet;
}

/** The unit of each measurement that a set of runs recorded, by name. */
export type RecordedUnits = ReadonlyMap<string, Unit>;

/**
 * A phase of a failover, or the total time until a peer wins (`win`) or all peers agree (`all`).
 */
export type FailoverPart = "detect" | "prevote" | "vote" | "register" | "adopt" | "win" | "all";

/** The phases of a failover. `register` and `adopt` both start at the win. */
export const FAILOVER_PHASES = ["detect", "prevote", "vote", "register", "adopt"] as const;

const PART_DESCRIPTIONS: Readonly<Record<Exclude<FailoverPart, "all">, string>> = {
  detect: "time from the loss of a tracker until the first peer detects it",
  prevote: "time from detecting the loss of a tracker until the winner becomes a candidate",
  vote: "time from the winner's candidacy until its win",
  register: "time from the win until the new tracker registers its name",
  adopt: "time from the win until all peers that can reach the new tracker follow it",
  win: "time from the loss of a tracker until a new tracker wins",
};

/** The kinds of message that the cluster's peers send. */
const MESSAGE_KINDS = [
  "prevote",
  "prevote_reply",
  "vote",
  "vote_reply",
  "heartbeat",
  "heartbeat_reply",
  "resign",
  "config",
  "announce",
  "chunk",
];

/** Splits the name of a statistic, such as `failover.p99.9`, into its metric and its suffix. */
export const STAT_NAME: RegExp = /^(.+)\.(mean|min|max|sum|n|p\d{1,2}(?:\.\d+)?)$/;

const MESSAGES_PREFIX = "messages.";
const NO_SAMPLES: SampleSet = { values: [], unfinished: [] };

function finished(...values: readonly number[]): SampleSet {
  return { values, unfinished: [] };
}

/**
 * Defines a metric that reads the samples that a run recorded under `name`. If the run recorded
 * none, the metric calls `derive`.
 */
function defineMetric(
  name: string,
  unit: Unit,
  description: string,
  derive: (stats: RunStats) => SampleSet = () => NO_SAMPLES,
): Metric {
  const samples = ({ stats }: MeasuredRun): SampleSet => {
    if (stats.samples === undefined || !Object.hasOwn(stats.samples, name)) return derive(stats);
    const peers = PEER_METRICS.includes(name) ? stats.peers?.samples[name] : undefined;
    return { ...stats.samples[name]!, ...(peers && { peers }) };
  };
  return { name, unit, description, samples };
}

/** Derives one sample from a cluster run. A user's system holds 0 in these fields. */
function perClusterRun(value: (stats: RunStats) => number): (stats: RunStats) => SampleSet {
  return (stats) => stats.system === undefined ? finished(value(stats)) : NO_SAMPLES;
}

/** Derives one sample from each failover of a cluster. An unfinished failover has at least 0. */
function perFailover(
  value: (failover: RunStats["failovers"][number]) => number,
): (stats: RunStats) => SampleSet {
  return (stats) =>
    stats.system !== undefined ? NO_SAMPLES : {
      values: stats.failovers.map(value),
      unfinished: FAILOVER.samples({ stats }).unfinished.map(() => 0),
    };
}

/** Returns one sample for each peer, or none if the run did not measure `byPeer`. */
function perPeer(byPeer: Readonly<Record<string, number>> | undefined): SampleSet {
  if (byPeer === undefined) return NO_SAMPLES;
  return { values: Object.values(byPeer), unfinished: [], peers: Object.keys(byPeer) };
}

/** The total time of each failover. A cluster lists its finished failovers in `stats.failovers`. */
export const FAILOVER: Metric = {
  name: "failover",
  unit: "ms",
  description:
    "time from the loss of a leader until all members that can reach a new leader follow it",
  samples({ stats: { samples, system, failovers } }) {
    const { values, unfinished } = samples?.["failover"] ?? NO_SAMPLES;
    return { values: system === undefined ? failovers.map(({ all }) => all) : values, unfinished };
  },
};

const MESSAGES: Metric = defineMetric("messages", "count", "messages sent in a run", (stats) => {
  const counts = Object.values(stats.messages);
  return counts.length === 0 ? NO_SAMPLES : finished(counts.reduce((sum, count) => sum + count));
});

/** A run that counted messages, but none of this kind, sent 0. */
function messagesOfKind(kind: string): Metric {
  return defineMetric(
    MESSAGES_PREFIX + kind,
    "count",
    `${kind} messages sent in a run`,
    (stats) => {
      if (MESSAGES.samples({ stats }).values.length === 0) return NO_SAMPLES;
      return finished(Object.hasOwn(stats.messages, kind) ? stats.messages[kind]! : 0);
    },
  );
}

/** The built-in metrics, without those for one kind of message. */
export const METRICS: readonly Metric[] = [
  FAILOVER,
  ...[...FAILOVER_PHASES, "win" as const].map((part) =>
    defineMetric(`failover.${part}`, "ms", PART_DESCRIPTIONS[part], perFailover((one) => one[part]))
  ),
  { ...FAILOVER, name: "failover.all" },
  defineMetric(
    "failover.epochs",
    "count",
    "number of epochs per failover",
    perFailover(({ epochs }) => epochs),
  ),
  defineMetric("failover.messages", "count", "messages sent during a failover"),
  defineMetric(
    "split",
    "part",
    "failovers in which several candidates competed in an epoch that none of them won",
    perFailover(({ split }) => split ? 1 : 0),
  ),
  defineMetric(
    "unavailable",
    "ms",
    "time without a serving leader",
    perClusterRun(({ unavailable }) => unavailable),
  ),
  defineMetric(
    "spurious",
    "count",
    "elections that replaced a leader although no fault required it",
    perClusterRun(({ spurious }) => spurious),
  ),
  defineMetric(
    "epochs",
    "count",
    "number of epochs in a run",
    perClusterRun(({ epochs }) => epochs),
  ),
  MESSAGES,
  defineMetric(
    "downloads",
    "count",
    "completed downloads",
    perClusterRun(({ downloads }) => downloads.done),
  ),
  defineMetric(
    "downloads.failed",
    "count",
    "failed downloads",
    ({ downloads: { failed, running = 0 }, system }) => {
      if (system !== undefined) return NO_SAMPLES;
      // A running download could still fail.
      return running > 0 ? { values: [], unfinished: [failed] } : finished(failed);
    },
  ),
  defineMetric("download.time", "ms", "time from the request of a download until it completes"),
  defineMetric("search.time", "ms", "time from the start of a search until its result"),
  defineMetric(
    "bytes",
    "bytes",
    "bytes downloaded",
    perClusterRun(({ downloads }) => downloads.bytes),
  ),
  defineMetric("bytes.sent", "bytes", "bytes sent", (stats) => addUpSent(stats)),
  // A run without noticeable delay emits no lag event, which counts as 0.
  defineMetric("lag", "ms", "largest event loop delay", perClusterRun(({ lag }) => lag ?? 0)),
  // The name of a user's sample cannot contain a colon, so these names hide none.
  defineMetric(
    "peer:busy",
    "part",
    "share of the time in which a peer was working",
    ({ load }) => perPeer(load?.busy),
  ),
  defineMetric(
    "peer:wait",
    "ms",
    "longest wait of a message in a peer's mailbox",
    ({ load }) => perPeer(load?.wait),
  ),
  defineMetric(
    "peer:restarts",
    "count",
    "restarts of a peer",
    ({ load }) => perPeer(load?.restarts),
  ),
  defineMetric(
    "searches:failed",
    "count",
    "failed searches",
    (stats) => addUpFailedSearches(stats),
  ),
];

/**
 * Returns the measurements that any of `runs` recorded, including each kind of message and each
 * method of a system.
 */
export function listRecorded(runs: readonly MeasuredRun[]): RecordedUnits {
  const units = new Map<string, Unit>();
  for (const { stats } of runs) {
    const kinds = [...Object.keys(stats.messages), ...stats.system?.uncalledMethods ?? []];
    for (const kind of kinds) units.set(MESSAGES_PREFIX + kind, "count");
    for (const [name, { unit }] of Object.entries(stats.samples ?? {})) units.set(name, unit);
  }
  return units;
}

/** Returns the names of the built-in metrics, followed by the other names in `recorded`. */
export function listMetricNames(recorded: RecordedUnits = new Map()): string[] {
  const kinds = MESSAGE_KINDS.map((kind) => MESSAGES_PREFIX + kind);
  return [...new Set([...METRICS.map(({ name }) => name), ...kinds, ...recorded.keys()])];
}

/** Returns undefined if the metric is neither built in nor in `recorded`. */
export function lookUpMetric(
  name: string,
  recorded: RecordedUnits = new Map(),
): Metric | undefined {
  const { base, group } = splitGroup(name);
  if (group !== undefined && PEER_METRICS.includes(base)) {
    return restrictMetric(findMetric(base), group);
  }
  const unit = recorded.get(name);
  const builtIn = METRICS.find((one) => one.name === name);
  if (builtIn !== undefined) return { ...builtIn, unit: unit ?? builtIn.unit };
  if (!listMetricNames(recorded).includes(name)) return undefined;
  return name.startsWith(MESSAGES_PREFIX)
    ? messagesOfKind(name.slice(MESSAGES_PREFIX.length))
    : defineMetric(name, unit!, "samples that the scenario recorded");
}

/** @throws InvalidOptionError if the metric is unknown; the message lists the known metrics */
export function findMetric(name: string, recorded?: RecordedUnits): Metric {
  const metric = lookUpMetric(name, recorded);
  if (metric !== undefined) return metric;
  const known = listMetricNames(recorded);
  throw new InvalidOptionError("metric", name, `one of ${known.join(", ")}`, {
    hint: suggestMetric(name, known),
  });
}

function suggestMetric(name: string, known: readonly string[]): string | undefined {
  const [, metric = "", suffix] = STAT_NAME.exec(name) ?? [];
  if (known.includes(splitGroup(metric).base)) return `Use "${metric}", without ".${suffix}".`;
  const near = nearest(name, known);
  return near && `Did you mean "${near}"?`;
}

/** Pools the samples of several runs. */
export function poolSamples(sets: readonly SampleSet[]): SampleSet {
  return {
    values: sets.flatMap(({ values }) => values),
    unfinished: sets.flatMap(({ unfinished }) => unfinished),
  };
}

/** Returns the number of samples, finished or not. */
export function countSamples({ values, unfinished }: SampleSet): number {
  return values.length + unfinished.length;
}

/** Returns the sets that are not empty. */
export function withSamples(sets: readonly SampleSet[]): SampleSet[] {
  return sets.filter((set) => countSamples(set) > 0);
}

/** Returns all samples, with each unfinished sample at its lower bound. */
export function atLowerBounds({ values, unfinished }: SampleSet): number[] {
  return [...values, ...unfinished];
}

/** Returns all samples, with each unfinished sample at the largest value that its unit allows. */
export function atUpperBounds({ values, unfinished }: SampleSet, unit?: Unit): number[] {
  return [...values, ...unfinished.map(() => unit === "part" ? 1 : Infinity)];
}

// The table of built-in metrics, and the lookup of a metric by name.

import { InvalidOptionError } from "../../../actors/mod.ts";
import { nearest } from "../../../actors/util/text.ts";
import type { FiredFault, RunStats, Samples } from "../results/run_result.ts";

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

/** Returns a run's samples of the metric `name`, or {@linkcode NOT_MEASURED}. */
export type SampleReader = (run: MeasuredRun, name: string) => SampleSet;

/** A quantity that is measured in a run. */
export interface Metric {
  readonly name: string;
  readonly unit: Unit;
  readonly description: string;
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

export const MESSAGES_PREFIX = "messages.";

/** Differs by identity from the empty set of a run that would have recorded any sample. */
export const NOT_MEASURED: SampleSet = { values: [], unfinished: [] };

function defineMetric(name: string, unit: Unit, description: string): Metric {
  return { name, unit, description };
}

/** The total time of each failover. */
export const FAILOVER: Metric = defineMetric(
  "failover",
  "ms",
  "time from the loss of a leader until all members that can reach a new leader follow it",
);

/** The built-in metrics, without those for one kind of message. */
export const METRICS: readonly Metric[] = [
  FAILOVER,
  ...[...FAILOVER_PHASES, "win" as const].map((part) =>
    defineMetric(`failover.${part}`, "ms", PART_DESCRIPTIONS[part])
  ),
  { ...FAILOVER, name: "failover.all" },
  defineMetric("failover.epochs", "count", "number of epochs per failover"),
  defineMetric("failover.messages", "count", "messages sent during a failover"),
  defineMetric(
    "split",
    "part",
    "failovers in which several candidates competed in an epoch that none of them won",
  ),
  defineMetric("unavailable", "ms", "time without a serving leader"),
  defineMetric(
    "spurious",
    "count",
    "elections that replaced a leader although no fault required it",
  ),
  defineMetric("epochs", "count", "number of epochs in a run"),
  defineMetric("messages", "count", "messages sent in a run"),
  defineMetric("downloads", "count", "completed downloads"),
  defineMetric("downloads.failed", "count", "failed downloads"),
  defineMetric("download.time", "ms", "time from the request of a download until it completes"),
  defineMetric("search.time", "ms", "time from the start of a search until its result"),
  defineMetric("bytes", "bytes", "bytes downloaded"),
  defineMetric("bytes.sent", "bytes", "bytes sent"),
  defineMetric("lag", "ms", "largest event loop delay"),
  // The name of a user's sample cannot contain a colon, so these names hide none.
  defineMetric("peer:busy", "part", "share of the time in which a peer was working"),
  defineMetric("peer:wait", "ms", "longest wait of a message in a peer's mailbox"),
  defineMetric("peer:restarts", "count", "restarts of a peer"),
  defineMetric("searches:failed", "count", "failed searches"),
];

/** The metrics that can be restricted to a group of peers. */
export const PEER_METRICS: readonly string[] = [
  "download.time",
  "search.time",
  "downloads",
  "downloads.failed",
  "bytes",
  "bytes.sent",
  "searches:failed",
  "peer:busy",
  "peer:wait",
  "peer:restarts",
];

/** Splits a name such as `download.time(riders).mean` into `download.time.mean` and `riders`. */
export function splitGroup(name: string): { readonly base: string; readonly group?: string } {
  const [, metric, group, suffix = ""] = /^([^(]+)\((.+)\)(\.[\w.]+)?$/.exec(name) ?? [];
  return group === undefined ? { base: name } : { base: metric + suffix, group };
}

/** Returns whether `name` is `failover` or its alias. */
export function isFailoverTotal(name: string): boolean {
  return name === "failover" || name === "failover.all";
}

export function finished(value: number): SampleSet {
  return { values: [value], unfinished: [] };
}

/** Reads only `stats.samples`. A run that counted messages, but none of one kind, sent 0. */
export function readRecorded({ stats: { samples = {} } }: MeasuredRun, name: string): SampleSet {
  const key = isFailoverTotal(name) ? FAILOVER.name : name;
  if (Object.hasOwn(samples, key)) return samples[key]!;
  return name.startsWith(MESSAGES_PREFIX) && "messages" in samples ? finished(0) : NOT_MEASURED;
}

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
  if (group !== undefined && PEER_METRICS.includes(base)) return { ...findMetric(base), name };
  const unit = recorded.get(name);
  const builtIn = METRICS.find((one) => one.name === name);
  if (builtIn !== undefined) return { ...builtIn, unit: unit ?? builtIn.unit };
  if (!listMetricNames(recorded).includes(name)) return undefined;
  return name.startsWith(MESSAGES_PREFIX)
    ? defineMetric(name, "count", `${name.slice(MESSAGES_PREFIX.length)} messages sent in a run`)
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

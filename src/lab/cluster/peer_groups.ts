// Restricts a metric to a group of peers, as in `download.time(2..4)` or `bytes(not riders)`.

import type { PeerStats, RunStats } from "../core/results/run_result.ts";
import { parsePeerRange } from "../../p2p/cluster/peer_range.ts";
import { sum } from "../core/statistics/descriptive.ts";
import {
  finished,
  type MeasuredRun,
  NOT_MEASURED,
  type SampleSet,
  splitGroup,
} from "../core/statistics/metrics.ts";

/** The metrics with one sample per run, and the field of each peer that they add up. */
const TOTALS: ReadonlyMap<string, "done" | "failed" | "bytes"> = new Map([
  ["downloads", "done"],
  ["downloads.failed", "failed"],
  ["bytes", "bytes"],
]);

/** The metrics that a run has by peer even without a download or a search. */
const LOAD_METRICS: readonly string[] = ["peer:busy", "peer:wait", "peer:restarts"];

/** A search that was open for less time may have begun just before the end of the run. */
const STUCK_SEARCH_MS = 1_000;

/** The peers that each action and fault selected. */
type Selections = Pick<PeerStats, "targets">;

function parseGroup(group: string): { readonly isNegated: boolean; readonly terms: string[] } {
  const list = group.replace(/^\s*not\s+/, "");
  return { isNegated: list !== group, terms: list.split("+").map((term) => term.trim()) };
}

/** Returns the peers and IDs that the group in `name` includes. A negated group includes none. */
export function listIncludedTerms(name: string): readonly string[] {
  const { group } = splitGroup(name);
  if (group === undefined) return [];
  const { isNegated, terms } = parseGroup(group);
  return isNegated ? [] : terms;
}

/** Returns a term of `group` that is neither one of `ids`, a peer nor an ascending range. */
function findUnknownTerm(group: string, ids: readonly string[]): string | undefined {
  return parseGroup(group).terms.find((term) => {
    const range = parsePeerRange(term);
    return range === undefined ? !ids.includes(term) : range[0] > range[1];
  });
}

/**
 * Returns an error message if the group of the metric or statistic `name` is invalid.
 *
 * @param entries the scenario's workload actions and faults
 */
export function describeUnknownGroup(
  name: string,
  entries: readonly { readonly id: string }[],
): string | undefined {
  const { group } = splitGroup(name);
  const ids = entries.map(({ id }) => id);
  const term = group === undefined ? undefined : findUnknownTerm(group, ids);
  if (term === undefined) return undefined;
  return `unknown peers "${term}" in "${name}", expected peers such as 3, 2..4 or 2+5, or the ID ` +
    `of an action or fault${ids.length > 0 ? `: ${ids.join(", ")}` : ""}`;
}

/** Returns a peer or a range in the group of `name` that lies wholly outside the cluster. */
export function findAbsentPeers(name: string, peerCount: number): string | undefined {
  return parseGroup(splitGroup(name).group ?? "").terms.find((term) => {
    const range = parsePeerRange(term);
    return range !== undefined && (range[0] > peerCount || range[1] < 1);
  });
}

function isInGroup(peer: string, group: string, { targets }: Selections): boolean {
  const { isNegated, terms } = parseGroup(group);
  const [number = NaN] = parsePeerRange(peer) ?? [];
  const isListed = terms.some((term) => {
    const range = parsePeerRange(term);
    return range ? range[0] <= number && number <= range[1] : targets[term]!.includes(peer);
  });
  return isListed !== isNegated;
}

/** A run without downloads and searches lists the targets of its faults only in `fired`. */
export function findSelections({ stats, fired = [] }: MeasuredRun): Selections | undefined {
  if (stats.peers !== undefined || stats.load === undefined) return stats.peers;
  const targets = new Map(Object.entries(stats.load.targets));
  for (const { planned, peers, failed } of fired) {
    targets.set(planned, [...targets.get(planned) ?? [], ...failed === undefined ? peers : []]);
  }
  return { targets: Object.fromEntries(targets) };
}

/** Returns those of `groups` that include `peer`, or none if the run did not record its peers. */
export function listGroupsOf(
  peer: string,
  groups: readonly string[],
  peers?: Selections,
): string[] {
  if (peers === undefined) return [];
  const ids = Object.keys(peers.targets);
  return groups.filter((group) =>
    findUnknownTerm(group, ids) === undefined && isInGroup(peer, group, peers)
  );
}

/**
 * Restricts the samples `all` of the metric `name` to the peers in `group`. A run has no samples if
 * it did not record its peers, has none of the group's peers, or has no action or fault with an ID
 * that the group names.
 */
export function restrictToGroup(
  run: MeasuredRun,
  name: string,
  group: string,
  all: SampleSet,
): SampleSet {
  const { peers, load } = run.stats;
  const selections = LOAD_METRICS.includes(name) ? findSelections(run) : peers;
  if (!selections || findUnknownTerm(group, Object.keys(selections.targets)) !== undefined) {
    return NOT_MEASURED;
  }
  const isMember = (peer: string): boolean => isInGroup(peer, group, selections);
  const ids = Object.keys(load?.wait ?? {});
  if (ids.length > 0 && findAbsentPeers(`${name}(${group})`, ids.length) && !ids.some(isMember)) {
    return NOT_MEASURED;
  }
  if (name === "searches:failed") return addUpFailedSearches(run.stats, isMember);
  if (name === "bytes.sent") return addUpSent(run.stats, isMember);
  const field = TOTALS.get(name);
  return field === undefined
    ? filterSamples(all, isMember)
    : addUp(peers!.downloads.filter(({ peer }) => isMember(peer)), field);
}

/** Returns the sample of `bytes.sent` for some peers, or none if the run did not count it. */
export function addUpSent(
  { traffic }: RunStats,
  isMember: (peer: string) => boolean = () => true,
): SampleSet {
  const members = traffic?.filter(({ peer }) => isMember(peer));
  return members ? finished(sum(members.map(({ sent }) => sent))) : NOT_MEASURED;
}

/**
 * Returns whether some peers have unfinished searches that matter. A steady workload always ends
 * with a few recent searches, which alone do not.
 */
export function hasStuckSearch(
  { searches = [], samples, peers }: RunStats,
  isMember: (peer: string) => boolean = () => true,
): boolean {
  const times = samples?.["search.time"];
  if (times === undefined) return false;
  const waiting = searches.filter(({ peer, unfinished }) => isMember(peer) && unfinished > 0)
    .map(({ peer }) => peer);
  return filterSamples(
    { ...times, peers: peers?.samples["search.time"] ?? [] },
    (peer) => waiting.includes(peer),
  ).unfinished.some((ms) => ms >= STUCK_SEARCH_MS);
}

/**
 * Returns the sample of `searches:failed` for some peers, or none if the run did not count it. A
 * stuck search could still have failed, so it turns the count into a lower bound.
 */
export function addUpFailedSearches(
  stats: RunStats,
  isMember: (peer: string) => boolean = () => true,
): SampleSet {
  const { searches } = stats;
  if (searches === undefined) return NOT_MEASURED;
  const members = searches.filter(({ peer }) => isMember(peer));
  const total = sum(members.map(({ failed }) => failed));
  return hasStuckSearch(stats, isMember) ? { values: [], unfinished: [total] } : finished(total);
}

function filterSamples(
  { values, unfinished, peers = [] }: SampleSet,
  isMember: (peer: string) => boolean,
): SampleSet {
  const isKept = peers.map(isMember);
  return {
    values: values.filter((_, i) => isKept[i]),
    unfinished: unfinished.filter((_, i) => isKept[values.length + i]),
    peers: peers.filter((_, i) => isKept[i]),
  };
}

/** As for the whole cluster, a late download turns both counts into lower bounds. */
function addUp(members: PeerStats["downloads"], field: "done" | "failed" | "bytes"): SampleSet {
  const total = sum(members.map((member) => member[field]));
  const late = sum(members.map((member) => member.late));
  const running = sum(members.map((member) => member.running ?? 0));
  if (field === "failed" && running > 0) return { values: [], unfinished: [total] };
  if (late === 0 || field === "bytes") return finished(total);
  return { values: [], unfinished: [field === "done" ? total - late : total] };
}

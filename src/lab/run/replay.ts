// Writes a scenario that repeats the faults of a live cluster, and checks it against the recording.

import { toError } from "../../actors/mod.ts";
import { timersOf } from "../../distributed/election/mod.ts";
import type { PeerView } from "../../p2p/cluster/api.ts";
import { emptyView } from "../../p2p/cluster/events/view.ts";
import { FAULT_ROWS, wordOf } from "../../p2p/cluster/faults/fault_table.ts";
import type { ClusterPlan, PlannedFault, Schedule } from "../core/schedule/schedule.ts";
import { DEFAULT_CHECKS } from "../scenario/to_schedule.ts";
import { planPeerIds } from "../cluster/stage.ts";
import { runSchedule } from "./run_schedule.ts";
import {
  FaultRecording,
  type RecordedFault,
  type Situation,
} from "../cluster/faults/fault_recording.ts";

/** The seed with which a replay is checked, and must be played. */
export const REPLAY_SEED = 1;

/** How long the scenario runs before its first fault, and after its last change. */
const [LEAD_IN_MS, TAIL_MS] = [1_000, 3_000];
/** A longer time without a change is shortened to this, unless an election can take longer. */
const MAX_GAP_MS = 5_000;
/** The number of election timeouts within which a cluster settles after a change. */
const SETTLING_TIMEOUTS = 4;

/** A live cluster and the faults that it had. */
export interface RecordedCluster {
  readonly name: string;
  /** The settings with which the cluster was created. */
  readonly plan: ClusterPlan;
  readonly peers: readonly Pick<PeerView, "id" | "machine">[];
  readonly faults: readonly RecordedFault[];
}

export interface Replay {
  readonly schedule: Schedule;
  /** One sentence for each way in which the simulated run differs from the live cluster. */
  readonly differences: readonly string[];
}

/** Returns a scenario with the faults on the cluster's own peers, without running it. */
export function draftReplay(cluster: RecordedCluster): Schedule {
  return toSchedule(keepLocalPeers(cluster), new Set());
}

/**
 * Returns a scenario whose faults meet the same tracker, and the same peers down, as in the live
 * cluster. If the simulation elects another tracker, a forced election precedes the next fault.
 *
 * @param signal ends the check, which is then listed as a difference
 */
export async function buildReplay(live: RecordedCluster, signal?: AbortSignal): Promise<Replay> {
  const { policy, params: _params, ...plan } = live.plan;
  const cluster = keepLocalPeers({ ...live, plan });
  const omissions: string[] = [];
  if (policy !== undefined) omissions.push("The replay lacks the cluster's policy.");
  if (cluster.peers.length < live.peers.length) {
    omissions.push("The replay lacks the peers of other machines, their votes and their faults.");
  }
  const handovers = new Set<RecordedFault>();
  while (true) {
    const schedule = toSchedule(cluster, handovers);
    let outcomes: ReadonlyMap<string, Outcome>;
    try {
      outcomes = await simulate(schedule, signal);
    } catch (error) {
      const why = signal?.aborted ? "the simulation takes too long" : toError(error).message;
      return { schedule, differences: [...omissions, `The replay is unchecked: ${why}.`] };
    }
    const misdirected = cluster.faults.find((fault) => {
      const wanted = fault.before?.tracker;
      return wanted !== undefined && wanted !== outcomes.get(fault.id)?.tracker &&
        !handovers.has(fault);
    });
    if (misdirected === undefined) {
      const found = cluster.faults.flatMap((fault) => compare(fault, outcomes.get(fault.id)));
      return { schedule, differences: [...omissions, ...found] };
    }
    handovers.add(misdirected);
  }
}

/** What a fault met in the simulation, and why it could not be injected. */
interface Outcome extends Situation {
  readonly failed?: string | undefined;
}

/** Returns the outcome of each fault, by its ID. */
async function simulate(schedule: Schedule, signal?: AbortSignal): Promise<Map<string, Outcome>> {
  const recording = new FaultRecording([...emptyView(planPeerIds(schedule.cluster)).values()]);
  const situations = new Map<unknown, Situation>();
  const { fired } = await runSchedule(schedule, {
    seed: REPLAY_SEED,
    mode: "sim",
    ...(signal && { signal }),
    onLine({ kind, t, peer, epoch, role, data }) {
      if (kind === "lab.fault") situations.set(data?.["id"], recording.situation);
      else recording.add({ kind, at: t, data: { ...data, ...(peer && { peer, epoch, role }) } });
    },
  });
  return new Map(fired.map(({ id, failed }) => [id, { ...situations.get(id)!, failed }]));
}

function compare({ id, verb, peers, before }: RecordedFault, outcome?: Outcome): string[] {
  const subject = `Fault ${id} (${wordOf(verb)})`;
  if (outcome === undefined || outcome.failed !== undefined) {
    return [`${subject} cannot be replayed: ${outcome?.failed ?? "the run ends before it"}.`];
  }
  if (before === undefined) return [];
  const list = (ids: readonly string[]): string => ids.join(", ") || "no peer";
  if (list(before.down) !== list(outcome.down)) {
    return [`${subject} finds ${list(outcome.down)} down, instead of ${list(before.down)}.`];
  }
  const matters = before.tracker !== undefined || peers.includes(outcome.tracker!);
  if (!matters || before.tracker === outcome.tracker) return [];
  const [found, wanted] = [outcome, before].map(({ tracker = "no peer" }) => tracker);
  return [`${subject} finds ${found} as the tracker, instead of ${wanted}.`];
}

/**
 * Shortens the time between consecutive starts and ends of faults, which keeps their order and
 * their overlaps.
 *
 * @param handovers the faults before which the live cluster's tracker is made the tracker
 */
function toSchedule(
  { name, plan, peers, faults }: RecordedCluster,
  handovers: ReadonlySet<RecordedFault>,
): Schedule {
  const cluster = { ...plan, peers: peers.length };
  const settlingMs = Math.ceil(SETTLING_TIMEOUTS * timersOf(plan).timeoutMax);
  const changes = [
    ...faults.map((fault) => ({ fault, at: fault.at, isEnd: false })),
    ...faults.flatMap((fault) =>
      fault.undoneAt === undefined ? [] : { fault, at: fault.undoneAt, isEnd: true }
    ),
  ].sort((a, b) => a.at - b.at || faults.indexOf(a.fault) - faults.indexOf(b.fault));
  const planned = new Map<string, PlannedFault & { readonly when: { readonly at: number } }>();
  let now = LEAD_IN_MS;
  for (const [index, { fault, at, isEnd }] of changes.entries()) {
    const gap = at - (changes[index - 1]?.at ?? at);
    if (index > 0) now += Math.min(Math.max(1, Math.round(gap)), Math.max(MAX_GAP_MS, settlingMs));
    const { id, verb, peers: targets, with: details, before } = fault;
    if (isEnd) {
      const begun = planned.get(id)!;
      planned.set(id, { ...begun, for: now - begun.when.at });
      continue;
    }
    if (handovers.has(fault)) {
      const election = { verb: "campaign", who: before!.tracker!, with: { win: true } } as const;
      planned.set(`${id}-tracker`, { id: `${id}-tracker`, when: { at: now }, ...election });
      now += settlingMs;
    }
    // The events of some faults list peers, although those faults take no target.
    const hasTargets = FAULT_ROWS[verb].defaultTarget !== "nobody";
    planned.set(id, {
      id,
      when: { at: now },
      verb,
      ...(hasTargets && { who: targets }),
      with: details,
    });
  }
  const tracker = faults.find(({ before }) => before !== undefined)?.before?.tracker;
  const isVoter = planPeerIds(cluster).slice(0, plan.voters).includes(tracker!);
  return {
    v: 1,
    name,
    teaches: "Replays the faults of a live cluster in simulation.",
    cluster: { ...cluster, ...(isVoter && { tracker: tracker! }) },
    faults: [...planned.values()],
    work: [],
    checks: DEFAULT_CHECKS,
    until: now + Math.max(TAIL_MS, settlingMs),
    quiet: Math.max(TAIL_MS, settlingMs),
  };
}

/**
 * Adapts a recording to a simulation, which has only one machine. Omits the peers of other machines
 * and the faults that affect only those, renames the peers to `peer-1`, `peer-2` and so on, and
 * numbers the faults.
 */
function keepLocalPeers(cluster: RecordedCluster): RecordedCluster {
  const local = cluster.peers.filter(({ machine }) => machine === undefined);
  const names = new Map(local.map(({ id }, i) => [id, `peer-${i + 1}`]));
  const isRemote = (value: unknown): boolean =>
    cluster.peers.some(({ id, machine }) => id === value && machine !== undefined);
  const rename = (value: unknown): unknown => {
    if (typeof value === "string") return isRemote(value) ? undefined : names.get(value) ?? value;
    if (Array.isArray(value)) {
      return value.filter((each) => !isRemote(each)).map(rename)
        .filter((each) => !Array.isArray(each) || each.length > 0);
    }
    if (typeof value !== "object" || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, rename(each)]));
  };
  const faults = cluster.faults.flatMap((original) => {
    const fault = rename(original) as RecordedFault;
    const { groups, to } = fault.with;
    const isEmptied = (original.peers.length > 0 && fault.peers.length === 0) ||
      (Array.isArray(to) && to.length === 0) ||
      (Array.isArray(groups) && groups.length < 2 && original.peers.some(isRemote));
    return isEmptied ? [] : fault;
  });
  return {
    ...cluster,
    peers: [...names.values()].map((id) => ({ id })),
    faults: faults.map((fault, i) => ({ ...fault, id: `f${i + 1}` })),
  };
}

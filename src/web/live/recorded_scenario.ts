// Converts the faults that were injected into a running cluster into a scenario.

import type { NodeId } from "../../actors/mod.ts";
import type { PeerView } from "../../p2p/cluster/api.ts";
import { concretise } from "../../lab/run/mod.ts";
import type { FiredFault, TraceLine } from "../../lab/run/mod.ts";
import { Recorder } from "../../lab/run/recorder.ts";
import { faultsFromTrace } from "../../lab/run/faults/fired_faults.ts";
import type { ClusterPlan, Schedule } from "../../lab/scenario/mod.ts";
import type { LiveEvent } from "./protocol.ts";

/**
 * How long the generated scenario runs before its first fault. `TAIL_MS` is how long it runs after
 * its last fault.
 */
const LEAD_IN_MS = 1_000;
const TAIL_MS = 3_000;
/** Longer gaps between faults are shortened to this, because a replay shows nothing new in them. */
const MAX_GAP_MS = 5_000;

/** The ID of a peer, and the name of its machine if the peer is remote. */
export type PeerLocation = Pick<PeerView, "id" | "machine">;

/**
 * Returns a scenario that repeats, in simulation, the faults that `events` report.
 *
 * @param plan the settings with which the cluster was created
 */
export function scenarioFromEvents(
  name: string,
  peers: readonly PeerLocation[],
  plan: ClusterPlan,
  events: readonly LiveEvent[],
): Schedule {
  const lines: TraceLine[] = [];
  const recorder = new Recorder((line) => lines.push(line));
  recorder.startAt(0);
  for (const { kind, at, node, name, data } of events) {
    recorder.see({ kind, at, node: node as NodeId, name, actor: undefined, data });
  }
  return scenarioFromFaults(name, peers, plan, faultsFromTrace(lines));
}

/** Keeps the order of `faults`, but shortens long idle gaps. */
export function scenarioFromFaults(
  name: string,
  peers: readonly PeerLocation[],
  plan: ClusterPlan,
  faults: readonly FiredFault[],
): Schedule {
  let [before, now] = [0, 0];
  const own = peers.filter(({ machine }) => machine === undefined);
  const fired = keepLocalFaults(faults, peers, own).map((fault) => {
    now += before === 0 ? LEAD_IN_MS : Math.min(fault.at - before, MAX_GAP_MS);
    before = fault.at;
    const { undoneAt: _undoneAt, ...rest } = fault;
    return { ...rest, at: now };
  });
  const until = Math.max(now, ...fired.map((fault) => fault.at + (fault.for ?? 0))) + TAIL_MS;
  return concretise({
    v: 1,
    name,
    teaches: "Replays the faults of a live cluster in simulation.",
    cluster: { ...plan, peers: own.length },
    faults: [],
    work: [],
    checks: [],
    until,
    quiet: TAIL_MS,
  }, fired);
}

/**
 * Adapts recorded faults to a simulation, which has only one machine. Keeps only the faults that
 * affect the local machine's peers, and renames these peers to `peer-1`, `peer-2` and so on.
 * References to remote peers are removed.
 *
 * @param localPeers the peers of the local machine
 */
function keepLocalFaults(
  faults: readonly FiredFault[],
  peers: readonly PeerLocation[],
  localPeers: readonly PeerLocation[],
): FiredFault[] {
  const names = new Map(localPeers.map(({ id }, i) => [id, `peer-${i + 1}`]));
  const isOther = (value: unknown): boolean =>
    peers.some(({ id }) => id === value) && !names.has(value as string);
  const named = (value: unknown): unknown => {
    if (typeof value === "string") return names.get(value) ?? value;
    if (Array.isArray(value)) {
      return value.filter((one) => !isOther(one)).map(named)
        .filter((one) => !Array.isArray(one) || one.length > 0);
    }
    if (typeof value !== "object" || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, named(one)]));
  };
  return faults.flatMap((fault) => {
    const affected = named(fault.peers) as string[];
    const details = named(fault.with) as FiredFault["with"];
    const { groups } = details;
    if (fault.peers.length > 0 && affected.length === 0) return [];
    if (Array.isArray(groups) && groups.length < 2) return [];
    return { ...fault, peers: affected, with: details };
  });
}

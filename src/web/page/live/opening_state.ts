// Decides where the live page's history begins, and finds the state of the cluster at that point.

import type { PeerView } from "../../../p2p/cluster/api.ts";
import { applyEvent, indexPeers } from "../../../p2p/cluster/events/view.ts";
import type { ClusterUpdate, LiveEvent, LiveStatus } from "../../live/protocol.ts";

/** How much history the page loads initially, in milliseconds and in events. */
const INITIAL_HISTORY_MS = 60_000;
const MAX_INITIAL_EVENTS = 5_000;
/** This many events are loaded whatever their age, so that a quiet cluster has an event log. */
const MIN_INITIAL_EVENTS = 500;

interface OpeningState {
  /** The cluster time at which the timeline begins, in milliseconds. */
  readonly start: number;
  /** The state of the peers, and the number of voters, before `events`. */
  readonly peers: readonly PeerView[];
  readonly voters: number | undefined;
  /** The recent events, preceded by the older faults and disk problems that were in effect then. */
  readonly events: readonly LiveEvent[];
}

/** @param status the present state. Its faults count even if no event reports them. */
export function findOpeningState(
  { begin, events, now }: ClusterUpdate,
  status: LiveStatus,
): OpeningState {
  const recent = events.findIndex(({ at }) => at >= now - INITIAL_HISTORY_MS);
  const first = Math.max(
    0,
    Math.min(recent < 0 ? events.length : recent, events.length - MIN_INITIAL_EVENTS),
    events.length - MAX_INITIAL_EVENTS,
  );
  const [older, shown] = [events.slice(0, first), events.slice(first)];
  const standing = new Map<unknown, LiveEvent>();
  for (const { id, verb, peers, since, details } of status.faults) {
    const data = { ...details, id, peers };
    if (since <= now) standing.set(id, { kind: `fault.${verb}`, at: since, node: "", data });
  }
  const ended = new Set(
    shown.flatMap(({ kind, data }) => kind === "fault.undone" ? data["id"] : []),
  );
  const isStart = ({ kind }: LiveEvent): boolean => /^fault\.(?!undone)/.test(kind);
  for (const event of older.filter(isStart)) {
    if (ended.has(event.data["id"])) standing.set(event.data["id"], event);
  }
  for (const { data } of shown.filter(isStart)) standing.delete(data["id"]);
  const diskStates = new Map<unknown, LiveEvent>();
  for (const event of older) {
    if (event.kind === "election.disk") diskStates.set(event.data["peer"], event);
    else if (event.kind === "peer.down") diskStates.delete(event.data["peer"]);
  }
  const formerVoters = shown.find(({ kind }) => kind === "election.config")?.data["before"];
  return {
    start: Math.max(now - INITIAL_HISTORY_MS, shown[0]?.at ?? now),
    peers: [...older.reduce(applyEvent, indexPeers(begin!.peers)).values()],
    voters: Array.isArray(formerVoters) ? formerVoters.length : status.voters,
    events: [...standing.values(), ...diskStates.values(), ...shown],
  };
}

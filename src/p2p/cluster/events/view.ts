// Derives the state of every peer, and the current tracker, from events.

import type { SystemEvent } from "../../../actors/mod.ts";
import type { Agreement, PeerView } from "../api.ts";

/** An immutable map of the state of every peer, by ID, as derived from events. */
export type ClusterView = ReadonlyMap<string, PeerView>;

/** Returns the initial view, in which all `peers` are down. */
export function emptyView(peers: readonly string[]): ClusterView {
  return new Map(peers.map((id) => [id, down(id, 0)]));
}

export function indexPeers(peers: readonly PeerView[]): ClusterView {
  return new Map(peers.map((peer) => [peer.id, peer]));
}

function down(id: string, epoch: number): PeerView {
  return { id, up: false, role: "down", epoch, tracker: undefined };
}

/** Returns the same object if the event does not affect the view. */
export function applyEvent(
  view: ClusterView,
  { kind, data }: Pick<SystemEvent, "kind" | "data">,
): ClusterView {
  if (kind === "machine.down") return withoutMachine(view, data["machine"], data["left"] === true);
  const id = data["peer"];
  if (typeof id !== "string") return view;
  const { machine } = data;
  // The view lists all local peers from the start. A peer on another machine is added when its
  // first event arrives.
  const known = view.get(id) ??
    (typeof machine === "string" ? { ...down(id, 0), machine } : undefined);
  if (known === undefined) return view;
  switch (kind) {
    case "peer.up":
      return new Map(view).set(id, { ...known, up: true, role: "follower" });
    case "peer.down":
      return new Map(view).set(id, { ...known, ...down(id, known.epoch) });
    case "peer.role":
      return new Map(view).set(id, roleOf(known, data));
    case "election.count":
      return new Map(view).set(id, { ...known, candidacy: candidacyOf(data) });
    default:
      return view;
  }
}

/**
 * Returns the view after `machine` has disconnected. Its peers are marked as down, because they can
 * no longer report their own state. If the machine left the network gracefully, its peers are
 * removed from the view instead.
 */
function withoutMachine(
  view: ClusterView,
  machine: unknown,
  hasLeftGracefully: boolean,
): ClusterView {
  if (hasLeftGracefully) return new Map([...view].filter(([, peer]) => peer.machine !== machine));
  const gone = [...view.values()].filter((peer) => peer.machine === machine && peer.up);
  if (machine === undefined || gone.length === 0) return view;
  return new Map([
    ...view,
    ...gone.map((peer) => [peer.id, { ...peer, ...down(peer.id, peer.epoch) }] as const),
  ]);
}

/** The vote count is kept only while the peer is a candidate in the same epoch. */
function roleOf({ id, candidacy, machine }: PeerView, data: SystemEvent["data"]): PeerView {
  const role = data["role"] as PeerView["role"];
  const epoch = data["epoch"] as number;
  const isCandidate = role === "candidate" && candidacy?.epoch === epoch;
  return {
    id,
    up: true,
    role,
    epoch,
    tracker: data["tracker"] as string | undefined,
    ...(machine !== undefined && { machine }),
    ...(isCandidate && { candidacy }),
  };
}

function candidacyOf({ epoch, votes, needed }: SystemEvent["data"]): PeerView["candidacy"] {
  return { epoch: epoch as number, votes: votes as number, needed: needed as number };
}

/** The tracker that a peer follows, and the peer's epoch. */
export type Following = Pick<PeerView, "id" | "epoch" | "tracker">;

/** Takes the fields of a `peer.role` event. By default, there is no tracker. */
export function followingOf(id: string, epoch: number = 0, tracker?: unknown): Following {
  return { id, epoch, tracker: typeof tracker === "string" ? tracker : undefined };
}

/**
 * Returns the tracker (leader) and epoch (election term) that all `peers` agree on. Returns
 * undefined if they disagree, or if the tracker itself is not among `peers`.
 */
export function followedByAll(peers: readonly Following[]): Agreement | undefined {
  const [first] = peers;
  if (first?.tracker === undefined) return undefined;
  const { tracker, epoch } = first;
  const all = peers.every((peer) => peer.tracker === tracker && peer.epoch === epoch);
  return all && peers.some(({ id }) => id === tracker) ? { tracker, epoch } : undefined;
}

/** Returns the tracker that all running peers agree on, or undefined if they disagree. */
export function agreement(peers: Iterable<PeerView>): Agreement | undefined {
  return followedByAll([...peers].filter(({ up }) => up));
}

/**
 * Among the peers that report `role`, returns the peer with the highest epoch (election term).
 * Several peers can report the leader's role, because a replaced leader may not have noticed yet.
 */
export function highestIn<P extends { readonly role: string; readonly epoch: number }>(
  role: string,
  peers: Iterable<P>,
): P | undefined {
  let best: P | undefined;
  for (const peer of peers) if (peer.role === role && peer.epoch > (best?.epoch ?? -1)) best = peer;
  return best;
}

/** Returns the tracker with the highest epoch, even if not all peers follow it. */
export function currentTracker(peers: Iterable<PeerView>): Agreement | undefined {
  const best = highestIn("tracker", peers);
  return best && { tracker: best.id, epoch: best.epoch };
}

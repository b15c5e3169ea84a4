// Derives facts from sequences of events: the duration of an election, and the reason why a peer
// took over.

import type { SystemEvent } from "../actors/mod.ts";
import type { PeerView } from "../p2p/cluster/api.ts";
import { highestIn } from "../p2p/cluster/events/view.ts";

/** A failover up to the win, which the lab calls `failover.win`. The peers follow the winner later. */
interface Failover {
  /** Milliseconds from the crash until a new tracker was elected. */
  readonly total: number;
  /**
   * The two phases of that time in milliseconds. `notice` lasts from the crash until a peer
   * first requests votes, and `elect` from then until the win. Undefined if no vote request was
   * seen.
   */
  readonly parts: { readonly notice: number; readonly elect: number } | undefined;
}

/** Collects election events and reports the trackers, votes and failover time that they show. */
export class ElectionLog {
  /** The peers that were tracker in each epoch. */
  readonly #trackers = new Map<number, Set<string>>();
  readonly #events: SystemEvent[] = [];

  /** Records `event` if it concerns peers, elections or faults. */
  add(event: SystemEvent): void {
    if (!/^(peer\.|election\.|fault\.)/.test(event.kind)) return;
    this.#events.push(event);
    const { epoch, peer } = event.data;
    if (isTracker(event) && typeof epoch === "number" && typeof peer === "string") {
      this.recordTracker(peer, epoch);
    }
  }

  recordTracker(peer: string, epoch: number): void {
    this.#trackers.set(epoch, (this.#trackers.get(epoch) ?? new Set()).add(peer));
  }

  /** The epochs that had a tracker, in ascending order. */
  get epochs(): readonly number[] {
    return [...this.#trackers.keys()].sort((a, b) => a - b);
  }

  /** The epochs that had more than one tracker, which is a safety violation. */
  get conflicts(): readonly { readonly epoch: number; readonly trackers: readonly string[] }[] {
    return [...this.#trackers]
      .filter(([, trackers]) => trackers.size > 1)
      .map(([epoch, trackers]) => ({ epoch, trackers: [...trackers].sort() }));
  }

  /** Returns the number of votes that won `epoch`, or `undefined` if no such event was recorded. */
  votes(epoch: number): number | undefined {
    const win = this.#events.find(({ kind, data }) =>
      kind === "election.win" && data["epoch"] === epoch
    );
    const tally = win?.data["tally"];
    return Array.isArray(tally) ? tally.length : undefined;
  }

  /**
   * Returns the time from the latest crash until the next win, or `undefined` if there was no
   * crash or no tracker has been elected since.
   */
  failover(): Failover | undefined {
    const from = this.#events.findLastIndex(({ kind }) => kind === "fault.crash");
    const crash = this.#events[from];
    if (crash === undefined) return undefined;
    // Compare timestamps, because events from different threads can arrive out of order.
    const after = this.#events.filter((event) => event.at > crash.at);
    const won = earliest(after.filter(isTracker));
    if (won === undefined) return undefined;
    const asked = earliest(after.filter(isVoteRequest));
    const parts = asked === undefined || asked > won
      ? undefined
      : { notice: asked - crash.at, elect: won - asked };
    return { total: won - crash.at, parts };
  }
}

function isTracker({ kind, data }: SystemEvent): boolean {
  return kind === "peer.role" && data["role"] === "tracker";
}

/** A pre-vote or vote request shows that a peer has detected the loss of the tracker. */
function isVoteRequest({ kind }: SystemEvent): boolean {
  return kind === "election.prevote" || kind === "election.candidate";
}

/** Returns the time of the earliest event, or `undefined` if there are no events. */
function earliest(events: readonly SystemEvent[]): number | undefined {
  return events.length === 0 ? undefined : Math.min(...events.map(({ at }) => at));
}

/** Follows the events of a cluster to explain why each new tracker was the peer that won. */
export class TakeoverExplainer {
  readonly #peers: () => readonly PeerView[];
  /**
   * For each peer that has stopped following the tracker since the last election, the reason that
   * it reported, such as `timeout` or `resigned`.
   */
  readonly #leaveReasons = new Map<string, unknown>();
  #tracker: string | undefined;

  /** @param peers returns the state of every peer, in the order of the voter set */
  constructor(peers: () => readonly PeerView[]) {
    this.#peers = peers;
    this.#tracker = highestIn("tracker", peers())?.id;
  }

  /**
   * Processes one event. If the event announces a new tracker, returns a clause that explains the
   * takeover, such as `next in line after peer-1`. Otherwise returns `undefined`.
   */
  add({ kind, data }: SystemEvent): string | undefined {
    const peer = String(data["peer"]);
    if (kind === "election.forget") this.#leaveReasons.set(peer, data["why"]);
    if (kind !== "peer.role" || data["role"] !== "tracker") return undefined;
    const [before, why] = [this.#tracker, this.#leaveReasons.get(peer)];
    this.#tracker = peer;
    this.#leaveReasons.clear();
    if (before === undefined || before === peer) return undefined;
    if (why === "campaign") return "which was asked to start an election";
    // If the old tracker resigned, say only that. The explanation below blames an unexpected winner
    // on the designated successor being late or down. That would be wrong here, because the peer
    // that requested the resignation can win even if the successor is healthy.
    if (why === "resigned") return `after ${before} resigned`;
    const peers = this.#peers();
    // The explanation needs the order in which voters replace a failed tracker. With several
    // machines, that is the order in which the voters joined, which is unknown here. Give no
    // explanation in that case.
    return peers.some(({ machine }) => machine !== undefined)
      ? undefined
      : explainSuccession(peer, before, peers);
  }
}

/**
 * Returns a clause that explains why `peer` replaced the previous tracker. Normally, the voter that
 * follows the previous tracker in the list of peers wins. If `peer` is not that voter, the clause
 * says that the expected voter was late or down.
 */
function explainSuccession(
  peer: string,
  previousTracker: string,
  peers: readonly PeerView[],
): string | undefined {
  const index = peers.findIndex(({ id }) => id === previousTracker);
  const order = [...peers.slice(index + 1), ...peers.slice(0, index)]
    .filter(({ id, role }) => id === peer || role !== "learner");
  const [next] = order;
  if (next === undefined) return undefined;
  if (next.id === peer) return `next in line after ${previousTracker}`;
  return `because ${next.id}, next in line, was ${next.up ? "late" : "down"}`;
}

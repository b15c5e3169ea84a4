// Computes a frame: the state of a run at one time, as plain data without any screen coordinates.

import { quorumOf } from "../../../distributed/election/mod.ts";
import type { RunInfo } from "../source.ts";
import { type ActiveFault, listActiveFaults } from "./active_faults.ts";
import { indexAfter } from "./by_time.ts";
import { type Flow, flowsAt } from "./flows.ts";
import type { RunHistory } from "./history.ts";
import type { Message } from "./messages.ts";
import type { Pace, Span } from "./pace.ts";

export interface IndexedRun {
  readonly run: RunInfo;
  readonly history: RunHistory;
}

/** The content of the cluster diagram at one time. Peers are identified by their indexes. */
export interface Frame {
  readonly peers: readonly PeerFrame[];
  readonly inFlight: readonly MessageInFlight[];
  readonly flows: readonly Flow[];
  readonly faults: readonly ActiveFault[];
  /** The trackers that are not paused, highest epoch first. */
  readonly leaders: readonly { readonly peer: number; readonly epoch: number }[];
  readonly voters: number;
  readonly quorum: number;
  /**
   * The sides of a network partition, largest first. Empty unless the blocked links divide the
   * peers into fully separate groups.
   */
  readonly sides: readonly PartitionSide[];
  /** The blocked directed links, if they do not form a clean partition into `sides`. */
  readonly blocked: readonly (readonly [from: number, to: number])[];
}

/** One side of a partition: peers that can reach each other, and how many of them can vote. */
interface PartitionSide {
  readonly peers: readonly number[];
  readonly votes: number;
}

/** The displayed state of one peer in a frame. */
export interface PeerFrame {
  readonly id: string;
  readonly role: string;
  readonly epoch: number;
  /**
   * How full the ring (arc) around the peer is, from 0 to 1. The ring shows how much of a
   * follower's election timeout or of a tracker's lease remains. Undefined if that is unknown or
   * not worth showing.
   */
  readonly ring: number | undefined;
  /** When the follower's election timeout was last reset, which refills its arc. */
  readonly filled: number | undefined;
  /**
   * The indexes of the peers that voted for this peer. Each fills one seat (vote slot) in the
   * diagram. Set only while this peer is a candidate or has just won.
   */
  readonly seats: readonly number[] | undefined;
  /**
   * The indexes of the peers whose vote was counted twice: by this tracker and by another tracker.
   * Such a double vote violates election safety.
   */
  readonly twice: readonly number[];
  /** A short status label, such as `crashed` or `tracker, paused`. */
  readonly tag: string;
  readonly isAsleep: boolean;
  /** Whether the peer is down, and its supervisor is going to restart it. */
  readonly awaitsRestart: boolean;
  /** The speech bubble text that explains why the peer has just rejected a vote request. */
  readonly rejectionText: string | undefined;
}

export interface MessageInFlight {
  readonly message: Message;
  readonly kind:
    | "beat"
    | "answer"
    | "prevote"
    | "prevote-granted"
    | "ask"
    | "vote"
    | "no"
    | "other";
  /** The fraction of the path that the message has traveled, from 0 to 1. */
  readonly part: number;
  /** For a granted vote, the index of the candidate's vote slot that the vote will fill. */
  readonly seat: number | undefined;
}

const DISPLAY_KINDS: Readonly<Record<string, MessageInFlight["kind"]>> = {
  heartbeat: "beat",
  heartbeat_reply: "answer",
  prevote: "prevote",
  prevote_reply: "prevote-granted",
  vote: "ask",
  vote_reply: "vote",
};

/** The speech bubble text for each `why` value of an `election.deny` event. */
const REJECTION_TEXTS: Readonly<Record<string, string>> = {
  learner: "No. I cannot vote.",
  not_a_voter: "No. You are not a voter.",
  old_config: "No. Your voter set is outdated.",
  stale_epoch: "No. That epoch is over.",
  lease: "No. A lease may be active.",
  writing: "No. My disk is still busy.",
  is_tracker: "No. I am the tracker.",
  tracker_known: "No. I follow a tracker.",
  voted: "No. I have already voted.",
  sealed: "No. My vote is final.",
  not_preferred: "No. I have priority.",
};

/** How long a heartbeat takes to cross the diagram, in milliseconds of playback. */
const HEARTBEAT_FLIGHT_MS = 850;
/** How long the diagram keeps showing the votes of a newly elected tracker. */
const WINNER_DISPLAY_MS = 700;
/** The maximum displayed flight time of a heartbeat, as a fraction of the heartbeat interval. */
const MAX_FLIGHT_FRACTION = 0.36;
/** Heartbeats with a shorter playback time are hidden, because they would only flicker. */
const MIN_VISIBLE_FLIGHT_MS = 60;
/** How many candidates are drawn enlarged, for up to eight peers (`few`) and for more (`many`). */
const MAX_ENLARGED_CANDIDATES = { few: 4, many: 1 };

export function describeRejection(why: string): string {
  return REJECTION_TEXTS[why] ?? "No.";
}

/** Returns the display category of a message. Every rejection has the category `no`. */
export function getDisplayKind(
  { messages }: RunHistory,
  message: Message,
): MessageInFlight["kind"] {
  return messages.getRejectionReason(message) === undefined
    ? DISPLAY_KINDS[message.kind] ?? "other"
    : "no";
}

export function isPausedAt({ faults }: RunHistory, peer: number, t: number): boolean {
  return faults.at(t).some(({ verb, peers }) => verb === "pause" && peers.includes(peer));
}

/** Returns the trackers that are not paused at time `t`, highest epoch first. */
export function leadersAt(history: RunHistory, t: number): { peer: number; epoch: number }[] {
  return history.peers.flatMap((_, peer) => {
    const is = history.at(peer, t);
    return is?.role === "tracker" && !isPausedAt(history, peer, t) ? { peer, epoch: is.epoch } : [];
  }).sort((a, b) => b.epoch - a.epoch);
}

/**
 * Splits the run, from time 0, at each change of the active trackers. Each period lists the epochs
 * of its trackers, highest first. The last period ends at `Infinity`.
 */
export function listLeadershipPeriods(
  history: RunHistory,
): (Span & { readonly epochs: readonly number[] })[] {
  const changes = [
    ...history.lanes.flat().filter(({ role }) => role === "tracker"),
    ...history.faults.all.filter(({ verb }) => verb === "pause"),
  ].flatMap(({ from, to }) => [from, to]).filter((t) => t > 0 && t < Infinity);
  const times = [...new Set([0, ...changes])].sort((a, b) => a - b);
  return times.map((from, i) => ({
    from,
    to: times[i + 1] ?? Infinity,
    epochs: leadersAt(history, from).map(({ epoch }) => epoch),
  }));
}

/** Returns the number of voters at time `t`, and the number of votes needed to win an election. */
export function electorateAt(
  { run, history }: IndexedRun,
  t: number,
): { voters: number; quorum: number } {
  const voters = history.votersAt(t) ?? run.voting?.voters ?? run.peers.length;
  return { voters, quorum: quorumOf(run.voting ?? {}, { voters: new Array(voters) }) };
}

/** Returns the sides of the partition at time `t`, or else the individually blocked links. */
export function partitionAt(history: RunHistory, t: number): Pick<Frame, "sides" | "blocked"> {
  const blockedLinks = history.faults.blockedLinksAt(t);
  if (blockedLinks.length === 0) return { sides: [], blocked: [] };
  const all = [...history.peers.keys()];
  const cut = new Set(blockedLinks.map(([from, to]) => from * all.length + to));
  const reached = all.map((from) => all.filter((to) => !cut.has(from * all.length + to)));
  const names = reached.map(String);
  if (!reached.every((group, from) => group.every((to) => names[to] === names[from]))) {
    return { sides: [], blocked: blockedLinks };
  }
  const sides = reached.filter((group, from) => group[0] === from).map((peers) => ({
    peers,
    votes: peers.filter((peer) => canVote(history, peer, t)).length,
  }));
  return { sides: sides.sort((a, b) => b.peers.length - a.peers.length), blocked: [] };
}

/** Whether `peer` is running, not paused, not a learner and able to store a vote at time `t`. */
function canVote(history: RunHistory, peer: number, t: number): boolean {
  const role = history.at(peer, t)?.role ?? "down";
  return role !== "down" && role !== "learner" && !isPausedAt(history, peer, t) &&
    !history.cannotWriteVotes(peer, t);
}

/** Returns the most votes that a candidate could get at `t`, given the faults at that time. */
export function countAvailableVotes(history: RunHistory, t: number): number {
  const { sides } = partitionAt(history, t);
  return sides.length > 0
    ? Math.max(...sides.map(({ votes }) => votes))
    : history.peers.filter((_, peer) => canVote(history, peer, t)).length;
}

/** Whether too few voters can reach each other at time `t` to elect a tracker. */
export function isQuorumLost(run: IndexedRun, t: number): boolean {
  return countAvailableVotes(run.history, t) < electorateAt(run, t).quorum;
}

/** Returns "majority", or "quorum" if the scenario sets its own quorum. */
export function nameQuorum({ run }: IndexedRun): string {
  return run.voting?.quorum === undefined ? "majority" : "quorum";
}

/** Computes the frame for run time `t`. `pace` determines how long brief events stay visible. */
export function computeFrame(run: IndexedRun, t: number, pace: Pace): Frame {
  return new FrameBuilder(run, t, pace).picture();
}

/**
 * Computes the content of the cluster diagram at one time.
 *
 * A real heartbeat is in flight for only about 1% of the heartbeat interval, so the diagram shows
 * it travelling for longer. The arc that shows a follower's election timeout refills when the
 * displayed heartbeat arrives, but runs out at the real timeout.
 */
class FrameBuilder {
  readonly #run: IndexedRun;
  readonly #history: RunHistory;
  readonly #t: number;
  readonly #pace: Pace;
  /** The maximum displayed flight time of a heartbeat, in milliseconds of run time. */
  readonly #maxFlightMs: number;
  readonly #flickers: boolean;

  constructor(run: IndexedRun, t: number, pace: Pace) {
    this.#run = run;
    this.#history = run.history;
    this.#t = t;
    this.#pace = pace;
    this.#maxFlightMs = MAX_FLIGHT_FRACTION * (run.run.rules?.heartbeat ?? 50);
    this.#flickers = this.#maxFlightMs / pace.at(t) < MIN_VISIBLE_FLIGHT_MS;
  }

  picture(): Frame {
    const [history, t] = [this.#history, this.#t];
    const cut = partitionAt(history, t);
    const isCut = cut.sides.length + cut.blocked.length > 0;
    const seats = this.#collectVotes();
    const leases = history.peers.map((_, peer) => this.#getRemainingLease(peer, isCut));
    const inFlight = this.#listMessagesInFlight(leases);
    const faults = listActiveFaults(history, t);
    const refusal = inFlight.findLast(({ kind }) => kind === "no")?.message;
    const peers = history.peers.map((id, peer): PeerFrame => {
      const is = history.at(peer, t);
      const { role, epoch } = is ?? { role: "down", epoch: 0 };
      const own = faults.filter(({ targets, blocked }) => targets.includes(id) && !blocked.length);
      const isAsleep = own.some(({ verb }) => verb === "pause");
      const lease = leases[peer];
      const wait = role === "tracker" || role === "down" || seats.size > 0 || isAsleep
        ? undefined
        : this.#getRemainingTimeout(peer, epoch);
      const downState = is === undefined ? ["not started"] : [is.isStopped ? "stopped" : "crashed"];
      const state = role === "down" ? downState : [
        ...role === "tracker" ? [lease === 0 ? "lease expired" : "tracker"] : [],
        ...role === "learner" ? ["learner"] : [],
        ...this.#describeDoubleWins(id),
        ...new Set(own.flatMap(({ verb, label }) => verb === "crash" ? [] : label)),
      ];
      const votes = seats.get(peer);
      return {
        id,
        role,
        epoch,
        ring: lease ?? wait?.left,
        filled: wait?.since,
        seats: votes,
        twice: role !== "tracker"
          ? []
          : votes?.filter((voter) =>
            [...seats].some(([other, its]) =>
              other !== peer && its.includes(voter) && history.at(other, t)?.role === "tracker"
            )
          ) ?? [],
        tag: state.join(", "),
        isAsleep,
        awaitsRestart: role === "down" && history.restarts.isExpected(id, t),
        rejectionText: refusal?.from === peer
          ? describeRejection(history.messages.getRejectionReason(refusal)!)
          : undefined,
      };
    });
    return {
      peers,
      inFlight,
      faults,
      flows: flowsAt(history, t),
      leaders: leadersAt(history, t),
      ...electorateAt(this.#run, t),
      ...cut,
    };
  }

  /**
   * Returns a label such as `also won epoch 3` if the peer `id` and another peer have won the same
   * epoch. The label remains after the peer has stepped down. Otherwise returns an empty list.
   */
  #describeDoubleWins(id: string): string[] {
    const history = this.#history;
    const violation = history.violations.findLast(({ winners }) =>
      winners.some(({ peer }) => peer === id) && history.line(winners.at(-1)!.seq)!.t <= this.#t
    );
    return violation === undefined ? [] : [`also won epoch ${violation.epoch}`];
  }

  /**
   * Selects the peers that the diagram enlarges to show their votes. These are candidates, newly
   * elected trackers, and trackers that have a rival in the same epoch. Returns a map from each
   * such peer's index to the indexes of the peers that voted for it.
   */
  #collectVotes(): Map<number, number[]> {
    const [history, t] = [this.#history, this.#t];
    const running = history.peers.flatMap((_, peer) => {
      const is = history.at(peer, t);
      return is?.role === "candidate" || is?.role === "tracker" ? { ...is, peer } : [];
    });
    const forward = running.filter(({ role, epoch, from, peer }) =>
      role === "candidate" ||
      (!history.predatesTrace({ from }) && this.#pace.between(from, t) < WINNER_DISPLAY_MS) ||
      running.some((other) => other.peer !== peer && other.epoch === epoch)
    ).map(({ peer, epoch }): [number, number[]] => [
      peer,
      history.votesOf(peer, epoch).flatMap((count) => count.t <= t ? count.voter : []),
    ]);
    const maxShown = history.peers.length > 8
      ? MAX_ENLARGED_CANDIDATES.many
      : MAX_ENLARGED_CANDIDATES.few;
    return new Map(forward.sort(([, a], [, b]) => b.length - a.length).slice(0, maxShown));
  }

  /**
   * Returns the period in which `message` is drawn in flight. Heartbeats and lost messages are
   * drawn for longer than they really took, so that they are visible.
   */
  #getDisplayedFlight(message: Message): Span {
    const { kind, sent, received = sent } = message;
    const isSlowed = kind === "heartbeat" || kind === "heartbeat_reply" ||
      message.received === undefined;
    if (!isSlowed) return { from: sent, to: received };
    const arrives = (from: number): number =>
      Math.min(from + this.#maxFlightMs, this.#pace.after(from, HEARTBEAT_FLIGHT_MS));
    const from = kind === "heartbeat_reply"
      ? Math.max(sent, arrives(this.#getRequestTime(message)))
      : sent;
    return { from, to: Math.max(received, arrives(from)) };
  }

  /** Returns the send time of the heartbeat to which `answer` replies. */
  #getRequestTime(answer: Message): number {
    return this.#history.sent(answer.answers)?.t ?? answer.sent;
  }

  /** Returns the remaining fraction of a follower's election timeout, and its last reset time. */
  #getRemainingTimeout(peer: number, epoch: number): { left: number; since: number } | undefined {
    const [history, t] = [this.#history, this.#t];
    const electionTimeoutMs = this.#run.run.rules?.electionTimeoutMs;
    if (electionTimeoutMs === undefined) return undefined;
    const heartbeats = history.messages.heartbeats[peer]!;
    let i = indexAfter(heartbeats, t, ({ received }) => received!) - 1;
    while (
      i >= 0 &&
      (this.#getDisplayedFlight(heartbeats[i]!).to > t || (heartbeats[i]!.epoch ?? 0) < epoch)
    ) {
      // This loop searches backwards for the last heartbeat of the current epoch that has visibly
      // arrived. That heartbeat should be recent, so give up after going back two election
      // timeouts.
      if (t - heartbeats[i--]!.received! > 2 * electionTimeoutMs) return undefined;
    }
    const last = heartbeats[i];
    const lane = history.lanes[peer]!;
    if (last === undefined && epoch > 0) return undefined;
    // A peer that has never received a heartbeat has been waiting since it started.
    const began = last?.received ?? lane[0]!.from;
    const since = last === undefined ? began : this.#getDisplayedFlight(last).to;
    const asked = history.asked[peer]!;
    // The trace does not record the peer's randomized election timeout. Infer when the timeout
    // expired from the time at which the peer next requested votes.
    const asks = asked[indexAfter(asked, began, (at) => at)] ?? Infinity;
    const isNext = asks < (heartbeats[i + 1]?.received ?? Infinity);
    const end = Math.min(began + electionTimeoutMs, isNext ? asks : Infinity);
    const left = end <= since ? 0 : Math.max(0, (end - t) / (end - since));
    return this.#flickers && left > 0.5 ? { left: 1, since: 0 } : { left, since };
  }

  /**
   * Returns the remaining fraction of a tracker's lease, for display. The lease is displayed only
   * during a network fault, while the tracker is paused, or once half of the lease has elapsed. At
   * other times, returns undefined.
   */
  #getRemainingLease(peer: number, isCut: boolean): number | undefined {
    const [history, t] = [this.#history, this.#t];
    const is = history.at(peer, t);
    const lease = this.#run.run.rules?.lease;
    if (is?.role !== "tracker" || lease === undefined) return undefined;
    const needed = electorateAt(this.#run, t).quorum - 1;
    const answers = history.messages.answered[peer]!;
    const end = indexAfter(answers, t, ({ received }) => received!);
    if (needed === 0 || end === 0 || answers[end - 1]!.received! < is.from) return undefined;
    /**
     * Both maps hold, for each voter, the send time of the latest heartbeat that the voter
     * acknowledged. `real` includes every reply that the tracker has received. `seen` includes only
     * replies whose slower animation in the diagram has finished.
     */
    const [real, seen] = [new Map<number, number>(), new Map<number, number>()];
    for (let i = end - 1; i >= 0 && answers[i]!.received! > Math.max(t - lease, is.from); i--) {
      const answer = answers[i]!;
      const role = history.at(answer.from, answer.sent)?.role;
      if (role === "learner" || (answer.epoch ?? 0) > is.epoch) continue;
      if (!real.has(answer.from)) real.set(answer.from, this.#getRequestTime(answer));
      if (!seen.has(answer.from) && this.#getDisplayedFlight(answer).to <= t) {
        seen.set(answer.from, this.#getRequestTime(answer));
      }
    }
    const leftBy = (times: Map<number, number>): number => {
      const base = [...times.values()].sort((a, b) => b - a)[needed - 1] ?? -Infinity;
      return Math.max(0, 1 - (t - base) / lease);
    };
    const left = leftBy(real);
    // Show no lease for a newly elected tracker that is still waiting for its first heartbeat
    // replies.
    if (left === 0 && t - is.from < lease) return undefined;
    if (!isCut && left > 0.5 && !isPausedAt(history, peer, t)) return undefined;
    return this.#flickers && left > 0.5 ? 1 : leftBy(seen) || left;
  }

  /** Heartbeat replies are included only while the lease is displayed. */
  #listMessagesInFlight(leases: readonly (number | undefined)[]): MessageInFlight[] {
    const [history, t] = [this.#history, this.#t];
    const inFlight: MessageInFlight[] = [];
    for (const message of history.messages.between(t - 2 * this.#maxFlightMs, t)) {
      const kind = getDisplayKind(history, message);
      if (message.kind === "announce" || (this.#flickers && /^heartbeat/.test(message.kind))) {
        continue;
      }
      if (
        kind === "answer" &&
        (leases[message.to] === undefined || isPausedAt(history, message.to, t))
      ) continue;
      const { from, to } = this.#getDisplayedFlight(message);
      if (t < from || t >= to) continue;
      const seat = kind !== "vote" ? -1 : history.votesOf(message.to, message.epoch ?? 0)
        .findIndex(({ voter }) => voter === message.from);
      inFlight.push({
        message,
        kind,
        part: (t - from) / (to - from),
        seat: seat < 0 ? undefined : seat,
      });
    }
    return inFlight;
  }
}

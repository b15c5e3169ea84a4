// Finds each failover in a run's trace, attributes it to a fault, and measures its phases.

import {
  type FaultVerb,
  type PeerVerb,
  verbsWhere,
} from "../../../p2p/cluster/faults/fault_table.ts";
import { followedByAll, type Following, followingOf } from "../../../p2p/cluster/events/view.ts";
import { DEFAULT_CLOCK_DRIFT, quorumOf } from "../../../distributed/election/mod.ts";
import { type Failover, inOrder, type TraceLine } from "../../results/run_result.ts";
import type { ClusterPlan } from "../../scenario/schedule.ts";
import type { Cuts } from "../../scenario/shapes.ts";
import { timersOf } from "../../../distributed/election/mod.ts";
import { planPeerIds } from "./stage.ts";

/**
 * A fault that has already ended can still be the cause of a failover. It counts if the peers
 * notice the loss of the tracker within this time after the fault's end.
 */
const FAULT_AFTERMATH_MS = 1_000;
/**
 * The kinds of fault that directly end a tracker's leadership, such as a crash or a resignation. A
 * fault of any other kind counts as the cause of a failover only if the peers notice the loss of
 * the tracker soon after that fault starts.
 */
const DEPOSING_VERBS = verbsWhere(({ impact }) =>
  impact === "crash" || impact === "suspend" || impact === "demote"
);
/**
 * The kinds of fault that slow a peer down. Such a fault can start before the peer wins an
 * election, and still cost the peer its leadership later.
 */
const SLOWDOWN_VERBS = verbsWhere(({ resource, impact }) =>
  resource === "thread" && impact === "slowdown"
);

/** The tracker changes found in an event trace. */
interface Failovers {
  /** The timings of each completed failover. */
  readonly failovers: readonly Failover[];
  /**
   * Number of times that a healthy tracker was replaced although no fault had disabled it or its
   * quorum, such as after random heartbeat loss.
   */
  readonly spurious: number;
}

interface Term {
  readonly peer: string;
  readonly epoch: number;
}

interface Tracker extends Term {
  /** Time at which the tracker won its election. */
  readonly since: number;
}

/** The tracker is lost, and the peers do not yet agree on its replacement. */
interface PendingFailover {
  readonly at: number;
  readonly lost: Term;
  detected?: number;
  won?: { readonly at: number; readonly term: Term; readonly candidateAt: number };
  registered?: number;
  split: boolean;
}

/**
 * Finds every failover in a run's trace and measures its phases. A failover that has not completed
 * by the end of the run is omitted.
 *
 * @param cluster The cluster's settings. The timeouts determine when a partitioned tracker counts
 * as lost.
 */
export function failoversOf(
  lines: readonly TraceLine[],
  cluster: ClusterPlan = {},
): Failovers {
  const finder = new FailoverFinder(cluster);
  for (const line of inOrder(lines)) finder.observe(line);
  return { failovers: finder.failovers, spurious: finder.spurious };
}

class FailoverFinder {
  readonly failovers: Failover[] = [];
  spurious = 0;
  /** The tracker that each running peer follows, by peer ID. */
  readonly #follows = new Map<string, Following>();
  /** The injected faults by ID, each with its trace line and end time. */
  readonly #faults = new Map<string, { readonly line: TraceLine; until: number }>();
  /** The start time of each candidacy, keyed by `"<epoch> <peer>"`. */
  readonly #candidacyStarts = new Map<string, number>();
  readonly #wins = new Set<number>();
  #tracker: Tracker | undefined;
  #pending: PendingFailover | undefined;
  /**
   * Times at which a peer suspected that the current tracker was lost, by forgetting the tracker or
   * starting an election. A partitioned peer does so repeatedly.
   */
  #suspicions: number[] = [];
  /**
   * Time at which the current tracker was hit by a fault or stepped down. If a peer suspected the
   * tracker before this time, that was a false alarm and does not count as detecting the failure.
   */
  #disabledAt: number | undefined;
  /**
   * Set if the current tracker stepped down because faults left it without a quorum. `at` is when
   * the quorum was lost, and `noticed` is when the tracker stepped down.
   */
  #quorumLoss: { readonly at: number; readonly noticed: number } | undefined;
  /**
   * A fault counts as the cause of a failover if the peers suspect the tracker within this time
   * after the fault starts.
   */
  readonly #detectionWindowMs: number;
  readonly #quorum: QuorumMonitor;

  /** Also the longest delay between a lease's expiry and the tracker's step-down. */
  readonly #heartbeatMs: number;

  constructor(cluster: ClusterPlan) {
    const { timeoutMax, heartbeat } = timersOf(cluster);
    this.#heartbeatMs = heartbeat;
    this.#detectionWindowMs = timeoutMax + FAULT_AFTERMATH_MS;
    this.#quorum = new QuorumMonitor(cluster, this.#detectionWindowMs);
  }

  /** Lines must arrive in time order. */
  observe(line: TraceLine): void {
    this.#quorum.observe(line);
    const { kind, peer = "", t, epoch = 0, data = {} } = line;
    switch (kind) {
      case "lab.fault":
        this.#faults.set(String(data["id"]), { line, until: Infinity });
        if (DEPOSING_VERBS.has(data["verb"]) && affectsPeer(line, this.#tracker?.peer ?? "")) {
          this.#disabledAt ??= t;
        }
        return;
      case "lab.undone": {
        const fault = this.#faults.get(String(data["id"]));
        if (fault === undefined) return;
        fault.until = t;
        const { verb, with: details } = fault.line.data ?? {};
        const wasMild = !this.#quorum.isSevere(verb, details, t - fault.line.t);
        if (wasMild && this.#disabledAt === fault.line.t) this.#disabledAt = undefined;
        return;
      }
      case "lab.failed":
        return void this.#faults.delete(String(data["id"]));
      case "election.forget":
        if (data["tracker"] === this.#tracker?.peer) this.#recordSuspicion(t);
        return;
      case "election.prevote":
        if (peer !== this.#tracker?.peer) this.#recordSuspicion(t);
        return;
      case "election.follow":
        // A peer has resumed following the current tracker, so the tracker is alive. Forget the
        // earlier signs that it had failed.
        if (epoch === this.#tracker?.epoch) [this.#suspicions, this.#disabledAt] = [[], undefined];
        return;
      case "election.candidate":
        this.#recordSuspicion(t);
        return void this.#candidacyStarts.set(`${epoch} ${peer}`, t);
      case "election.stepdown": {
        if (peer !== this.#tracker?.peer) return;
        this.#disabledAt ??= t - this.#heartbeatMs;
        if (data["why"] !== "lease_lost") return;
        const at = this.#quorum.lostAt(peer, this.#tracker.since, t);
        this.#quorumLoss = at === undefined ? undefined : { at, noticed: t };
        return;
      }
      case "election.win":
        return this.#onWin(t, { peer, epoch });
      case "tracker.registered":
        if (this.#pending?.won?.term.epoch === epoch) this.#pending.registered ??= t;
        return;
      case "peer.up":
        this.#follows.set(peer, followingOf(peer));
        return;
      case "peer.down":
        if (peer === this.#tracker?.peer) this.#disabledAt ??= t;
        this.#follows.delete(peer);
        return this.#completeIfAgreed(t);
      case "peer.role":
        this.#follows.set(peer, followingOf(peer, epoch, data["tracker"]));
        return this.#completeIfAgreed(t);
    }
  }

  /**
   * Records that a peer suspected at time `t` that the tracker had failed. While the tracker
   * appears healthy (no fault has hit it and it has not stepped down), this also drops suspicions
   * that are older than the detection window.
   */
  #recordSuspicion(t: number): void {
    if (this.#disabledAt === undefined) {
      this.#suspicions = this.#suspicions.filter((at) => at >= t - this.#detectionWindowMs);
    }
    this.#suspicions.push(t);
  }

  /** The winner becomes the current tracker only if its epoch is newer. */
  #onWin(t: number, term: Term): void {
    this.#wins.add(term.epoch);
    const before = this.#tracker;
    if (before !== undefined && term.epoch <= before.epoch) return;
    this.#onTrackerReplaced(t, term, before);
    this.#prune(t, term.epoch);
  }

  /**
   * Discards the candidacies and faults that cannot affect the tracker elected for `epoch` at time
   * `t`, or any later tracker. This keeps long runs fast.
   */
  #prune(t: number, epoch: number): void {
    for (const key of this.#candidacyStarts.keys()) {
      if (epochOf(key) <= epoch) this.#candidacyStarts.delete(key);
    }
    for (const [id, { line, until }] of this.#faults) {
      if (line.t < t && !(SLOWDOWN_VERBS.has(line.data?.["verb"]) && until >= t)) {
        this.#faults.delete(id);
      }
    }
  }

  /**
   * Records that the election winner in `term` replaced the previous tracker at time `t`. If a
   * fault explains why the previous tracker was lost, starts measuring a failover. Otherwise,
   * counts the election as spurious.
   */
  #onTrackerReplaced(t: number, term: Term, previousTracker: Tracker | undefined): void {
    this.#tracker = { ...term, since: t };
    const quorumLoss = this.#quorumLoss;
    let suspectedAt = this.#suspicions.find((at) => at >= (this.#disabledAt ?? -Infinity));
    this.#suspicions = [];
    this.#disabledAt = undefined;
    this.#quorumLoss = undefined;
    if (previousTracker === undefined) return;
    const candidateAt = this.#candidacyStarts.get(`${term.epoch} ${term.peer}`) ?? t;
    if (this.#pending === undefined) {
      let lostAt = this.#findCausingFaultTime(previousTracker, suspectedAt ?? t);
      if (lostAt === undefined && quorumLoss !== undefined) {
        lostAt = quorumLoss.at;
        suspectedAt = quorumLoss.noticed;
      }
      lostAt ??= this.#quorum.lostAt(previousTracker.peer, previousTracker.since, suspectedAt ?? t);
      if (lostAt === undefined) return void this.spurious++;
      this.#pending = {
        at: Math.max(lostAt, previousTracker.since),
        lost: previousTracker,
        split: false,
      };
    }
    if (this.#pending.won !== undefined) return;
    this.#pending.detected = Math.max(
      this.#pending.at,
      Math.min(suspectedAt ?? candidateAt, candidateAt),
    );
    this.#pending.won = { at: t, term, candidateAt };
    this.#pending.split = [...this.#candidacyStarts.keys()].some((key) => {
      const epoch = epochOf(key);
      return epoch > previousTracker.epoch && epoch < term.epoch && !this.#wins.has(epoch);
    });
  }

  /**
   * Finds the fault that caused the loss of the given tracker, and returns the time at which it
   * took effect. `suspectedAt` is when a peer first noticed the loss. Returns undefined if no fault
   * on the tracker explains the loss.
   */
  #findCausingFaultTime({ peer, since }: Tracker, suspectedAt: number): number | undefined {
    let at: number | undefined;
    for (const { line, until } of this.#faults.values()) {
      if (
        line.t > suspectedAt || until < suspectedAt - FAULT_AFTERMATH_MS || !affectsPeer(line, peer)
      ) {
        continue;
      }
      const { verb, with: details } = line.data ?? {};
      if (!this.#quorum.isSevere(verb, details, until - line.t)) continue;
      if (line.t < since && !SLOWDOWN_VERBS.has(verb)) continue;
      const from = Math.max(line.t, since);
      if (DEPOSING_VERBS.has(verb) || suspectedAt - from <= this.#detectionWindowMs) at = from;
    }
    return at;
  }

  /** Completes the pending failover if all running peers follow the same running tracker. */
  #completeIfAgreed(t: number): void {
    const open = this.#pending;
    if (open?.won === undefined) return;
    if (followedByAll([...this.#follows.values()]) === undefined) return;
    this.#pending = undefined;
    const { won, at, lost, split, detected = at } = open;
    const named = open.registered ?? won.at;
    this.failovers.push({
      at,
      lost: lost.peer,
      next: won.term.peer,
      epoch: won.term.epoch,
      detect: detected - at,
      prevote: won.candidateAt - detected,
      vote: won.at - won.candidateAt,
      register: named - won.at,
      adopt: t - named,
      win: won.at - at,
      all: t - at,
      epochs: won.term.epoch - lost.epoch,
      split,
    });
  }
}

/** Extracts the epoch from a candidacy key of the form `"<epoch> <peer>"`. */
function epochOf(key: string): number {
  return Number(key.slice(0, key.indexOf(" ")));
}

/**
 * Returns whether the fault in a trace line affects `peer` or one of its links. A forced election
 * affects every peer.
 */
function affectsPeer({ data = {} }: TraceLine, peer: string): boolean {
  const peers = data["peers"] as readonly string[] | undefined ?? [];
  if (data["verb"] === "campaign") return true;
  if (peers.includes(peer)) return true;
  const details = data["with"] as Readonly<Record<string, unknown>> | undefined ?? {};
  const to = details["to"] as readonly string[] | undefined ?? [];
  const cuts = details["cuts"] as readonly (readonly [string, readonly string[]])[] | undefined;
  return to.includes(peer) ||
    (cuts?.some(([from, others]) => from === peer || others.includes(peer)) ?? false);
}

/**
 * The kinds of fault that can delay a peer's heartbeat replies until the tracker's lease expires.
 * If such a fault causes a failover, it does so soon after the fault starts or soon after the
 * tracker's election.
 */
const DELAYING_VERBS = verbsWhere(({ impact }) => impact === "slowdown");
/** The kinds of fault that stop a peer from replying without crashing it. */
const PAUSING_VERBS = verbsWhere(({ impact }) => impact === "suspend");
/** The kinds of fault that crash or stop a peer. */
const CRASHING_VERBS = verbsWhere(({ impact }) => impact === "crash");

type Details = Readonly<Record<string, unknown>>;

/** The cluster properties that determine whether a tracker can tolerate a fault. */
interface TrackerTolerance {
  /** How late the replies to a heartbeat may arrive before the lease expires, in milliseconds. */
  readonly ms: number;
  readonly peers: number;
}

type SeverityTest = (details: Details, slack: TrackerTolerance, lasts: number) => boolean;

/**
 * For each kind of fault that a tracker may survive, a function that returns whether a given fault
 * is severe enough to cause a failover. Its parameter `lasts` is the fault's duration in
 * milliseconds.
 */
const SEVERITY_TESTS: Record<PeerVerb, SeverityTest> & Partial<Record<FaultVerb, SeverityTest>> = {
  // Partial loss or reordering causes a failover only by chance, so it does not count as severe.
  link: ({ blocked, held, loss, delay = 0 }, { ms }) =>
    blocked === true || held === true || loss === 1 || 2 * Number(delay) >= ms,
  pause: (_details, { ms }, lasts) => lasts >= ms,
  // A `slow` fault delays every event that the peer handles. A tracker handles one heartbeat reply
  // from each peer, so multiply the delay by the number of peers.
  slow: ({ ms: each }, { ms, peers }) => 2 * Number(each) * peers >= ms,
  disk: ({ slow = 0, ...others }, { ms }) =>
    Number(slow) >= ms || Object.values(others).includes(true),
  clock: ({ rate = 1, jump = 0 }, { ms }) =>
    Math.abs(Number(rate) - 1) > DEFAULT_CLOCK_DRIFT || Number(jump) >= ms,
  timers: () => false,
};

/** Returns whether a link fault or partition affects the directed link from `from` to `to`. */
function affectsLink({ verb, peers, details }: TracedFault, from: string, to: string): boolean {
  if (verb === "partition") {
    const cuts = details["cuts"] as Cuts | undefined ?? [];
    return cuts.some(([one, others]) => one === from && others.includes(to));
  }
  const ends = details["to"] as readonly string[] | undefined;
  return verb === "link" && peers.includes(from) && ends?.includes(to) === true;
}

/** A fault from the trace. `at` and `until` are in milliseconds since the start of the run. */
interface TracedFault {
  readonly verb: unknown;
  readonly peers: readonly string[];
  readonly details: Details;
  readonly at: number;
  until: number;
}

/**
 * Tracks which voters the faults have made unavailable. Explains failovers in which the tracker
 * lost its quorum although no fault targeted the tracker itself.
 */
class QuorumMonitor {
  readonly #tracedFaults = new Map<string, TracedFault>();
  /** The time at which each crashed peer went down, by peer ID. */
  readonly #down = new Map<string, number>();
  readonly #plan: ClusterPlan;
  #voters: readonly string[];

  readonly #detectionWindowMs: number;
  /**
   * How long, in milliseconds, a fault can still affect the tracker after the fault has ended. The
   * effect lasts because the tracker missed heartbeat replies during the fault.
   */
  readonly #missedReplyWindowMs: number;
  readonly #slack: TrackerTolerance;

  /**
   * @param detectionWindowMs the longest time, in milliseconds, from a tracker's loss of its quorum
   * until the other peers notice
   */
  constructor(cluster: ClusterPlan, detectionWindowMs: number) {
    this.#detectionWindowMs = detectionWindowMs;
    const { timeoutMin, timeoutMax, heartbeat } = timersOf(cluster);
    this.#missedReplyWindowMs = timeoutMax;
    this.#slack = {
      ms: (1 - 2 * DEFAULT_CLOCK_DRIFT) * timeoutMin - heartbeat,
      peers: planPeerIds(cluster).length,
    };
    const peers = planPeerIds(cluster);
    this.#voters = peers.slice(0, cluster.voters);
    this.#plan = cluster;
  }

  observe({ kind, peer = "", t, data = {} }: TraceLine): void {
    const id = String(data["id"]);
    switch (kind) {
      case "lab.fault": {
        const peers = data["peers"] as readonly string[] | undefined ?? [];
        const details = data["with"] as Details | undefined ?? {};
        this.#tracedFaults.set(id, { verb: data["verb"], peers, details, at: t, until: Infinity });
        return;
      }
      case "lab.undone": {
        const fault = this.#tracedFaults.get(id);
        if (fault !== undefined) fault.until = t;
        return;
      }
      case "lab.failed":
        return void this.#tracedFaults.delete(id);
      case "peer.down":
        return void this.#down.set(peer, t);
      case "peer.up":
        return void this.#down.delete(peer);
      case "election.config":
        // Strip the suffix from the ID of a voter that lost its disk, such as `peer-3#...`.
        this.#voters = (data["voters"] as readonly string[]).map((voter) =>
          voter.replace(/#.*$/, "")
        );
    }
  }

  /** Returns whether a fault of `lasts` milliseconds is severe enough to cause a failover. */
  isSevere(verb: unknown, details: unknown, lasts: number): boolean {
    return SEVERITY_TESTS[verb as FaultVerb]?.((details ?? {}) as Details, this.#slack, lasts) ??
      true;
  }

  /**
   * Returns the time at which faults cost `tracker` its quorum, or undefined if it still has a
   * quorum at `now`. `won` is the time of the tracker's election.
   */
  lostAt(tracker: string, won: number, now: number): number | undefined {
    const others = this.#voters.filter((voter) => voter !== tracker);
    const unavailableTimes = others.flatMap((voter) =>
      this.#unavailableSince(voter, tracker, won, now) ?? []
    )
      .sort((a, b) => a - b);
    const quorumSize = quorumOf(this.#plan, { voters: this.#voters });
    // Besides its own vote, the tracker needs one voter fewer than a quorum. The list holds the
    // time at which each other voter became unavailable, in ascending order. Return the first of
    // these times after which too few voters were left.
    return unavailableTimes[others.length - (quorumSize - 1)];
  }

  /**
   * Returns the time since which a fault has kept `peer` from replying to `tracker`, or undefined
   * if the peer is available at `now`.
   */
  #unavailableSince(peer: string, tracker: string, won: number, now: number): number | undefined {
    const down = this.#down.get(peer);
    let since = down;
    for (const fault of this.#tracedFaults.values()) {
      const { verb, peers, at, until } = fault;
      if (at > now || !this.isSevere(verb, fault.details, until - at)) continue;
      const isTarget = peers.includes(peer);
      if (down !== undefined) {
        // Count the peer as unavailable from the time of the crash fault, because its `peer.down`
        // event comes slightly later.
        if (isTarget && CRASHING_VERBS.has(verb) && at <= down) since = at;
        continue;
      }
      const isUnreachable = (isTarget && PAUSING_VERBS.has(verb)) ||
        affectsLink(fault, peer, tracker) ||
        affectsLink(fault, tracker, peer);
      const lasts = until >= now - this.#missedReplyWindowMs;
      const isDelayed = isTarget && DELAYING_VERBS.has(verb) && lasts &&
        now - Math.max(at, won) <= this.#detectionWindowMs;
      // A recently crashed peer counts as unavailable even if it is not marked as down. It may be
      // hanging, or may have restarted already. In both cases, the tracker missed its heartbeat
      // replies.
      const ended = isTarget && CRASHING_VERBS.has(verb) && now - at <= this.#detectionWindowMs;
      if ((isUnreachable && lasts) || isDelayed || ended) since ??= at;
    }
    return since;
  }
}

// Writes the captions for a run that has no notes: each fault, and the election that follows it.
// Every statement is derived from the trace.

import { FAULT_ROWS, type FaultVerb } from "../../../p2p/cluster/faults/fault_table.ts";
import type { TraceLine } from "../../../lab/run/mod.ts";
import { MANUAL_FAULT_PREFIX } from "../source.ts";
import { indexAfter, TICK_MS } from "./by_time.ts";
import { type FaultPeriod, SINGLE_MESSAGE_FAULT_MS } from "./faults.ts";
import type { RunHistory } from "./history.ts";
import { findMilestones } from "./milestones.ts";
import {
  describeRejection,
  electorateAt,
  type IndexedRun,
  isPausedAt,
  leadersAt,
  nameQuorum,
  partitionAt,
} from "./frame.ts";
import type { Step } from "./steps.ts";

/** The reason for an election, by the `why` field of the candidate's `election.forget` event. */
const ELECTION_REASONS: Readonly<Record<string, string>> = {
  timeout: "It received no heartbeat before its election timeout.",
  resigned: "The tracker has resigned.",
  down: "It was notified that the tracker’s thread exited.",
  campaign: "The election was forced.",
};

/** The rule behind a rejected vote request, by the `why` field of `election.deny`. */
const REJECTION_RULES: Readonly<Record<string, string>> = {
  lease: "A peer rejects candidates for a short time after each heartbeat, and after it starts.",
  voted: "A peer votes only once in each epoch.",
};

/** After this many election wins since a fault, an extra caption reports their number. */
const FLAPPING_WINS = 3;

/** Returns the captions for the faults and elections from the time `since` on, in time order. */
export function narrateRun(run: IndexedRun, since: number): Step[] {
  if (since === Infinity) return [];
  // Stop just before the end of the run, where all faults are undone. That cleanup needs no
  // captions.
  const until = (run.run.until ?? Infinity) - TICK_MS;
  const steps = [
    ...new Narrator(run).narrate(since, until),
    ...findMilestones(run, { from: since, to: until }),
  ].sort((a, b) => a.t - b.t);
  // A caption is displayed from `from` until `t`, and the captions are sorted by `t`. If the next
  // caption is meant to appear earlier than this one, move this one's start up too. Otherwise, no
  // caption would be displayed between the two start times.
  for (let i = steps.length - 2; i >= 0; i--) {
    steps[i] = { ...steps[i]!, from: Math.min(steps[i]!.from, steps[i + 1]!.from) };
  }
  return steps;
}

/** Describes faults and their consequences. Each concept is explained only once per run. */
class Narrator {
  readonly #run: IndexedRun;
  readonly #history: RunHistory;
  readonly #steps: Step[] = [];
  readonly #explained = new Set<string>();
  /** The earliest time at which a caption may appear for the current fault. */
  #captionsFrom = -Infinity;
  /** The time of the next fault, at which the captions for the current fault stop. */
  #nextFaultAt = Infinity;

  constructor(run: IndexedRun) {
    this.#run = run;
    this.#history = run.history;
  }

  /** Describes the faults from `since` on and their consequences. `until` is the end of the run. */
  narrate(since: number, until: number): Step[] {
    const { majorEvents, faults } = this.#history;
    const causes = majorEvents.filter(({ kind, t, data = {} }) =>
      t >= since && (kind === "lab.fault" ||
        kind === "lab.undone" && t < until &&
          faults.all.some(({ id, verb }) => id === data["id"] && verb === "pause"))
    );
    for (const [i, cause] of causes.entries()) {
      this.#nextFaultAt = causes[i + 1]?.t ?? until;
      const fault = faults.all.findLast(({ id }) => id === cause.data?.["id"]);
      if (fault === undefined) continue;
      const isManual = fault.id.startsWith(MANUAL_FAULT_PREFIX);
      // A fault from the scenario is known in advance, so its caption can appear before the fault
      // happens. The caption of a fault that the user injected must not appear before the user's
      // click.
      this.#captionsFrom = isManual ? cause.t - 0.25 : -Infinity;
      const events = majorEvents.slice(
        indexAfter(majorEvents, cause.t - TICK_MS, ({ t }) => t),
        indexAfter(majorEvents, this.#nextFaultAt, ({ t }) => t),
      );
      const failure = events.find(({ kind, data }) =>
        kind === "lab.failed" && data?.["id"] === fault.id
      );
      if (failure !== undefined) {
        this.#add(failure.t, "The fault could not be injected.", String(failure.data?.["why"]));
      } else if (cause.kind === "lab.undone") this.#describeResume(fault);
      else this.#describeConsequences(fault, events, isManual);
    }
    return this.#steps;
  }

  /**
   * Adds a caption for time `t`, unless the next fault has begun by then. `waits` makes playback
   * pause at the caption.
   */
  #add(t: number, headline: string, below?: string, waits = true): void {
    if (t >= this.#nextFaultAt) return;
    this.#steps.push({ from: this.#captionsFrom, t, headline, ...(below && { below }), waits });
  }

  /** Returns true the first time that `concept` comes up in the run. */
  #isFirst(concept: string, t: number): boolean {
    if (t >= this.#nextFaultAt || this.#explained.has(concept)) return false;
    this.#explained.add(concept);
    return true;
  }

  /** Adds a caption if a paused tracker resumes after its lease has expired. */
  #describeResume({ peers: [peer = 0], from, to }: FaultPeriod): void {
    const history = this.#history;
    const { lease = Infinity, isSafe = false } = this.#run.run.rules ?? {};
    // A crash also ends a pause, but the peer does not resume.
    if (history.at(peer, to + TICK_MS)?.role === "down") return;
    if (history.at(peer, to - TICK_MS)?.role !== "tracker" || to - from < lease) return;
    this.#add(
      to + 4 * history.messages.medianLatency,
      `${history.peers[peer]} resumes without a lease.`,
      `Its lease expired during the pause${isSafe ? ", so it serves no requests" : ""}.`,
    );
  }

  #describeConsequences(fault: FaultPeriod, events: readonly TraceLine[], isManual: boolean): void {
    const findAll = (kind: string): TraceLine[] =>
      events.filter((line) => line.kind === `election.${kind}`);
    const [candidate] = findAll("candidate");
    const wins = findAll("win");
    const [win] = wins;
    const expiry = findAll("stepdown").find(({ data }) => data?.["why"] === "lease_lost");
    const reaction = Math.min(candidate?.t ?? Infinity, expiry?.t ?? Infinity, this.#nextFaultAt);
    this.#describeFault(fault, events, reaction - TICK_MS, isManual);
    const count = this.#steps.length;
    if (expiry && expiry.t < (win?.t ?? Infinity) && this.#isFirst("lease", expiry.t)) {
      this.#add(
        expiry.t,
        `${expiry.peer} steps down.`,
        "Its ring showed its lease. The lease expired because too few voters replied to its heartbeats.",
      );
    }
    const rejection = findAll("deny").find(({ data }) => data?.["why"] === "lease");
    if (win === undefined && rejection && this.#isFirst("rejection", rejection.t)) {
      this.#describeRejection(rejection);
    }
    if (win !== undefined) {
      if (this.#isFirst("election", win.t)) this.#describeElection(win, events);
      else if (isManual) this.#add(win.t, "Which peer wins the election?", undefined, false);
      else this.#add(win.t, `${win.peer} wins epoch ${win.epoch}.`);
    }
    if (wins.length >= FLAPPING_WINS) {
      const { t, peer, epoch } = wins.at(-1)!;
      const total = `That makes ${wins.length} successful elections since the fault began.`;
      this.#add(t, `${peer} wins epoch ${epoch}.`, total);
    }
    const [learner] = findAll("learner");
    if (learner && this.#steps.length === count && this.#isFirst("learner", learner.t)) {
      this.#add(
        learner.t,
        `${learner.peer} cannot vote.`,
        "It is now a learner: a peer that follows the tracker but takes no part in elections.",
      );
    }
  }

  /** @param latest the latest run time that the caption may have */
  #describeFault(
    fault: FaultPeriod,
    events: readonly TraceLine[],
    latest: number,
    isManual: boolean,
  ): void {
    const { verb, from, to, peers } = fault;
    const history = this.#history;
    const { electionTimeoutMs = 150, hasSuccessor = false } = this.#run.run.rules ?? {};
    const timeAt = (fraction: number): number =>
      Math.min(from + fraction * electionTimeoutMs, latest);
    const [leader] = leadersAt(history, from - TICK_MS);
    if (
      leader !== undefined && peers.includes(leader.peer) &&
      (isPausedAt(history, leader.peer, from) || ["crash", "wipe", "tear"].includes(verb))
    ) {
      const state = `${history.peers[leader.peer]} ${
        verb === "pause" ? "is paused" : "has crashed"
      }`;
      const isNotified = events.some(({ kind, data }) =>
        kind === "election.forget" && data?.["why"] === "down"
      );
      if (!isNotified && this.#isFirst("timeout", timeAt(0.5))) {
        return this.#add(
          timeAt(0.5),
          "The heartbeats stop.",
          `The followers do not know that ${state}. Their rings count down to the election timeout.`,
        );
      }
      if (isManual && events.some(({ kind }) => kind === "election.win")) {
        const hint = hasSuccessor ? "Hint: look at the peer numbers." : undefined;
        return this.#add(timeAt(0.1), `${state}.\nWho is next?`, hint);
      }
    }
    const { sides } = partitionAt(history, from + TICK_MS);
    if (verb === "partition" && sides.length > 0) {
      const { quorum } = electorateAt(this.#run, from);
      const able = sides.filter(({ votes }) => votes >= quorum).length;
      const subject = ["No side", "Only one side"][able] ?? "More than one side";
      return this.#add(
        timeAt(0.4),
        `A network partition.\n${subject} has a ${nameQuorum(this.#run)}.`,
        "No messages cross the wall. A peer cannot distinguish a partition from a crash.",
      );
    }
    if (isManual && verb === "link" && to - from <= SINGLE_MESSAGE_FAULT_MS) {
      const [sender, receiver] = fault.links[0]?.map((peer) => history.peers[peer]) ?? [];
      const fate = fault.details["blocked"] ? "dropped" : "delayed";
      const t = to + history.messages.medianLatency / 2;
      return this.#add(t, `A message is ${fate}.`, `${sender} sent it to ${receiver}.`);
    }
    const names = peers.map((peer) => history.peers[peer]);
    const targets = names.length > 2 ? `${names.length} peers` : names.join(" and ");
    const caption = FAULT_ROWS[verb as FaultVerb]?.caption.replace("{peers}", () => targets) ??
      "A fault is injected.";
    this.#add(timeAt(0.3), caption, undefined, !isManual);
  }

  #describeRejection({ t, peer, data = {} }: TraceLine): void {
    const why = String(data["why"]);
    this.#add(
      t + this.#history.messages.medianLatency / 2,
      `${peer} replies: “${describeRejection(why)}”`,
      REJECTION_RULES[why],
    );
  }

  #describeElection(win: TraceLine, events: readonly TraceLine[]): void {
    const earlier = events.filter(({ t }) => t <= win.t);
    const round = earlier.filter(({ epoch }) => epoch === win.epoch);
    const start = round.find(({ kind, peer }) =>
      kind === "election.candidate" && peer === win.peer
    );
    const { voters, quorum } = electorateAt(this.#run, win.t);
    if (start !== undefined && quorum > 1) {
      const forget = earlier.findLast(({ kind, peer }) =>
        kind === "election.forget" && peer === win.peer
      );
      const reason = ELECTION_REASONS[String(forget?.data?.["why"])] ?? "";
      this.#add(
        start.t,
        `${win.peer} starts an election.`,
        `${reason} It is now a candidate in epoch ${win.epoch}.`.trim(),
      );
      this.#add(
        Math.min(start.t + 0.55 * this.#history.messages.medianLatency, win.t),
        `${win.peer} requests votes.`,
        "A candidate votes for itself first.",
      );
    }
    const rejection = round.find(({ kind, data }) =>
      kind === "election.deny" && data?.["request"] === "vote"
    );
    if (rejection !== undefined) this.#describeRejection(rejection);
    const isOnlyWinner = this.#run.run.rules?.isSafe === true &&
      !this.#history.violations.some(({ epoch }) => epoch === win.epoch);
    const guarantee = isOnlyWinner
      ? " Each peer votes only once per epoch, so no other candidate can win this epoch."
      : "";
    this.#add(
      win.t,
      `${quorum} of ${voters} votes is ${2 * quorum > voters ? "a majority" : "enough here"}.`,
      `${win.peer} wins epoch ${win.epoch}.${guarantee}`,
    );
  }
}

// Checks the statements in a caption against the raw events of its run.

import assert from "node:assert/strict";
import type { TraceLine } from "../../../src/lab.ts";
import { RunHistory } from "../../../src/web/page/history/history.ts";
import {
  electorateAt,
  type IndexedRun,
  leadersAt,
  partitionAt,
} from "../../../src/web/page/history/frame.ts";
import { buildSteps, type Step } from "../../../src/web/page/history/steps.ts";
import { parseRunSpec, simulateOpening } from "../../../src/web/page/opening.ts";
import type { RunSpec } from "../../../src/web/page/source.ts";

/** Simulates `spec` until its faults end, as the web UI does. */
export async function simulate(spec: RunSpec): Promise<IndexedRun> {
  const { schedule } = await parseRunSpec(spec);
  const { run, lines } = await simulateOpening(spec, { lines: Infinity, ms: schedule.until });
  const history = new RunHistory(run.peers, run.notes);
  history.add(lines, schedule.until);
  return { run, history };
}

/** Returns the text of a step on one line. */
export function formatStep({ headline: say, below = "" }: Step): string {
  return `${say} ${below}`.replace(/\s+/g, " ").trim();
}

/** The facts of a run at the time of a caption. */
class Facts {
  readonly run: IndexedRun;
  readonly t: number;

  constructor(run: IndexedRun, t: number) {
    this.run = run;
    this.t = t;
  }

  /** Returns the events of `kind` so far, optionally only those of `peer`. */
  events(kind: string, peer?: string): TraceLine[] {
    return this.run.history.lines.filter((line) =>
      line.t <= this.t && line.kind === kind && (peer === undefined || line.peer === peer)
    );
  }

  /** Returns a field of the most recent such event. */
  last(kind: string, field: string, peer?: string): unknown {
    return this.events(kind, peer).at(-1)?.data?.[field];
  }

  role(peer: string): string | undefined {
    return this.run.history.at(this.run.history.peers.indexOf(peer), this.t)?.role;
  }

  count(...roles: string[]): number {
    return this.run.history.peers.filter((peer) => roles.includes(this.role(peer)!)).length;
  }

  /** Returns the winners of `epoch` in the whole run. */
  winners(epoch: unknown): string[] {
    return new Facts(this.run, Infinity).events("election.win")
      .filter((line) => line.epoch === Number(epoch)).map(({ peer }) => peer!);
  }

  get trackers(): string[] {
    return leadersAt(this.run.history, this.t).map(({ peer }) => this.run.history.peers[peer]!);
  }

  get sides(): number[] {
    return partitionAt(this.run.history, this.t).sides.map(({ votes }) => votes);
  }

  get quorum(): number {
    return electorateAt(this.run, this.t).quorum;
  }

  get availableVotes(): number {
    const voters = this.count("tracker", "candidate", "precandidate", "follower");
    return this.sides.length > 0 ? Math.max(...this.sides) : voters;
  }
}

const NUMBERS: Readonly<Record<string, number>> = { two: 2, three: 3 };

/** Phrases, with `@` for a peer name, and the condition under which each phrase is true. */
export const CLAIMS: Readonly<Record<string, (facts: Facts, a: string, b: string) => boolean>> = {
  "@ wins epoch (\\d+)": (f, peer, epoch) =>
    f.events("election.win", peer).at(-1)?.epoch === Number(epoch) && f.role(peer) === "tracker",
  "@ (?:still )?leads": (f, peer) => f.trackers.includes(peer),
  "@ (?:crashes|has crashed)": (f, peer) => f.role(peer) === "down",
  "@ is paused": (f, peer) =>
    f.events("fault.pause", peer).length > 0 && !f.trackers.includes(peer),
  "@ (?:resumes and )?steps down": (f, peer) =>
    f.events("election.stepdown", peer).at(-1)?.role === "tracker" && f.role(peer) !== "tracker",
  "@ steps down.*lease expire": (f, peer) =>
    f.last("election.stepdown", "why", peer) === "lease_lost",
  "@ is back": (f, peer) => f.events("peer.up", peer).length > 1 && f.role(peer) !== "down",
  "@ is back and follows @": (f, peer, tracker) => f.last("peer.role", "tracker", peer) === tracker,
  "all peers follow @": (f, tracker) =>
    f.run.history.peers.every((peer) => f.last("peer.role", "tracker", peer) === tracker),
  "@ (?:is back but )?cannot vote": (f, peer) => f.role(peer) === "learner",
  "@ becomes a voter": (f, peer) => f.role(peer) === "follower",
  "@ (?:requests votes|starts an election)": (f, peer) => f.role(peer) === "candidate",
  "@ and @ are both candidates": (f, a, b) =>
    f.role(a) === "candidate" && f.role(b) === "candidate",
  "@ (?:sends a pre-vote request|times out first)": (f, peer) => f.role(peer) === "precandidate",
  "@ (?:votes for) @": (f, peer, candidate) =>
    f.last("election.grant", "candidate", peer) === candidate ||
    f.last("election.cede", "to", peer) === candidate,
  "@ wins epoch.*@ (?:voted for it|switched sides)": (f, winner, voter) =>
    f.last("election.grant", "candidate", voter) === winner,
  "@ (?:rejects the request|replies: “No)": (f, peer) =>
    f.t - (f.events("election.deny", peer).at(-1)?.t ?? -Infinity) < 5,
  "@ starts an election.*timeout": (f, peer) =>
    f.last("election.forget", "why", peer) === "timeout",
  "@ voted again, this time for @": (f, peer, candidate) => {
    const [first, second] = f.events("election.grant", peer).slice(-2);
    return first?.epoch === second?.epoch && second?.data?.["candidate"] === candidate;
  },
  "the heartbeats stop": (f) => f.trackers.length === 0,
  "there is no tracker|the tracker is down": (f) => f.trackers.length === 0,
  "two trackers at once": (f) => f.trackers.length === 2,
  "is the only tracker": (f) => f.trackers.length === 1,
  "two winners in epoch (\\d+)": (f, epoch) => f.winners(epoch).length === 2,
  "epoch (\\d+) has no winner": (f, epoch) => f.winners(epoch).length === 0,
  "wins epoch (\\d+).*no other candidate can": (f, epoch) => f.winners(epoch).length === 1,
  "no epoch has two winners|never had two trackers": (f) => f.run.history.violations.length === 0,
  "no election took place": (f) => f.events("election.candidate").every(({ t }) => t < 0),
  "prefer the peer with the next number": (f) => {
    const [before, now] = f.events("election.win").slice(-2).map(({ peer }) =>
      f.run.history.peers.indexOf(peer!)
    );
    return (before! + 1) % f.run.history.peers.length === now;
  },
  "no majority\\.": (f) => f.availableVotes < f.quorum,
  "a majority is available again": (f) => f.availableVotes >= f.quorum,
  "only one side has a majority": (f) => f.sides.filter((votes) => votes >= f.quorum).length === 1,
  "only (two|three) of the five voters are left": (f, n) => f.availableVotes === NUMBERS[n],
  "needs (two|three) votes": (f, n) => f.quorum === NUMBERS[n],
  "(two) peers are down": (f, n) => f.count("down") === NUMBERS[n],
  "the partition heals": (f) => f.sides.length === 0,
  "supervisor waits (\\d+) ms": (f, ms) => f.last("supervisor.restart", "delay") === Number(ms),
  "supervisor (?:restarts|has restarted) @": (f, peer) =>
    f.role(peer) !== "down" && f.events("fault.restart", peer).length === 0 &&
    f.events("supervisor.restart").some(({ data }) => data?.["id"] === peer),
};

/** Asserts that each caption of `run` is true when it is shown. Returns the claims that applied. */
export function assertCaptionsHold(run: IndexedRun, label: string): Set<string> {
  const applied = new Set<string>();
  for (const step of buildSteps(run).filter(({ isCaveat }) => !isCaveat)) {
    const text = formatStep(step);
    assert.doesNotMatch(text, /[{}]|undefined/, label);
    for (const [phrase, holds] of Object.entries(CLAIMS)) {
      for (
        const [, a, b] of text.matchAll(new RegExp(phrase.replaceAll("@", "(peer-\\d+)"), "gi"))
      ) {
        applied.add(phrase);
        assert.ok(
          holds(new Facts(run, step.t), a?.toLowerCase() ?? "", b ?? ""),
          `${label}: "${phrase}" is false at ${step.t} ms in "${text}"`,
        );
      }
    }
  }
  return applied;
}

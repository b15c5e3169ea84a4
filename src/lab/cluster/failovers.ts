// Divides each failover of the built-in cluster into its phases.

import { bisect } from "../../actors/util/bisect.ts";
import {
  type Failover,
  inOrder,
  type Samples,
  type TraceLine,
} from "../core/results/run_result.ts";
import type { ClusterPlan } from "../core/schedule/schedule.ts";
import {
  countSpurious,
  type FailoverOutage,
  failoversAmong,
  isFinished,
} from "../core/outage_samples.ts";
import type { Outage } from "../core/outages.ts";
import { deadlineOf, endsInTime, type NamedSamples, type RunEnd } from "../core/samples.ts";
import { clusterOutages } from "./cluster_outages.ts";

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

/** The steps of a failover, in milliseconds since the start of the run. `Infinity` means never. */
type Milestones = Readonly<
  Record<"lost" | "detected" | "candidate" | "won" | "registered" | "agreed", number>
>;

/** The milestones that begin and end each part. `register` runs at the same time as `adopt`. */
const PARTS = {
  detect: ["lost", "detected"],
  prevote: ["detected", "candidate"],
  vote: ["candidate", "won"],
  register: ["won", "registered"],
  adopt: ["won", "agreed"],
  win: ["lost", "won"],
  all: ["lost", "agreed"],
} as const;

type Part = keyof typeof PARTS;

interface Measured {
  readonly outage: FailoverOutage;
  readonly milestones: Milestones;
  readonly deadline: number;
  /** The number of epochs that began, up to the winner's epoch or the deadline. */
  readonly epochs: number;
  readonly split: boolean;
}

/**
 * Finds every failover in a run's trace and measures its phases. A failover that has not completed
 * by the end of the trace is omitted.
 *
 * @param cluster The cluster's settings, which determine the quorum.
 */
export function failoversOf(lines: readonly TraceLine[], cluster: ClusterPlan = {}): Failovers {
  const ordered = inOrder(lines);
  const outages = clusterOutages(ordered, cluster);
  const end = { at: ordered.at(-1)?.t ?? 0 };
  const { failovers } = measurePhases(ordered, outages, end);
  return { failovers, spurious: countSpurious(outages, end) };
}

/**
 * Returns the finished failovers, and the samples `failover.<part>` and `failover.epochs` of all
 * failovers.
 *
 * @param lines the trace, in time order
 */
export function measurePhases(
  lines: readonly TraceLine[],
  outages: readonly Outage[],
  end: RunEnd,
): { readonly failovers: readonly Failover[]; readonly samples: NamedSamples } {
  const steps = new ElectionSteps(lines);
  const all = failoversAmong(outages, end).map((outage) => steps.measure(outage, end));
  const hasReached = ({ milestones }: Measured, milestone: keyof Milestones): boolean =>
    endsInTime({ from: milestones.lost, to: milestones[milestone] }, end);
  const samples: Record<string, Samples> = {};
  for (const part of Object.keys(PARTS) as Part[]) {
    const isOver = (one: Measured): boolean => hasReached(one, PARTS[part][1]);
    samples[`failover.${part}`] = toSamples("ms", all, (one) => lengthOf(one, part), isOver);
  }
  const hasWinner = (one: Measured): boolean => hasReached(one, "won");
  samples["failover.epochs"] = toSamples("count", all, ({ epochs }) => epochs, hasWinner);
  const finished = all.filter(({ outage }) => isFinished(outage, end));
  return { failovers: finished.map(toFailover), samples };
}

/** Returns the milliseconds that `part` had taken by the deadline. */
function lengthOf({ milestones, deadline }: Measured, part: Part): number {
  const [from, to] = PARTS[part];
  return Math.max(0, Math.min(milestones[to], deadline) - milestones[from]);
}

function toSamples(
  unit: Samples["unit"],
  all: readonly Measured[],
  valueOf: (one: Measured) => number,
  isOver: (one: Measured) => boolean,
): Samples {
  const unfinished = all.filter((one) => !isOver(one)).map(valueOf);
  return { unit, values: all.filter(isOver).map(valueOf), unfinished };
}

function toFailover(measured: Measured): Failover {
  const { outage: { cause, lost, next }, epochs, split } = measured;
  return {
    at: cause.at,
    lost: lost.leader,
    next: next!.leader,
    epoch: next!.epoch!,
    detect: lengthOf(measured, "detect"),
    prevote: lengthOf(measured, "prevote"),
    vote: lengthOf(measured, "vote"),
    register: lengthOf(measured, "register"),
    adopt: lengthOf(measured, "adopt"),
    win: lengthOf(measured, "win"),
    all: lengthOf(measured, "all"),
    epochs,
    split,
  };
}

/** The events by which a peer shows that it suspects the tracker. */
const SUSPICIONS: ReadonlySet<string> = new Set([
  "election.forget",
  "election.prevote",
  "election.candidate",
]);

/** The election events of a trace. */
class ElectionSteps {
  /** In time order. Includes a tracker's own step-down. */
  readonly #suspicions: TraceLine[] = [];
  readonly #candidacies: TraceLine[] = [];
  readonly #wonEpochs = new Set<number | undefined>();
  /** The time of the first registration in each epoch. */
  readonly #registrations = new Map<number | undefined, number>();

  constructor(lines: readonly TraceLine[]) {
    for (const line of lines) {
      const { kind, t, epoch, role } = line;
      if (SUSPICIONS.has(kind) || (kind === "election.stepdown" && role === "tracker")) {
        this.#suspicions.push(line);
      }
      if (kind === "election.candidate") this.#candidacies.push(line);
      if (kind === "election.win") this.#wonEpochs.add(epoch);
      if (kind === "tracker.registered" && !this.#registrations.has(epoch)) {
        this.#registrations.set(epoch, t);
      }
    }
  }

  measure(outage: FailoverOutage, end: RunEnd): Measured {
    const { cause, lost, agreedAt = Infinity } = outage;
    const deadline = deadlineOf(cause.at, end);
    const next = outage.next === lost ? undefined : outage.next;
    const won = next?.since ?? Infinity;
    const candidacies = between(this.#candidacies, lost.since, Math.min(won, deadline))
      .filter(({ epoch = 0 }) => epoch > lost.epoch! && epoch <= (next?.epoch ?? Infinity));
    const winning = candidacies.find(({ peer, epoch }) =>
      peer === next?.leader && epoch === next?.epoch
    );
    // The winner's campaign can have begun before the fault.
    const candidate = Math.max(cause.at, winning?.t ?? won);
    // A peer that was cut off earlier starts pre-votes all the time, without noticing this loss.
    const suspicion = between(this.#suspicions, cause.at, candidate)
      .find(({ peer }) => !cause.cutOff.includes(peer!));
    const milestones = {
      lost: cause.at,
      detected: suspicion?.t ?? candidate,
      candidate,
      won: Math.max(cause.at, won),
      registered: this.#registrations.get(next?.epoch) ?? Infinity,
      agreed: agreedAt,
    };
    const lastEpoch = candidacies.reduce((most, { epoch = 0 }) => Math.max(most, epoch), 0);
    const split = hasRivals(candidacies.filter(({ epoch }) => !this.#wonEpochs.has(epoch)));
    return { outage, milestones, deadline, epochs: Math.max(1, lastEpoch - lost.epoch!), split };
  }
}

/** Returns whether two peers were candidates in the same epoch. */
function hasRivals(candidacies: readonly TraceLine[]): boolean {
  const lastCandidates = new Map(candidacies.map(({ epoch, peer }) => [epoch, peer]));
  return candidacies.some(({ epoch, peer }) => lastCandidates.get(epoch) !== peer);
}

/** Returns the lines from the time `from` to the time `to`, including both. */
function between(lines: readonly TraceLine[], from: number, to: number): readonly TraceLine[] {
  const start = bisect(lines.length, (i) => lines[i]!.t < from);
  return lines.slice(start, bisect(lines.length, (i) => lines[i]!.t <= to));
}

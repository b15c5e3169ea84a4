// Model-checks how the voters of a `singleton()` form their voter set at the first start, and how
// they rejoin after losing their vote records. The search calls the same decision functions as
// production code.
//
// Voters exchange status messages. A sent status may arrive at any later time, repeatedly, or
// never. Apart from received statuses, a voter's only state is its disk, so restarts need no
// separate step. The election is not modelled: replacing a voter may succeed at any time.
// `LeaseCheck` checks the election during such replacements.

import {
  nextAdmissionStep,
  nextReplacement,
  type VoterStatus,
} from "../../../distributed/singleton/admission.ts";
import { peerOf } from "../../../distributed/voter/voter_id.ts";
import type { InvariantViolation } from "./protocol.ts";
import type { Check, StoryStep, VerifyReport } from "./counterexample.ts";

export const ADMISSION_INVARIANTS = {
  A1: "only one voter set is ever formed",
  A2: "a voter ID whose record was lost never votes again",
  A3: "a voter set has at most one ID of each machine",
  A4: "if no record is lost, all voters start",
} as const;

/** The search limits. Tests can also replace the decision functions with buggy versions. */
export interface AdmissionOptions {
  /** The number of voting machines. */
  readonly peers: number;
  /**
   * The maximum number of vote records that are lost in one run. If every machine can lose its
   * record, a second voter set can form, which violates invariant A1.
   */
  readonly wipes: number;
  readonly nextStep?: typeof nextAdmissionStep;
  readonly nextReplacement?: typeof nextReplacement;
  /** Returns the voter ID of `machine` after it has lost `losses` records. */
  readonly idOf?: (machine: string, losses: number) => string;
}

interface World {
  readonly disks: readonly VoterStatus[];
  /** The number of records that each machine has lost. */
  readonly losses: readonly number[];
  /** Every voter status message sent so far, as a sorted list of JSON strings. */
  readonly sent: readonly string[];
  /** The voter set with which the group was founded. Empty until a voter has started. */
  readonly founded: readonly string[];
  /** The voter set after all replacements. */
  readonly current: readonly string[];
  /** The IDs that have voted and then lost their records. */
  readonly lost: readonly string[];
}

interface Move {
  readonly machine: number;
  readonly kind: string;
  readonly text: string;
  readonly world: World;
  readonly broken?: InvariantViolation | undefined;
}

interface Visit {
  readonly world: World;
  readonly depth: number;
  readonly before?: { readonly visit: Visit; readonly move: Move };
}

/** A breadth-first search through all runs within the bounds. */
export class AdmissionCheck implements Check {
  readonly #options: Required<AdmissionOptions>;
  readonly #machines: readonly string[];
  readonly #known = new Set<string>();
  readonly #visits: Visit[] = [];
  readonly #seen = new Set<string>();
  readonly #messages = new Set<string>();
  #explored = 0;
  #steps = 0;
  #violation: VerifyReport["violation"];

  constructor(options: AdmissionOptions) {
    const idOf = (machine: string, losses: number): string => `${machine}#${losses + 1}`;
    this.#options = { nextStep: nextAdmissionStep, nextReplacement, idOf, ...options };
    this.#machines = Array.from({ length: options.peers }, (_, i) => `m${i + 1}`);
    const disks = this.#machines.map((machine) => this.#newDisk(machine, 0));
    const empty = {
      disks,
      losses: disks.map(() => 0),
      sent: [],
      founded: [],
      current: [],
      lost: [],
    };
    this.#add({ world: send(empty, ...disks), depth: 0 });
  }

  get ended(): boolean {
    return this.#violation !== undefined || this.#explored === this.#visits.length;
  }

  /** The number of states found so far. */
  get found(): number {
    return this.#visits.length;
  }

  get progress(): Check["progress"] {
    return { states: this.found, left: this.found - this.#explored, locals: 0 };
  }

  get report(): VerifyReport {
    const violation = this.#violation;
    return {
      verdict: violation !== undefined ? "violated" : this.ended ? "holds" : "unfinished",
      states: this.found,
      left: this.progress.left,
      steps: this.#steps,
      depth: this.#visits.at(-1)?.depth ?? 0,
      locals: [],
      messages: this.#messages.size,
      seen: [...this.#seen].sort(),
      ...(violation && { violation }),
    };
  }

  advance(count: number): void {
    for (let i = 0; i < count && !this.ended; i++) this.#explore(this.#visits[this.#explored++]!);
  }

  /**
   * Enqueues every successor of a state. Records a violation if a step breaks an invariant, or if
   * the voters are stuck although no record was lost.
   */
  #explore(visit: Visit): void {
    const { world, depth } = visit;
    const key = JSON.stringify(world);
    let canProgress = false;
    for (const move of this.#machines.flatMap((_, machine) => [...this.#moves(world, machine)])) {
      const next = { world: move.world, depth: depth + 1, before: { visit, move } };
      this.#steps++;
      this.#seen.add(move.kind);
      if (move.broken !== undefined) return this.#fail(next, move.broken);
      canProgress ||= move.kind !== "wipe" && JSON.stringify(move.world) !== key;
      this.#add(next);
    }
    const isStuck = !canProgress && world.disks.some(({ started }) => !started);
    if (isStuck && world.losses.every((losses) => losses === 0)) {
      this.#fail(visit, violationOf("A4"));
    }
  }

  /** Enqueues a state for exploration, unless the state is already known. */
  #add(visit: Visit): void {
    const key = JSON.stringify(visit.world);
    if (this.#known.has(key)) return;
    this.#known.add(key);
    this.#visits.push(visit);
    for (const message of visit.world.sent) this.#messages.add(message);
  }

  /** Records a violation, with the steps that lead from the initial state to `visit`. */
  #fail(visit: Visit, { invariant, message }: InvariantViolation): void {
    const story: StoryStep[] = [];
    for (let at = visit.before; at !== undefined; at = at.visit.before) {
      const { machine, text, world } = at.move;
      const { id, voters } = world.disks[machine]!;
      const believes = `ID ${id}, stored voters ${voters.join(", ")}`;
      story.unshift({ peer: this.#machines[machine]!, does: [text], believes });
    }
    this.#violation = { invariant, message, story };
  }

  *#moves(world: World, machine: number): Generator<Move> {
    const own = world.disks[machine]!;
    if (world.losses.reduce((sum, losses) => sum + losses) < this.#options.wipes) {
      yield this.#wipe(world, machine);
    }
    if (own.started) return yield* this.#replacements(world, machine);
    const steps = new Map<string, ReturnType<typeof nextAdmissionStep>>();
    for (const others of this.#inboxes(world, machine)) {
      const step = this.#options.nextStep(this.#machines, own, others);
      steps.set(JSON.stringify(step), step);
    }
    for (const step of steps.values()) {
      if (step.kind === "start") yield* start(world, machine);
      else if (step.kind !== "wait") {
        const voters = step.kind === "accept" ? step.voters : step.from.voters;
        const disk = { ...own, voters };
        const next = send({ ...world, disks: world.disks.with(machine, disk) }, disk);
        const text = step.kind === "accept"
          ? "stores the list of IDs"
          : "stores a running voter's set";
        yield { machine, kind: step.kind, text, world: next };
      }
    }
  }

  /** Returns every set of statuses that `machine` could have received, at most one per sender. */
  #inboxes({ sent }: World, machine: number): VoterStatus[][] {
    const statuses = sent.map((text) => JSON.parse(text) as VoterStatus);
    let inboxes: VoterStatus[][] = [[]];
    for (const other of this.#machines.toSpliced(machine, 1)) {
      const choices = statuses.filter(({ id }) => peerOf(id) === other);
      inboxes = inboxes.flatMap((inbox) => [inbox, ...choices.map((status) => [...inbox, status])]);
    }
    // A voter's decision depends on which running voter it hears from first, so try each status in
    // first position.
    return inboxes.flatMap((inbox) =>
      inbox.map((first) => [first, ...inbox.filter((status) => status !== first)])
    )
      .concat([[]]);
  }

  /** Returns the initial vote record of a machine that has lost `losses` earlier records. */
  #newDisk(machine: string, losses: number): VoterStatus {
    const id = this.#options.idOf(machine, losses);
    return { id, voters: [id], started: false };
  }

  /** Returns the step in which `machine` loses its vote record and gets a new voter ID. */
  #wipe(world: World, machine: number): Move {
    const losses = world.losses[machine]! + 1;
    const disk = this.#newDisk(this.#machines[machine]!, losses);
    const { id, started } = world.disks[machine]!;
    const next = {
      ...world,
      disks: world.disks.with(machine, disk),
      losses: world.losses.with(machine, losses),
      lost: started ? [...world.lost, id].sort() : world.lost,
    };
    return { machine, kind: "wipe", text: "loses its record", world: send(next, disk) };
  }

  /**
   * Yields the voter set changes that `machine` could make as leader. Any running voter may be the
   * leader, and only a running learner can be added.
   */
  *#replacements(world: World, machine: number): Generator<Move> {
    const own = world.disks[machine]!;
    if (!world.current.includes(own.id)) return;
    for (const { id, started } of world.disks) {
      const change = started ? this.#options.nextReplacement(world.current, id) : undefined;
      if (change === undefined) continue;
      const current = "add" in change
        ? [...world.current, change.add].sort()
        : world.current.filter((voter) => voter !== change.remove);
      const statuses = world.disks.filter(({ started }) => started)
        .map((disk) => ({ ...disk, voters: current }));
      const isDouble = new Set(current.map(peerOf)).size < current.length;
      yield {
        machine,
        kind: "add" in change ? "add" : "remove",
        text: "add" in change ? `adds ${change.add}` : `removes ${change.remove}`,
        world: send({ ...world, current }, ...statuses),
        broken: isDouble ? violationOf("A3") : undefined,
      };
    }
  }
}

/**
 * Yields the two outcomes of starting a voter. In both, the voter first announces to the others
 * that it has started. It then either records on disk that it has started, or crashes before that
 * write.
 */
function* start(world: World, machine: number): Generator<Move> {
  const own = world.disks[machine]!;
  const disk = { ...own, started: true };
  const isLearner = !own.voters.includes(own.id);
  const isFirst = !isLearner && world.founded.length === 0;
  const next = send(isFirst ? { ...world, founded: own.voters, current: own.voters } : world, disk);
  const isSecondSet = !isLearner && `${own.voters}` !== `${next.founded}`;
  const rule = world.lost.includes(own.id) ? "A2" : isSecondSet ? "A1" : undefined;
  const kind = isLearner ? "start_as_learner" : "start_as_voter";
  const text = isLearner ? "starts as a learner" : "starts as a voter";
  const durable = { ...next, disks: world.disks.with(machine, disk) };
  yield { machine, kind, text, world: durable, broken: rule && violationOf(rule) };
  yield { machine, kind: "crash", text: `${text}, and crashes before it writes`, world: next };
}

function send(world: World, ...statuses: readonly VoterStatus[]): World {
  const texts = statuses.map(({ id, voters, started }) => JSON.stringify({ id, voters, started }));
  return { ...world, sent: [...new Set([...world.sent, ...texts])].sort() };
}

function violationOf(invariant: keyof typeof ADMISSION_INVARIANTS): InvariantViolation {
  return { invariant, message: `expected that ${ADMISSION_INVARIANTS[invariant]}` };
}

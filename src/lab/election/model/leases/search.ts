// Searches the lease model for two winners of one epoch, or two trackers that serve at the same
// time.

import { BreadthFirst } from "../breadth_first.ts";
import type { InvariantViolation } from "../protocol.ts";
import type { Check, StoryStep, VerifyReport } from "../counterexample.ts";
import type { Cause } from "./enabled_steps.ts";
import { LeasedPeers } from "./peers.ts";
import { stepOf } from "../../../../distributed/election/mod.ts";
import type { Verify } from "../verify_options.ts";

interface LeaseBounds {
  /** The highest epoch to explore, from 1 to 9. */
  readonly epochs: number;
  /** The maximum number of restarts per run. This and the next three limits range from 0 to 255. */
  readonly restarts: number;
  readonly wipes: number;
  readonly changes: number;
  readonly sleeps: number;
  /** The maximum number of forced voter sets: 0 to 2. */
  readonly repairs: number;
  /** The IDs of the invariants to check. Default: all. */
  readonly invariants: readonly string[] | undefined;
}

/** A transition between system states: a peer's step, a restart, or a clock tick. */
type Step =
  | { readonly peer: number; readonly cause: Cause }
  | { readonly peer: number; readonly wipe: boolean }
  | { readonly peer: undefined; readonly asleep?: number };

const RESTART = 1;
const WIPE = 1 << 8;
const CHANGE = 1 << 16;
const SLEEP = 1 << 24;
/** The bits for one epoch's winner in a packed state: the winner's index plus 1, or 0 for none. */
const WINNER_BITS = 3;
/**
 * The bit that marks a generation as started. A generation is a new election history, which begins
 * when an operator forces a voter set. The bit is stored in the same 32-bit word as that
 * generation's election winners.
 */
const STARTED = 1 << 30;

/**
 * Checks disk losses, restarts, voter changes and leases with a breadth-first search of the states
 * of {@linkcode LeasedPeers}, which lists the assumptions with `clock.ts`. A state is a row of
 * 32-bit words. The row holds the state ID of each peer, the remaining fault budget, and the epoch
 * winners of each generation. Forcing a voter set starts a new generation, which has its own
 * epochs.
 */
export class LeaseCheck implements Check {
  /** The kinds of events that occurred in any run, such as `win`. */
  readonly seen: Set<string> = new Set();
  readonly states: BreadthFirst;
  readonly #peers: LeasedPeers;
  readonly #bounds: LeaseBounds;
  readonly #count: number;
  readonly #current: Uint32Array;
  readonly #successor: Uint32Array;
  #steps = 0;
  #violation:
    | (InvariantViolation & { readonly path: readonly Uint32Array[]; readonly last: Step })
    | undefined;
  /** Called for each transition from the current state. */
  #onStep: (step: Step, broken: InvariantViolation | undefined) => void;

  constructor(bounds: Verify) {
    const { restarts, wipes, changes, sleeps, protocol, step = stepOf(protocol) } = bounds;
    const peers = new LeasedPeers({ ...bounds, step });
    this.#peers = peers;
    this.#bounds = bounds;
    this.#count = peers.names.length;
    this.#current = new Uint32Array(this.#count + 2 + bounds.repairs);
    this.#successor = new Uint32Array(this.#current.length);
    peers.names.forEach((_, peer) => this.#current[peer] = peers.start(peer));
    this.#current[this.#count] = restarts * RESTART + wipes * WIPE + changes * CHANGE +
      sleeps * SLEEP;
    this.states = new BreadthFirst(this.#current);
    this.#onStep = this.#recordTransition;
  }

  get progress(): Check["progress"] {
    return { states: this.states.size, left: this.states.left, locals: this.#peers.size };
  }

  get report(): VerifyReport {
    const { states, seen, ended } = this;
    const violation = this.#violation;
    const { sizes, messages } = this.#peers;
    return {
      verdict: violation !== undefined ? "violated" : ended ? "holds" : "unfinished",
      states: states.size,
      left: states.left,
      steps: this.#steps,
      depth: states.depth,
      locals: sizes.map((size) => [size, size] as const),
      messages,
      seen: [...seen].sort(),
      ...(violation && {
        violation: {
          invariant: violation.invariant,
          message: violation.message,
          story: this.#story(violation.path, violation.last),
        },
      }),
    };
  }

  get ended(): boolean {
    return this.#violation !== undefined || this.states.left === 0;
  }

  advance(count: number): void {
    for (let i = 0; i < count && !this.ended; i++) {
      this.states.next(this.#current);
      this.#expand();
    }
  }

  #story(path: readonly Uint32Array[], last: Step): StoryStep[] {
    const steps = path.slice(1).map((to, i) => this.#stepBetween(path[i]!, to));
    return [...steps, last].map((step, i) => this.#describeStep(path[i]!, step));
  }

  #describeStep(row: Uint32Array, step: Step): StoryStep {
    const peers = this.#peers;
    if (step.peer === undefined && step.asleep !== undefined) {
      const does = ["sleeps with its clock stopped, while a timeout passes for the other peers"];
      const believes = peers.describe(peers.afterSleep(row[step.asleep]!));
      return { peer: peers.names[step.asleep]!, does, believes };
    }
    if (step.peer === undefined) {
      return { peer: "-", does: ["a timeout passes, so promises and leases expire"], believes: "" };
    }
    const local = row[step.peer]!;
    const after = "cause" in step
      ? peers.outcome(local, step.cause).local
      : peers.restart(step.peer, local, step.wipe);
    let does: string;
    if ("cause" in step) does = peers.describeStep(local, step.cause);
    else does = step.wipe ? "loses its disk and restarts" : "crashes and restarts";
    return { peer: peers.names[step.peer]!, does: [does], believes: peers.describe(after) };
  }

  /** Finds the step from the state `from` to the state `to` by trying all steps again. */
  #stepBetween(from: Uint32Array, to: Uint32Array): Step {
    let found: Step | undefined;
    this.#onStep = (step) => {
      if (to.every((word, i) => word === this.#successor[i])) found ??= step;
    };
    this.#current.set(from);
    this.#expand();
    this.#onStep = this.#recordTransition;
    return found!;
  }

  /** Explores peer steps, message deliveries, faults within the budget, and a clock tick. */
  #expand(): void {
    const now = this.#current;
    const budget = now[this.#count]!;
    for (let peer = 0; peer < this.#count; peer++) {
      const local = now[peer]!;
      const { own, inbox, changes, repairs, epoch, tracker, resignation } = this.#peers
        .enabledSteps(
          local,
        );
      for (const cause of own) this.#exploreCause(peer, cause, budget);
      for (const cause of inbox) this.#exploreCause(peer, cause, budget);
      for (let other = 0; other < this.#count; other++) {
        if (other === peer) continue;
        const steps = this.#peers.enabledSteps(now[other]!);
        for (const cause of steps.messages) this.#exploreCause(peer, cause, budget);
        const gone = steps.peer === tracker && !(steps.leads && steps.epoch === epoch);
        if (gone) this.#exploreCause(peer, resignation, budget);
      }
      if ((budget & 0xff0000) !== 0) {
        for (const cause of changes) this.#exploreCause(peer, cause, budget - CHANGE);
      }
      for (let i = 0; i < repairs.length; i++) {
        const word = this.#count + 2 + i;
        if ((now[word]! & STARTED) === 0) this.#exploreCause(peer, repairs[i]!, budget, word);
      }
      if ((budget & 0xff00) !== 0) this.#restart(peer, true, budget - WIPE);
      if ((budget & 0xff) !== 0) this.#restart(peer, false, budget - RESTART);
      if (budget >= SLEEP) this.#tick(budget - SLEEP, peer);
    }
    this.#tick(budget);
  }

  /** Advances time by one tick for every peer except `asleep`. */
  #tick(budget: number, asleep?: number): void {
    const now = this.#current;
    this.#successor.set(now);
    this.#successor[this.#count] = budget;
    for (let peer = 0; peer < this.#count; peer++) {
      const local = now[peer]!;
      this.#successor[peer] = peer === asleep
        ? this.#peers.afterSleep(local)
        : this.#peers.afterTick(local);
    }
    this.#onStep({ peer: undefined, ...(asleep !== undefined && { asleep }) }, undefined);
  }

  /** With `wipe`, the peer also loses its disk. */
  #restart(peer: number, wipe: boolean, budget: number): void {
    this.#successor.set(this.#current);
    this.#successor[this.#count] = budget;
    this.#successor[peer] = this.#peers.restart(peer, this.#current[peer]!, wipe);
    this.#onStep({ peer, wipe }, undefined);
  }

  /**
   * Explores the transition in which `peer` handles the events of `cause`.
   *
   * @param newHistoryIndex pass this only if the events force a new voter set, which starts a new election
   * history. It is the index of the word that stores that history's winners in the packed state.
   */
  #exploreCause(peer: number, cause: Cause, budget: number, newHistoryIndex?: number): void {
    const local = this.#current[peer]!;
    const outcome = this.#peers.outcome(local, cause);
    const { sent: messages, epoch, wins, tags } = outcome;
    if (epoch > this.#bounds.epochs) return;
    if (outcome.local === local && messages.length === 0 && outcome.broken === undefined) {
      // A repeated heartbeat changes no state, but belongs in the coverage report.
      if (tags[0] === "backlog") this.seen.add("backlog");
      return;
    }
    const then = this.#successor;
    then.set(this.#current);
    then[peer] = outcome.local;
    then[this.#count] = budget;
    if (newHistoryIndex !== undefined) then[newHistoryIndex]! |= STARTED;
    for (let i = 0; i < messages.length; i++) {
      const sent = messages[i]!;
      then[sent.to] = this.#peers.deliver(then[sent.to]!, sent);
    }
    for (let i = 0; i < tags.length; i++) this.seen.add(tags[i]!);
    const broken = outcome.broken ?? (wins === 0 ? undefined : this.#recordWinner(peer, wins));
    this.#onStep({ peer, cause }, broken);
  }

  /** Returns a violation of I1 if another peer of the same generation already won `epoch`. */
  #recordWinner(peer: number, epoch: number): InvariantViolation | undefined {
    const winners = this.#count + 1 + this.#peers.generationOf(this.#successor[peer]!);
    const shift = (epoch - 1) * WINNER_BITS;
    const before = this.#successor[winners]! >>> shift & (1 << WINNER_BITS) - 1;
    this.#successor[winners]! |= peer + 1 << shift;
    if (before === 0 || before === peer + 1) return undefined;
    const { names } = this.#peers;
    const message = `${names[before - 1]} and ${names[peer]} are both tracker of epoch ${epoch}`;
    return { invariant: "I1", message };
  }

  /** I6: finds two peers of one generation that serve as tracker at the same time. */
  #findTwoServingTrackers(): InvariantViolation | undefined {
    const peers = this.#peers;
    const then = this.#successor;
    for (let first = 0; first < this.#count; first++) {
      if (!peers.isServing(then[first]!)) continue;
      for (let second = first + 1; second < this.#count; second++) {
        if (!peers.isServing(then[second]!)) continue;
        if (peers.generationOf(then[first]!) !== peers.generationOf(then[second]!)) continue;
        const [a, b] = [peers.names[first], peers.names[second]];
        return { invariant: "I6", message: `${a} and ${b} serve as tracker at the same time` };
      }
    }
    return undefined;
  }

  readonly #recordTransition = (step: Step, found: InvariantViolation | undefined): void => {
    this.#steps++;
    const broken = this.#ifChecked(found) ?? this.#ifChecked(this.#findTwoServingTrackers());
    if (broken !== undefined) {
      this.#violation ??= { ...broken, path: this.states.path(), last: step };
    } else this.states.add(this.#successor);
  };

  /** Returns undefined unless the violated invariant was selected for checking. */
  #ifChecked(violation: InvariantViolation | undefined): InvariantViolation | undefined {
    const { invariants } = this.#bounds;
    const counts = violation !== undefined && (invariants?.includes(violation.invariant) ?? true);
    return counts ? violation : undefined;
  }
}

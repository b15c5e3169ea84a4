// Searches the combined states of all peer automata. Only steps that send a new message create
// states.

import type { Automata, Automaton, Move } from "./automaton.ts";
import { BreadthFirst } from "./breadth_first.ts";
import {
  FAULT_UNIT,
  type FaultBudget,
  fitsBudget,
  type InvariantViolation,
  type PackedFaults,
  packFaults,
} from "./protocol.ts";

/** The first state found that breaks an invariant. */
export interface Violation extends InvariantViolation {
  /** The path from the initial state to the state before the violation. */
  readonly path: readonly Uint32Array[];
  /** The step that violates the invariant. */
  readonly last: PeerMove;
}

/** A step of the search. `peer` is the index of the peer that makes the move. */
export interface PeerMove {
  readonly peer: number;
  readonly move: VisibleMove;
}

/**
 * A breadth-first search of all runs of a protocol. A state has one word per peer (the ID of its
 * state), a bit set of the sent messages, and one word for the remaining fault budget.
 */
export class Search<L> {
  readonly automata: Automata<L>;
  readonly states: BreadthFirst;
  /** The kinds of events that occurred in any run, such as `win`. */
  readonly seen: Set<string> = new Set<string>();
  readonly #peers: number;
  readonly #words: number;
  readonly #current: Uint32Array;
  readonly #successor: Uint32Array;
  /** Caches visible moves by peer, peer state, and messages in flight plus remaining faults. */
  readonly #memo: Map<string, readonly VisibleMove[]>[][];
  #steps = 0;
  #violation: Violation | undefined;

  constructor(automata: Automata<L>, budget: FaultBudget) {
    this.automata = automata;
    this.#peers = automata.peers.length;
    this.#words = automata.messages.words;
    this.#memo = automata.peers.map(() => []);
    this.#current = new Uint32Array(this.#peers + this.#words + 1);
    this.#successor = new Uint32Array(this.#current.length);
    this.#current[this.#peers + this.#words] = packFaults(budget);
    this.states = new BreadthFirst(this.#current);
  }

  /** The number of transitions explored. */
  get steps(): number {
    return this.#steps;
  }

  get violation(): Violation | undefined {
    return this.#violation;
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

  /** Returns undefined if no move leads from the state `from` to the state `to`. */
  moveBetween(from: Uint32Array, to: Uint32Array): PeerMove | undefined {
    for (let peer = 0; peer < this.#peers; peer++) {
      for (const move of this.#visible(from, peer)) {
        this.#applyMove(from, peer, move);
        this.#dropObsoleteMessages(this.#successor);
        if (to.every((word, i) => word === this.#successor[i])) return { peer, move };
      }
    }
    return undefined;
  }

  /** Enqueues every successor of the current state, and stops at the first violation. */
  #expand(): void {
    for (let peer = 0; peer < this.#peers; peer++) {
      for (const move of this.#visible(this.#current, peer)) {
        this.#applyMove(this.#current, peer, move);
        this.#steps++;
        const broken = move.broken ?? this.#findConflict(move);
        if (broken !== undefined) {
          this.#violation = { ...broken, path: this.states.path(), last: { peer, move } };
          return;
        }
        this.#dropObsoleteMessages(this.#successor);
        this.states.add(this.#successor);
      }
    }
  }

  /** Returns the moves that send a new message or violate an invariant. Results are cached. */
  #visible(row: Uint32Array, peer: number): readonly VisibleMove[] {
    const local = row[peer]!;
    this.#memo[peer]![local] ??= new Map();
    const memo = this.#memo[peer]![local];
    const key = this.#cacheKey(row, peer);
    let moves = memo.get(key);
    if (moves === undefined) {
      const isInFlight = (id: number): boolean => this.#hasMessage(row, id);
      moves = visibleMoves(this.automata.peers[peer]!, local, isInFlight, this.#faultsLeft(row));
      for (const move of moves) this.#recordTags(move.way);
      memo.set(key, moves);
    }
    return moves;
  }

  /** Records the kinds of events that occur in a chain of moves, for the coverage report. */
  #recordTags(chain: MoveChain): void {
    for (let at: MoveChain | undefined = chain; at !== undefined; at = at.before) {
      for (const tag of at.move.tags) this.seen.add(tag);
    }
  }

  /** The key consists of the messages that can affect `peer` and the remaining fault budget. */
  #cacheKey(row: Uint32Array, peer: number): string {
    const over = this.automata.peers[peer]!.over[row[peer]!]!;
    const faults = this.#faultsLeft(row);
    let key = String.fromCharCode(faults & 0xffff, faults >>> 16);
    for (let i = 0; i < this.#words; i++) {
      const word = row[this.#peers + i]! & ~over[i]!;
      key += String.fromCharCode(word & 0xffff, word >>> 16);
    }
    return key;
  }

  #faultsLeft(row: Uint32Array): PackedFaults {
    return row[row.length - 1]!;
  }

  #messagesIn(row: Uint32Array): number[] {
    const ids: number[] = [];
    for (let id = 0; id < this.automata.messages.size; id++) {
      if (this.#hasMessage(row, id)) ids.push(id);
    }
    return ids;
  }

  #hasMessage(row: Uint32Array, id: number): boolean {
    return (row[this.#peers + (id >>> 5)]! >>> (id & 31) & 1) === 1;
  }

  /** Computes the state that follows `row` after `move`, and stores it in `#successor`. */
  #applyMove(row: Uint32Array, peer: number, move: VisibleMove): void {
    const then = this.#successor;
    const last = then.length - 1;
    for (let i = 0; i < last; i++) then[i] = row[i]!;
    then[last] = row[last]! - move.faults;
    then[peer] = move.local;
    for (let i = 0; i < move.sent.length; i++) {
      const id = move.sent[i]!;
      then[this.#peers + (id >>> 5)]! |= 1 << (id & 31);
    }
  }

  /** Removes the messages that are obsolete for every peer. */
  #dropObsoleteMessages(row: Uint32Array): void {
    for (let word = 0; word < this.#words; word++) {
      let over = row[this.#peers + word]!;
      for (let peer = 0; peer < this.#peers && over !== 0; peer++) {
        over &= this.automata.peers[peer]!.over[row[peer]!]![word]!;
      }
      row[this.#peers + word]! &= ~over;
    }
  }

  /**
   * Returns a violation if a message that `move` sends contradicts another sent message, such as
   * heartbeats from two trackers of one epoch.
   */
  #findConflict(move: VisibleMove): InvariantViolation | undefined {
    for (const id of move.sent) {
      if (this.automata.messages.clashes(id, this.#successor, this.#peers)) {
        return this.automata.messages.clash(this.#messagesIn(this.#successor));
      }
    }
    return undefined;
  }
}

/**
 * A step that other peers can observe, because it sends a new message or violates an invariant.
 * Includes the unobservable steps that lead up to it.
 */
interface VisibleMove {
  /** The peer's state afterwards. */
  readonly local: number;
  /** Messages that were not sent before. */
  readonly sent: readonly number[];
  readonly faults: PackedFaults;
  readonly broken: InvariantViolation | undefined;
  readonly way: MoveChain;
}

const NONE: readonly VisibleMove[] = [];

/**
 * Returns the visible moves of a peer from state `start` (a partial-order reduction).
 *
 * A silent step sends no new message, so it cannot affect other peers. It also stays enabled,
 * because messages are never consumed. Any run can therefore delay it until the peer's next visible
 * step. The search stores only the states after visible steps, and still finds every message and
 * every violation, including violations in silent steps.
 *
 * If two moves send the same messages, and silent steps lead from the first result to the second,
 * the second move is redundant and is omitted.
 */
function visibleMoves<L>(
  automaton: Automaton<L>,
  start: number,
  isInFlight: IsInFlight,
  budget: PackedFaults,
): readonly VisibleMove[] {
  const moves: VisibleMove[] = [];
  exploreSilentSteps(automaton, start, isInFlight, budget, (way, faults) => {
    const { local, broken } = way.move;
    const sent = way.move.sent.filter((id) => !isInFlight(id));
    if (!moves.some((other) => makesRedundant(other, local, sent, faults, broken))) {
      moves.push({ local, sent, faults, broken, way });
    }
  });
  return moves.length === 0 ? NONE : dropRedundantMoves(automaton, moves, isInFlight, budget);
}

/**
 * Returns whether a known move makes a new move redundant. That is the case if both have the same
 * target state, sent messages and violation, and the known move needs no more faults. The first
 * parameter is the known move, and the others describe the new move.
 */
function makesRedundant(
  other: VisibleMove,
  local: number,
  sent: readonly number[],
  faults: PackedFaults,
  broken: InvariantViolation | undefined,
): boolean {
  return other.local === local && other.broken === broken && fitsBudget(other.faults, faults) &&
    sameSet(other.sent, sent);
}

function sameSet(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((id) => b.includes(id));
}

/**
 * Removes redundant moves. A move is redundant if another move sends the same messages, and can
 * then reach the same state without sending more messages or using more faults.
 */
function dropRedundantMoves<L>(
  automaton: Automaton<L>,
  moves: readonly VisibleMove[],
  isInFlight: IsInFlight,
  budget: PackedFaults,
): readonly VisibleMove[] {
  const kept = new Set(moves);
  const reaches = new Map<VisibleMove, Reached>();
  const reachOf = (move: VisibleMove): Reached => {
    let reach = reaches.get(move);
    if (reach === undefined) {
      const after = (id: number): boolean => isInFlight(id) || move.sent.includes(id);
      reach = exploreSilentSteps(automaton, move.local, after, budget - move.faults);
      reaches.set(move, reach);
    }
    return reach;
  };
  for (const weak of moves) {
    if (weak.broken !== undefined) continue;
    for (const strong of kept) {
      if (strong === weak || strong.broken !== undefined || !sameSet(strong.sent, weak.sent)) {
        continue;
      }
      const ways = reachOf(strong).get(weak.local);
      if (!ways?.some((faults) => fitsBudget(strong.faults + faults, weak.faults))) continue;
      kept.delete(weak);
      break;
    }
  }
  return [...kept];
}

/** Returns whether a message has already been sent, and can therefore be received. */
type IsInFlight = (message: number) => boolean;

/** A linked list of one peer's steps, from the last step to the first. */
export interface MoveChain {
  readonly before: MoveChain | undefined;
  readonly move: Move;
}

/** The states reachable without sending a new message, each with the faults that it takes. */
type Reached = ReadonlyMap<number, readonly PackedFaults[]>;

interface SilentPathNode {
  readonly local: number;
  readonly faults: PackedFaults;
  readonly way: MoveChain | undefined;
}

/**
 * Follows the silent steps of a peer from `start`, which are the steps that send no new message.
 * Returns the reachable states, and calls `onVisible` for every other step.
 */
function exploreSilentSteps<L>(
  { moves }: Automaton<L>,
  start: number,
  isInFlight: IsInFlight,
  budget: PackedFaults,
  onVisible?: (way: MoveChain, faults: PackedFaults) => void,
): Reached {
  const queue: SilentPathNode[] = [{ local: start, faults: 0, way: undefined }];
  const reached = new Map<number, PackedFaults[]>([[start, [0]]]);
  for (const at of queue) {
    for (const move of moves[at.local]!) {
      if (move.message !== undefined && !isInFlight(move.message)) continue;
      const faults = move.fault === undefined ? at.faults : at.faults + FAULT_UNIT[move.fault];
      if (!fitsBudget(faults, budget)) continue;
      if (move.broken !== undefined || !move.sent.every(isInFlight)) {
        onVisible?.({ before: at.way, move }, faults);
        continue;
      }
      const known = reached.get(move.local);
      if (known?.some((other) => fitsBudget(other, faults))) continue;
      if (known === undefined) reached.set(move.local, [faults]);
      else known.push(faults);
      queue.push({ local: move.local, faults, way: { before: at.way, move } });
    }
  }
  return reached;
}

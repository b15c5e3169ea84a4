// The report of a verification, and the formatting of its counterexample.

import type { Automata, Automaton, MinimizedAutomaton, Move } from "./automaton.ts";
import type { Outcome, Protocol } from "./protocol.ts";
import type { MoveChain, PeerMove, Search, Violation } from "./search.ts";

/** A peer's actions, up to the first action that other peers can observe. */
export interface StoryStep {
  readonly peer: string;
  /** The peer's actions, in order. */
  readonly does: readonly string[];
  /** A description of the peer's state after the step. */
  readonly believes: string;
}

/**
 * Builds the readable steps that lead to a violation. The search merges equivalent peer states, so
 * this function replays its path with the original states.
 *
 * @param full the automata before minimization
 */
export function buildCounterexample<L>(
  protocol: Protocol<L>,
  full: Automata<L>,
  minimal: readonly MinimizedAutomaton<L>[],
  search: Search<L>,
  violation: Violation,
): StoryStep[] {
  const at = full.peers.map(() => 0);
  return movesOf(search, violation).map(({ peer, move }) => {
    const does: string[] = [];
    let last: Outcome<L> | undefined;
    for (const wanted of chainToArray(move.way)) {
      const local = at[peer]!;
      const taken = findOriginalMove(full.peers[peer]!, minimal[peer]!, local, wanted);
      last = outcomeOf(protocol, full, peer, local, taken);
      at[peer] = taken.local;
      does.push(last.label());
    }
    const believes = protocol.describe(last!.local);
    return { peer: protocol.name(peer), does, believes };
  });
}

/** Returns the peer moves along the path to a violation, ending with the violating move. */
function movesOf<L>(search: Search<L>, { path, last }: Violation): PeerMove[] {
  const moves = path.slice(1).map((row, i) => search.moveBetween(path[i]!, row)!);
  return [...moves, last];
}

/** The chain starts at the last move. The array is in chronological order. */
function chainToArray(chain: MoveChain): Move[] {
  const moves: Move[] = [];
  for (let at: MoveChain | undefined = chain; at !== undefined; at = at.before) moves.push(at.move);
  return moves.reverse();
}

/**
 * Given a transition of the minimized automaton, returns the matching transition of the original
 * automaton.
 *
 * @param local ID of the original state in which the transition starts
 * @param wanted the transition of the minimized automaton
 */
function findOriginalMove<L>(
  { moves }: Automaton<L>,
  { classes }: MinimizedAutomaton<L>,
  local: number,
  wanted: Move,
): Move {
  return moves[local]!.find((move) =>
    move.message === wanted.message && move.fault === wanted.fault &&
    move.broken?.invariant === wanted.broken?.invariant &&
    (wanted.broken !== undefined || classes[move.local] === wanted.local) &&
    move.sent.length === wanted.sent.length && move.sent.every((id) => wanted.sent.includes(id))
  )!;
}

/** Reruns the protocol to recover the full outcome of `move`, including its label. */
function outcomeOf<L>(
  protocol: Protocol<L>,
  { messages, peers }: Automata<L>,
  peer: number,
  local: number,
  move: Move,
): Outcome<L> {
  const before = peers[peer]!.locals[local]!;
  const outcomes = move.message === undefined
    ? protocol.spontaneous(peer, before)
    : protocol.delivered(peer, before, messages.get(move.message));
  const after = protocol.key(peers[peer]!.locals[move.local]!);
  return outcomes.find((outcome) =>
    outcome.fault === move.fault && outcome.broken?.message === move.broken?.message &&
    (outcome.broken !== undefined || protocol.key(outcome.local) === after) &&
    outcome.sent.length === move.sent.length &&
    outcome.sent.every((sent) => move.sent.includes(messages.idOf(sent)))
  )!;
}

/** Formats a counterexample as numbered lines of text. */
export function storyLines(steps: readonly StoryStep[]): string[] {
  const width = String(steps.length).length;
  return steps.flatMap(({ peer, does, believes }, i) => [
    `${String(i + 1).padStart(width)}  ${peer}  ${does.join("; ")}`,
    `${" ".repeat(width)}     (${believes})`,
  ]);
}

/** The findings of a verification so far. */
export interface VerifyReport {
  /** The result. It is `holds` only if every state within the bounds was explored. */
  readonly verdict: "holds" | "violated" | "unfinished";
  /** The number of distinct system states found. */
  readonly states: number;
  /** The number of states found but not yet explored. */
  readonly left: number;
  readonly steps: number;
  readonly depth: number;
  /** For each peer, the number of states before and after merging equivalent states. */
  readonly locals: readonly (readonly [all: number, classes: number])[];
  /** The number of distinct messages. */
  readonly messages: number;
  /** The kinds of events that occurred in any run. */
  readonly seen: readonly string[];
  readonly violation?: {
    readonly invariant: string;
    readonly message: string;
    readonly story: readonly StoryStep[];
  };
}

/** An exhaustive search that runs in increments, so that the caller can report progress or stop. */
export interface Check {
  /** Whether the search is complete or has found a violation. */
  readonly ended: boolean;
  /** The numbers of system states found, system states left to explore, and single-peer states. */
  readonly progress: { readonly states: number; readonly left: number; readonly locals: number };
  /** Explores up to `count` more states. */
  advance(count: number): void;
  readonly report: VerifyReport;
}

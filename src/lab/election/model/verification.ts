// Verifies an election within bounds, with either the clockless model or the lease model.

import { stepOf } from "../../../distributed/election/mod.ts";
import {
  type Automata,
  AutomataBuilder,
  minimise,
  type MinimizedAutomaton,
  TooManyMessages,
} from "./automaton.ts";
import { ElectionProtocol } from "./election_protocol.ts";
import { LeaseCheck } from "./leases/search.ts";
import type { Local } from "./local_state.ts";
import type { FaultBudget } from "./protocol.ts";
import { Search } from "./search.ts";
import { buildCounterexample, type Check, type VerifyReport } from "./counterexample.ts";
import { checkVerifyOptions, type Verify, type VerifyOptions } from "./verify_options.ts";

/**
 * An exhaustive check of the election's step function within bounds. It runs in increments, so the
 * caller can report progress or stop. Without leases, it explores every order of messages, losses,
 * restarts and writes. With leases, it also models time, disk losses and voter changes.
 *
 * @example
 * ```ts
 * const verification = new Verification({ peers: 3, epochs: 2, restarts: 1 });
 * while (!verification.ended) verification.advance(1000);
 * verification.report.verdict; // "holds"
 * ```
 */
export class Verification implements Check {
  readonly options: Verify;
  readonly #check: Check;

  /** @throws InvalidOptionError if an option is out of range */
  constructor(options: VerifyOptions = {}) {
    this.options = checkVerifyOptions(options);
    this.#check = this.options.leases ? new LeaseCheck(this.options) : new OrderCheck(this.options);
  }

  get ended(): boolean {
    return this.#check.ended;
  }

  get progress(): Check["progress"] {
    return this.#check.progress;
  }

  /** The number of single-peer states found in the first phase, and then of system states. */
  get found(): number {
    const { states, locals } = this.progress;
    return states === 0 ? locals : states;
  }

  advance(count: number): void {
    this.#check.advance(count);
  }

  get report(): VerifyReport {
    return this.#check.report;
  }
}

/**
 * Runs a verification until it completes or has found `maxStates` system or single-peer states.
 *
 * @throws InvalidOptionError
 */
export function verify(options: VerifyOptions = {}, maxStates: number = Infinity): VerifyReport {
  const verification = new Verification(options);
  while (!verification.ended && verification.found < maxStates) {
    verification.advance(1000);
  }
  return verification.report;
}

interface Phase {
  readonly full: Automata<Local>;
  readonly minimal: readonly MinimizedAutomaton<Local>[];
  readonly search: Search<Local>;
}

/**
 * Checks every order of messages, losses, restarts and writes, without a clock. `ElectionProtocol`,
 * `normalizeLocal`, `limitPendingWrites` and `visibleMoves` list the assumptions.
 */
class OrderCheck implements Check {
  readonly #protocol: ElectionProtocol;
  readonly #faults: FaultBudget;
  #maker: AutomataBuilder<Local>;
  #words = 1;
  #phase: Phase | undefined;

  constructor(options: Verify) {
    const { protocol, restarts, wipes, diskFaults } = options;
    this.#faults = { restart: restarts, wipe: wipes, diskFault: diskFaults };
    this.#protocol = new ElectionProtocol({
      ...options,
      step: options.step ?? stepOf(protocol),
      faults: this.#faults,
      options: { protocol, unsafe: protocol !== "troupe", ...options.election },
    });
    this.#maker = new AutomataBuilder(this.#protocol, this.#words);
  }

  get ended(): boolean {
    return this.#phase?.search.ended ?? false;
  }

  get progress(): { readonly states: number; readonly left: number; readonly locals: number } {
    const search = this.#phase?.search;
    return {
      states: search?.states.size ?? 0,
      left: search?.states.left ?? 0,
      locals: this.#phase?.full.peers.reduce((sum, peer) => sum + peer.locals.length, 0) ??
        this.#maker.locals,
    };
  }

  advance(count: number): void {
    if (this.#phase !== undefined) return this.#phase.search.advance(count);
    try {
      if (this.#maker.advance(count)) this.#phase = this.#startSearch();
    } catch (error) {
      if (!(error instanceof TooManyMessages)) throw error;
      this.#maker = new AutomataBuilder(this.#protocol, ++this.#words);
    }
  }

  #startSearch(): Phase {
    const full = this.#maker.automata;
    const minimal = full.peers.map((peer) => minimise(peer));
    const peers = minimal.map(({ automaton }) => automaton);
    return { full, minimal, search: new Search({ ...full, peers }, this.#faults) };
  }

  get report(): VerifyReport {
    const phase = this.#phase;
    if (phase === undefined) {
      const nothing = { states: 0, left: 0, steps: 0, depth: 0, messages: 0 };
      return { verdict: "unfinished", ...nothing, locals: [], seen: [] };
    }
    const { full, minimal, search } = phase;
    const { violation } = search;
    return {
      verdict: violation !== undefined ? "violated" : search.ended ? "holds" : "unfinished",
      states: search.states.size,
      left: search.states.left,
      steps: search.steps,
      depth: search.states.depth,
      locals: full.peers.map((peer, i) =>
        [peer.locals.length, minimal[i]!.automaton.locals.length] as const
      ),
      messages: full.messages.size,
      seen: [...search.seen].sort(),
      ...(violation && {
        violation: {
          invariant: violation.invariant,
          message: violation.message,
          story: buildCounterexample(this.#protocol, full, minimal, search, violation),
        },
      }),
    };
  }
}

// The invariants that a simulation checks after every event.

import { InvariantError } from "../errors.ts";
import { errorMessage } from "../../actors/util/is_error.ts";

/** Runs after every event. Returns `undefined` to pass. To fail, returns the reason or throws. */
export type Invariant = () => string | undefined;

/** The invariants of one simulation, and the first violation. */
export class Invariants {
  readonly #invariants = new Set<Invariant>();
  #violation: InvariantError | undefined;

  get size(): number {
    return this.#invariants.size;
  }

  get violation(): InvariantError | undefined {
    return this.#violation;
  }

  /** Adds `invariant` until the result is disposed. */
  add(invariant: Invariant): Disposable {
    this.#invariants.add(invariant);
    return { [Symbol.dispose]: () => void this.#invariants.delete(invariant) };
  }

  /** If an invariant fails, removes all invariants and returns the error. */
  check(event: { describe(): string }, now: number): InvariantError | undefined {
    for (const invariant of this.#invariants) {
      let reason: string | undefined;
      let cause: unknown;
      try {
        reason = invariant();
      } catch (thrown) {
        cause = thrown;
        reason = errorMessage(thrown);
      }
      if (reason === undefined) continue;
      this.#invariants.clear();
      this.#violation = new InvariantError(reason, now, event.describe(), cause);
      return this.#violation;
    }
    return undefined;
  }

  reset(): void {
    this.#invariants.clear();
    this.#violation = undefined;
  }
}

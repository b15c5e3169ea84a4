// Remembers the keys whose alarm, sent message or jobs a repair has interrupted.
//
// Interrupted work runs again. If the work itself causes the repair through another actor, it would
// repeat forever, so only its first interruption is free.

/** The oldest keys are forgotten first, such as keys that the repair has deleted. */
const MAX_KEYS = 10_000;

export class RepairLoops {
  /** For each key, the methods that a repair has interrupted since their last success. */
  readonly #methods = new Map<string, Set<string>>();

  has(key: string): boolean {
    return this.#methods.has(key);
  }

  /** Records an interruption, and returns whether it follows another one. */
  add(key: string, method: string): boolean {
    const methods = this.#methods.get(key) ?? new Set();
    const isRepeated = methods.has(method);
    this.#methods.set(key, methods.add(method));
    const [oldest] = this.#methods.keys();
    if (this.#methods.size > MAX_KEYS) this.#methods.delete(oldest as string);
    return isRepeated;
  }

  forget(key: string, method: string): void {
    const methods = this.#methods.get(key);
    if (methods?.delete(method) && methods.size === 0) this.#methods.delete(key);
  }
}

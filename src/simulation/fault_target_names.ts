// Notices the faults of a test that target a misspelled name.

import { describeChoices, warnOnce } from "../actors/validate.ts";

/**
 * Records the names that faults have targeted, and warns at shutdown about each name that never
 * existed. Names cannot be checked earlier, because the target may start later.
 */
export class FaultTargetNames {
  /** Maps each target name to the call that used it, such as `world.link`. */
  readonly #targetNames = new Map<string, string>();
  readonly #known: () => Iterable<string>;

  /** @param known returns the names of all threads and actors that have ever existed */
  constructor(known: () => Iterable<string>) {
    this.#known = known;
  }

  add(name: string, call: string): void {
    if (name !== "*") this.#targetNames.set(name, call);
  }

  /** The recorded target names that no actor or thread has had so far. */
  get unknown(): FaultTarget[] {
    if (this.#targetNames.size === 0) return [];
    const known = new Set(this.#known());
    return [...this.#targetNames].flatMap(([name, call]) => known.has(name) ? [] : { name, call });
  }

  /** Warns about each unknown target name. */
  check(): void {
    for (const target of this.unknown) warnOnce(describeUnknownTarget(target, this.#known()));
    this.#targetNames.clear();
  }
}

/** A name that a fault has targeted, and the call that used it, such as `world.link`. */
export interface FaultTarget {
  readonly name: string;
  readonly call: string;
}

export function describeUnknownTarget(
  { name, call }: FaultTarget,
  known: Iterable<string>,
): string {
  const choices = describeChoices([...new Set(known)].sort(), name);
  return `${call}: no actor or thread named "${name}" ever existed; expected ${choices}`;
}

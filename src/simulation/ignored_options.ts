// Warns about the options that a simulation accepts but does not apply.

import { warnOnce } from "../actors/validate.ts";

/** Warns once per process about each of `options` that is set and not `false`. */
export function warnIgnoredOptions(options: Readonly<Record<string, unknown>>): void {
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || value === false) continue;
    warnOnce(
      `This simulation ignores the option "${name}". ` +
        "See docs/reference/simulation.md#differences-from-real-threads.",
    );
  }
}

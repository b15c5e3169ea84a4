// Adapts V8's compiler and garbage collector to a process that only simulates.

import process from "node:process";

/**
 * A run's objects live long enough to look permanent. If V8 allocated them in the old generation,
 * they would keep the whole finished run in memory.
 */
const COLLECTOR_FLAGS = ["--no-allocation-site-pretenuring"];

/**
 * A run spreads its time over hundreds of functions, which each thread compiles again. Node 20 has
 * only a slow optimising compiler, so let it compile and inline fewer functions.
 */
const COMPILER_FLAGS = ["--interrupt-budget=200000", "--max-inlined-bytecode-size-cumulative=460"];

/**
 * The flags for each major version of Node on which they were measured. V8 prints an error for an
 * unknown flag. Each flag changes only a heuristic, so it can be set after V8 has started.
 */
const FLAGS_BY_VERSION: Readonly<Record<number, readonly string[]>> = {
  20: [...COLLECTOR_FLAGS, ...COMPILER_FLAGS],
  22: COLLECTOR_FLAGS,
  24: COLLECTOR_FLAGS,
};

/** Affects every thread of the process. Does nothing on other runtimes and versions. */
export function tuneForSimulation(): void {
  const { versions } = process;
  const flags = FLAGS_BY_VERSION[Number.parseInt(versions.node)];
  if (flags === undefined || "deno" in versions || "bun" in versions) return;
  process.getBuiltinModule("node:v8").setFlagsFromString(flags.join(" "));
}

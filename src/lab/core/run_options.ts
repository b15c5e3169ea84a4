// The options of one run, and the errors that keep it from starting.

import { type ActorDefinition, InvalidOptionError, TroupeError } from "../../actors/mod.ts";
import type { PeerArgs, PeerProtocol } from "../../p2p/peer/mod.ts";
import type { Mode, TraceLine } from "./results/run_result.ts";

/** Options for one run of a scenario. */
export interface RunOptions {
  /** The seed that determines all random choices. */
  readonly seed: string | number;
  /** Whether to run in simulation (`sim`) or on real threads (`live`). */
  readonly mode: Mode;
  /** Cancels the run when aborted. */
  readonly signal?: AbortSignal;
  /**
   * Called for every trace line. If you omit this callback, the run creates only the trace lines
   * that the checks need.
   */
  readonly onLine?: (line: TraceLine) => void;
  /** A replacement for the peer actor, such as a version with a deliberate bug. Simulation only. */
  readonly mutant?: ActorDefinition<PeerArgs, PeerProtocol>;
  /** Folder in which a live run stores its peers' logs and files. Default: a temporary folder. */
  readonly folder?: string;
}

/** @throws InvalidOptionError unless `mode` is a mode */
export function requireMode(mode: unknown): asserts mode is Mode {
  if (mode === "sim" || mode === "live") return;
  throw new InvalidOptionError("mode", mode, '"sim" or "live"');
}

/**
 * A scenario contains a fault that the chosen mode does not support, such as a clock fault in a
 * live run. Run the scenario in simulation, or remove the fault.
 */
export class RefusedFaultError extends TroupeError {
  /** The error code, `refused_fault`. */
  readonly code = "refused_fault";
  /** The unsupported faults. */
  readonly refusals: readonly {
    /** The fault's ID. */
    readonly id: string;
    /** The kind of fault, such as `clock`. */
    readonly verb: string;
    /** The reason why the fault is not supported. */
    readonly why: string;
  }[];

  /** Creates the error for the faults that cannot run in `mode`. */
  constructor(mode: string, refusals: RefusedFaultError["refusals"]) {
    const list = refusals.map(({ id, verb, why }) => `${id} (${verb}): ${why}`).join("; ");
    super(`--${mode} cannot run this scenario: ${list}`);
    this.refusals = refusals;
  }
}

/**
 * A file does not contain a scenario, or the current runtime cannot load the file. Export the
 * result of `scenario()` as the default export, and do not use `--no-strip-types` with TypeScript.
 */
export class NoScenarioError extends TroupeError {
  /** The error code, `usage`. */
  readonly code = "usage";
  /** A suggested fix, if one is known. */
  readonly hint: string | undefined;

  /** Creates the error, with an optional `hint` on how to fix it. */
  constructor(
    message: string,
    options: ErrorOptions & { readonly hint?: string | undefined } = {},
  ) {
    super(message, options);
    this.hint = options.hint;
  }
}

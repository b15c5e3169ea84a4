// Injects and undoes the faults of a scenario program.

import { InvalidOptionError } from "../../actors/mod.ts";
import { FaultError } from "../core/faults/resolve_fault.ts";
import { nextOnGrid } from "../core/randomness.ts";
import type { Experiment } from "../core/experiment.ts";
import { readSpan } from "../core/schedule/quantities.ts";
import type { PlannedFault } from "../core/schedule/schedule.ts";
import type { FaultName, FaultOptions } from "./arguments.ts";
import type { ProgramReader } from "./reader.ts";
import type { UnawaitedCalls } from "./unawaited_calls.ts";

/** A handle to an injected fault. Disposing of the handle undoes the fault. */
export interface FaultHandle extends AsyncDisposable {
  /** The fault's ID within the run, such as `f1`. */
  readonly id: string;
  /** IDs of the peers that the fault affected. */
  readonly peers: readonly string[];
  /** Undoes the fault. Does nothing if the fault has already ended. */
  undo(): Promise<void>;
}

/** The faults of one run of a scenario program. */
export class ProgramFaults {
  readonly #experiment: Experiment;
  readonly #reader: ProgramReader;
  readonly #calls: UnawaitedCalls;
  readonly #ids = new Set<string>();

  constructor(experiment: Experiment, reader: ProgramReader, calls: UnawaitedCalls) {
    this.#experiment = experiment;
    this.#reader = reader;
    this.#calls = calls;
  }

  /**
   * Injects a fault, and returns the fault's handle once the fault is applied. The injection is
   * delayed until the next multiple of 1/1024 ms. Floating-point numbers represent such times
   * without rounding, so a replay can inject the fault at exactly the same time.
   */
  async inject(verb: FaultName, options: FaultOptions): Promise<FaultHandle> {
    const experiment = this.#experiment;
    const at = nextOnGrid(experiment.now());
    const { id: chosenId, ...read } = this.#reader.readFault(verb, {
      ...options,
      ...(options.for !== undefined && { for: readSpan(options.for, "for") }),
    });
    const fault: PlannedFault = { id: this.#reserveId(chosenId), when: { at }, ...read };
    experiment.refuse([fault]);
    await experiment.until(at);
    if (fault.verb === "undo") return await this.#undo(fault);
    let hasCrashBegun = false;
    using _crashes = experiment.recorder.subscribe(({ kind }) => {
      hasCrashBegun ||= kind === "fault.crash";
    });
    const { id, peers, with: { hold, stay } } = experiment.faults.fire(fault, 1);
    // A plain crash returns before the peer exits, so that the program's next wait sees every event
    // that the crash causes, such as `peer.down`.
    const isPlainCrash = hasCrashBegun && fault.for === undefined && !hold && !stay;
    if (!isPlainCrash) await experiment.faults.done(id);
    const undo = (): Promise<void> =>
      this.#calls.track(() => experiment.faults.undo(id).then(() => {}));
    return { id, peers, undo, [Symbol.asyncDispose]: undo };
  }

  /** Ends the faults that an `undo` names. The returned handle has nothing to undo. */
  async #undo({ id, with: details }: PlannedFault): Promise<FaultHandle> {
    const { faults } = this.#experiment;
    const known = faults.fired.map((fired) => fired.id);
    for (const named of details?.["faults"] as readonly string[] | undefined ?? known) {
      if (!known.includes(named)) throw new FaultError(`undo: unknown fault id "${named}"`);
      await faults.undo(named);
    }
    const undo = (): Promise<void> => Promise.resolve();
    return { id, peers: [], undo, [Symbol.asyncDispose]: undo };
  }

  #reserveId(id: string = `f${this.#ids.size + 1}`): string {
    if (this.#ids.has(id)) throw new InvalidOptionError("id", id, "a unique fault ID");
    this.#ids.add(id);
    return id;
  }

  /** Undoes all network partitions and link faults. */
  async heal(): Promise<void> {
    const { faults } = this.#experiment;
    for (const { id, verb } of faults.fired) {
      if (verb === "partition" || verb === "link") await faults.undo(id);
    }
  }
}

// Injects the faults of a run, records them, and undoes them when they expire.

import type { Writable } from "./fired_faults.ts";
import type { SystemEvent } from "../../../actors/mod.ts";
import { toError } from "../../../actors/mod.ts";
import type { PlannedFault } from "../schedule/schedule.ts";
import { randomForFiring, roundToGrid } from "../randomness.ts";
import { addRandomRates } from "./random_rates.ts";
import { FaultError } from "./resolve_fault.ts";
import type { EndFault, FaultInjector, HeldDown } from "../subject.ts";
import { lastFaultAt } from "../results/run_result.ts";
import type { NoteDraft } from "../notes/run_notes.ts";
import { describeSkipped } from "../notes/target_notes.ts";
import type { Recorder } from "../recorder.ts";
import type { FiredFault } from "../results/run_result.ts";

/** Options of a {@linkcode FaultRunner}. Times are milliseconds since the start of the run. */
interface FaultRunnerOptions {
  /** Chooses targets and injects the faults. */
  readonly injector: FaultInjector;
  /** Records each fault in the event trace. */
  readonly recorder: Pick<Recorder, "record">;
  /** The seed for random targets and durations. */
  readonly seed: string;
  /**
   * Records by which fault each crashed peer is kept down: maps the peer's ID to its latest crash
   * fault. Only undoing that fault restarts the peer. If other code also crashes peers, pass that
   * code's map here so that both use the same map.
   */
  readonly by?: HeldDown["by"];
  /** Called for each way in which a fault differs from what was planned. */
  onNote(fault: FiredFault, note: NoteDraft): void;
  /** Returns the current time. */
  now(): number;
  /** Calls `fn` at `time`. Dispose of the result to cancel the call. */
  at(time: number, fn: () => void): Disposable;
}

/** The reason of every abort. The default reason, an error with a stack trace, is slow to create. */
const UNDONE = "the fault was undone";

/** A fault that is being injected or is still active. */
interface ActiveFault {
  readonly fired: Writable<FiredFault>;
  /**
   * A promise for the function that ends (undoes) the fault. Resolves once the fault is injected.
   * The value is undefined if nothing needs undoing.
   */
  readonly ending: Promise<EndFault | undefined>;
  readonly undoing: AbortController;
  /** The value of `ending`, once the fault is injected. */
  end?: EndFault | undefined;
  timer?: Disposable;
}

/** Injects the faults of a run, records them and undoes them. */
export class FaultRunner implements HeldDown {
  readonly #options: FaultRunnerOptions;
  readonly #fired: FiredFault[] = [];
  readonly #active = new Map<string, ActiveFault>();
  /** The injections and undo operations in progress. */
  readonly #pending = new Set<Promise<unknown>>();
  /**
   * Records by which fault each crashed peer is kept down: maps the peer's ID to its latest crash
   * fault.
   */
  readonly by: Map<string, object>;

  constructor(options: FaultRunnerOptions) {
    this.#options = options;
    this.by = options.by ?? new Map();
  }

  /** IDs of the peers that were crashed permanently. */
  get dead(): ReadonlySet<string> {
    const permanentCrashes = this.#fired.filter(({ verb, with: details, failed }) =>
      verb === "crash" && details["stay"] === true && failed === undefined
    );
    return new Set(permanentCrashes.flatMap(({ peers }) => peers));
  }

  /**
   * Time at which the last fault ended, in milliseconds since the start of the run. `Infinity`
   * while a fault is active.
   */
  get calmSince(): number {
    return this.#active.size > 0 ? Infinity : lastFaultAt(this.#fired);
  }

  /** The injected faults, in order. */
  get fired(): readonly FiredFault[] {
    return this.#fired;
  }

  /**
   * Injects `fault` for the `count`th time. An error is reported in the result's `failed` field.
   */
  fire(fault: PlannedFault, count: number, event?: SystemEvent): FiredFault {
    const { injector, seed, recorder } = this.#options;
    const id = count === 1 ? fault.id : `${fault.id}.${count}`;
    const at = roundToGrid(this.#options.now());
    const fired: Writable<FiredFault> = {
      id,
      planned: fault.id,
      at,
      ...(fault.moment && { moment: fault.moment }),
      verb: fault.verb as FiredFault["verb"],
      peers: [],
      with: {},
    };
    this.#fired.push(fired);
    const undoing = new AbortController();
    let ending: Promise<EndFault | undefined>;
    try {
      const random = randomForFiring(seed, fault.id, count);
      const found = injector.resolve(fault, event, random);
      const { notes = [], ...resolved } = addRandomRates(found, seed, id);
      Object.assign(fired, resolved);
      for (const note of notes) this.#options.onNote(fired, note);
      // The scenario itself states that a permanently crashed target is down.
      const missed = resolved.skipped?.filter((peer) => !this.dead.has(peer)) ?? [];
      if (missed.length > 0) this.#options.onNote(fired, describeSkipped(missed));
      recorder.record(at, "lab.fault", { ...fired });
      ending = injector.inject({ ...resolved, signal: undoing.signal }, this);
    } catch (error) {
      recorder.record(at, "lab.fault", { ...fired });
      ending = Promise.reject(error);
    }
    const lasting: ActiveFault = { fired, ending, undoing };
    this.#active.set(id, lasting);
    if (fired.for !== undefined) {
      lasting.timer = this.#options.at(at + fired.for, () => this.#track(this.#end(lasting)));
    }
    this.#track(ending.then(
      (end) => {
        // A fault that has no function to end it, such as a restart, is over as soon as it has been
        // injected.
        if (end === undefined) this.#active.delete(id);
        lasting.end = end;
        this.#closeSuperseded();
      },
      (error) => {
        this.#active.delete(id);
        lasting.timer?.[Symbol.dispose]();
        this.#recordFailure(fired, error);
      },
    ));
    return fired;
  }

  /** Follows the events of the system under test, because a restart or a crash can end a fault. */
  observe({ kind, data }: SystemEvent): void {
    const isRestart = kind === "fault.restart" || kind === "peer.up";
    if (isRestart) this.by.delete(String(data["peer"]));
    if (isRestart || kind === "fault.undone") this.#closeSuperseded();
  }

  #closeSuperseded(): void {
    for (const { fired, end, timer } of this.#active.values()) {
      if (!end?.isSuperseded?.()) continue;
      this.#active.delete(fired.id);
      timer?.[Symbol.dispose]();
      fired.superseded = true;
      this.#recordEnd(fired, roundToGrid(this.#options.now()));
    }
  }

  #recordEnd(fired: Writable<FiredFault>, time: number): void {
    fired.undoneAt = time;
    this.#options.recorder.record(time, "lab.undone", { id: fired.id });
  }

  /**
   * Resolves when the fault with this ID has been injected.
   *
   * @throws FaultError if the fault could not be injected.
   */
  async done(id: string): Promise<void> {
    await this.#active.get(id)?.ending.catch(() => {});
    const failed = this.#fired.find((fired) => fired.id === id)?.failed;
    if (failed !== undefined) throw new FaultError(failed);
  }

  /** Marks a fault as failed and records the error in the trace, once per fault. */
  #recordFailure(fired: Writable<FiredFault>, error: unknown): void {
    // If a fault is undone before its injection finishes, the same error arrives here twice.
    if (fired.failed !== undefined) return;
    fired.failed = toError(error).message;
    this.#options.recorder.record(this.#options.now(), "lab.failed", {
      id: fired.id,
      why: fired.failed,
    });
  }

  /** Makes `settled()` wait for `work`, and ignores its rejection. */
  #track(work: Promise<unknown>): void {
    const done: Promise<unknown> = work.catch(() => {}).then(() => this.#pending.delete(done));
    this.#pending.add(done);
  }

  /**
   * Undoes the fault with this ID, or every injection of the planned fault with this ID. The
   * first injection has the planned fault's ID, so the suffix `.1` names it alone. Returns the IDs
   * of the undone faults.
   */
  undo(id: string): Promise<string[]> {
    const isNamed = ({ fired }: ActiveFault): boolean =>
      [fired.id, fired.planned, `${fired.id}.1`].includes(id);
    return this.#endTogether([...this.#active.values()].filter(isNamed));
  }

  /** No fault waits for another, because a restart can depend on a disk or on the registry. */
  async #endTogether(faults: readonly ActiveFault[]): Promise<string[]> {
    const ended = await Promise.all(faults.map((fault) => this.#end(fault)));
    return faults.filter((_, i) => ended[i]).map(({ fired }) => fired.id);
  }

  /**
   * Waits for the injection first. Returns false if there was nothing to undo or the undo failed.
   */
  async #end(lasting: ActiveFault): Promise<boolean> {
    const { fired, ending, timer } = lasting;
    if (!this.#active.delete(fired.id)) return false;
    timer?.[Symbol.dispose]();
    // Record when the undo was requested, not when it completed. A replay requests the undo at the
    // recorded time, so it then matches this run.
    const now = roundToGrid(this.#options.now());
    lasting.undoing.abort(UNDONE);
    try {
      const end = await ending;
      if (end === undefined) return false;
      this.#recordEnd(fired, now);
      await end();
      return true;
    } catch (error) {
      this.#recordFailure(fired, error);
      return false;
    }
  }

  /**
   * Undoes all active faults, latest first, and waits for pending work. Returns the IDs of the
   * undone faults.
   */
  async undoAll(): Promise<string[]> {
    const ended = await this.#endTogether([...this.#active.values()].reverse());
    await this.settled();
    return ended;
  }

  /** Resolves when no fault is being injected or undone. */
  async settled(): Promise<void> {
    while (this.#pending.size > 0) await Promise.all(this.#pending);
  }
}

// Injects the scheduled faults of one world while its test runs.

import type { FaultTarget, SystemFaults } from "../../core/faults/api.ts";
import type { SharedResources } from "../shared_resources.ts";
import type { WorldMonitor } from "../loop/hooks.ts";
import { CallbackEvent, type ThreadLoop, type WorldEvent } from "../thread_loop.ts";
import { FaultTriggers, type Profile } from "./profile.ts";
import { describeScheduledFault, REAL_PEER, type ScheduledFault } from "./schedule.ts";
import { isError } from "../../../util/is_error.ts";

/**
 * The time that actors get for their timeouts, retries and restarts after all faults have ended.
 */
const RECOVERY_MS = 60_000;

/** A fault that has begun. */
export interface InjectedFault {
  /** The fault, with the duration that it had if it was ended early. */
  readonly fault: ScheduledFault;
  /** Virtual time in milliseconds. */
  readonly at: number;
}

/** Injects a list of planned faults (a schedule) into a running test. */
export class Nemesis implements WorldMonitor {
  readonly askGraceMs: number;
  readonly #resources: SharedResources;
  readonly #faults: SystemFaults;
  readonly #triggers: FaultTriggers;
  #injected: InjectedFault[] = [];
  /** The events that deliver the held results of real calls. */
  readonly #heldResults: WorldEvent[] = [];
  readonly #crashes: Promise<unknown>[] = [];
  readonly #disturbedErrors = new WeakSet<object>();
  #suspensions = 0;
  #phase: "active" | "stopped" | "recovered" = "active";

  constructor(
    resources: SharedResources,
    faults: SystemFaults,
    schedule: readonly ScheduledFault[],
  ) {
    this.#resources = resources;
    this.#faults = faults;
    this.#triggers = new FaultTriggers(resources, schedule);
    this.askGraceMs = schedule.length === 0
      ? 0
      : schedule.reduce((sum, fault) => sum + (fault.for ?? 0), RECOVERY_MS);
    resources.world.monitor = this;
  }

  get conditionGraceMs(): number {
    return this.#phase === "active" ? this.askGraceMs : 0;
  }

  get injected(): readonly InjectedFault[] {
    return this.#injected;
  }

  /**
   * Whether the actors may currently be affected by injected faults. True from the first fault
   * until `world.calm()` has let the actors recover.
   */
  get isDisturbed(): boolean {
    return this.#injected.length > 0 && this.#phase !== "recovered";
  }

  /** The events, actors and timers so far. Events are recorded only if the schedule is empty. */
  get profile(): Profile {
    return this.#triggers.profile(this.#faults.actors());
  }

  /**
   * Returns whether injected faults may have caused `error`. That is the case if a call that the
   * test awaited failed with `error` between the first fault and the actors' recovery.
   */
  mayHaveCaused(error: unknown): boolean {
    return this.#disturbedErrors.has(error as object);
  }

  /** Prevents new faults from beginning until `work` settles. */
  suspendDuring<T>(work: Promise<T>): Promise<T> {
    this.#suspensions++;
    return work.finally(() => this.#suspensions--);
  }

  /**
   * Stops injecting faults, and releases held results. The caller must undo the other faults.
   * Resolves when the crashes that have begun have taken effect.
   */
  async stop(): Promise<void> {
    const { world } = this.#resources;
    if (this.#phase !== "active") return;
    this.#phase = "stopped";
    for (const result of this.#heldResults) world.at(world.now, result);
    this.#injected = this.#injected.map(({ fault, at }) => {
      const lasted = Math.ceil(world.now - at);
      return { at, fault: lasted < (fault.for ?? 0) ? { ...fault, for: lasted } : fault };
    });
    await Promise.all(this.#crashes);
  }

  /** Records that the actors have recovered, so that faults no longer explain any error. */
  markRecovered(): void {
    this.#phase = "recovered";
  }

  /** Counts `event`, and injects the faults that are scheduled to begin before it. */
  beforeEvent(event: WorldEvent): void {
    if (this.#phase !== "active" || this.#suspensions > 0) return;
    for (const fault of this.#triggers.reach(event)) {
      const hasBegun = fault.peer === REAL_PEER ? this.#hold(fault, event) : this.#inject(fault);
      if (hasBegun) this.#injected.push({ fault, at: this.#resources.world.now });
    }
  }

  timerSet(thread: ThreadLoop, ms: number): void {
    if (this.#phase === "active") this.#triggers.timerSet(thread, ms);
  }

  /** Remembers `error` as possibly caused by a fault, for {@linkcode mayHaveCaused}. */
  waitFailed(error: unknown, waitedMs: number): void {
    // Attribute the error to the faults only if the call waited less than `askGraceMs`, the total
    // duration of all faults plus a recovery time. A longer wait indicates a real hang.
    if (this.isDisturbed && waitedMs < this.askGraceMs && isError(error)) {
      this.#disturbedErrors.add(error);
    }
  }

  /** Postpones `event`, which delivers the result of a real call, for the duration of `fault`. */
  #hold(fault: ScheduledFault, event: WorldEvent): boolean {
    const { world, recorder } = this.#resources;
    const late = new CallbackEvent(event.loop, "held result", () => {
      late.cancelled = true;
      event.run();
    });
    event.cancelled = true;
    this.#heldResults.push(late);
    world.at(world.now + fault.for!, late);
    recorder?.recordAction(describeScheduledFault(fault), true);
    return true;
  }

  /** Begins a scheduled fault if its target is running, and returns whether it did. */
  #inject(fault: ScheduledFault): boolean {
    const actors = this.#faults.actors();
    const target = actors.find(({ name, up }) => up && name === fault.who);
    if (target === undefined) return false;
    return fault.do === "crash" ? this.#crash(fault, target) : this.#disturb(fault, target, actors);
  }

  /** Begins to crash `target` if it is supervised, and returns whether it did. */
  #crash({ who, for: ms, unsynced = "chance" }: ScheduledFault, target: FaultTarget): boolean {
    if (!target.supervised) return false;
    const withdraw = this.#resources.recorder?.expectRandomFault("crash", who);
    const crash = this.#faults.crash(who, { unsynced, ...(ms !== undefined && { for: ms }) });
    // Injecting the crash fails if the actor or its supervisor exits first, or if the test ends.
    // Ignore that error. Call `withdraw`, so that the trace recorder does not label a later crash
    // as this random fault.
    this.#crashes.push(crash.catch(() => withdraw?.()));
    return true;
  }

  /** Begins a pause or a network fault on `target`, and returns whether that was possible. */
  #disturb(fault: ScheduledFault, target: FaultTarget, actors: readonly FaultTarget[]): boolean {
    const { who, peer, for: ms = 0 } = fault;
    if (target.thread === undefined) return false;
    if (fault.do === "pause") {
      this.#resources.recorder?.expectRandomFault("pause", who);
      this.#faults.pause(who).after(ms);
      return true;
    }
    const peers = actors.filter(({ name, kind, thread }) =>
      thread !== undefined && thread !== target.thread &&
      (peer === undefined ? kind === "worker" : name === peer)
    ).map(({ name }) => name);
    if (peers.length === 0) return false;
    this.#resources.recorder?.expectRandomFault(
      fault.do === "partition" ? "partition" : "link",
      who,
    );
    const handle = fault.do === "partition"
      ? this.#faults.partition([[who], peers])
      : this.#faults.link([who], peers, fault.do === "loss" ? { loss: 1 } : { held: true });
    handle.after(ms);
    return true;
  }
}

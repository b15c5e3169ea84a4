// Injects the scheduled faults of one world while its test runs.

import type { HostedFaults } from "../../actors/runtime/core/faults/system_faults.ts";
import type { SharedResources } from "../shared_resources.ts";
import { CallbackEvent, type ThreadLoop, type WorldEvent } from "../thread_loop.ts";
import { CrashBudget } from "./crash_budget.ts";
import { type Injection, MomentWatcher } from "./moment_watcher.ts";
import type { ReachedMoment, RunFaults } from "./profile.ts";
import {
  describeScheduledFault,
  EVERY_ACTOR,
  REAL_PEER,
  type ScheduledFault,
  toClockFault,
  toLinkRule,
} from "./schedule.ts";
import type { Victim } from "./targets.ts";
import { isError } from "../../actors/util/is_error.ts";

/** The time that actors get for timeouts, retries and restarts after all faults have ended. */
const RECOVERY_MS = 60_000;

/** A fault that has begun. */
export interface InjectedFault {
  /** The fault, with the duration that it had if it was ended early. */
  readonly fault: ScheduledFault;
  /** Virtual time in milliseconds. */
  readonly at: number;
}

/** Injects a list of planned faults (a schedule) into a running test. */
export class Nemesis extends MomentWatcher {
  /** Whether a scheduled crash was left out because of the root's restart limit. */
  hasSparedRoot = false;
  #askGraceMs: number;
  readonly #resources: SharedResources;
  readonly #faults: HostedFaults;
  readonly #seed: string;
  /** Set if the run has dense faults. A schedule's crashes all begin, so that it replays exactly. */
  readonly #budget: CrashBudget | undefined;
  /** Set if the run has a random schedule, whose crashes must not make the root give up. */
  readonly #rootBudget: CrashBudget | undefined;
  readonly #begun: ScheduledFault[] = [];
  #injected: InjectedFault[] = [];
  /** The events that deliver the held results of real calls. */
  readonly #heldResults: WorldEvent[] = [];
  readonly #crashes: Promise<unknown>[] = [];
  readonly #disturbedErrors = new WeakSet<object>();
  #suspensions = 0;
  #phase: "active" | "stopped" | "recovered" = "active";

  constructor(
    resources: SharedResources,
    faults: HostedFaults,
    { schedule, series, sparesRoot }: RunFaults,
    seed: string,
  ) {
    super(resources, faults, { schedule, series });
    this.#resources = resources;
    this.#faults = faults;
    this.#seed = seed;
    this.#budget = series && new CrashBudget(resources);
    this.#rootBudget = sparesRoot ? new CrashBudget(resources) : undefined;
    this.#askGraceMs = schedule.length === 0 && series === undefined
      ? 0
      : schedule.reduce((sum, fault) => sum + (fault.for ?? 0), RECOVERY_MS);
    if (resources.recorder !== undefined) resources.recorder.showsUnnamed = true;
  }

  protected get isInjecting(): boolean {
    return this.#phase === "active" && this.#suspensions === 0;
  }

  get askGraceMs(): number {
    return this.#askGraceMs;
  }

  /** The faults that have begun, as a schedule that repeats them. */
  get begun(): readonly ScheduledFault[] {
    return this.#begun;
  }

  get conditionGraceMs(): number {
    return this.#phase === "active" ? this.askGraceMs : 0;
  }

  get injected(): readonly InjectedFault[] {
    return this.#injected;
  }

  /** True from the first fault until `world.calm()` has let the actors recover. */
  get isDisturbed(): boolean {
    return this.#injected.length > 0 && this.#phase !== "recovered";
  }

  /** Whether the test has called `world.calm()`. */
  get isCalmed(): boolean {
    return this.#phase !== "active";
  }

  /** True if a call of the test failed with `error` between the first fault and the recovery. */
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

  protected select({ due }: ReachedMoment, event?: WorldEvent): Injection[] {
    return due.map((fault) => () => {
      if (fault.peer === REAL_PEER && event !== undefined) return void this.#hold(fault, event);
      const victim = this.#inject(fault);
      return fault.do === "crash" && fault.for === undefined ? victim?.actor?.cell.id : undefined;
    });
  }

  override timerSet(thread: ThreadLoop, ms: number): void {
    if (this.#phase === "active") super.timerSet(thread, ms);
  }

  waitFailed(error: unknown, waitedMs: number): void {
    // Attribute the error to the faults only if the call waited less than `askGraceMs`, the total
    // duration of all faults plus a recovery time. A longer wait indicates a real hang.
    if (this.isDisturbed && waitedMs < this.askGraceMs && isError(error)) {
      this.#disturbedErrors.add(error);
    }
  }

  /** Postpones `event`, which delivers the result of a real call, for the duration of `fault`. */
  #hold(fault: ScheduledFault, event: WorldEvent): void {
    const { world, recorder } = this.#resources;
    const late = new CallbackEvent(event.loop, "held result", () => {
      late.cancelled = true;
      event.run();
    });
    event.cancelled = true;
    this.#heldResults.push(late);
    world.at(world.now + fault.for!, late);
    recorder?.recordAction(describeScheduledFault(fault), true);
    this.#noteBegun(fault, fault.who);
  }

  #noteBegun(fault: ScheduledFault, who: string): void {
    this.#begun.push(fault);
    this.#injected.push({ fault: { ...fault, who }, at: this.#resources.world.now });
    // The durations of dense faults are not known in advance.
    if (this.#budget !== undefined) this.#askGraceMs += fault.for ?? 0;
  }

  #disturbAllLinks(fault: ScheduledFault): undefined {
    const actors = this.targets.findPeers(undefined).filter(({ thread }) => thread !== undefined);
    if (new Set(actors.map(({ thread }) => thread)).size < 2) return;
    const receivers = this.targets.findPeers(fault.peer).filter(({ thread }) => thread);
    if (receivers.length === 0) return;
    this.#resources.recorder?.expectRandomFault("link", actors[0]!.name);
    this.#faults.link(actors.map(addressOf), receivers.map(addressOf), toLinkRule(fault)).after(
      fault.for ?? 0,
    );
    this.#noteBegun(fault, fault.who);
  }

  /** Begins a scheduled fault if its target is running, and returns the actor that it struck. */
  #inject(fault: ScheduledFault): Victim | undefined {
    if (fault.who === EVERY_ACTOR) return this.#disturbAllLinks(fault);
    const target = this.targets.choose(fault, this.#seed);
    if (target === undefined) return undefined;
    const hasBegun = fault.do === "crash"
      ? this.#crash(fault, target)
      : this.#disturb(fault, target);
    if (!hasBegun) return undefined;
    this.#noteBegun(fault, target.name);
    return target;
  }

  /** Begins to crash `target` if it is supervised, and returns whether it did. */
  #crash({ for: ms, unsynced = "chance" }: ScheduledFault, target: Victim): boolean {
    if (!target.supervised && target.actor?.cell.key === undefined) return false;
    if (this.#budget?.take(target) === false) return false;
    if (this.#rootBudget?.isChildOfRoot(target) && !this.#rootBudget.take(target)) {
      this.hasSparedRoot = true;
      return false;
    }
    const withdraw = this.#resources.recorder?.expectRandomFault("crash", target.name);
    // Only a supervisor can postpone the restart, and the parent of a key may be another actor.
    const hold = ms !== undefined && target.supervised && { for: ms };
    const crash = this.#faults.crash(addressOf(target), { unsynced, ...hold });
    // The crash fails if the actor or its supervisor exits first, or if the test ends. The recorder
    // must then not label a later crash as this random fault.
    this.#crashes.push(crash.catch(() => withdraw?.()));
    return true;
  }

  /** Begins any fault but a crash on `target`, and returns whether that was possible. */
  #disturb(fault: ScheduledFault, target: Victim): boolean {
    const { peer, for: ms = 0 } = fault;
    const who = addressOf(target);
    if (target.thread === undefined) return false;
    if (fault.do === "pause") {
      this.#resources.recorder?.expectRandomFault("pause", target.name);
      this.#faults.pause(who).after(ms);
      return true;
    }
    if (fault.do === "clock") {
      this.#resources.recorder?.expectRandomFault("clock", target.name);
      this.#faults.clock(who, toClockFault(fault)).after(ms);
      return true;
    }
    const allies = (fault.alongside ?? []).flatMap((name) => this.targets.findPeers(name))
      .filter(({ thread }) => thread !== undefined);
    const side = new Set([target, ...allies].map(({ thread }) => thread));
    const peers = this.targets.findPeers(peer)
      .filter(({ thread }) => thread !== undefined && !side.has(thread));
    if (peers.length === 0) return false;
    const others = peers.map(addressOf);
    this.#resources.recorder?.expectRandomFault(
      fault.do === "partition" ? "partition" : "link",
      target.name,
    );
    const handle = fault.do === "partition"
      ? this.#faults.partition([[who, ...allies.map(addressOf)], others])
      : this.#faults.link([who], others, toLinkRule(fault));
    handle.after(ms);
    if (fault.both && fault.do !== "partition") {
      this.#resources.recorder?.expectRandomFault("link", peers[0]!.name);
      this.#faults.link(others, [who], toLinkRule(fault)).after(ms);
    }
    return true;
  }
}

/** Prefers the ID, because keys on different simulated replicas can have the same name. */
function addressOf({ actor, name }: Victim): string {
  return actor?.cell.id ?? name;
}

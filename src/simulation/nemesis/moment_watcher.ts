// Begins faults at the events and steps of a world, for `everySeed` and for scenarios.

import type { ActorCell } from "../../actors/cell/actor_cell.ts";
import { KILLED } from "../../actors/exit_reason.ts";
import type { ActorId } from "../../actors/ids.ts";
import type { FaultTarget } from "../../actors/runtime/core/faults/api.ts";
import type { HostedFaults } from "../../actors/runtime/core/faults/system_faults.ts";
import { ASYNC_CONTEXTS } from "../../actors/runtime/core/platform.ts";
import type { WorldMonitor } from "../loop/hooks.ts";
import type { SharedResources } from "../shared_resources.ts";
import type { ThreadLoop, WorldEvent } from "../thread_loop.ts";
import { FaultTriggers, type Profile, type ReachedMoment, type RunFaults } from "./profile.ts";
import { Targets } from "./targets.ts";

/** Begins a fault. If that is a crash without a duration, returns the actor that it strikes. */
export type Injection = () => ActorId | undefined;

/** Follows the moments of a world, and performs the injections that a subclass selects. */
export abstract class MomentWatcher implements WorldMonitor {
  readonly targets: Targets;
  readonly #triggers: FaultTriggers;

  constructor(resources: SharedResources, faults: HostedFaults, runFaults: RunFaults) {
    this.targets = new Targets(resources, faults);
    this.#triggers = new FaultTriggers(resources, runFaults, this.targets);
    resources.world.monitor = this;
  }

  /** Moments count only while this is true. */
  protected abstract get isInjecting(): boolean;

  /** Returns what happens just before a moment. `event` is absent at a step of an actor. */
  protected abstract select(reached: ReachedMoment, event?: WorldEvent): readonly Injection[];

  /** The events, actors and timers so far. Events are recorded only in a run without faults. */
  get profile(): Profile {
    return this.#triggers.profile(this.targets.list());
  }

  /** Like `profile`, but the members of groups that are among `named` are also targets themselves. */
  profileWith(named: readonly FaultTarget[]): Profile {
    const groups = this.targets.list().filter(({ name }) => name.endsWith("/*"));
    return this.#triggers.profile([...named, ...groups]);
  }

  /** Counts `event`, and injects the faults that begin before it. */
  beforeEvent(event: WorldEvent): void {
    if (!this.isInjecting) return;
    if (event.loop !== undefined) this.targets.markThreadActive(event.loop);
    const reached = this.#triggers.reach(event);
    if (reached === undefined) return;
    for (const inject of this.select(reached, event)) inject();
  }

  /** Injects the faults that begin while messages wait in the mailbox of `cell`. */
  beforeRun(cell: ActorCell, loop: ThreadLoop): void {
    const actor = this.targets.markActive(cell, loop);
    if (actor === undefined || !this.isInjecting) return;
    const reached = this.#triggers.reachStep(actor, "next message");
    if (reached === undefined) return;
    for (const inject of this.select(reached)) this.#injectAtStep(inject, loop);
  }

  /** Injects the faults that begin once `method` has returned or reached its first `await`. */
  workStarted(cell: ActorCell, loop: ThreadLoop, method: string): void {
    const actor = this.targets.markActive(cell, loop);
    if (actor === undefined || cell.state === "starting" || !loop.alive) return;
    this.targets.markHandling(actor);
    const reached = this.isInjecting && this.#triggers.reachStep(actor, `${method} yields`);
    if (!reached) return;
    for (const inject of this.select(reached)) {
      void Promise.resolve().then(() => this.#injectAtStep(inject, loop));
    }
  }

  #injectAtStep(inject: Injection, loop: ThreadLoop): void {
    if (!this.isInjecting) return;
    // The fault must not inherit the async context of the running actor.
    ASYNC_CONTEXTS.empty().runInAsyncScope(() => {
      const crashed = inject();
      const cell = crashed && loop.alive ? loop.actors?.cell(crashed) : undefined;
      // The main thread's kill request would reach a shared thread only after this step.
      if (cell !== undefined) loop.within?.(() => cell.kill(KILLED));
    });
  }

  timerSet(thread: ThreadLoop, ms: number): void {
    this.#triggers.timerSet(thread, ms);
  }

  /** Counts a point in time as a moment, for a system whose actors have no events of their own. */
  reachTick(): void {
    for (const inject of this.select(this.#triggers.reachTick())) inject();
  }
}

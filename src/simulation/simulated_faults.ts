// Carries out faults on simulated threads, links and disks.

import type { AnyRef } from "../actors/mod.ts";
import { type LinkRule, SOUND } from "../actors/runtime/core/faults/fault_rules.ts";
import type { FaultEffects, SystemFaultBackend } from "../actors/runtime/core/faults/effects.ts";
import type { WorldControls } from "./api.ts";
import type { SharedResources } from "./shared_resources.ts";

/** The rate of a stopped clock. A rate of 0 is not allowed. */
const STOPPED_CLOCK_RATE = 1e-9;

/** A reason why a thread is blocked. */
type Hold = "pause" | "hang";

/** Applies faults through the controls of a simulated world. */
export class SimulatedFaults implements FaultEffects {
  readonly #world: WorldControls;
  readonly #threadNameOf: (thread: string) => string;
  readonly #holds = new Map<string, Set<Hold>>();
  /** The current offset of each wall clock, in milliseconds. */
  readonly #skews = new Map<string, number>();
  /** The rate of each clock while its thread is awake. */
  readonly #rates = new Map<string, number>();
  /** The time at which each sleeping thread fell asleep. */
  readonly #asleep = new Map<string, number>();

  /** @param threadNameOf converts a fault's name for a thread into the simulation's name */
  constructor(world: WorldControls, threadNameOf: (thread: string) => string = (thread) => thread) {
    this.#world = world;
    this.#threadNameOf = threadNameOf;
  }

  /** Always returns `undefined`, because the simulation supports every kind of fault. */
  refusal(): undefined {
    return undefined;
  }

  link(from: string, to: string, rule: LinkRule): void {
    this.#world.link(this.#threadNameOf(from), this.#threadNameOf(to), rule);
  }

  readonly set: FaultEffects["set"] = {
    pause: (thread, sum) => {
      this.#sleep(thread, sum?.asleep === true);
      if (sum === undefined) this.release(thread, "pause");
      else this.hold(thread, "pause");
    },
    slow: (thread, sum) => {
      if (this.#isAlive(thread)) this.#world.slow(this.#threadNameOf(thread), sum?.ms ?? 0);
    },
    disk: (thread, sum = SOUND) => this.#world.disk(this.#threadNameOf(thread)).disturb(sum),
    clock: (thread, { rate, skew } = { rate: 1, skew: 0 }, { jump } = {}) => {
      if (!this.#isAlive(thread)) return;
      const threadName = this.#threadNameOf(thread);
      const before = this.#skews.get(thread) ?? 0;
      this.#skews.set(thread, skew);
      this.#rates.set(thread, rate);
      this.#world.clock(threadName, { rate: this.#rateOf(thread), wall: skew - before });
      if (jump !== undefined) this.#world.clock(threadName, { ahead: jump });
    },
  };

  /** Stops or restarts the monotonic clock. On waking, the wall clock jumps by the time slept. */
  #sleep(thread: string, asleep: boolean): void {
    const since = this.#asleep.get(thread);
    if (asleep === (since !== undefined) || !this.#isAlive(thread)) return;
    const { now } = this.#world;
    if (asleep) this.#asleep.set(thread, now);
    else this.#asleep.delete(thread);
    const change = { rate: this.#rateOf(thread), wall: now - (since ?? now) };
    this.#world.clock(this.#threadNameOf(thread), change);
  }

  #rateOf(thread: string): number {
    return this.#asleep.has(thread) ? STOPPED_CLOCK_RATE : this.#rates.get(thread) ?? 1;
  }

  /** A thread can exit before the code that tracks ongoing faults is notified. */
  #isAlive(thread: string): boolean {
    return this.#world.places().includes(this.#threadNameOf(thread));
  }

  /** Blocks a thread until {@linkcode release} has been called for every reason. */
  hold(thread: string, reason: Hold): void {
    if (!this.#isAlive(thread)) return;
    this.#holds.set(thread, new Set(this.#holds.get(thread)).add(reason));
    this.#world.hang(this.#threadNameOf(thread));
  }

  /** Removes one reason for blocking a thread, and resumes the thread if no reason remains. */
  release(thread: string, reason: Hold): void {
    const holds = this.#holds.get(thread);
    holds?.delete(reason);
    if (!holds?.size && this.#isAlive(thread)) this.#world.resume(this.#threadNameOf(thread));
  }

  gone(thread: string): void {
    this.#holds.delete(thread);
    this.#skews.delete(thread);
    this.#rates.delete(thread);
    this.#asleep.delete(thread);
  }
}

export function createFaultBackend(
  resources: SharedResources,
  world: WorldControls,
): SystemFaultBackend {
  return {
    effects: new SimulatedFaults(world),
    diskPerActor: true,
    threadName: (node) => node === "main" ? undefined : resources.loop(node)?.threadName,
    crashThread(node, unsynced) {
      // Crash the thread by its ID and not by its name, because the old and the new thread can
      // share a name during a restart. `world.crash` accepts an ID only inside an actor ref, so
      // pass a minimal fake ref.
      if (resources.loop(node) !== undefined) world.crash({ node } as AnyRef, { unsynced });
    },
    wait: (description, work) => resources.world.wait(description, work),
  };
}

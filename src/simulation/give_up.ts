// Calls the `onGiveUp` function of a simulated system.

import type { SystemEvent } from "../actors/mod.ts";
import type { World } from "./world.ts";

/** A program may await only this callback, so virtual time advances while supervisors give up. */
export class GiveUpCallback {
  readonly #world: World;
  readonly #onGiveUp: () => void;
  /** Keeps time advancing for each supervisor that has given up and has not exited yet. */
  readonly #holds = new Map<SystemEvent["actor"], Disposable>();

  constructor(world: World, onGiveUp: () => void) {
    this.#world = world;
    this.#onGiveUp = onGiveUp;
  }

  observe({ kind, actor }: SystemEvent): void {
    if (kind === "supervisor.gave_up") this.#holds.set(actor, this.#world.hold("timer"));
    if (kind !== "actor.exited") return;
    this.#holds.get(actor)?.[Symbol.dispose]();
    this.#holds.delete(actor);
  }

  /** @param ended resolves when the system has shut down */
  callAfter(ended: Promise<void>): void {
    const hold = this.#world.hold("timer");
    void ended.finally(() => hold[Symbol.dispose]()).then(this.#onGiveUp);
  }
}

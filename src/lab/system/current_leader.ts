// Finds the actor that the fault target `leader` selects in a user's system.

import type { SystemEvent } from "../../actors/mod.ts";

/** Tracks which leader each running actor named in its latest `leader` event. */
export class CurrentLeader {
  readonly #follows = new Map<unknown, unknown>();

  /** @param event an event with the actor's name in `data.actor` */
  observe({ kind, data }: SystemEvent): void {
    if (kind === "leader") this.#follows.set(data["actor"], data["leader"]);
    if (kind === "actor.exited") this.#follows.delete(data["actor"]);
  }

  /** Of the actors that follow themselves, returns the name of the actor with the most followers. */
  find(): string | undefined {
    const followed = [...this.#follows.values()];
    const countFollowers = (name: string): number => followed.filter((one) => one === name).length;
    return [...this.#follows.keys()]
      .filter((name): name is string =>
        typeof name === "string" && this.#follows.get(name) === name
      )
      .sort((a, b) => countFollowers(b) - countFollowers(a))[0];
  }
}

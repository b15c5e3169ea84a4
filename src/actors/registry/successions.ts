// Remembers the latest owner of each name, so that calls to a successor follow the earlier calls.

import type { ActorId } from "../mod.ts";
import { isRouter, type NameRecord } from "./wire.ts";

/** The number of names from which those without a cached owner are forgotten. */
const MAX_NAMES = 4_096;

/** Returns a promise if calls that this node has sent to the actor `previous` may still come back. */
export type AwaitEarlierCalls = (previous: ActorId, isRouter: boolean) => Promise<void> | undefined;

interface Owner {
  readonly id: ActorId;
  readonly wasAwaited: boolean;
  /** Set while the calls to the predecessor are coming back. */
  ready: Promise<unknown> | undefined;
}

export class Successions {
  awaitEarlierCalls: AwaitEarlierCalls = () => undefined;
  readonly #cached: Pick<ReadonlySet<string>, "has" | "size">;
  readonly #owners = new Map<string, Owner>();

  /** @param cached the names whose owners the node has cached */
  constructor(cached: Pick<ReadonlySet<string>, "has" | "size">) {
    this.#cached = cached;
  }

  wasAwaited(name: string): boolean {
    return this.#owners.get(name)?.wasAwaited === true;
  }

  /** Records an owner that a lookup has found. Returns a promise if calls to it must wait. */
  admit(record: NameRecord): Promise<unknown> | undefined {
    const { name, id, wasAwaited } = record;
    const previous = this.#owners.get(name);
    if (previous?.id === id) return previous.ready;
    const owner: Owner = { id, wasAwaited: wasAwaited === true, ready: undefined };
    // The previous owner of any other name may be running, and may hang.
    const returned = previous && wasAwaited &&
      this.awaitEarlierCalls(previous.id, isRouter(record));
    if (returned || previous?.ready) {
      owner.ready = Promise.all([previous?.ready, returned]).then(() => owner.ready = undefined);
    }
    this.#owners.delete(name);
    this.#owners.set(name, owner);
    if (this.#owners.size > MAX_NAMES + 2 * this.#cached.size) this.#forgetOldest();
    return owner.ready;
  }

  #forgetOldest(): void {
    const older = [...this.#owners.keys()].slice(0, -MAX_NAMES / 2);
    for (const name of older) if (!this.#cached.has(name)) this.#owners.delete(name);
  }
}

// Detects a deadlock in which a method awaits `ctx.spawn()`, and the child's `init` asks the method's
// actor or one of its callers.

import type { ActorCell } from "../cell/actor_cell.ts";
import type { Request } from "../cell/request.ts";
import type { Clock } from "../clock.ts";
import { DeadlockError } from "../errors.ts";
import type { ActorId } from "../ids.ts";
import type { MessagesOut } from "./messages_out.ts";

/**
 * How long the cycle must last. It is no deadlock if the method does not await the spawn, or if
 * `init` does not await the ask, and both are common.
 */
const CONFIRM_MS = 500;

interface Start {
  readonly parent: ActorCell;
  readonly chain: readonly ActorId[];
  /** The start time of the parent's work that spawned the child. */
  readonly since: number;
}

/** The spawns in progress that an actor on this node may be awaiting. */
export class StartCycles {
  readonly #clock: Clock;
  readonly #out: MessagesOut;
  readonly #starts = new Map<ActorId | undefined, Start>();
  #count = 0;

  constructor(clock: Clock, out: MessagesOut) {
    this.#clock = clock;
    this.#out = out;
  }

  /** Returns the first link for the call chain of the child's `init`, if `parent` is blocked. */
  begin(parent: ActorCell | undefined): ActorId | undefined {
    const chain = parent?.kind === "worker" && parent.work.forward === undefined && parent.chain;
    if (!chain) return undefined;
    const link = `spawn ${++this.#count} of ${parent.id}` as ActorId;
    this.#starts.set(link, { parent, chain, since: parent.work.currentSince });
    return link;
  }

  end(link: ActorId | undefined): void {
    if (link !== undefined) this.#starts.delete(link);
  }

  /** Rejects `request` later if `target` turns out to be waiting for the start that sent it. */
  check(target: ActorCell, request: Request): void {
    if (this.#starts.size === 0) return;
    const [link, ...callers] = request.chain;
    const start = this.#starts.get(link);
    if (!start?.chain.includes(target.id)) return;
    this.#clock.setTimeout(() => {
      const { work } = start.parent;
      if (!this.#starts.has(link) || !work.isBlocked || work.currentSince !== start.since) return;
      if (!target.inbox.withdraw(request.origin, request.ask)) return;
      const error = new DeadlockError(target.label, request.method, [...start.chain, ...callers]);
      this.#out.reply(request, { error });
    }, CONFIRM_MS);
  }
}

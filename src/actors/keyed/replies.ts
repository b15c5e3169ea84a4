// Passes the outcomes of routed messages to their senders, and accounts for failed tells.

import type { ContextInternals } from "../cell/context_impl.ts";
import {
  ActorError,
  type ActorId,
  MailboxFullError,
  NoSuchMethodError,
  StashFullError,
} from "../mod.ts";
import { MaxActiveError } from "../supervision/errors.ts";
import type { Done } from "./keyed_actor.ts";
import { KEY_META } from "./keys.ts";

export class Replies {
  readonly #inside: ContextInternals;
  readonly #name: string;
  readonly #findActor: ((key: string) => ActorId | undefined) | undefined;
  /** The number of tells that became dead letters because the router stopped. */
  #undelivered = 0;

  /** @param inside the proxy that has deferred the requests */
  constructor(
    inside: ContextInternals,
    name: string,
    findActor?: (key: string) => ActorId | undefined,
  ) {
    this.#inside = inside;
    this.#name = name;
    this.#findActor = findActor;
  }

  /** Replies to an ask. Reports the failure of a tell in the same way as for any other actor. */
  readonly done: Done = (request, value, error) => {
    const { cell, node } = this.#inside;
    if (request.replyTo !== undefined || error === undefined || isOverload(error)) {
      return cell.work.answer(request, value, error);
    }
    const why = deadLetterReason(error);
    if (why !== undefined) {
      const to = this.#findActor?.(request.meta[KEY_META] as string) ?? cell.id;
      node.base.deadLetter(to, request.method, why);
      if (why === "noproc" && cell.isStopped) this.#undelivered++;
    }
    cell.work.answer(request, undefined);
  };

  reportUndelivered(): void {
    const { cell, node } = this.#inside;
    const data = { keyed: this.#name, count: this.#undelivered };
    if (data.count > 0) node.base.event("keys.undelivered", cell, data);
  }
}

function isOverload(error: unknown): boolean {
  return error instanceof MaxActiveError ||
    error instanceof StashFullError && error.delivered === "no";
}

/** Returns why a tell that failed with `error` is a dead letter, unless its method has run. */
function deadLetterReason(error: unknown): string | undefined {
  if (!(error instanceof ActorError) || error.delivered === "yes") return undefined;
  if (error instanceof MailboxFullError) return "full";
  return error instanceof NoSuchMethodError ? "no_method" : "noproc";
}

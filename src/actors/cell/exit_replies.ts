// Delays the replies that announce an actor's exit until the actor's names can be released.

import type { ActorCell } from "./actor_cell.ts";
import type { CellNode, Outcome } from "./cell_node.ts";
import { MAX_HELD_CREDITS } from "./credits.ts";
import type { ActorId } from "../ids.ts";
import { DEFAULT_ASK_TIMEOUT } from "../options.ts";
import type { Request } from "./request.ts";

/** The longest delay of a reply, as a fraction of the time until the caller's timeout. */
const MAX_DELAY_FRACTION = 0.9;

interface DelayedReply {
  readonly request: Request;
  readonly send: (releasedName?: string) => void;
  readonly timer: Disposable;
}

/**
 * Delays the replies that inform callers of an actor's exit.
 *
 * A caller often reacts by starting a replacement under the same name. Each reply therefore waits
 * until `onTerminate` has finished and the actor's names are released.
 *
 * A reply is sent early, while the names are still taken, in two cases: the exiting actor may be
 * waiting for the caller, or the caller is about to time out.
 */
export class ExitReplies {
  readonly #node: CellNode;
  readonly #cell: ActorCell;
  readonly #delayed = new Set<DelayedReply>();
  /** The tells that go to the next owner of their name. */
  readonly #tells: Request[] = [];

  constructor(node: CellNode, cell: ActorCell) {
    this.#node = node;
    this.#cell = cell;
  }

  /** Replies now, or after the actor's names are released. Does nothing for a tell. */
  reply(request: Request, outcome: Outcome): void {
    if (request.replyTo === undefined) return;
    const { out, names, host: { clock } } = this.#node;
    const cell = this.#cell;
    const send = out.replying(request, outcome);
    if (cell.state === "dead") return this.#sendAfterRelease(send);
    if (!names.holds(cell.id) || this.#mayBlockExit(request)) return send();
    // Limit how long the reply is delayed, even if the ask has no timeout. The exiting actor's
    // cleanup could itself be waiting for the caller. Without a limit, both would wait forever.
    const { deadline } = request;
    const left = deadline === Infinity ? DEFAULT_ASK_TIMEOUT : Math.max(0, deadline - clock.now());
    const timer = clock.setTimeout(() => this.#sendEarly(delayed), left * MAX_DELAY_FRACTION);
    const delayed: DelayedReply = { request, send, timer };
    this.#delayed.add(delayed);
  }

  /** Lets a tell by name go to the name's next owner, after the actor's names are released. */
  passOn(tell: Request): void {
    const { receivedTells } = this.#node.out;
    const cell = this.#cell;
    if (cell.state === "dead") this.passOnAll([tell]);
    else if (tell.isHeld && !cell.isStopped) {
      // A proxy whose target is gone can outlast the start of its successor.
      receivedTells.passOn(tell, cell);
    } else if (this.#tells.length < MAX_HELD_CREDITS) this.#tells.push(tell);
    else receivedTells.drop(tell, "overrun");
  }

  /** Like {@linkcode passOn}, for tells that were next to each other in a dead actor's mailbox. */
  passOnAll(tells: readonly Request[]): void {
    const { out: { receivedTells }, termination } = this.#node;
    termination.afterRelease(this.#cell, () => {
      for (const tell of tells) receivedTells.passOn(tell, this.#cell);
    });
  }

  /** Removes and returns the tells that arrived while the actor was stopping. */
  takeLateTells(): Request[] {
    return this.#tells.splice(0);
  }

  /**
   * Immediately sends the delayed replies that the actor `target` is waiting for. The exiting actor
   * calls this method before it waits for `target`. Otherwise, the two actors would wait for each
   * other.
   */
  unblock(target: ActorId): void {
    for (const delayed of this.#delayed) {
      if (isAwaitedBy(delayed.request, target)) this.#sendEarly(delayed);
    }
  }

  /** Called when the actor has died. Sends the replies in order once its names are released. */
  flush(): void {
    for (const { send, timer } of this.#delayed) {
      timer[Symbol.dispose]();
      this.#sendAfterRelease(send);
    }
    this.#delayed.clear();
  }

  /** Sends all delayed replies immediately. Called when the thread is about to crash. */
  sendNow(): void {
    for (const delayed of this.#delayed) this.#sendEarly(delayed);
  }

  #sendAfterRelease(send: DelayedReply["send"]): void {
    const { name, key } = this.#cell;
    const releasedName = key === undefined ? name : undefined;
    this.#node.termination.afterRelease(this.#cell, () => send(releasedName));
  }

  #sendEarly(delayed: DelayedReply): void {
    this.#delayed.delete(delayed);
    delayed.timer[Symbol.dispose]();
    delayed.send();
  }

  /** Whether the exiting actor may wait for a caller of `request`, so a delay could deadlock. */
  #mayBlockExit(request: Request): boolean {
    const { id, kind, children } = this.#cell;
    if (request.from === undefined) return false;
    // A supervisor never delays a reply. An exiting supervisor waits for all of its descendants,
    // and the caller could be one of them, which would cause a deadlock.
    if (kind === "supervisor" || isAwaitedBy(request, id)) return true;
    if ([request.from, ...request.chain].some((caller) => children?.has(caller))) return true;
    return this.#node.out.asks.targetsOf(id).some((target) => isAwaitedBy(request, target));
  }
}

/** Whether `actor` waits for the reply to `request`, directly or through other asks. */
function isAwaitedBy(request: Request, actor: ActorId): boolean {
  return request.from === actor || request.chain.includes(actor);
}

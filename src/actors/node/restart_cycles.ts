// A call waits for a restart, unless that restart waits for the call. This file detects the
// exception, and fails the call with `noproc`.

import type { ActorCell } from "../cell/actor_cell.ts";
import type { Request } from "../cell/request.ts";
import { timerHandle } from "../clock.ts";
import { DeadlockError, NoProcError } from "../errors.ts";
import { NOPROC } from "../exit_reason.ts";
import type { ActorId } from "../ids.ts";
import type { RestartWatch } from "../refs/make_ref.ts";
import { placeholderId } from "../refs/name_refs.ts";
import { markRelayed } from "../refs/relayed_errors.ts";
import type { MessagesOut } from "./messages_out.ts";
import type { NodeBase } from "./node_base.ts";
import type { WaitGraph } from "./wait_graph.ts";
import { blockedCallerOf, Waiters } from "./waiters.ts";

/** The delay before a call's first search. It doubles for each later search. */
const FIRST_SEARCH_MS = 100;
const MAX_SEARCH_INTERVAL_MS = 800;
/**
 * The searches for a call pause after this time, until a new ask is queued behind its caller.
 * Endless searches would keep a simulation from noticing that it has stalled.
 */
const SEARCH_PERIOD_MS = 60_000;

/** An ask that waits for the restart of the actor called `name`. */
interface WaitingCall {
  /** The actor whose mailbox waits for the ask. */
  readonly caller: ActorId;
  readonly name: string;
  readonly method: string;
  /** The new actor, if the ask is already queued in its mailbox while its `init` runs. */
  readonly target?: ActorCell;
  /** Returns false once the ask cannot block a restart any more. */
  isRelevant(): boolean;
  reject(error: NoProcError): void;
}

/** Watches the asks of actors that wait for a restart, and rejects those that block the restart. */
export class RestartCycles {
  readonly waiters: Waiters;
  readonly #base: NodeBase;
  readonly #out: MessagesOut;
  /** By blocked caller, the functions that move the next search for each of its asks forward. */
  readonly #hurries = new Map<ActorId, Set<() => void>>();
  /** The caller of the latest rejected ask. */
  #lastCycle: { readonly id: ActorId; readonly at: number } | undefined;

  constructor(base: NodeBase, out: MessagesOut) {
    this.waiters = new Waiters(base);
    this.#base = base;
    this.#out = out;
  }

  /** Returns the watch for an ask that `cell` makes now, unless no actor is known to wait for it. */
  createWatch(cell: ActorCell): RestartWatch | undefined {
    const caller = findBlockedActor(cell);
    if (caller === undefined) return undefined;
    const { work } = cell;
    const { isBlocked, workNumber } = work;
    // A method that has returned did not await the ask.
    const isRelevant = (): boolean => !isBlocked || work.workNumber === workNumber;
    return (name, method, reject) => this.#watch({ caller, name, method, isRelevant, reject });
  }

  /** Called for each ask, which may close a cycle by waiting for `target` or for its `init`. */
  onAsk(target: ActorCell, request: Request): void {
    if (this.#hurries.size > 0 && request.from !== undefined) {
      for (const hurry of this.#hurries.get(target.id) ?? []) hurry();
    }
    if (target.state !== "starting" || target.name === undefined) return;
    const caller = blockedCallerOf(request);
    if (caller === undefined) return;
    const isRelevant = (): boolean => target.state === "starting";
    const reject = (error: NoProcError): void => {
      if (target.inbox.withdraw(request.origin, request.ask)) this.#out.reply(request, { error });
    };
    this.#watch({ caller, name: target.name, method: request.method, target, isRelevant, reject });
  }

  /** Searches repeatedly, because the restart may begin to wait for the call at any time. */
  #watch(call: WaitingCall): Disposable {
    const { clock } = this.#base.host;
    let isDisposed = false;
    const isWaiting = (): boolean => !isDisposed && call.isRelevant();
    let timer: Disposable | undefined;
    let searchAt = 0;
    let pauseAt = clock.now() + SEARCH_PERIOD_MS;
    const searchAfter = (ms: number): void => {
      timer?.[Symbol.dispose]();
      searchAt = clock.now() + ms;
      // An earlier graph may show a cycle that a rejection has broken since.
      const outdated = this.waiters.latest;
      timer = clock.setTimeout(() => void search(ms, outdated), ms);
    };
    const search = async (delayMs: number, outdated: WaitGraph | undefined): Promise<void> => {
      const cycle = isWaiting() ? await this.#findCycle(call, outdated) : undefined;
      if (cycle === undefined && isWaiting()) {
        if (clock.now() >= pauseAt) searchAt = Infinity;
        else searchAfter(Math.min(Math.max(1, 2 * delayMs), MAX_SEARCH_INTERVAL_MS));
        return;
      }
      if (cycle !== undefined && isWaiting()) this.#reject(call, cycle);
      dispose();
    };
    const forget = this.#onNewWaiter(call.caller, () => {
      pauseAt = clock.now() + SEARCH_PERIOD_MS;
      if (searchAt > clock.now() + FIRST_SEARCH_MS) searchAfter(FIRST_SEARCH_MS);
    });
    const dispose = (): void => {
      isDisposed = true;
      timer?.[Symbol.dispose]();
      forget();
      call.target?.lifetime.delete(dispose);
    };
    call.target?.lifetime.add(dispose);
    searchAfter(this.#getFirstDelayMs(call.caller));
    return timerHandle(dispose);
  }

  /** Calls `hurry` for each ask that is queued behind `id`. Returns a function that ends this. */
  #onNewWaiter(id: ActorId, hurry: () => void): () => void {
    const hurries = this.#hurries.get(id) ?? new Set();
    this.#hurries.set(id, hurries.add(hurry));
    return () => {
      if (hurries.delete(hurry) && hurries.size === 0) this.#hurries.delete(id);
    };
  }

  #getFirstDelayMs(id: ActorId): number {
    const last = this.#lastCycle;
    // More requests may be queued in the same caller, and must not each delay the restart.
    if (last?.id === id && this.#base.host.clock.now() - last.at < FIRST_SEARCH_MS) return 0;
    return FIRST_SEARCH_MS;
  }

  /** Returns the actors that wait for each other, from the restarting supervisor to the caller. */
  async #findCycle(
    { caller, name, target }: WaitingCall,
    outdated: WaitGraph | undefined,
  ): Promise<ActorId[] | undefined> {
    const graph = await this.waiters.search(caller, outdated);
    const { callers, owner, unawaited, hasQueue } = graph.waitsOf(caller);
    if (unawaited?.includes(name)) return undefined;
    const mayBlock = target === undefined
      ? callers.length > 0 || owner !== undefined
      : graph.findPath(target.id, caller) !== undefined;
    if (!mayBlock && !hasQueue) return undefined;
    // If the registry is down, the call keeps waiting.
    const restart = await this.#base.names.describeRestart(name).catch(() => undefined);
    if (restart === undefined) return undefined;
    const sources = mayBlock ? [...restart.supervisors, placeholderId(name)] : [];
    const cycle = sources.map((id) => graph.findPath(id, caller)).find((path) => path);
    // After a start has timed out, any queued ask may be one whose link to the start is invisible.
    return cycle?.filter((id) => id !== placeholderId(name)) ??
      (restart.isStalled && hasQueue ? [caller] : undefined);
  }

  #reject({ caller, name, method, reject }: WaitingCall, cycle: readonly ActorId[]): void {
    this.#lastCycle = { id: caller, at: this.#base.host.clock.now() };
    const error = new NoProcError(name, method, NOPROC, "no");
    error.cause = new DeadlockError(name, method, cycle);
    // Otherwise, an ask by name would now wait for the successor of a starting actor.
    markRelayed(error);
    reject(error);
  }
}

/** Returns the actor whose mailbox is known to wait for an ask that `cell` makes now. */
function findBlockedActor({ id, work }: ActorCell): ActorId | undefined {
  // Without a call chain, the ask may come from an interleaving method instead of the blocking one.
  if (work.isBlocked) return work.chain === undefined ? undefined : id;
  // Before its first `await`, an interleaving method is known to make the call for its caller.
  return work.current === undefined ? undefined : blockedCallerOf(work.current);
}

// The exit of one actor: its stop request, its cleanup, and the requests that it leaves unfinished.

import { encodeArgs } from "../codec/encode.ts";
import type { DrainMode } from "../codec/envelope.ts";
import { NO_BUFFERS } from "../codec/transfer.ts";
import { type Delivered, NoProcError, SystemClosedError } from "../errors.ts";
import { errorReason, type ExitReason, isAbnormal } from "../exit_reason.ts";
import { markRelayed } from "../refs/relayed_errors.ts";
import type { ActorCell } from "./actor_cell.ts";
import type { CellNode, Outcome } from "./cell_node.ts";
import { ExitReplies } from "./exit_replies.ts";
import { markAfterExit, StopSignal } from "./lifetime.ts";
import type { StopRequest } from "./mailbox.ts";
import { Request } from "./request.ts";

/**
 * Takes an actor from `request()` through `cleanUp()` and `finish()` to `complete()`. A crash skips
 * the first step, and a kill skips the first two.
 */
export class CellExit {
  /** Set when the actor has died. */
  reason: ExitReason | undefined;
  /** Whether the names are released and the monitors notified. */
  isComplete = false;
  /** Created for the first reply that reports the exit. */
  replies: ExitReplies | undefined;
  /** Resolves on release. Undefined if the actor is still running or had no names. */
  namesReleased: Promise<void> | undefined;
  /** The start failed on purpose: `init` threw a `Refusal`, or the caller cancelled it. */
  declined = false;
  /**
   * True if the actor was stopped during `init`, after `init` had registered an `onTerminate`
   * callback. The callback was then skipped.
   */
  interrupted = false;
  /**
   * Set if the parent's exit ends the actor. Its reason can be `killed` although nobody killed it.
   * `timeout` is the time that the parent allows for the cleanup, in milliseconds.
   */
  withParent: { readonly timeout: number | undefined } | undefined;
  /** The time at which the actor began its cleanup, on the host's clock. */
  stoppingSince: number | undefined;
  /** Set while the actor's exit waits for the pending spawns. */
  onSpawnsSettled: (() => void) | undefined;
  /** Like monitors, for code on this node that awaits the exit and cannot cancel its wait. */
  waiters: ((reason: ExitReason) => void)[] | undefined;
  readonly #node: CellNode;
  readonly #cell: ActorCell;
  /** The exit reason of a stop request that has not taken effect yet. */
  #requested: ExitReason | undefined;
  /** Lets the exit continue without waiting for the running `onTerminate` callback. */
  #skipTerminateCallback: (() => void) | undefined;
  #completion: PromiseWithResolvers<ExitReason> | undefined;

  constructor(node: CellNode, cell: ActorCell) {
    this.#node = node;
    this.#cell = cell;
  }

  get completion(): Promise<ExitReason> {
    this.#completion ??= Promise.withResolvers();
    if (this.isComplete) this.#completion.resolve(this.reason!);
    return this.#completion.promise;
  }

  get #ownReplies(): ExitReplies {
    return this.replies ??= new ExitReplies(this.#node, this.#cell);
  }

  /**
   * Stops the actor gracefully after the current message, and runs its `onTerminate` callbacks.
   * With `drain`, the actor first handles the queued messages.
   */
  request(reason: ExitReason, drain?: DrainMode): void {
    const cell = this.#cell;
    // The actor is already running its cleanup code, so only abort its signal, which cancels the
    // cleanup's waits. This prevents a deadlock: the cleanup may be calling a named actor that the
    // supervisor will restart only after this actor has exited.
    if (cell.state === "stopping") return this.#abortLifetime(stopRequestedError);
    if (cell.isStopped) return;
    this.#requested = reason;
    if (drain !== undefined && drain !== "running" && !cell.work.awaitsEnd) {
      if (!cell.beginDrain(drain)) return;
      cell.inbox.endAfterAll(reason);
      return this.#node.scheduler.ready(cell);
    }
    this.#abortLifetime(stopRequestedError);
    if (cell.state === "starting") {
      // Kill the actor without running its `onTerminate` callbacks, which could save state that
      // `init` has not finished loading.
      this.interrupted = cell.kind === "worker" && cell.terminateCallbacks !== undefined;
      return cell.kill(reason);
    }
    // Without its lease, an actor must clean up even if its current handler never returns.
    const isDeposed = cell.leadership !== undefined && cell.kind === "worker" && !cell.holdsLease;
    if (cell.work.awaitsEnd || isDeposed) return cell.end(reason);
    cell.inbox.end(reason, drain === "running");
    this.#node.scheduler.ready(cell);
  }

  /**
   * Records that the running method or `onTerminate` callback is awaiting this actor's own exit. An
   * exit normally waits for that code to finish, which would now be a deadlock. The exit therefore
   * proceeds without waiting.
   */
  markAwaited(): void {
    const cell = this.#cell;
    if (cell.state === "stopping") return this.#skipTerminateCallback?.();
    if (!cell.work.isBlocked) return;
    cell.work.awaitsEnd = true;
    if (this.#requested !== undefined) this.request(this.#requested);
  }

  /** Handles a stop request that has left the mailbox. */
  handleStop({ end: reason, last }: StopRequest): void {
    const cell = this.#cell;
    if (!last) return cell.end(reason);
    cell.beginDrain("running");
    const end = (): void => this.request(reason);
    cell.work.whenDone(cell.draining === "all" ? () => cell.work.streams.whenRead(end) : end);
  }

  /** Runs the `onTerminate` callbacks and waits for pending store writes before the exit. */
  cleanUp(reason: ExitReason, hasCrashed: boolean): void {
    const cell = this.#cell;
    cell.advanceTo("stopping");
    if (isAbnormal(reason)) cell.key?.durability?.close();
    this.#node.termination.reportCrash(cell, reason);
    // A listener may have killed the actor.
    if (cell.state === "dead") return;
    this.#node.termination.backlogs.onStopping(cell);
    const hasWork = cell.terminateCallbacks || cell.isWriting || this.#needsCleanup(reason);
    if (!hasWork) return this.finish(reason);
    if (cell.terminateCallbacks && (hasCrashed || this.#requested === undefined)) {
      this.#node.termination.beforeCleanup(cell, hasCrashed);
    }
    this.stoppingSince = this.#node.host.clock.now();
    void this.#terminate(reason).then((final) => cell.kill(final));
  }

  #needsCleanup(reason: ExitReason): boolean {
    return (this.#cell.key?.durability?.needsCleanup ?? this.#cell.work.channelReads > 0) &&
      !isAbnormal(reason);
  }

  /** Returns the final exit reason, which a failed callback or store write can change. */
  async #terminate(reason: ExitReason): Promise<ExitReason> {
    const cell = this.#cell;
    const { backlogs } = this.#node.termination;
    let final = reason;
    for (const fn of cell.terminateCallbacks ?? []) {
      const awaited = new Promise<void>((resolve) => void (this.#skipTerminateCallback = resolve));
      try {
        await Promise.race([fn(backlogs.getCleanupReason(cell, reason)), awaited]);
      } catch (thrown) {
        final = thrown instanceof StopSignal ? thrown.reason : errorReason(thrown);
      }
    }
    if (this.#needsCleanup(final)) {
      // In one event loop iteration, the waiting readers of channels receive the last items.
      await (cell.key?.durability?.cleanUp() ??
        new Promise<void>((go) => this.#node.host.yield(go)));
    }
    const writes = cell.writes;
    if (cell.key?.durability?.isWriting) writes.push(cell.key.durability.settled());
    for (const write of writes) {
      await write.catch((error) => {
        if (final.kind === "error") return;
        final = error instanceof StopSignal ? error.reason : errorReason(error);
      });
    }
    return final;
  }

  /** Marks the actor as dead, and cancels its work. Names and monitors follow asynchronously. */
  finish(reason: ExitReason): void {
    const cell = this.#cell;
    const { host, out, termination } = this.#node;
    const timers = cell.usedTimers;
    if (timers !== undefined) cell.key?.activity?.warnOfDroppedTimer(timers);
    if (cell.state === "starting") termination.backlogs.dropUnstarted(cell);
    const wasRunning = cell.state === "running";
    cell.advanceTo("dead");
    this.reason = reason;
    if (wasRunning) termination.reportCrash(cell, reason);
    termination.backlogs.onStopping(cell);
    out.receivedTells.close(cell);
    this.replies?.flush();
    this.#abortLifetime(exitedError);
    timers?.clear(() => new SystemClosedError(`${cell.label} has exited`));
    cell.key?.durability?.close();
    cell.work.closeStreams();
    cell.watchdog?.unblocked();
    const delivered = this.#interruptedDelivery;
    for (const request of cell.work.abandon()) {
      if (request.isHeld) this.giveBack(request);
      else this.#refuseAsk(request, reason, delivered);
      request.cancel(new Error("the actor exited"), host.clock.now());
    }
    const senders = cell.inbox.close();
    this.#refuseQueued();
    for (const tell of this.#takeLateTells()) this.refuse(tell);
    termination.rejectSenders(cell.id, senders, reason);
    termination.finish(cell, reason);
  }

  /** Called when the names of the dead actor are released and its monitors notified. */
  complete(): void {
    this.#cell.abandonInit?.(undefined);
    this.isComplete = true;
    this.#completion?.resolve(this.reason!);
  }

  /** The listeners of `ctx.signal` must not see the async context of the code that stops the actor. */
  #abortLifetime(why: () => unknown): void {
    const { lifetime } = this.#cell;
    if (!lifetime.isObserved || lifetime.aborted) return lifetime.abort(why);
    this.#node.base.contexts.empty().runInAsyncScope(() => lifetime.abort(why));
  }

  // ------------------------------------------------------------ unfinished requests

  /**
   * Sends a reply that informs the caller of this actor's exit. The reply is normally delayed until
   * the registry has released this actor's names. The caller can then immediately start a
   * replacement under the same name. See {@linkcode ExitReplies}.
   */
  reply(request: Request, outcome: Outcome): void {
    this.#ownReplies.reply(request, outcome);
  }

  /** Called when the thread is crashing. Each error reports whether its ask had started. */
  rejectAllRequests(reason: ExitReason): void {
    const cell = this.#cell;
    const { out } = this.#node;
    this.replies?.sendNow();
    out.receivedTells.close(cell);
    const reject = (request: Request, delivered: Delivered): void =>
      out.reply(request, { error: this.#noProcError(request, reason, delivered) });
    const refuse = (request: Request): void =>
      request.replyTo === undefined
        ? out.receivedTells.passOn(request, cell)
        : reject(request, "no");
    for (const request of cell.work.abandon()) {
      if (!request.isHeld) reject(request, this.#interruptedDelivery);
      else if (this.#encodeAgain(request)) refuse(request);
    }
    for (const request of cell.inbox.takeRequests(() => true)) refuse(request);
    for (const tell of this.#takeLateTells()) out.receivedTells.passOn(tell, cell);
  }

  /** Empties the mailbox. Each crash hands on all tells by name, so they leave in runs. */
  #refuseQueued(): void {
    const { inbox } = this.#cell;
    let run: Request[] = [];
    while (inbox.size > 0) {
      const message = inbox.take();
      if (!(message instanceof Request)) continue;
      if (this.#isForSuccessor(message)) {
        run.push(message);
        continue;
      }
      if (run.length > 0) this.#ownReplies.passOnAll(run);
      run = [];
      this.refuse(message);
    }
    if (run.length > 0) this.#ownReplies.passOnAll(run);
  }

  #isForSuccessor(request: Request): boolean {
    return request.tell?.name !== undefined && !this.#cell.discardsTells;
  }

  #takeLateTells(): Request[] {
    return this.replies?.takeLateTells() ?? [];
  }

  /** Removes and returns the tells by name that this stopping actor holds for a successor. */
  takeTellsByName(): Request[] {
    const isSelected = ({ isByName, replyTo }: Request) => isByName && replyTo === undefined;
    return [...this.#cell.inbox.takeRequests(isSelected), ...this.#takeLateTells()];
  }

  /**
   * The value of `error.delivered` for a request that this actor's exit interrupts. The value is
   * normally `yes`, meaning that the method had started. If this actor is a proxy for another
   * actor, the value is `maybe`, because the forwarded request may not have arrived.
   */
  get #interruptedDelivery(): Delivered {
    return this.#cell.work.forward === undefined ? "yes" : "maybe";
  }

  /**
   * Treats a request that this proxy has taken but will not forward like one that is still in the
   * mailbox at its exit: a call by name goes to the next owner, and any other call fails.
   */
  giveBack(request: Request): void {
    request.isHeld = true;
    if (this.#encodeAgain(request)) this.refuse(request);
  }

  /** Restores the arguments of a tell, which are decoded in place. Reports it if that fails. */
  #encodeAgain(request: Request): boolean {
    if (!request.coded || request.replyTo !== undefined) return true;
    try {
      const args = request.args as unknown[];
      Object.assign(args, encodeArgs(args, this.#cell.sender, NO_BUFFERS, true).value);
      return true;
    } catch {
      this.#node.out.receivedTells.drop(request, "not_cloneable");
      return false;
    }
  }

  /** Rejects a request because the actor is stopping. */
  refuse(request: Request): void {
    if (request.replyTo !== undefined) {
      return this.#refuseAsk(request, this.reason ?? { kind: "shutdown" }, "no");
    }
    if (this.#isForSuccessor(request)) this.#ownReplies.passOn(request);
    else this.#node.out.receivedTells.drop(request, "stopped");
  }

  #refuseAsk(request: Request, reason: ExitReason, delivered: Delivered): void {
    const error = this.#noProcError(request, reason, delivered);
    // A successor would get the ask after the later tells that a shutdown lets this actor handle.
    if (this.#cell.discardsTells && this.#cell.draining === "tells") markRelayed(error);
    this.reply(request, { error });
  }

  #noProcError({ method }: Request, reason: ExitReason, delivered: Delivered): NoProcError {
    return new NoProcError(this.#cell.label, method, reason, delivered);
  }
}

function exitedError(): Error {
  return markAfterExit(new Error("the actor exited"));
}

function stopRequestedError(): Error {
  return markAfterExit(new Error("the actor was asked to stop"));
}

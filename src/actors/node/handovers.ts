// Takes back the calls that an exited actor has not begun, so that they precede newer calls to its
// name, and hands a thread's last tells to their receivers before the thread exits.

import { settledWithin } from "../clock.ts";
import { type ExitReason, NOPROC } from "../exit_reason.ts";
import { type ActorId, isOn, kernelId, MAIN, type NodeId, nodeOf } from "../ids.ts";
import type { MessagesOut } from "./messages_out.ts";
import type { Monitoring } from "./monitoring.ts";
import type { NodeBase } from "./node_base.ts";

/** How long a step of an exit waits for tells that may in turn be waiting for that exit. */
export const LOOKUP_WAIT_MS = 250;

/** How long calls to a successor wait for the thread of its predecessor, which may be blocked. */
const ANSWER_WAIT_MS = 1_000;

/** An exiting thread follows its tells through at most this many restarts of their receivers. */
const MAX_DELIVERY_ROUNDS = 3;

export class Handovers {
  readonly #base: NodeBase;
  readonly #out: MessagesOut;
  readonly #monitoring: Monitoring;

  constructor(base: NodeBase, out: MessagesOut, monitoring: Monitoring) {
    this.#base = base;
    this.#out = out;
    this.#monitoring = monitoring;
  }

  /** Takes back the posted tells of the exited actor `id`, and then the calls that await credits. */
  takeBack(id: ActorId, reason: ExitReason, isTerminated: boolean = false): void {
    const { asks, sendCredits, sentTells, waitingTells } = this.#out;
    const state = sentTells.takeBack(id, isTerminated);
    for (const { ask, envelope, transfer } of sendCredits.close(id)) {
      if (ask !== undefined) asks.fail(ask, reason, "no");
      else if (envelope?.kind === "tell") {
        waitingTells.takeBack(envelope, "noproc", "sender", state, transfer);
      }
    }
  }

  takeBackFromNode(node: NodeId, reason: ExitReason, isTerminated: boolean): void {
    const { sendCredits, sentTells } = this.#out;
    for (const id of [...sentTells.receivers, ...sendCredits.receivers]) {
      if (isOn(id, node)) this.takeBack(id, reason, isTerminated);
    }
  }

  /**
   * Returns a promise if calls to the successor of `previous` must wait, because earlier calls may
   * still come back.
   */
  awaitEarlierCalls(previous: ActorId): Promise<void> | undefined {
    const { asks, sentTells } = this.#out;
    if (isOn(previous, this.#base.id)) return undefined;
    if (!sentTells.has(previous) && !asks.hasAskTo(previous)) return undefined;
    return this.awaitAnswers(nodeOf(previous)).then(() => {
      if (sentTells.hasExited(previous)) this.takeBack(previous, NOPROC);
    });
  }

  /** Resolves when `node` has reacted to everything that this node has sent to it, or has exited. */
  async awaitAnswers(node: NodeId, timeout: number = ANSWER_WAIT_MS): Promise<void> {
    const base = this.#base;
    const kernel = kernelId(node);
    // The reply follows the node's other answers, because they use one channel.
    await base.kernelSender.ask(kernel, "ping", [], { timeout, background: true }).catch(() => {});
    if (!base.isLeaving(kernel)) return;
    await settledWithin(base.deadlines, this.#monitoring.down(kernel), timeout);
  }

  /**
   * Called before this thread exits in an orderly way. Returns a promise if its tells first have to
   * reach their receivers, whose threads could otherwise exit without a report.
   */
  deliverAll(): Promise<void> | undefined {
    const isPending = this.#out.waitingTells.whenSent(undefined) !== undefined;
    return isPending || this.#listUncertainNodes().length > 0
      ? this.#deliverInRounds()
      : void this.releaseAll();
  }

  /**
   * Returns a promise if a shutdown must wait for this thread's tells before it stops the next actor.
   * A real receiver reads its ports before it stops, which a simulated one cannot do.
   */
  deliverInShutdown(): Promise<unknown> | undefined {
    const { id, host, shutdownSequence } = this.#base;
    if (shutdownSequence === Infinity || id === MAIN || host.afterArrivals) return undefined;
    const nodes = this.#listUncertainNodes();
    return nodes.length === 0 ? undefined : this.#awaitArrival(nodes);
  }

  #awaitArrival(nodes: readonly NodeId[]): Promise<unknown> {
    return Promise.all(nodes.map((node) => this.awaitAnswers(node, LOOKUP_WAIT_MS)));
  }

  async #deliverInRounds(): Promise<void> {
    const { sendCredits, waitingTells } = this.#out;
    for (let round = 0; round < MAX_DELIVERY_ROUNDS; round++) {
      const sent = waitingTells.whenSent(undefined);
      const hasLeft = !sent || await settledWithin(this.#base.deadlines, sent, LOOKUP_WAIT_MS);
      sendCredits.flushAll();
      await this.#awaitArrival(this.#listUncertainNodes());
      if (!hasLeft || waitingTells.whenSent(undefined) === undefined) break;
    }
    this.releaseAll();
  }

  /** The main thread outlives this one, so it can report the tells that it has yet to read. */
  #listUncertainNodes(): NodeId[] {
    const { sentTells } = this.#out;
    const receivers = sentTells.receivers
      .filter((id) => sentTells.has(id) && (!isOn(id, MAIN) || sentTells.hasExited(id)));
    return [...new Set(receivers.map(nodeOf))];
  }

  /** Leaves the posted tells to their receivers, and reports those that have no receiver. */
  releaseAll(): void {
    const { sendCredits, sentTells, waitingTells } = this.#out;
    sendCredits.flushAll();
    for (const id of sentTells.release()) this.takeBack(id, NOPROC);
    waitingTells.dropAll();
  }
}

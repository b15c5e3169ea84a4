// Lets a key change itself through `storedKeys()`, although every such repair stops its actor.

import type { ActorCell } from "../../actors/cell/actor_cell.ts";
import { markAfterExit } from "../../actors/cell/lifetime.ts";
import { DeadlockError } from "../../actors/errors.ts";
import { toError } from "../../actors/exit_reason.ts";
import { REPAIR_METHOD } from "../../actors/key_protocol/routing.ts";
import { DEFAULT_ASK_TIMEOUT } from "../../actors/options.ts";
import type { NameRef } from "../../actors/ref.ts";
import { makeNameRef } from "../../actors/refs/name_refs.ts";
import { JobRun } from "../jobs/job_run.ts";
import type { Transactions } from "./transactions.ts";

const MAX_WAIT_MS = 60_000;

/** How the calls of one operation of `storedKeys()` reach a router. */
export interface RepairRoute {
  via(name: string): NameRef<Record<string, (request: unknown) => unknown>>;
  /** Calls `send` when the repair may stop the key's actor. Absent if it may do so at once. */
  sendInTurn?<R>(isDeletion: boolean, send: () => Promise<R>): Promise<R>;
}

export class OwnRepairs {
  readonly #transactions: Transactions;
  /** The unsent repairs, in order. `proceed` is set when a repair no longer waits for its caller. */
  readonly #held: { proceed?: () => void }[] = [];

  constructor(transactions: Transactions) {
    this.#transactions = transactions;
  }

  /** Returns whether this actor is the living actor of `key` in the `keyed()` child `name`. */
  serves(name: string, key: string): boolean {
    const { cell, home } = this.#transactions.saved;
    return cell.keyed === name && home.key === key && cell.state !== "dead";
  }

  /** Runs `operation` on behalf of the thread, because the actor's exit cancels its own calls. */
  async run<R>(operation: (route: RepairRoute) => Promise<R>): Promise<R> {
    const { saved } = this.#transactions;
    try {
      return await operation({
        via: (name) => makeNameRef(saved.node.base.outside, name),
        sendInTurn: (isDeletion, send) => this.#sendInTurn(isDeletion, send),
      });
    } catch (thrown) {
      const error = toError(thrown);
      saved.warn(
        `own repair: ${error.name}`,
        `failed to change itself with storedKeys(): ${error.message}`,
      );
      throw saved.cell.state === "dead" ? markAfterExit(error) : thrown;
    }
  }

  /**
   * A job, an alarm or a sent message that the stop interrupts runs again, and would repeat the
   * repair without end. Only a deletion need not wait for that work, because it removes the work.
   */
  #sendInTurn<R>(isDeletion: boolean, send: () => Promise<R>): Promise<R> {
    return new Promise((resolve, reject) => {
      const repair: { proceed?: () => void } = {};
      // This is synchronous, so that the repair precedes the reply of the calling method.
      const release = (error?: Error): void => {
        repair.proceed ??= () => error === undefined ? resolve(send()) : reject(error);
        while (this.#held[0]?.proceed !== undefined) this.#held.shift()?.proceed?.();
      };
      this.#held.push(repair);
      if (isDeletion) release();
      else this.#whenCallerEnds(release);
    });
  }

  /** Passes an error if the calling transaction or job outlasts the time that a stop allows. */
  #whenCallerEnds(listener: (error?: Error) => void): void {
    const { current, saved: { cell, home, node } } = this.#transactions;
    const job = JobRun.findCurrent(this.#transactions);
    if (current === undefined && job === undefined) return listener();
    const limit = Math.min(Math.max(home.keeper.graceMs, DEFAULT_ASK_TIMEOUT), MAX_WAIT_MS);
    const timer = node.host.clock.setTimeout(() => {
      const isOnlySaving = current?.status === "finished";
      listener(isOnlySaving ? undefined : createDeadlockError(cell, limit));
    }, limit);
    const end = (): void => {
      timer[Symbol.dispose]();
      listener();
    };
    current?.whenSaved(end);
    void job?.outcome.then(end);
  }
}

function createDeadlockError({ id, label }: ActorCell, waitedMs: number): DeadlockError {
  const error = new DeadlockError(label, REPAIR_METHOD, [id]);
  error.message =
    `The change must stop ${label}, but the method or job that requested it is still ` +
    `running after ${waitedMs} ms. Assign state.value instead, or do not await the change.`;
  return error;
}

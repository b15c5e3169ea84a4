// Lets a key change itself through `storedKeys()`, although every such repair stops its actor.

import type { ActorCell } from "../../actors/cell/actor_cell.ts";
import { markAfterExit } from "../../actors/cell/lifetime.ts";
import { DeadlockError } from "../../actors/errors.ts";
import { toError } from "../../actors/exit_reason.ts";
import { REPAIR_METHOD } from "../../actors/key_protocol/routing.ts";
import { DEFAULT_ASK_TIMEOUT } from "../../actors/options.ts";
import type { NameRef } from "../../actors/ref.ts";
import { makeNameRef } from "../../actors/refs/name_refs.ts";
import { changeOwnValue, type ChangeValue, type ValueChange } from "./own_value.ts";
import type { Transaction } from "./transaction.ts";
import type { Transactions } from "./transactions.ts";

const MAX_WAIT_MS = 60_000;

/** How the calls of one operation of `storedKeys()` reach a router. */
export interface RepairRoute {
  via(name: string): NameRef<Record<string, (request: unknown) => unknown>>;
  /** Calls `send` when the repair may stop the key's actor. Absent if it may do so at once. */
  sendInTurn?<R>(isDeletion: boolean, send: () => Promise<R>): Promise<R>;
}

/**
 * The key's work when an operation begins. Any of it may be the caller, because a limiter can run
 * the caller's code in another async context.
 */
interface RunningWork {
  readonly transaction: Transaction | undefined;
  readonly runs: readonly Promise<void>[];
}

export class OwnRepairs {
  readonly #transactions: Transactions;
  readonly #listRuns: () => Promise<void>[];
  /** The unsent repairs, in order. `proceed` is set when a repair no longer waits for its caller. */
  readonly #held: { proceed?: () => void }[] = [];

  constructor(transactions: Transactions, listRuns: () => Promise<void>[]) {
    this.#transactions = transactions;
    this.#listRuns = listRuns;
  }

  /** Returns whether this actor is the living actor of `key` in the `keyed()` child `name`. */
  serves(name: string, key: string): boolean {
    const { cell, home } = this.#transactions.saved;
    return cell.key?.keyed === name && home.key === key && cell.state !== "dead";
  }

  /** See {@linkcode changeOwnValue}. */
  changeValue(change: ChangeValue): Promise<ValueChange | undefined> {
    return changeOwnValue(this.#transactions, change);
  }

  /** Runs `operation` on behalf of the thread, because the actor's exit cancels its own calls. */
  async run<R>(operation: (route: RepairRoute) => Promise<R>): Promise<R> {
    const { saved, latest } = this.#transactions;
    const work = { transaction: latest, runs: this.#listRuns() };
    try {
      return await operation({
        via: (name) => makeNameRef(saved.node.base.outside, name),
        sendInTurn: (isDeletion, send) => this.#sendInTurn(work, isDeletion, send),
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
  #sendInTurn<R>(work: RunningWork, isDeletion: boolean, send: () => Promise<R>): Promise<R> {
    return new Promise((resolve, reject) => {
      const repair: { proceed?: () => void } = {};
      // This is synchronous, so that the repair precedes the reply of the calling method.
      const release = (error?: Error): void => {
        repair.proceed ??= () => error === undefined ? resolve(send()) : reject(error);
        while (this.#held[0]?.proceed !== undefined) this.#held.shift()?.proceed?.();
      };
      this.#held.push(repair);
      if (isDeletion) release();
      else this.#whenEnded(work, release);
    });
  }

  /** Passes an error if the work outlasts the time that a stop allows. */
  #whenEnded({ transaction, runs }: RunningWork, listener: (error?: Error) => void): void {
    const { cell, home, node } = this.#transactions.saved;
    const limit = Math.min(Math.max(home.keeper.graceMs, DEFAULT_ASK_TIMEOUT), MAX_WAIT_MS);
    let awaitsJobs = runs.length > 0;
    const timer = node.host.clock.setTimeout(() => {
      const isOnlySaving = !awaitsJobs && transaction?.status !== "open";
      listener(isOnlySaving ? undefined : createDeadlockError(cell, limit));
    }, limit);
    const end = (): void => {
      timer[Symbol.dispose]();
      listener();
    };
    const awaitTransaction = (): void => {
      awaitsJobs = false;
      if (transaction?.status === "open") transaction.whenSaved(end);
      else end();
    };
    if (awaitsJobs) void Promise.all(runs).then(awaitTransaction);
    else awaitTransaction();
  }
}

function createDeadlockError({ id, label }: ActorCell, waitedMs: number): DeadlockError {
  const error = new DeadlockError(label, REPAIR_METHOD, [id]);
  error.message = `The change must stop ${label}, but one of its methods or jobs is still ` +
    `running after ${waitedMs} ms. Assign state.value instead, or do not await the change.`;
  // Callers must not await the change, so an unhandled rejection is not a crash.
  return markAfterExit(error);
}

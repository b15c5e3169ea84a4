// Lets a key change itself through `storedKeys()`, although every such repair stops its actor.

import { markAfterExit } from "../../actors/cell/lifetime.ts";
import { settledWithin } from "../../actors/clock.ts";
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
  /** Resolves when the repair may stop the key's actor. Absent if it may do so at once. */
  waitForTurn?(isDeletion: boolean): Promise<void>;
}

export class OwnRepairs {
  readonly #transactions: Transactions;
  /** Resolves when the latest repair has had its turn, so that repairs keep their order. */
  #lastTurn: Promise<void> | undefined;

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
        waitForTurn: (isDeletion) => this.#waitForTurn(isDeletion),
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
  async #waitForTurn(isDeletion: boolean): Promise<void> {
    const waits = [this.#lastTurn, isDeletion ? undefined : this.#waitForCaller()];
    this.#lastTurn = Promise.allSettled(waits).then(() => {});
    await Promise.all(waits);
  }

  /** @throws DeadlockError if the calling transaction or job outlasts the time that a stop allows */
  async #waitForCaller(): Promise<void> {
    const { current, saved: { cell, home, node } } = this.#transactions;
    const ended = current === undefined
      ? JobRun.findCurrent(this.#transactions)?.outcome
      : new Promise((resolve) => current.whenSaved(resolve));
    if (ended === undefined) return;
    const limit = Math.min(Math.max(home.keeper.graceMs, DEFAULT_ASK_TIMEOUT), MAX_WAIT_MS);
    if (await settledWithin(node.host.clock, ended, limit)) return;
    // Only the save is slow.
    if (current?.status === "finished") return;
    const error = new DeadlockError(cell.label, REPAIR_METHOD, [cell.id]);
    error.message = `The change must stop ${cell.label}, but the method or job that requested it ` +
      `is still running after ${limit} ms. Assign state.value instead, or do not await the change.`;
    throw error;
  }
}

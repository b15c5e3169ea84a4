// Runs sent messages and idempotent calls, whose transactions also record that they have run.

import type { Request } from "../../actors/cell/request.ts";
import { asPromise } from "../../actors/cell/request_runner.ts";
import { discardResult, isStream } from "../../actors/cell/stream_source.ts";
import { ActorError, Refusal, refuse } from "../../actors/errors.ts";
import { checkIdempotencyKey } from "../../actors/validate.ts";
import { type CallHash, hashCall } from "./call_hash.ts";
import { Changes } from "./changes.ts";
import { OutcomeLookups } from "./outcome_lookups.ts";
import { encodeRefusal, encodeResult, replay } from "./outcomes.ts";
import type { Delivery } from "../../actors/key_protocol/storage.ts";
import { MAX_TIME } from "../storage/records.ts";
import type { Transaction } from "./transaction.ts";
import type { Transactions } from "./transactions.ts";

export class ExactlyOnce {
  readonly #transactions: Transactions;
  readonly #outcomes: OutcomeLookups;
  #lastQueuedId: number | undefined;

  constructor(transactions: Transactions) {
    this.#transactions = transactions;
    this.#outcomes = new OutcomeLookups(transactions.saved);
  }

  /** Called when a call enters the mailbox, so that the reads of waiting calls overlap. */
  lookUp(id: string): void {
    this.#outcomes.find(id);
  }

  serve(request: Request, args: unknown[], method: () => unknown): unknown {
    const { after, idempotencyKey: id } = request.once as Partial<Delivery>;
    if (typeof after === "number" && after !== this.#lastQueuedId) return false;
    if (id === undefined) return this.#run(request, method);
    checkIdempotencyKey(id);
    const { host } = this.#transactions.saved.node;
    const { hash: call, opaqueType } = hashCall(host.hashing, request.method, args);
    const lookup = this.#outcomes.find(id);
    const proceed = (): unknown => {
      const { outcome } = lookup;
      this.#outcomes.release(id);
      if (outcome !== undefined && outcome.expires > host.clock.wall()) {
        return this.#run(request, () => replay(id, call, outcome.outcome));
      }
      // The retry of a call that an earlier release has accepted still gets its outcome above.
      if (opaqueType !== undefined) refuseOpaque(request, opaqueType);
      return this.#run(request, method, call);
    };
    return lookup.reading?.then(proceed) ?? proceed();
  }

  /** @param call the hash of the call, if its outcome must be saved */
  #run(request: Request, method: () => unknown, call?: CallHash): unknown {
    const transactions = this.#transactions;
    const { id: message, after, idempotencyKey: id = "" } = request.once as Partial<Delivery>;
    let hasReturned = false;
    const begin = (): unknown => {
      (transactions.current as Transaction).runsOnce = true;
      return method();
    };
    const complete = (transaction: Transaction, result: unknown): unknown => {
      hasReturned = true;
      if (isStream(result)) {
        discardResult(result);
        refuseOnce(request, "returns a stream");
      }
      if (call !== undefined) this.#record(transaction, id, encodeResult(call, result));
      if (message === undefined) return result;
      transaction.changes ??= new Changes();
      transaction.changes.removeMessage(message);
      if (after !== undefined) this.#lastQueuedId = message;
      return true;
    };
    const fail = (thrown: unknown): never => {
      if (message !== undefined) {
        // The scheduler must not mistake the failure of a nested call for a move or a full mailbox.
        if (thrown instanceof ActorError) throw new Error(thrown.message, { cause: thrown });
      } else if (call !== undefined && thrown instanceof Refusal && !hasReturned) {
        const outcome = encodeRefusal(call, thrown);
        transactions.run(() => this.#record(transactions.current as Transaction, id, outcome));
      }
      throw thrown;
    };
    try {
      const result = transactions.run(begin, complete);
      return asPromise(result)?.catch(fail) ?? result;
    } catch (thrown) {
      return fail(thrown);
    }
  }

  #record(transaction: Transaction, id: string, text: string): void {
    const { home, node } = transaction.saved;
    const expires = Math.ceil(node.host.clock.wall() + home.keeper.idempotencyTtl);
    const outcome = { id, outcome: text, expires: Math.min(expires, MAX_TIME) };
    transaction.changes ??= new Changes();
    transaction.changes.setOutcome(outcome);
    this.#outcomes.add(outcome, transaction);
  }
}

export function refuseOnce({ method }: Request, problem: string): never {
  refuse(
    `The method "${method}" ${problem}, so it is not one transaction. ` +
      "Use an ordinary method with send and idempotencyKey.",
  );
}

function refuseOpaque({ method }: Request, type: string): never {
  refuse(
    `The arguments of "${method}" contain a ${type}, which cannot be compared with that of a ` +
      "repeated call. To use idempotencyKey, pass its content, such as a Uint8Array.",
  );
}

// Runs sent messages and idempotent calls, whose transactions also record that they have run.

import type { Request } from "../cell/request.ts";
import { asPromise } from "../cell/request_runner.ts";
import { discardResult, isStream } from "../cell/stream_source.ts";
import { ActorError, Refusal, refuse } from "../errors.ts";
import { checkIdempotencyKey } from "../validate.ts";
import { Changes } from "./changes.ts";
import { encodeRefusal, encodeResult, hashCall, replay } from "./outcomes.ts";
import { type Delivery, OUTCOME_METHOD } from "./protocol.ts";
import { MAX_TIME, type StoredOutcome } from "./records.ts";
import type { Transaction } from "./transaction.ts";
import type { Transactions } from "./transactions.ts";

/** The lookups of cancelled calls are removed when there may be this many. */
const MAX_UNUSED_LOOKUPS = 256;

/** What is known about an idempotency key while a call needs it, or its outcome is unsaved. */
interface Lookup {
  /** Set until the read has succeeded. */
  reading: Promise<void> | undefined;
  outcome: StoredOutcome | undefined;
}

export class ExactlyOnce {
  readonly #transactions: Transactions;
  /** Any lookup may be dropped, because it can be repeated. */
  readonly #lookups = new Map<string, Lookup>();
  readonly #unsaved = new Map<string, Lookup>();
  #lastQueuedId: number | undefined;

  constructor(transactions: Transactions) {
    this.#transactions = transactions;
  }

  /** Called when a call enters the mailbox, so that the reads of waiting calls overlap. */
  lookUp(id: string): Lookup {
    const known = this.#unsaved.get(id) ?? this.#lookups.get(id);
    if (known !== undefined) return known;
    const { saved } = this.#transactions;
    if (this.#lookups.size > 2 * saved.cell.inbox.size + MAX_UNUSED_LOOKUPS) this.#lookups.clear();
    const lookup: Lookup = { reading: undefined, outcome: undefined };
    lookup.reading = saved.read<StoredOutcome | undefined>(OUTCOME_METHOD, id).then((outcome) => {
      lookup.reading = undefined;
      lookup.outcome = outcome;
    });
    lookup.reading.catch(() => {});
    this.#lookups.set(id, lookup);
    return lookup;
  }

  serve(request: Request, args: unknown[], method: () => unknown): unknown {
    const { after, idempotencyKey: id } = request.once as Partial<Delivery>;
    if (typeof after === "number" && after !== this.#lastQueuedId) return false;
    if (id === undefined) return this.#run(request, method);
    checkIdempotencyKey(id);
    const { host } = this.#transactions.saved.node;
    const call = hashCall(host.hashing, request.method, args);
    const lookup = this.lookUp(id);
    const proceed = (): unknown => {
      const { outcome } = lookup;
      this.#lookups.delete(id);
      return outcome !== undefined && outcome.expires > host.clock.wall()
        ? this.#run(request, () => replay(id, call, outcome.outcome))
        : this.#run(request, method, call);
    };
    return lookup.reading?.then(proceed) ?? proceed();
  }

  /** @param call the hash of the call, if its outcome must be saved */
  #run(request: Request, method: () => unknown, call?: string): unknown {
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
      (transaction.changes ??= new Changes()).removeMessage(message);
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
    const lookup = { reading: undefined, outcome };
    (transaction.changes ??= new Changes()).setOutcome(outcome);
    // A duplicate that arrived while the method ran has read too early.
    this.#lookups.delete(id);
    this.#unsaved.set(id, lookup);
    transaction.whenSaved(() => {
      if (this.#unsaved.get(id) === lookup) this.#unsaved.delete(id);
    });
  }
}

export function refuseOnce({ method }: Request, problem: string): never {
  refuse(
    `The method "${method}" ${problem}, so it is not one transaction. ` +
      "Use an ordinary method with send and idempotencyKey.",
  );
}

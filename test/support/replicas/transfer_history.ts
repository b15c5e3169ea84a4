// Checks that the stored ledgers contain each acknowledged transfer once, and in order.

import type { Database } from "../databases/databases.ts";
import type { Call, Reply } from "./replica.ts";

const READ_LEDGERS = `SELECT key, value::json AS id FROM troupe_entries e
  WHERE collection = 'ledger' ORDER BY key, e.id`;

export class TransferHistory {
  /** The accepted transfers by ID, each with its position in the payer's ledger. */
  readonly #accepted = new Map<string, Call & { readonly position: number }>();

  get acceptedIds(): string[] {
    return [...this.#accepted.keys()];
  }

  /** Records the replies to all repetitions of `call`, and returns any problem. */
  record(call: Call, replies: readonly Reply[]): string | undefined {
    const [result, ...others] = new Set(replies.map((r) => "error" in r ? r.error : r.value));
    if (typeof result === "number") this.#accepted.set(call.id!, { ...call, position: result });
    const isExpected = call.method === "decline"
      ? result === "declined"
      : typeof result === "number";
    if (isExpected && others.length === 0) return undefined;
    return `${call.method} ${call.id} returned ${[result, ...others].join(", and ")}`;
  }

  /** Returns the problems after all messages have been handled. */
  async checkStored(database: Database): Promise<string[]> {
    const problems: string[] = [];
    const rows = await database.run(READ_LEDGERS) as { key: string; id: string }[];
    const positions = new Map<string, number>();
    for (const { key, id } of rows) {
      const { key: payer, other: payee, position = NaN } = this.#accepted.get(id) ?? {};
      const previous = positions.get(`${payer} ${key}`) ?? 0;
      positions.set(`${payer} ${key}`, position);
      if (key === payer ? position === previous + 1 : key === payee && position > previous) {
        continue;
      }
      problems.push(`${key} has the repeated, reordered or unacknowledged transfer ${id}`);
    }
    if (rows.length < 2 * this.#accepted.size) problems.push("a debit or a credit was lost");
    return problems;
  }
}

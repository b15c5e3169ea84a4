// Recognizes the values of the call option `transaction`.

import { InvalidOptionError, TransactionError } from "../errors.ts";
import type { SqlTransaction } from "../options.ts";

export type PostgresClient = Extract<SqlTransaction, { query: unknown }>;
export type SqliteClient = Exclude<SqlTransaction, PostgresClient>;

export function isSqliteClient(value: SqlTransaction): value is SqliteClient {
  const { prepare, exec } = Object(value);
  return typeof prepare === "function" && typeof exec === "function";
}

/** @throws InvalidOptionError unless `value` can hold a transaction */
export function checkSqlTransaction(value: SqlTransaction): void {
  if (isSqliteClient(value)) return;
  if (typeof value?.query !== "function") {
    throw invalidTransaction(
      "transaction must be a PostgreSQL client or a SQLite connection",
      "For an ORM, pass an object whose query(text, values) runs a statement in the transaction. " +
        "See docs/how-to/own_tables.md.",
    );
  }
  if ("totalCount" in value) {
    throw invalidTransaction(
      "transaction is a pool, which would store the message outside your transaction",
      "Pass the client from pool.connect() on which you ran BEGIN.",
    );
  }
}

/** Returns whether `client` knows if it has a transaction. Only recent clients of `pg` do. */
export function reportsStatus(client: PostgresClient): boolean {
  return typeof Object(client).getTransactionStatus === "function";
}

/** @throws TransactionError if `client` is known to have no open transaction */
export function checkIsOpen(client: PostgresClient): void {
  if (Object(client).getTransactionStatus?.() !== "I") return;
  throw new TransactionError(
    "The client in the option transaction has no open transaction. " +
      'Await client.query("BEGIN") first, or remove the option.',
  );
}

/** The value is not shown, because it may contain a password. */
export function invalidTransaction(message: string, hint: string): InvalidOptionError {
  return new InvalidOptionError("transaction", undefined, "a transaction", { message, hint });
}

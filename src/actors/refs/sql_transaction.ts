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

/** @throws TransactionError if `client` is known to have no open transaction */
export function checkIsOpen(client: PostgresClient): void {
  if (isIdle(client)) {
    throw new TransactionError(
      "The client in the option transaction has no open transaction. " +
        'Await client.query("BEGIN") first, or remove the option.',
    );
  }
  if (isTypeOrmOutsideTransaction(client)) {
    throw new TransactionError(
      "The TypeORM object in the option transaction has no open transaction, so the message would " +
        "survive a rollback. Pass the manager that dataSource.transaction() passes to its callback.",
    );
  }
}

/** Only recent clients of the `pg` package report their status. */
function isIdle(client: object): boolean {
  return Object(client).getTransactionStatus?.() === "I";
}

/** Without a query runner, TypeORM runs each statement on any connection of its pool. */
function isTypeOrmOutsideTransaction(client: object): boolean {
  const { "@instanceof": brand, manager, queryRunner } = Object(client);
  const isRunner = "isTransactionActive" in client;
  const isManager = brand === Symbol.for("EntityManager");
  // A repository has no brand. Extensions can bind a data source's manager to a transaction.
  const hasManager = manager?.["@instanceof"] === Symbol.for("EntityManager");
  if (!isManager && !hasManager) return false;
  const runner = isRunner ? client : queryRunner ?? manager?.queryRunner;
  if (runner?.isTransactionActive) return false;
  // TypeORM does not notice a `BEGIN` that the application has run as a query.
  return runner?.databaseConnection === undefined || isIdle(runner.databaseConnection);
}

/** The value is not shown, because it may contain a password. */
export function invalidTransaction(message: string, hint: string): InvalidOptionError {
  return new InvalidOptionError("transaction", undefined, "a transaction", { message, hint });
}

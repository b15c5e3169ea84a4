// Connects the supported database clients, with their default options, as a user would.

import { type LeaseStore, postgresLeases, redisLeases } from "../../../src/mod.ts";

export type ClientKind = "pg" | "redis" | "ioredis";

/** A client, and the lease store that uses it. */
export interface Client extends AsyncDisposable {
  readonly store: LeaseStore;
  /** Runs an SQL statement, or a Redis command whose words are separated by spaces. */
  run(command: string): Promise<unknown>;
}

/** Creates a client for the server on the loopback `port`. Loads only that client's package. */
export async function connectClient(
  kind: ClientKind,
  port: number,
  user?: string,
): Promise<Client> {
  const host = "127.0.0.1";
  if (kind === "pg") {
    const { default: pg } = await import("pg");
    const pool = new pg.Pool({
      host,
      port,
      user: user ?? "postgres",
      database: "postgres",
      max: 2,
    });
    return {
      store: postgresLeases(pool),
      run: async (sql) => (await pool.query(sql)).rows,
      [Symbol.asyncDispose]: () => pool.end(),
    };
  }
  const login = user === undefined ? {} : { username: user, password: "test" };
  if (kind === "redis") {
    const client = (await import("redis")).createClient({ socket: { host, port }, ...login });
    const store = redisLeases(client);
    await client.connect();
    return {
      store,
      run: (command) => client.sendCommand(command.split(" ")),
      [Symbol.asyncDispose]: () => Promise.resolve(client.destroy()),
    };
  }
  const client = new (await import("ioredis")).Redis({ host, port, ...login });
  return {
    store: redisLeases(client),
    run: (command) => client.call(...command.split(" ") as [string]),
    [Symbol.asyncDispose]: () => Promise.resolve(client.disconnect()),
  };
}

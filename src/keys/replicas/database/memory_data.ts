// The data of keys in memory, for simulated replicas.

import type { MemoryRows, MemoryStore } from "../../storage/sqlite/memory_rows.ts";
import { refuse } from "../../../actors/mod.ts";
import { type Assignment, shardOf } from "../table.ts";
import type { KeyData } from "./key_data.ts";

/** The methods of an actor whose `ask` is a `T`. */
export type Served<T> = {
  [M in keyof T]: T[M] extends (...args: infer A) => infer R ? (...args: A) => Awaited<R> : never;
};

/** The rows that decide whether a save passes the fence. */
export interface Ownership {
  member(id: string): { generation: number; batch?: number } | undefined;
  shards(name: string): readonly Assignment[] | undefined;
}

export class MemoryData {
  readonly #store: MemoryStore;
  readonly #shards: number;
  /** The key of each record of interrupted work, by child and record. SQLite does not store it. */
  readonly #suspects = new Map<string, string>();

  constructor(shards: number, store: MemoryStore) {
    this.#store = store;
    this.#shards = shards;
  }

  serve(ownership: Ownership): Served<KeyData> {
    const rows = (name: string): MemoryRows => this.#store.rows(name);
    /** Reads ever longer lists, until one has `limit` items of the given shards. */
    const among = <T extends { key: string }>(
      shards: readonly number[],
      limit: number,
      list: (limit: number) => T[],
    ): T[] => {
      for (let size = limit;; size *= 4) {
        const all = list(size);
        const own = all.filter(({ key }) => shards.includes(shardOf(key, this.#shards)));
        if (own.length >= limit || all.length < size) return own.slice(0, limit);
      }
    };
    return {
      load: (reads) => reads.map(({ name, key }) => rows(name).load(key)),
      readEntries: (reads) => reads.map((read) => rows(read.name).readEntries(read.key, read)),
      readOutcomes: (reads) => reads.map(({ name, key, id }) => rows(name).readOutcome(key, id)),
      readOutcomeIds: (reads) =>
        reads.map(({ name, key, limit }) => rows(name).readOutcomeIds(key, limit)),
      readMessages: (reads) =>
        reads.map(({ name, key, status, from, limit }) =>
          rows(name).readMessages(key, status, from, limit)
        ),
      save: (id, generation, writes, batch) => {
        const member = ownership.member(id);
        const isOwner = writes.every(({ name, shard }) =>
          shard === null || ownership.shards(name)?.[shard]?.[0] === id
        );
        if (member === undefined || member.generation > generation || !isOwner) return false;
        // Unlike a connection, a simulated link can duplicate a request.
        if (batch <= (member.batch ?? 0)) return true;
        if (!writes.every(({ name, key, commit }) => rows(name).accepts(key, commit))) {
          refuse("a handled message is no longer stored");
        }
        for (const { name, key, commit } of writes) {
          rows(name).save(key, commit);
          for (const [row] of commit.suspicions ?? []) this.#suspects.set(`${name}/${row}`, key);
        }
        member.batch = batch;
        return true;
      },
      advance: (id, generation) => {
        const member = ownership.member(id);
        if (member !== undefined) member.generation = Math.max(member.generation, generation);
        return member && (member.batch ?? 0);
      },
      hasName: (name) => ownership.shards(name) !== undefined,
      listAlarms: (name, shards, from, limit) =>
        among(shards, limit, (size) => rows(name).listAlarms(from, size)),
      listQueues: (name, shards, after, limit) =>
        among(shards, limit, (size) => rows(name).listQueues(after, size)),
      listDelayed: (name, shards, from, limit, thinned) =>
        among(shards, limit, (size) => rows(name).listDelayed(from, size, thinned)),
      listSuspicions: (name, shards) =>
        rows(name).listSuspicions().filter(({ key: row }) =>
          shards.includes(shardOf(this.#suspects.get(`${name}/${row}`)!, this.#shards))
        ),
      removeOutcomes: (name, ...args) => rows(name).removeOutcomes(...args),
      listFailed: (name, limit) => rows(name).listFailed(limit),
      listKeys: (name, ...args) => rows(name).listKeys(...args),
      describe: (name, key) => rows(name).describe(key),
    };
  }
}

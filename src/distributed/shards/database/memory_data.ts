// The data of keys in memory, for simulated replicas.

import { MemoryRows } from "../../../actors/durable/memory_rows.ts";
import { type Assignment, shardOf } from "../table.ts";
import type { KeyData } from "./key_data.ts";

/** The methods of an actor whose `ask` is a `T`. */
export type Served<T> = {
  [M in keyof T]: T[M] extends (...args: infer A) => infer R ? (...args: A) => Awaited<R> : never;
};

/** The rows that decide whether a save passes the fence. */
export interface Ownership {
  member(id: string): { generation: number } | undefined;
  shards(name: string): readonly Assignment[] | undefined;
}

export class MemoryData {
  readonly #names = new Map<string, MemoryRows>();
  readonly #shards: number;

  constructor(shards: number) {
    this.#shards = shards;
  }

  #named(name: string): MemoryRows {
    if (!this.#names.has(name)) this.#names.set(name, new MemoryRows());
    return this.#names.get(name)!;
  }

  serve(ownership: Ownership): Served<KeyData> {
    return {
      load: (addresses) => addresses.map(({ name, key }) => this.#named(name).load(key)),
      save: (id, generation, writes) => {
        const passes = (ownership.member(id)?.generation ?? Infinity) <= generation &&
          writes.every(({ name, shard }) => ownership.shards(name)?.[shard]?.[0] === id);
        if (passes) {
          for (const { name, key, row } of writes) {
            this.#named(name).save(key, row);
          }
        }
        return passes;
      },
      advance: (id, generation) => {
        const member = ownership.member(id);
        if (member !== undefined) member.generation = Math.max(member.generation, generation);
      },
      listAlarms: (name, shards, from, limit) =>
        this.#named(name).listAlarms(from, Infinity)
          .filter(({ key }) => shards.includes(shardOf(key, this.#shards))).slice(0, limit),
    };
  }
}

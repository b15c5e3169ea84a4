// The reads and writes that a replica makes under one lease.

import { sleep } from "../../../actors/clock.ts";
import type { Commit, StateRow } from "../../../actors/durable/records.ts";
import type { Term, TermOptions } from "../term.ts";
import { Batcher, RETRY_DELAY_MS } from "./batcher.ts";
import { classifyFailure } from "./database.ts";
import type { RowAddress, Write } from "./key_data.ts";

export class TermData {
  readonly #loads: Batcher<RowAddress, StateRow | undefined>;
  readonly #saves: Batcher<Write, void>;
  readonly #term: Term;
  readonly #options: TermOptions;
  #generation = 0;

  constructor(term: Term, options: TermOptions) {
    const { host, warn, database, ttl } = options;
    this.#term = term;
    this.#options = options;
    const batching = { host, warn, signal: this.#term.signal, patienceMs: ttl };
    this.#loads = new Batcher(batching, (addresses) => database.load(addresses));
    this.#saves = new Batcher(batching, (writes) => this.#save(writes));
  }

  load(name: string, key: string): Promise<StateRow | undefined> {
    return this.#loads.add({ name, key }, key.length);
  }

  save(name: string, key: string, shard: number, { row }: Commit): Promise<void> {
    return this.#saves.add({ name, key, shard, row: row ?? undefined }, row?.value.length ?? 0);
  }

  async #save(writes: readonly Write[]): Promise<void[]> {
    try {
      const isSaved = await this.#options.database.save(this.#term.id, this.#generation, writes);
      if (isSaved) return writes.map(() => {});
    } catch (error) {
      if (classifyFailure(error) === "unavailable") await this.#invalidateEarlierSaves();
      throw error;
    }
    this.#term.end();
    throw this.#term.signal.reason;
  }

  /**
   * A save without a reply can still arrive, and would undo a later write or bring back a deleted
   * row. No other save is sent until that has been ruled out, or else the term ends.
   */
  async #invalidateEarlierSaves(): Promise<void> {
    const { database, ttl, warn, host: { clock } } = this.#options;
    this.#generation++;
    for (const end = clock.now() + ttl; this.#term.check() && clock.now() < end;) {
      try {
        return await database.advance(this.#term.id, this.#generation);
      } catch (error) {
        warn(error);
        await sleep(clock, RETRY_DELAY_MS, this.#term.signal);
      }
    }
    this.#term.end();
  }
}

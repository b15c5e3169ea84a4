// Reads and writes the records of interrupted work, with one row of the table for each piece of work.

import { isMove } from "../failures.ts";
import type { StateKeeper } from "../keeper.ts";
import type { Suspicion } from "../../storage/records.ts";
import { FIRST_RETRY_MS } from "../../retries.ts";
import type { Interruptions } from "./rule.ts";

/** Separates the key from the ID of the work in the `key` column. No ID contains it. */
const SEPARATOR = "\0";
/**
 * One column, `attempts`, holds two numbers as `count + alone * ALONE_UNIT`. `count` is the number of
 * crashes that have interrupted the work, and `alone` is the number of those in which it was the only
 * suspect. For example, 2,005 means five crashes, two of them as the only suspect.
 */
const ALONE_UNIT = 1_000;
/** The time to collect keys for a warning, and then for the warning to reach the log. */
const ANNOUNCE_MS = 50;

export interface WorkRecord extends Interruptions {
  /** The wall time at which the backoff ends. */
  readonly retryAt: number;
}

export interface FoundRecord extends WorkRecord {
  readonly key: string;
  /** Undefined in the record of an earlier release, which counted the crashes of a whole key. */
  readonly id: string | undefined;
}

interface Batch {
  readonly rows: Map<string, Suspicion | null>;
  readonly saved: Promise<void>;
}

export class StoredSuspicions {
  readonly #keeper: StateKeeper;
  /** The changes that wait for the running save of their key. */
  readonly #batches = new Map<string, Batch>();
  readonly #unannounced = new Set<string>();

  constructor(keeper: StateKeeper) {
    this.#keeper = keeper;
  }

  /** Retries until the read succeeds. The list is empty after a stop. */
  async list(): Promise<FoundRecord[]> {
    const { table, timing } = this.#keeper;
    while (!timing.isStopped) {
      const rows = await table.listSuspicions().catch(() => timing.pause(FIRST_RETRY_MS));
      if (rows) return rows.map(parseRow);
    }
    return [];
  }

  /**
   * Saves the record of work that is about to run. If that fails, the log names the key instead.
   *
   * @throws NoProcError if the key has moved
   */
  async saveOrAnnounce(key: string, ids: readonly string[], record: WorkRecord): Promise<void> {
    try {
      return await this.#write(key, ids, record);
    } catch (error) {
      if (isMove(error)) throw error;
    }
    const { timing } = this.#keeper;
    this.#unannounced.add(key);
    await timing.pause(ANNOUNCE_MS);
    const keys = Array.from(this.#unannounced, (key) => JSON.stringify(key)).join(", ");
    this.#unannounced.clear();
    const problem =
      "overdue work starts after an unclean exit, and its attempts cannot be recorded";
    if (keys !== "") this.#keeper.warn(`${problem}. If the process ends now, check: ${keys}`);
    await timing.pause(ANNOUNCE_MS);
  }

  /** Replaces or removes records. A failure only adds one interruption after the next takeover. */
  update(key: string, ids: readonly FoundRecord["id"][], record: WorkRecord | null): Promise<void> {
    return this.#write(key, ids, record).catch(() => {});
  }

  async flush(): Promise<void> {
    await Promise.allSettled(Array.from(this.#batches.values(), ({ saved }) => saved));
  }

  #write(key: string, ids: readonly FoundRecord["id"][], record: WorkRecord | null): Promise<void> {
    const batch = this.#batches.get(key) ?? this.#openBatch(key);
    const row = record && toRow(record);
    for (const id of ids) batch.rows.set(id === undefined ? key : key + SEPARATOR + id, row);
    return batch.saved;
  }

  #openBatch(key: string): Batch {
    const rows: Batch["rows"] = new Map();
    const saved = this.#keeper.settled(key).then(() => {
      this.#batches.delete(key);
      return this.#keeper.record(key, { suspicions: [...rows] });
    });
    const batch = { rows, saved };
    this.#batches.set(key, batch);
    return batch;
  }
}

function toRow({ count, alone, retryAt }: WorkRecord): Suspicion {
  const attempts = Math.min(count, ALONE_UNIT - 1) + alone * ALONE_UNIT;
  return { attempts, retryAt: Math.ceil(retryAt) };
}

function parseRow({ key, attempts, retryAt }: Suspicion & { readonly key: string }): FoundRecord {
  const record = {
    count: attempts % ALONE_UNIT,
    alone: Math.floor(attempts / ALONE_UNIT),
    retryAt,
  };
  const end = key.lastIndexOf(SEPARATOR);
  if (end < 0) return { ...record, key, id: undefined };
  return { ...record, key: key.slice(0, end), id: key.slice(end + 1) };
}

// Sends the waiting reads of all children in one message, so that a call does not wait a round trip
// for each of their scans.

import type { Clock } from "../../../actors/mod.ts";
import type { Row } from "../../../distributed/database/postgres.ts";
import { classifyFailure, DatabaseChanged } from "./database.ts";

/** Bounds the server's time for one message. A child that has gained shards has about eight scans. */
const MAX_SHARED_READS = 64;

/** A `batch` serves the calls of keys, and can return megabytes. All other reads are scans. */
export type ReadKind = "batch" | "scan";

interface Read {
  readonly kind: ReadKind;
  readonly statements: string;
  readonly since: number;
  resolve(rows: Row[]): void;
  reject(error: unknown): void;
}

/** Runs one message at a time. A message has the oldest scans and at most one batch. */
export class SharedReads {
  readonly #clock: Pick<Clock, "now">;
  readonly #patienceMs: number;
  readonly #send: (requests: readonly string[]) => Promise<Row[][]>;
  /** The unsettled reads, including those of the running message. */
  #open: Read[] = [];
  /**
   * The size of the next message. It starts again at 1 after a failure, which isolates a read that
   * the server rejects, and lets reads succeed that are too slow together.
   */
  #limit = MAX_SHARED_READS;

  /**
   * @param patienceMs the time for which a read waits behind failing messages
   * @param send returns the rows of each request, and must settle
   */
  constructor(
    clock: Pick<Clock, "now">,
    patienceMs: number,
    send: (requests: readonly string[]) => Promise<Row[][]>,
  ) {
    this.#clock = clock;
    this.#patienceMs = patienceMs;
    this.#send = send;
  }

  /** The `statements` must change nothing, because they may run more than once. */
  add(kind: ReadKind, statements: string): Promise<Row[]> {
    return new Promise((resolve, reject) => {
      const read = { kind, statements, since: this.#clock.now(), resolve, reject };
      if (this.#open.push(read) === 1) void this.#drain();
    });
  }

  async #drain(): Promise<void> {
    // The reads that are requested in the same step share the first message.
    await Promise.resolve();
    while (this.#open.length > 0) {
      const reads = this.#chooseReads();
      try {
        const results = await this.#send(reads.map(({ statements }) => statements));
        this.#limit = Math.min(2 * this.#limit, MAX_SHARED_READS);
        this.#open = this.#open.filter((read) => !reads.includes(read));
        reads.forEach((read, index) => read.resolve(results[index]!));
      } catch (error) {
        this.#recover(reads, error);
      }
    }
  }

  #chooseReads(): Read[] {
    const batch = this.#open.find(({ kind }) => kind === "batch");
    const scans = this.#open.filter(({ kind }) => kind === "scan");
    // Batches go first, but they must not keep the scans out of a message with room for one read.
    if (this.#limit === 1) return this.#open.slice(0, 1);
    return (batch ? [batch, ...scans] : scans).slice(0, this.#limit);
  }

  /** Rejects the reads that `error` concerns. The other reads of the message are sent again. */
  #recover(sent: readonly Read[], error: unknown): void {
    const isFinal = sent.length === 1 || Object(error).timedOut !== undefined;
    // Any other error may be the fault of one read, and would fail the call of an unrelated key.
    const isTemporary = ["unavailable", "busy"].includes(classifyFailure(error));
    const expiredAt = this.#clock.now() - this.#patienceMs;
    const reads = new Set([...sent, ...this.#open]);
    this.#limit = 1;
    this.#open = [];
    for (const read of reads) {
      const hasFailed = error instanceof DatabaseChanged || isFinal && sent.includes(read) ||
        isTemporary && read.since <= expiredAt;
      if (hasFailed) read.reject(error);
      else this.#open.push(read);
    }
  }
}

// Decides whether a holder's line has a backlog. Uses no clock and no I/O.
//
// A holder does not know the rate of its line. It sees only when each reply has left, and a reply
// can also be late because its receiver is slow. So each busy connection counts with the best rate
// that it has reached, and their sum is compared with the best rate of the whole line. Slow
// receivers add little to that sum, and leave room for others.

/** From this load, the line is as busy as it has ever been. */
export const BUSY_LOAD = 0.9;
/** From this load, no upload begins. The margin lets the holder discover that its line is faster. */
export const FULL_LOAD = 1.4;

/** The assumed rate of the line in bytes per millisecond, until the first reply has left. */
const INITIAL_RATE = 1_024;
/** Rates are averaged over at least this time, because buffers accept the first bytes at once. */
const MIN_SAMPLE_MS = 100;
/** Data that leaves within this time is not a backlog, so that a fast line never runs empty. */
const LOOKAHEAD_MS = 50;
/** A connection that needs this multiple of its best time has become slower, or has stalled. */
const OVERDUE_FACTOR = 4;
/** The rate of a connection is forgotten after this time without data. */
const MEMORY_MS = 10_000;
const MAX_REMEMBERED_REPLIES = 512;

interface Connection {
  unsentBytes: number;
  /** When its current reply began to leave, or its last reply left. */
  since: number;
  /** In bytes per millisecond. `undefined` until a reply has left. */
  bestRate: number | undefined;
}

interface SentReply {
  readonly connection: Connection;
  readonly bytes: number;
  readonly ms: number;
  readonly leftAt: number;
}

/** The replies that have not left a holder yet. All times are milliseconds on one clock. */
export class UnsentReplies {
  readonly #connections = new Map<string, Connection>();
  /** Oldest first. */
  readonly #sent: SentReply[] = [];
  /** The best rate of all connections together. */
  #bestRate: number | undefined;
  /** The bytes that would be unsent at the time `at` if the line always had its best rate. */
  #expected = { bytes: 0, at: 0 };

  /** Records the beginning of an upload of more than 0 bytes. */
  add(receiver: string, bytes: number, now: number): void {
    for (const [id, { unsentBytes, since }] of this.#connections) {
      if (unsentBytes === 0 && now - since > MEMORY_MS) this.#connections.delete(id);
    }
    if (this.#connections.size === 0) this.#bestRate = undefined;
    const connection = this.#connections.getOrInsertComputed(
      receiver,
      () => ({ unsentBytes: 0, since: now, bestRate: undefined }),
    );
    if (connection.unsentBytes === 0) connection.since = now;
    connection.unsentBytes += bytes;
    this.#expected = { bytes: this.#expectedBytes(now) + bytes, at: now };
  }

  /** Records the end of an upload. `hasLeft` is false if the upload has failed. */
  remove(receiver: string, bytes: number, now: number, hasLeft: boolean): void {
    const connection = this.#connections.get(receiver)!;
    connection.unsentBytes -= bytes;
    const unsent = [...this.#connections.values()].reduce((n, each) => n + each.unsentBytes, 0);
    this.#expected = { bytes: Math.min(this.#expectedBytes(now), unsent), at: now };
    if (hasLeft) this.#measure(connection, bytes, now);
  }

  /** Computes the rates during the reply that has just left. */
  #measure(connection: Connection, bytes: number, now: number): void {
    const ms = Math.max(MIN_SAMPLE_MS, now - connection.since);
    connection.since = now;
    this.#sent.push({ connection, bytes, ms, leftAt: now });
    if (this.#sent.length > MAX_REMEMBERED_REPLIES) this.#sent.shift();
    let [ownRate, lineRate] = [0, 0];
    for (const reply of this.#sent) {
      // The margin excludes the reply whose end has started this one.
      if (now - reply.leftAt > 0.95 * ms) continue;
      const rate = reply.bytes / Math.max(ms, reply.ms);
      lineRate += rate;
      if (reply.connection === connection) ownRate += rate;
    }
    connection.bestRate = Math.max(ownRate, connection.bestRate ?? 0);
    this.#bestRate = Math.max(lineRate, this.#bestRate ?? 0);
  }

  get isEmpty(): boolean {
    return [...this.#connections.values()].every(({ unsentBytes }) => unsentBytes === 0);
  }

  /** Returns whether the connection to `receiver` is about to run out of data. */
  needsData(receiver: string): boolean {
    const { unsentBytes = 0, bestRate = 0 } = this.#connections.get(receiver) ?? {};
    return unsentBytes <= bestRate * LOOKAHEAD_MS;
  }

  /**
   * Returns the rate that the busy connections could take, as a multiple of the line's best rate.
   * Returns 0 if the line has had enough time for their data, so that the receivers cause the delay.
   */
  load(now: number): number {
    if (this.#expectedBytes(now) <= this.#lineRate * LOOKAHEAD_MS) return 0;
    const connections = [...this.#connections.values()];
    const fastest = Math.max(...connections.map(({ bestRate = 0 }) => bestRate)) || Infinity;
    let demand = 0;
    for (const { unsentBytes, since, bestRate = fastest } of connections) {
      if (unsentBytes === 0) continue;
      demand += Math.min(bestRate, OVERDUE_FACTOR * unsentBytes / (now - since));
    }
    return demand / this.#lineRate;
  }

  get #lineRate(): number {
    return this.#bestRate ?? INITIAL_RATE;
  }

  #expectedBytes(now: number): number {
    return Math.max(0, this.#expected.bytes - (now - this.#expected.at) * this.#lineRate);
  }
}

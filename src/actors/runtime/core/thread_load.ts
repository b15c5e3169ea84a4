// Measures how busy the threads of named actors are, and how long messages wait for them. The
// figures are in shared memory, so they outlast a crash, and reading them takes no message.

import type { ActorCell } from "../../cell/actor_cell.ts";
import type { Envelope } from "../../codec/envelope.ts";

/** The figures of the threads that run the actors in `names`. A copy shares their memory. */
export interface LoadTable {
  readonly names: readonly string[];
  readonly memory: SharedArrayBuffer;
}

/** The fields of a row, in milliseconds. Only a simulation knows busy time in advance. */
const [BUSY_MS, BUSY_UNTIL, LONGEST_WAIT_MS] = [0, 1, 2];
const ROW_LENGTH = 3;
const ROW_BYTES = ROW_LENGTH * Float64Array.BYTES_PER_ELEMENT;

export function createLoadTable(names: readonly string[]): LoadTable {
  return { names, memory: new SharedArrayBuffer(names.length * ROW_BYTES) };
}

function rowAt({ memory }: LoadTable, index: number): Float64Array {
  return new Float64Array(memory, index * ROW_BYTES, ROW_LENGTH);
}

/** Returns the milliseconds for which each thread was busy before `now`, in the order of `names`. */
export function readBusyTimes(table: LoadTable, now: number): number[] {
  return table.names.map((_, index) => {
    const row = rowAt(table, index);
    return row[BUSY_MS]! - Math.max(0, row[BUSY_UNTIL]! - now);
  });
}

/** Returns each thread's longest wait since the previous call, in the order of `names`. */
export function takeLongestWaits(table: LoadTable): number[] {
  return table.names.map((_, index) => {
    const row = rowAt(table, index);
    const ms = row[LONGEST_WAIT_MS]!;
    row[LONGEST_WAIT_MS] = 0;
    return ms;
  });
}

/**
 * Writes one thread's row of a table. It begins when an actor of the table first works after its
 * `init`, because a message that waits for a start does not wait for other work.
 */
export class LoadMeter {
  /** Reads the clock that all threads share. */
  readonly now: () => number;
  readonly #table: LoadTable;
  readonly #isDead: () => boolean;
  #row: Float64Array | undefined;
  /** The time at which the measurement began, or the latest pause ended. */
  #runningSince = 0;

  /** @param isDead returns whether the thread was declared dead, such as after it hung */
  constructor(table: LoadTable, now: () => number, isDead: () => boolean = () => false) {
    this.#isDead = isDead;
    this.#table = table;
    this.now = now;
  }

  /** The thread reads `envelopes`, which reached it at `arrivedAt`. Requests wait in a mailbox next. */
  onReceived(envelopes: readonly Envelope[], arrivedAt: number): void {
    if (this.#row === undefined) return;
    this.#recordWait(this.#row, arrivedAt);
    for (const envelope of envelopes) {
      if (envelope.kind === "ask" || envelope.kind === "tell") envelope.arrivedAt = arrivedAt;
    }
  }

  /** `cell` starts a method or a callback. */
  onWorkStarted(cell: ActorCell | undefined): void {
    if (cell === undefined) return;
    if (this.#row === undefined) return this.#beginIfListed(cell);
    const arrivedAt = cell.current?.arrivedAt;
    if (arrivedAt !== undefined) this.#recordWait(this.#row, arrivedAt);
  }

  /** A pause has ended. The messages that are waiting count as having arrived now. */
  onResumed(): void {
    this.#runningSince = this.now();
  }

  /** Adds busy time that has passed. */
  addBusyTime(ms: number): void {
    if (this.#row !== undefined && !this.#isDead()) this.#row[BUSY_MS]! += ms;
  }

  /** Declares the thread busy until `time`, in place of any earlier declaration. */
  setBusyUntil(time: number): void {
    const row = this.#row;
    if (row === undefined) return;
    row[BUSY_MS]! += time - Math.max(this.now(), row[BUSY_UNTIL]!);
    row[BUSY_UNTIL] = time;
  }

  #beginIfListed({ name, state }: ActorCell): void {
    const index = name === undefined || state !== "running" ? -1 : this.#table.names.indexOf(name);
    if (index < 0) return;
    this.#row = rowAt(this.#table, index);
    this.#runningSince = this.now();
  }

  #recordWait(row: Float64Array, arrivedAt: number): void {
    const ms = this.now() - Math.max(arrivedAt, this.#runningSince);
    if (ms > row[LONGEST_WAIT_MS]! && !this.#isDead()) row[LONGEST_WAIT_MS] = ms;
  }
}

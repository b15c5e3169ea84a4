// A thread's heartbeat and current method, kept in shared memory so that the main thread can read
// them even while the thread hangs.

import type { ActorId, NodeId } from "../../../mod.ts";
import { actorId } from "../../../mod.ts";

// The indexes of the 32-bit integer fields, which come first in shared memory.
const BEAT_COUNT_INDEX = 0;
const STARTED_WORK_INDEX = 1;
const METHOD = 2;
const ACTOR = 3;
const CONDEMNED = 4;
const TID = 5;
const IDLE_DELAY = 6;
const UNSENT_EVENTS = 7;
const HAS_CLEANUP = 8;
const VACATED = 9;
// An even number, so that the float fields are aligned.
const INT_COUNT = 10;
// The indexes of the 64-bit float fields, which follow the integer fields.
const BEAT_TIME_INDEX = 0;
const SINCE = 1;
const HEAP_USED = 2;
const FLOAT_COUNT = 3;
// The number of slots in the table of method names, which is stored in shared memory after the
// float fields. Each slot holds a length byte and a UTF-8 name. The slot number 0 is reserved to
// mean that no method is running.
const NAME_SLOTS = 128;
const SLOT_BYTES = 48;

const FLOATS_OFFSET = INT_COUNT * 4;
const NAMES_OFFSET = FLOATS_OFFSET + FLOAT_COUNT * 8;

/**
 * The method, `init` or callback that a thread is running. It is read from shared memory because a
 * blocked thread cannot answer a query.
 */
export interface CurrentWork {
  readonly actor: ActorId;
  /** The method name, truncated to 47 bytes. `undefined` if the thread's name table is full. */
  readonly method: string | undefined;
  /** The start time in milliseconds, on the system's clock. */
  readonly since: number;
}

/** The main thread's view of a worker thread's heartbeat. */
export interface Heartbeat {
  /** The number of heartbeats so far. Wraps around on overflow. */
  readonly beats: number;
  /** The time of the last heartbeat, in milliseconds on the worker thread's clock. */
  readonly beatAt: number;
  /** The number of methods, `init` functions and callbacks begun. Wraps around on overflow. */
  readonly begun: number;
  /**
   * When the last heartbeat was sent or the last method began, in milliseconds on the system's
   * clock. If it is absent, the main thread needs frequent checks to know when a silence began.
   */
  readonly activeAt?: number;
  /**
   * An idle ("dozing") thread sends heartbeats less often. This is the number of milliseconds that
   * it currently adds to its heartbeat interval, or 0 if it is active. Absent if the thread always
   * uses the normal interval.
   */
  readonly dozeMs?: number;
  /** The thread's used heap size in bytes, as of the last heartbeat. */
  readonly heapUsed: number;
  /** The most recently started method that has not finished. */
  readonly current: CurrentWork | undefined;
  /** Whether any actor of the thread has ever registered code that reacts to its exit. */
  readonly hasCleanup: boolean;
  /** Declares the thread dead, so that anything it still does is ignored. */
  condemn(): void;
}

export function allocateHeartbeat(): SharedArrayBuffer {
  return new SharedArrayBuffer(NAMES_OFFSET + NAME_SLOTS * SLOT_BYTES);
}

/**
 * Writes a worker thread's heartbeat, and records each method before the method runs. Costs two or
 * three memory stores per message.
 */
export class HeartbeatWriter {
  readonly #words: Int32Array;
  readonly #numbers: Float64Array;
  readonly #names: Uint8Array;
  readonly #slots = new Map<string, number>();
  #lastActor: ActorId | undefined;
  #lastMethod: string | undefined;
  /** Restores the normal heartbeat interval. Set only in idle mode. */
  #wake: (() => void) | undefined;

  constructor(memory: SharedArrayBuffer) {
    this.#words = new Int32Array(memory, 0, INT_COUNT);
    this.#numbers = new Float64Array(memory, FLOATS_OFFSET, FLOAT_COUNT);
    this.#names = new Uint8Array(memory, NAMES_OFFSET);
  }

  setOsThreadId(tid: number): void {
    Atomics.store(this.#words, TID, tid);
  }

  /** Records a heartbeat, which proves that the event loop is running. */
  beat(now: number, heapUsed: number): void {
    this.#numbers[BEAT_TIME_INDEX] = now;
    this.#numbers[HEAP_USED] = heapUsed;
    Atomics.add(this.#words, BEAT_COUNT_INDEX, 1);
  }

  /** The number of methods, inits and callbacks started so far. Wraps around on overflow. */
  get begun(): number {
    return this.#words[STARTED_WORK_INDEX] as number;
  }

  /** Makes heartbeats `ms` further apart, until the next method starts and calls `wake`. */
  enterIdleMode(ms: number, wake: () => void): void {
    this.#wake = wake;
    Atomics.store(this.#words, IDLE_DELAY, ms);
  }

  /** Also ends idle mode. */
  recordStart(actor: ActorId, method: string, at: number): void {
    const words = this.#words;
    if (actor !== this.#lastActor) {
      this.#lastActor = actor;
      words[ACTOR] = Number(actor.slice(actor.lastIndexOf("/") + 1));
    }
    if (method !== this.#lastMethod || words[METHOD] === 0) {
      this.#lastMethod = method;
      words[METHOD] = this.#slots.get(method) ?? this.#addName(method);
    }
    this.#numbers[SINCE] = at;
    words[STARTED_WORK_INDEX] = (words[STARTED_WORK_INDEX] as number) + 1;
    if (this.#wake === undefined) return;
    // An idle thread is allowed a longer silence (`IDLE_DELAY`). Clear that allowance only after
    // the method start has been recorded above. In the opposite order, the main thread could see a
    // long silence with no allowance, and suspect a hang.
    Atomics.store(words, IDLE_DELAY, 0);
    this.#wake();
    this.#wake = undefined;
  }

  /** Records whether the thread has buffered events, which a termination would lose. */
  setUnsentEvents(hasEvents: boolean): void {
    this.#words[UNSENT_EVENTS] = hasEvents ? 1 : 0;
  }

  recordCleanup(): void {
    this.#words[HAS_CLEANUP] = 1;
  }

  /** Records whether the thread has had actors, and all of them have exited. */
  setVacated(isVacated: boolean): void {
    Atomics.store(this.#words, VACATED, isVacated ? 1 : 0);
  }

  recordFinish(): void {
    this.#words[METHOD] = 0;
  }

  /** Whether the main thread has declared this thread dead, so it must have no further effects. */
  get condemned(): boolean {
    return this.#words[CONDEMNED] !== 0;
  }

  /** Returns the name's slot in the shared table, or `NAME_SLOTS` if the table is full. */
  #addName(method: string): number {
    const slot = this.#slots.size + 1;
    if (slot >= NAME_SLOTS) return NAME_SLOTS;
    const at = slot * SLOT_BYTES;
    const name = encoder.encode(method).subarray(0, SLOT_BYTES - 1);
    this.#names[at] = name.length;
    this.#names.set(name, at + 1);
    this.#slots.set(method, slot);
    return slot;
  }
}

/** Reads a worker thread's heartbeat from the main thread. */
export class HeartbeatReader implements Heartbeat {
  readonly #node: NodeId;
  readonly #words: Int32Array;
  readonly #numbers: Float64Array;
  readonly #names: Uint8Array;

  constructor(node: NodeId, memory: SharedArrayBuffer) {
    this.#node = node;
    this.#words = new Int32Array(memory, 0, INT_COUNT);
    this.#numbers = new Float64Array(memory, FLOATS_OFFSET, FLOAT_COUNT);
    this.#names = new Uint8Array(memory, NAMES_OFFSET);
  }

  /** The operating system's ID of the thread, or 0 if unknown. */
  get tid(): number {
    return Atomics.load(this.#words, TID);
  }

  get hasUnsentEvents(): boolean {
    return Atomics.load(this.#words, UNSENT_EVENTS) !== 0;
  }

  get hasCleanup(): boolean {
    return Atomics.load(this.#words, HAS_CLEANUP) !== 0;
  }

  get isVacated(): boolean {
    return Atomics.load(this.#words, VACATED) !== 0;
  }

  get beats(): number {
    return Atomics.load(this.#words, BEAT_COUNT_INDEX);
  }

  get beatAt(): number {
    return this.#numbers[BEAT_TIME_INDEX] as number;
  }

  get begun(): number {
    return this.#words[STARTED_WORK_INDEX] as number;
  }

  get activeAt(): number {
    return Math.max(this.beatAt, this.#numbers[SINCE] as number);
  }

  get dozeMs(): number {
    return Atomics.load(this.#words, IDLE_DELAY);
  }

  get heapUsed(): number {
    return this.#numbers[HEAP_USED] as number;
  }

  condemn(): void {
    Atomics.store(this.#words, CONDEMNED, 1);
  }

  get current(): CurrentWork | undefined {
    const slot = this.#words[METHOD] as number;
    if (slot === 0) return undefined;
    return {
      actor: actorId(this.#node, this.#words[ACTOR] as number),
      method: slot < NAME_SLOTS ? this.#name(slot) : undefined,
      since: this.#numbers[SINCE] as number,
    };
  }

  #name(slot: number): string {
    const at = slot * SLOT_BYTES;
    // Copy the bytes, because TextDecoder rejects shared memory.
    return decoder.decode(this.#names.slice(at + 1, at + 1 + (this.#names[at] as number)));
  }
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

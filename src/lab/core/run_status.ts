// The state of a run on a worker thread, in shared memory. The thread that owns the worker can read
// it while the worker is in an endless loop, and after the worker has died.

import { activity, type ActivityListener } from "../../simulation/activity.ts";

/** The indexes of the numbers. */
const [IS_CANCELLED, IS_HEAP_EXHAUSTED, STEPS, NOW, START, STALL_TIMEOUT] = [0, 1, 2, 3, 4, 5];
const NUMBER_COUNT = 6;
const NUMBER_BYTES = NUMBER_COUNT * Float64Array.BYTES_PER_ELEMENT;

/** Longer names are cut. */
const MAX_NAME_LENGTH = 100;
const NAME_BYTES = (1 + MAX_NAME_LENGTH) * Uint16Array.BYTES_PER_ELEMENT;

/** The default of a module's `stallTimeout` option. */
const STALL_TIMEOUT_MS = 30_000;

/** Each value has one writer, and a reader needs only a recent value, so no access is atomic. */
export class RunStatus implements ActivityListener {
  readonly buffer: SharedArrayBuffer;
  readonly #numbers: Float64Array;
  readonly #actor: SharedName;
  readonly #method: SharedName;

  /** Returns the status of the run that this thread performs for another thread, if any. */
  static current(): RunStatus | undefined {
    return activity.listener instanceof RunStatus ? activity.listener : undefined;
  }

  constructor(buffer: SharedArrayBuffer = new SharedArrayBuffer(NUMBER_BYTES + 2 * NAME_BYTES)) {
    this.buffer = buffer;
    this.#numbers = new Float64Array(buffer, 0, NUMBER_COUNT);
    this.#actor = new SharedName(buffer, NUMBER_BYTES);
    this.#method = new SharedName(buffer, NUMBER_BYTES + NAME_BYTES);
  }

  /** Makes the simulations of the current thread report to this status. */
  begin(): void {
    activity.listener = this;
    this.#numbers[STEPS]!++;
  }

  /** Called before a system starts, with the `stallTimeout` option of its module. */
  noteStarting(stallTimeoutMs: number = 0): void {
    this.#numbers[STALL_TIMEOUT] = stallTimeoutMs;
    this.#numbers[START] = 0;
  }

  /** @param start the virtual time that is the run's time 0 */
  noteStarted(start: number): void {
    this.#numbers[START] = start;
  }

  onEvent(now: number, thread: string | undefined): void {
    this.#numbers[STEPS]!++;
    this.#numbers[NOW] = now;
    this.#actor.write(thread === undefined || thread === "main" ? "" : thread);
    this.#method.write("");
  }

  onWork(actor: string, method: string): void {
    this.#actor.write(actor);
    this.#method.write(method);
  }

  cancel(): void {
    this.#numbers[IS_CANCELLED] = 1;
  }

  noteHeapExhausted(): void {
    this.#numbers[IS_HEAP_EXHAUSTED] = 1;
  }

  get isCancelled(): boolean {
    return this.#numbers[IS_CANCELLED] !== 0;
  }

  get isHeapExhausted(): boolean {
    return this.#numbers[IS_HEAP_EXHAUSTED] !== 0;
  }

  /** Grows with each simulated event. It is 0 until the worker begins the run. */
  get steps(): number {
    return this.#numbers[STEPS]!;
  }

  get stallTimeoutMs(): number {
    return this.#numbers[STALL_TIMEOUT] || STALL_TIMEOUT_MS;
  }

  /** The run's time at the latest event, or undefined before time 0. */
  get now(): number | undefined {
    const start = this.#numbers[START]!;
    return start === 0 ? undefined : this.#numbers[NOW]! - start;
  }

  /** The actor or thread of the latest event. It is empty for other code on the main thread. */
  get actor(): string {
    return this.#actor.read();
  }

  /** The method that the latest event called. It is empty if the event called none. */
  get method(): string {
    return this.#method.read();
  }
}

/** A short string, stored as its length and its code units. */
class SharedName {
  readonly #units: Uint16Array;
  #written = "";

  constructor(buffer: SharedArrayBuffer, offset: number) {
    this.#units = new Uint16Array(buffer, offset, 1 + MAX_NAME_LENGTH);
  }

  write(name: string): void {
    if (name === this.#written) return;
    this.#written = name;
    const length = Math.min(name.length, MAX_NAME_LENGTH);
    for (let i = 0; i < length; i++) this.#units[1 + i] = name.charCodeAt(i);
    this.#units[0] = length;
  }

  read(): string {
    return String.fromCharCode(...this.#units.subarray(1, 1 + this.#units[0]!));
  }
}

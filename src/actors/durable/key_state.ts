// `ctx.state()` and `ctx.onAlarm()`: the durable value and alarm of one key, inside its actor.

import type { ActorCell } from "../cell/actor_cell.ts";
import type { Durability } from "../cell/durability.ts";
import { markAfterExit, StopSignal } from "../cell/lifetime.ts";
import { parseFrozen, toJson } from "../codec/json.ts";
import { NoProcError, refuse, StoreError } from "../errors.ts";
import { isAbnormal, toError } from "../exit_reason.ts";
import type { Store } from "../store.ts";
import { checkKeys, checkNumber } from "../validate.ts";
import {
  ALARM_METHOD,
  type AlarmReply,
  LOAD_METHOD,
  type LoadArgs,
  SAVE_METHOD,
  type SaveArgs,
  type StateHome,
} from "./protocol.ts";
import type { StateRow } from "./records.ts";

const MAX_VALUE_MIB = 4;
/** The range of a `Date` from the Unix epoch on. */
const ALARM_RANGE = { unit: "milliseconds since the Unix epoch", from: 0, to: 8.64e15 } as const;
const KEEPER_CALL = { name: "storage", timeout: Infinity, background: true } as const;

/** The durable value and alarm of one key of a `keyed()` child. Open it with `ctx.state()`. */
export interface State<T> extends Store<T> {
  /**
   * The time of the saved alarm in milliseconds since the Unix epoch, or null. The alarm stays set
   * while its handler runs.
   */
  readonly alarm: number | null;
  /**
   * Saves `value` and the alarm atomically, with the guarantees of {@linkcode Store.set}.
   * Overlapping calls may share one write.
   *
   * @param options `alarm` is a time on `ctx.clock.wall()`, rounded up to a millisecond, or null to
   * clear the alarm. Default: the alarm is kept.
   * @throws InvalidOptionError if `alarm` is invalid, or `value` is not JSON of at most 4 MiB.
   * Nothing is written.
   * @throws StoreError if the write fails. The actor then crashes, even if it catches the error.
   */
  set(value: T, options?: { readonly alarm?: number | null | undefined }): Promise<void>;
  /** Removes the value and the alarm, and resets `value` to the initial value. Fails like `set()`. */
  delete(): Promise<void>;
}

/** A change to a row. Undefined keeps a column, and a `text` of null deletes the row. */
interface Change {
  text: string | null | undefined;
  alarm: number | null | undefined;
}

/** One actor's copy of its key's row. */
export class KeyState implements Durability {
  /** The saved value, or undefined if the key has no row. */
  value: unknown;
  alarm: number | null = null;
  #onAlarm: (() => unknown) | undefined;
  readonly #cell: ActorCell;
  readonly #home: StateHome;
  /** The load or the latest write. After a failure, all later writes reject with the same error. */
  #last: Promise<void> | undefined;
  /** The write that waits for its turn. Later changes are merged into it. */
  #queued: Change | undefined;
  /** The latest change of the alarm, even if it is not saved yet. Each change is a new object. */
  #alarmChange: { readonly alarm: number | null } | undefined;

  constructor(cell: ActorCell, home: StateHome) {
    this.#cell = cell;
    this.#home = home;
  }

  onAlarm(fn: () => unknown): void {
    this.#onAlarm = fn;
  }

  findMethod(name: string): (() => unknown) | undefined {
    return name === ALARM_METHOD ? () => this.#runAlarm() : undefined;
  }

  async state<T>(initial: T): Promise<State<T>> {
    const state = new StateView<T>(this, toJson(initial, "initial", MAX_VALUE_MIB));
    await (this.#last ??= this.#load());
    return state;
  }

  async #load(): Promise<void> {
    try {
      const row = await this.#ask(LOAD_METHOD, [this.#home.key, this.#cell.lease?.epoch]);
      if (row === undefined) return;
      this.value = parseFrozen((row as StateRow).value);
      this.alarm = (row as StateRow).alarm;
    } catch (error) {
      this.#last = undefined;
      throw this.#toFailure("load", error);
    }
  }

  write(text: Change["text"], alarm: Change["alarm"]): Promise<void> {
    if (alarm !== undefined) this.#alarmChange = { alarm };
    if (this.#queued === undefined) {
      this.#queued = { text, alarm };
      this.#cell.trackWrite(this.#last = (this.#last as Promise<void>).then(() => this.#save()));
    } else {
      if (text !== undefined) this.#queued.text = text;
      if (alarm !== undefined) this.#queued.alarm = alarm;
    }
    return this.#last as Promise<void>;
  }

  async #save(): Promise<void> {
    const change = this.#queued as Change;
    this.#queued = undefined;
    const { text = JSON.stringify(this.value), alarm = this.alarm } = change;
    const epoch = this.#cell.lease?.epoch;
    try {
      await this.#ask(SAVE_METHOD, [
        this.#home.key,
        epoch,
        { row: text === null ? null : { value: text, alarm } },
        change.alarm !== undefined,
      ]);
    } catch (error) {
      throw this.#toFailure("save", error);
    }
    if (change.text !== undefined) this.value = text === null ? undefined : parseFrozen(text);
    this.alarm = alarm;
  }

  async #runAlarm(): Promise<AlarmReply> {
    const change = this.#alarmChange;
    // Later writes are not awaited, because an interleaving method may never stop writing.
    await (this.#last ??= this.#load());
    if (this.alarm === null) return undefined;
    const latest = (this.#alarmChange ?? this).alarm ?? Infinity;
    if (Math.max(this.alarm, latest) > this.#cell.sender.clock.wall()) return this.alarm;
    const handler = this.#onAlarm ??
      refuse("The actor has no alarm handler. Call ctx.onAlarm() in init.");
    let stop: StopSignal | undefined;
    try {
      await handler();
    } catch (thrown) {
      // The scheduler must not mistake the exit of an actor that the handler called for a move.
      if (thrown instanceof NoProcError) throw new Error(thrown.message, { cause: thrown });
      if (!(thrown instanceof StopSignal) || isAbnormal(thrown.reason)) throw thrown;
      stop = thrown;
    }
    await (change === this.#alarmChange ? this.write(undefined, null) : this.#last);
    if (stop !== undefined) throw stop;
  }

  #ask(method: string, args: LoadArgs | SaveArgs): Promise<unknown> {
    return this.#cell.sender.ask(this.#home.keeper.id, method, args, KEEPER_CALL);
  }

  #toFailure(operation: "load" | "save", cause: unknown): unknown {
    if (this.#cell.state === "dead") return cause;
    if (!(cause instanceof NoProcError)) {
      return new StoreError(operation, this.#cell.name as string, toError(cause), "state");
    }
    // A move is not a crash, which would be reported for thousands of keys.
    const detail = "the process no longer owns the key";
    return markAfterExit(new StopSignal({ kind: "shutdown", detail }));
  }
}

class StateView<T> implements State<T> {
  readonly #row: KeyState;
  readonly #initialText: string;
  #initial: T | undefined;

  constructor(row: KeyState, initialText: string) {
    this.#row = row;
    this.#initialText = initialText;
  }

  get value(): T {
    const { value } = this.#row;
    return value === undefined ? this.#initial ??= parseFrozen<T>(this.#initialText) : value as T;
  }

  get alarm(): number | null {
    return this.#row.alarm;
  }

  set(value: T, options?: { readonly alarm?: number | null | undefined }): Promise<void> {
    try {
      if (options !== undefined) checkKeys(options, ["alarm"]);
      const alarm = options?.alarm;
      checkNumber(alarm ?? 0, "alarm", ALARM_RANGE);
      return this.#row.write(toJson(value, "value", MAX_VALUE_MIB), alarm && Math.ceil(alarm));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  delete(): Promise<void> {
    return this.#row.write(null, null);
  }
}

// `ctx.state()` and `ctx.onAlarm()`: the durable value and alarm of one key, inside its actor.

import { toJson } from "../../actors/codec/json.ts";
import { NoProcError, refuse, TransactionError } from "../../actors/errors.ts";
import type { State } from "../../actors/state.ts";
import { checkKeys, checkNumber } from "../../actors/validate.ts";
import { describeMistakenAlarm } from "./alarm_times.ts";
import { Changes, type Value } from "./changes.ts";
import { JobRun } from "../jobs/job_run.ts";
import type { AlarmReply } from "../../actors/key_protocol/storage.ts";
import { MAX_TIME } from "../storage/records.ts";
import { MAX_VALUE_MIB } from "../../actors/key_protocol/messages.ts";
import { parseValue } from "./saved_data.ts";
import { USE_ASSIGNMENT } from "./transaction.ts";
import type { Transactions } from "./transactions.ts";

const ALARM_RANGE = { unit: "milliseconds since the Unix epoch", from: 0, to: MAX_TIME } as const;

export class KeyState {
  onAlarm: (() => unknown) | undefined;
  readonly #transactions: Transactions;
  #hasAssigned = false;
  /** Whether the running code has just read a value that a pending `set()` will replace. */
  #hasReadStaleValue = false;
  /** The latest alarm from `set()` or `delete()`. Each change is a new object. */
  #directAlarm: { readonly alarm: number | null } | undefined;

  constructor(transactions: Transactions) {
    this.#transactions = transactions;
  }

  async open<T>(initialValue: T): Promise<State<T>> {
    const { saved } = this.#transactions;
    const initial = toValue(initialValue, "initial");
    saved.initial ??= initial;
    if (saved.initial.text !== initial.text) {
      saved.warn(
        "second state",
        "calls ctx.state() with two initial values, but a key has only one value. " +
          "Combine them in one object, or use ctx.entries()",
      );
    }
    await saved.settled();
    return new StateView<T>(this, initial);
  }

  /** Undefined if the key has no value. */
  get value(): unknown {
    const { saved } = this.#transactions;
    if (saved.hasInvisibleWrite && !this.#hasReadStaleValue) {
      this.#hasReadStaleValue = true;
      void Promise.resolve().then(() => {
        this.#hasReadStaleValue = false;
      });
    }
    for (const { value } of this.#transactions.listVisibleChanges()) {
      if (value !== undefined) return value === null ? undefined : parseValue(value);
    }
    return saved.value;
  }

  get alarm(): number | null {
    for (const { alarm } of this.#transactions.listVisibleChanges()) {
      if (alarm !== undefined) return alarm;
    }
    return this.#transactions.saved.alarm;
  }

  /** Validates an alarm from the user's code, and rounds it up. */
  toAlarm(alarm: number | null): number | null {
    if (alarm === null) return null;
    checkNumber(alarm, "alarm", ALARM_RANGE);
    const { saved } = this.#transactions;
    const rounded = Math.ceil(alarm);
    const problem = describeMistakenAlarm(rounded, saved.cell.sender.clock.wall());
    if (problem !== undefined) saved.warn("mistaken alarm", problem);
    return rounded;
  }

  assign(operation: string): Changes {
    const changes = this.#transactions.change(operation);
    this.#hasAssigned = true;
    this.#warnOfLostUpdate();
    return changes;
  }

  saveDirectly(operation: string, fill: (changes: Changes) => void): Promise<void> {
    const { current, saved } = this.#transactions;
    const changes = new Changes();
    try {
      fill(changes);
      this.#checkDirectSave(operation);
    } catch (error) {
      return Promise.reject(error);
    }
    if (changes.value) this.#warnOfLostUpdate();
    if (current !== undefined) current.hasSavedDirectly = true;
    if (changes.alarm !== undefined) this.#directAlarm = { alarm: changes.alarm };
    changes.authors = JobRun.findAuthors(saved.cell.work.request);
    return saved.save(changes);
  }

  #checkDirectSave(operation: string): void {
    const { current } = this.#transactions;
    const fail = (problem: string): never => {
      throw new TransactionError(`${operation} saves at once, so it ${problem}`);
    };
    if (current?.runsOnce) fail(`could repeat in a sent or idempotent call. ${USE_ASSIGNMENT}`);
    if (current?.changes) fail(`cannot follow other changes of a transaction. ${USE_ASSIGNMENT}`);
    if (current === undefined && this.#hasAssigned) {
      fail("could overwrite an unsaved assignment. Assign inside await ctx.transaction() instead.");
    }
  }

  #warnOfLostUpdate(): void {
    if (!this.#hasReadStaleValue) return;
    this.#transactions.saved.warn(
      "lost update",
      "reads and writes its value while a state.set() is pending, which loses that update. " +
        "Assign state.value instead, inside ctx.transaction() in a generator or interleaving method",
    );
  }

  /** Called when the transaction of `init` has been saved. */
  warnOfPostponedAlarm(): void {
    const { saved } = this.#transactions;
    const due = saved.loadedAlarm ?? Infinity;
    const now = saved.cell.sender.clock.wall();
    if (due > now || ((this.#directAlarm ?? saved).alarm ?? 0) <= now) return;
    saved.warn(
      "postponed alarm",
      "replaces a due alarm in init, so the handler does not run. Use state.alarm ??= time",
    );
  }

  async runAlarm(): Promise<AlarmReply> {
    const { saved } = this.#transactions;
    this.#directAlarm = undefined;
    // Later writes are not awaited, because an interleaving method may never stop writing.
    await saved.settled();
    if (saved.alarm === null) return undefined;
    const latest = (this.#directAlarm ?? saved).alarm ?? Infinity;
    if (Math.max(saved.alarm, latest) > saved.cell.sender.clock.wall()) return saved.alarm;
    const handler = this.onAlarm ??
      refuse("The actor has no alarm handler. Call ctx.onAlarm() in init.");
    try {
      await this.#transactions.run(handler, (transaction) => {
        if (this.#directAlarm !== undefined) return;
        transaction.changes ??= new Changes();
        transaction.changes.alarm ??= null;
      });
    } catch (thrown) {
      // The scheduler must not mistake the exit of an actor that the handler called for a move.
      throw thrown instanceof NoProcError ? new Error(thrown.message, { cause: thrown }) : thrown;
    }
    // An interleaving method that uses `set()` must not take the old alarm for a pending one.
    if (this.#directAlarm !== undefined || !this.#hasAssigned) await saved.settled();
  }
}

class StateView<T> implements State<T> {
  readonly #state: KeyState;
  readonly #initial: Value;

  constructor(state: KeyState, initial: Value) {
    this.#state = state;
    this.#initial = initial;
  }

  get value(): T {
    const { value } = this.#state;
    return (value === undefined ? parseValue(this.#initial) : value) as T;
  }

  set value(value: T) {
    const checked = toValue(value, "value");
    this.#state.assign("Assigning state.value").value = checked;
  }

  get alarm(): number | null {
    return this.#state.alarm;
  }

  set alarm(alarm: number | null) {
    const checked = this.#state.toAlarm(alarm);
    this.#state.assign("Assigning state.alarm").alarm = checked;
  }

  clear(): void {
    this.#state.assign("state.clear()").clear();
  }

  set(value: T, options?: { readonly alarm?: number | null | undefined }): Promise<void> {
    return this.#state.saveDirectly("state.set()", (changes) => {
      if (options !== undefined) checkKeys(options, ["alarm"]);
      if (options?.alarm !== undefined) changes.alarm = this.#state.toAlarm(options.alarm);
      changes.value = toValue(value, "value");
    });
  }

  delete(): Promise<void> {
    return this.#state.saveDirectly("state.delete()", (changes) => changes.clear());
  }
}

function toValue(value: unknown, field: string): Value {
  return { text: toJson(value, field, MAX_VALUE_MIB), parsed: undefined };
}

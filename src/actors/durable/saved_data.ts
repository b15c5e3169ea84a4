// One actor's access to its key's stored data: the cached row, other reads, and the queue of saves.

import type { ActorCell } from "../cell/actor_cell.ts";
import { leaveScope } from "../cell/async_context.ts";
import type { CellHost } from "../cell/cell_host.ts";
import type { SaveListener } from "../cell/durability.ts";
import { markAfterExit, StopSignal } from "../cell/lifetime.ts";
import { EncodedArgs } from "../codec/encode.ts";
import { parseFrozen } from "../codec/json.ts";
import { NoProcError, StoreError } from "../errors.ts";
import { errorReason, toError } from "../exit_reason.ts";
import type { Changes, Value } from "./changes.ts";
import { LOAD_METHOD, SAVE_METHOD, type StateHome, WARN_METHOD } from "./protocol.ts";
import { type Commit, measureCommit, type StateRow } from "./records.ts";

const KEEPER_CALL = { name: "storage", timeout: Infinity, background: true } as const;

/** The mailbox pauses while the latest unsaved commit exceeds one of these limits. */
const MAX_WAITING_COUNT = 2_000;
const MAX_WAITING_SIZE = 4 * 2 ** 20;

/** The changes that share a commit. */
interface Batch {
  readonly changes: Changes;
  /** Undefined if the batch has only writes of `set()`, which are invisible until they are saved. */
  listeners: SaveListener[] | undefined;
}

export class SavedData {
  /** The saved value, or undefined if the key has no row. */
  value: unknown;
  alarm: number | null = null;
  /** The alarm when the row was read. Undefined until then. */
  loadedAlarm: number | null | undefined;
  /** The value of a row that is created for its alarm alone. */
  initial: Value | undefined;
  /** Whether the actor's own code has ever made a change in a transaction. */
  hasUsedTransactions = false;
  readonly cell: ActorCell;
  readonly node: CellHost;
  readonly home: StateHome;
  /** The load or the latest save. After a failure, all later saves reject with the same error. */
  #last: Promise<void> | undefined;
  #saving: Batch | undefined;
  #queued: Batch | undefined;
  #failure: unknown;
  #warnedTopics: Set<string> | undefined;

  constructor(node: CellHost, cell: ActorCell, home: StateHome) {
    this.node = node;
    this.cell = cell;
    this.home = home;
  }

  /** Resolves when the row has been read, and all earlier changes are saved. */
  settled(): Promise<void> {
    return this.#last ??= this.#ask(LOAD_METHOD).then((row) => {
      if (row !== undefined) this.value = parseFrozen((row as StateRow).value);
      this.loadedAlarm = this.alarm = (row as StateRow | undefined)?.alarm ?? null;
    }).catch((error) => {
      if (this.#queued === undefined) this.#last = undefined;
      throw this.#toFailure("load", error);
    });
  }

  async read<T>(method: string, argument: unknown): Promise<T> {
    // The load waits for the last save of the key's previous actor.
    if (this.loadedAlarm === undefined) await this.settled();
    try {
      return await this.#ask(method, argument) as T;
    } catch (error) {
      throw this.#toFailure("load", error);
    }
  }

  /** Reports a mistake once for all keys of the `keyed()` child. `problem` follows the key's name. */
  warn(topic: string, problem: string): void {
    if (this.#warnedTopics?.has(topic)) return;
    (this.#warnedTopics ??= new Set()).add(topic);
    this.#ask(WARN_METHOD, topic, `${this.cell.name} ${problem}`).catch(() => {});
  }

  get #listeners(): SaveListener[] | undefined {
    return this.#queued?.listeners ?? this.#saving?.listeners;
  }

  /** Whether a finished transaction is not saved, which stays true after a failure. */
  get isBehind(): boolean {
    return this.#listeners !== undefined;
  }

  get isFull(): boolean {
    const listeners = this.#listeners;
    if (listeners === undefined || this.#failure !== undefined) return false;
    const { count = 0, size = 0 } = this.#queued?.changes ?? {};
    return Math.max(count, listeners.length) >= MAX_WAITING_COUNT || size >= MAX_WAITING_SIZE;
  }

  get hasInvisibleWrite(): boolean {
    const latest = this.#queued ?? this.#saving;
    return latest !== undefined && latest.listeners === undefined;
  }

  /** Appends the changes of finished, unsaved transactions to `list`, latest first. */
  addUnsaved(list: Changes[]): Changes[] {
    if (this.#queued?.listeners) list.push(this.#queued.changes);
    if (this.#saving?.listeners) list.push(this.#saving.changes);
    return list;
  }

  /** Calls `listener` when all finished transactions are saved, which may be at once. */
  whenSaved(listener: SaveListener): void {
    const listeners = this.#listeners;
    if (listeners === undefined) listener();
    else if (this.#failure === undefined) listeners.push(listener);
    else listener(this.#failure);
  }

  /** Takes over `changes`, and adds them to the next commit. */
  save(changes: Changes, isTransaction: boolean): Promise<void> {
    if (this.#queued === undefined) {
      this.#queued = { changes, listeners: undefined };
      this.#last = this.settled().then(() => this.#commit(), (error) => this.#fail(error));
      this.cell.trackWrite(this.#last);
    } else this.#queued.changes.append(changes);
    if (isTransaction) this.#queued.listeners ??= [];
    return this.#last as Promise<void>;
  }

  #commit(): Promise<void> {
    const { changes, listeners } = this.#saving = this.#queued as Batch;
    this.#queued = undefined;
    this.node.scheduler.ready(this.cell);
    const row = this.#toRow(changes);
    return this.#ask(SAVE_METHOD, changes.toCommit(row), changes.alarm !== undefined).then(() => {
      if (row !== undefined) this.alarm = row?.alarm ?? null;
      if (changes.value === null) this.value = undefined;
      else if (changes.value !== undefined) this.value = parseValue(changes.value);
      // A listener can add further listeners, which must not overtake the others.
      for (const listener of listeners ?? []) leaveScope(this.node.base.contexts.scopes, listener);
      this.#saving = undefined;
      this.node.scheduler.ready(this.cell);
    }, (error) => this.#fail(this.#toFailure("save", error)));
  }

  #toRow({ value, alarm }: Changes): Commit["row"] {
    if (value === undefined && alarm === undefined) return undefined;
    const text = value === undefined ? JSON.stringify(this.value) : value?.text;
    if (alarm === undefined) alarm = this.alarm;
    if (text === undefined && alarm === null) return null;
    return { value: text ?? (this.initial as Value).text, alarm };
  }

  #fail(error: unknown): never {
    this.#failure = error;
    // The key's crash reports the error, which must not also end the process if nothing awaits it.
    if (this.isBehind) markAfterExit(error as Error);
    for (const batch of [this.#saving, this.#queued]) {
      for (const listener of batch?.listeners?.splice(0) ?? []) listener(error);
    }
    // The waiting messages must go to a new actor, because this actor has seen lost changes.
    if (this.isBehind && this.cell.state === "running") {
      this.cell.requestEnd(error instanceof StopSignal ? error.reason : errorReason(error));
    }
    throw error;
  }

  #ask(method: string, ...args: unknown[]): Promise<unknown> {
    const { cell: { sender, lease }, home: { keeper, key } } = this;
    // The arguments are plain data that never changes, so they need no copy.
    const value = [key, lease?.epoch, ...args];
    const bytes = method === SAVE_METHOD ? measureCommit(args[0] as Commit) : 0;
    const encoded = new EncodedArgs({ value, coded: false, transfer: [], bytes });
    return sender.ask(keeper.id, method, encoded, KEEPER_CALL);
  }

  #toFailure(operation: "load" | "save", cause: unknown): unknown {
    if (this.cell.state === "dead") return cause;
    if (!(cause instanceof NoProcError)) {
      return new StoreError(operation, this.cell.name as string, toError(cause), "state");
    }
    // A move is not a crash, which would be reported for thousands of keys.
    const detail = "the process no longer owns the key";
    return markAfterExit(new StopSignal({ kind: "shutdown", detail }));
  }
}

export function parseValue(value: Value): unknown {
  return value.parsed ??= parseFrozen(value.text);
}

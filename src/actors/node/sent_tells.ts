// The sender's record of the tells that it has posted to other threads, until they have begun.

import { isClosed, LEDGER_LENGTH, LedgerState, TellLedger } from "../cell/tell_ledger.ts";
import type { TellEnvelope } from "../codec/envelope.ts";
import { type ActorId, type NodeId, nodeOf } from "../ids.ts";
import type { NodeBase } from "./node_base.ts";
import type { WaitingTells } from "./waiting_tells.ts";

/** At this number of receivers, a sender starts to forget those that have begun all its tells. */
const MAX_IDLE_RECEIVERS = 4_096;

/** How long a quiet sender may keep the arguments of tells that have begun. */
const SWEEP_MS = 1_000;

/** Consecutive tells through a ref. They are never sent again, so only their method is kept. */
interface Run {
  readonly kind: "run";
  readonly method: string;
  /** The position of the first tell in the ledger. */
  index: number;
  count: number;
}

type Entry = TellEnvelope | Run;

/** The tells to one actor, oldest first. */
interface Receiver {
  readonly ledger: TellLedger;
  /** Whether the actor's thread is known to have the ledger. */
  hasLedger: boolean;
  lastIndex: number;
  readonly entries: Entry[];
}

export class SentTells {
  readonly #base: NodeBase;
  readonly #waiting: WaitingTells;
  readonly #awaitAnswers: (node: NodeId) => Promise<unknown>;
  readonly #receivers = new Map<ActorId, Receiver>();
  /** The methods of the tells whose buffers an exited actor's thread has yet to return, by index. */
  readonly #awaited = new Map<ActorId, Map<number, string>>();
  #lastSerial = 0;
  #evictsAt = MAX_IDLE_RECEIVERS;
  #sweep: Disposable | undefined;

  /** @param awaitAnswers resolves when a thread has reacted to everything that it was sent */
  constructor(
    base: NodeBase,
    waiting: WaitingTells,
    awaitAnswers: (node: NodeId) => Promise<unknown>,
  ) {
    this.#base = base;
    this.#waiting = waiting;
    this.#awaitAnswers = awaitAnswers;
  }

  /** Numbers a tell that is about to be posted. */
  record(tell: TellEnvelope, transfer: readonly ArrayBuffer[]): void {
    const receiver = this.#receivers.get(tell.to) ?? this.#open(tell.to);
    if (receiver === undefined) return;
    tell.index = receiver.lastIndex = receiver.lastIndex + 1 | 0;
    receiver.hasLedger ||= receiver.ledger.state !== LedgerState.unseen;
    if (!receiver.hasLedger) tell.ledger = receiver.ledger.memory;
    if (tell.name === undefined) return addToRun(receiver.entries, tell.method, tell.index);
    receiver.entries.push(tell);
    if (transfer.length > 0) tell.movesBuffers = true;
    this.#sweepLater();
  }

  /** Forgets the tells that the actor `to` has begun. */
  trim(to: ActorId): void {
    const receiver = this.#receivers.get(to);
    if (receiver !== undefined) removeBegun(receiver);
  }

  /** Forgets a tell that has been returned or reported, or that an injected fault has dropped. */
  forget({ to, index }: Pick<TellEnvelope, "to" | "index">): void {
    if (index === undefined || this.#awaited.get(to)?.delete(index)) return;
    const receiver = this.#receivers.get(to);
    if (receiver !== undefined) removeTell(receiver.entries, index);
  }

  /** Returns whether this node still answers for a tell that it has posted to the actor `to`. */
  has(to: ActorId): boolean {
    const receiver = this.#receivers.get(to);
    return receiver !== undefined && removeBegun(receiver) > 0 || this.#awaited.has(to);
  }

  /** Returns whether the actor `to` has given its tells back, even if no notice has arrived yet. */
  hasExited(to: ActorId): boolean {
    return isClosed(this.#receivers.get(to)?.ledger.state ?? LedgerState.unseen);
  }

  get receivers(): ActorId[] {
    return [...this.#receivers.keys()];
  }

  /**
   * Takes back the tells that the exited actor `to` has not begun, and returns the state in which
   * the actor has left its ledger.
   *
   * @param isTerminated whether the actor has died with its thread, which loses the tells on their way
   */
  takeBack(to: ActorId, isTerminated: boolean): LedgerState {
    const receiver = this.#receivers.get(to);
    if (receiver === undefined) return LedgerState.unseen;
    this.#receivers.delete(to);
    // A thread that has been declared dead may still be running, and must not begin these tells.
    const found = receiver.ledger.change(LedgerState.unseen, LedgerState.missing);
    const state = found === LedgerState.unseen && isTerminated ? LedgerState.open : found;
    removeBegun(receiver);
    const why = describeLoss(state);
    const awaited = new Map<number, string>();
    let lane = "";
    let expected: number | undefined;
    for (const tell of receiver.entries) {
      const index = tell.index!;
      // A returned tell can fill a gap, so the tells on its two sides must not leave together.
      if (index !== expected || awaited.has(index - 1)) lane = `${index}`;
      expected = indexAfter(tell);
      if (tell.kind === "run") {
        for (let left = tell.count; left > 0; left--) this.#base.deadLetter(to, tell.method, why);
      } else if (state === LedgerState.open) this.#base.deadLetter(to, tell.method, why);
      else if (tell.movesBuffers) awaited.set(index, tell.method);
      else this.#waiting.takeBack(tell, why, lane, state);
    }
    if (awaited.size > 0) void this.#awaitBuffers(to, awaited);
    return state;
  }

  /**
   * Called before this thread exits. Leaves the tells that have not begun to their receivers, and
   * returns the receivers that have exited, whose tells the caller must take back.
   */
  release(): ActorId[] {
    for (const [to, { ledger }] of this.#receivers) {
      ledger.change(LedgerState.unseen, LedgerState.released);
      const state = ledger.change(LedgerState.open, LedgerState.released);
      if (!isClosed(state)) this.#receivers.delete(to);
    }
    return this.receivers;
  }

  async #awaitBuffers(to: ActorId, methods: Map<number, string>): Promise<void> {
    this.#awaited.set(to, methods);
    await this.#awaitAnswers(nodeOf(to));
    this.#awaited.delete(to);
    for (const method of methods.values()) this.#base.deadLetter(to, method, "lost");
  }

  /** Returns undefined for a built-in actor, whose lost tells are not reported. */
  #open(to: ActorId): Receiver | undefined {
    const base = this.#base;
    if (base.isBuiltIn(to)) return undefined;
    if (this.#receivers.size >= this.#evictsAt) this.#evictIdleReceivers();
    const memory = base.host.allocateShared?.(LEDGER_LENGTH) ?? new Int32Array(LEDGER_LENGTH);
    const ledger = new TellLedger(memory);
    ledger.serial = ++this.#lastSerial;
    const receiver: Receiver = { ledger, hasLedger: false, lastIndex: 0, entries: [] };
    this.#receivers.set(to, receiver);
    return receiver;
  }

  #evictIdleReceivers(): void {
    for (const [to, receiver] of this.#receivers) {
      if (removeBegun(receiver) === 0) this.#receivers.delete(to);
    }
    this.#evictsAt = Math.max(MAX_IDLE_RECEIVERS, 2 * this.#receivers.size);
  }

  #sweepLater(): void {
    this.#sweep ??= this.#base.host.setUnrefTimeout?.(() => {
      this.#sweep = undefined;
      let left = 0;
      for (const receiver of this.#receivers.values()) left += removeBegun(receiver);
      if (left > 0 && !this.#base.closed) this.#sweepLater();
    }, SWEEP_MS);
  }
}

function indexAfter(entry: Entry): number {
  return entry.index! + (entry.kind === "run" ? entry.count : 1) | 0;
}

function addToRun(entries: Entry[], method: string, index: number): void {
  const last = entries.at(-1);
  if (last?.kind === "run" && last.method === method && indexAfter(last) === index) last.count++;
  else entries.push({ kind: "run", method, index, count: 1 });
}

/** Removes one tell, which may split a run. */
function removeTell(entries: Entry[], index: number): void {
  const at = entries.findLastIndex((entry) => (index - entry.index! | 0) >= 0);
  const entry = entries[at];
  if (entry === undefined || (indexAfter(entry) - index | 0) <= 0) return;
  if (entry.kind !== "run") return void entries.splice(at, 1);
  const before = { ...entry, count: index - entry.index | 0 };
  const after = { ...entry, index: index + 1 | 0, count: entry.count - before.count - 1 };
  entries.splice(at, 1, ...[before, after].filter(({ count }) => count > 0));
}

/** Returns the number of entries that remain. */
function removeBegun({ ledger, entries }: Receiver): number {
  const { next } = ledger;
  const ahead = entries.findIndex((entry) => (indexAfter(entry) - next | 0) > 0);
  entries.splice(0, ahead < 0 ? entries.length : ahead);
  const [first] = entries;
  if (first?.kind === "run" && (next - first.index | 0) > 0) {
    first.count -= next - first.index | 0;
    first.index = next;
  }
  return entries.length;
}

/** Returns the `why` of a dead letter. A ledger that is still open has died with its thread. */
function describeLoss(state: LedgerState): string {
  if (state === LedgerState.open) return "lost";
  return state === LedgerState.unseen || state === LedgerState.missing ? "noproc" : "stopped";
}

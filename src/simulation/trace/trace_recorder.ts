// Records the event trace of a simulation, and counts its messages, faults and events.

import type { Envelope, RequestEnvelope } from "../../actors/codec/envelope.ts";
import { kernelId, nodeOf } from "../../actors/ids.ts";
import { KEY_META } from "../../actors/key_protocol/routing.ts";
import { ACTOR_ROLES } from "../../actors/meter.ts";
import type { ActorId, DiskError, NodeId, SystemEvent } from "../../actors/mod.ts";
import { FNV_BASIS, hash } from "../../actors/random.ts";
import { REGISTRY_NAME } from "../../actors/registry/mod.ts";
import { senderOf } from "../../actors/runtime/core/posted_messages.ts";
import type { ThreadLoop } from "../thread_loop.ts";
import type { ThreadName } from "../network/network.ts";
import { describeFault } from "./describe_fault.ts";
import { escapeTraceText, formatTraceValue } from "./format_value.ts";
import { attempt } from "../../actors/util/attempt.ts";

export const TEST = "test";

/** One entry in the event trace of a simulated world, such as a message, a timer or a fault. */
export interface TraceEntry {
  /**
   * The type of entry. `answer` is a reply, `refusal` is an error reply, `act` is an injected
   * fault, and `disk` is a failed disk operation or the data that a crash has lost.
   */
  readonly kind: "ask" | "tell" | "answer" | "refusal" | "act" | "event" | "timer" | "disk";
  /** Virtual time in milliseconds at which the event occurred or the message was sent. */
  readonly at: number;
  /**
   * Virtual time in milliseconds at which the message was handled, or `undefined` if the message
   * was never handled.
   */
  came: number | undefined;
  /** Name of the actor that caused the event, or `test` for the test itself. */
  readonly by: string;
  /** Name of the receiver, if the entry is a message. */
  readonly to: string | undefined;
  /** Name of the method that was called, if the entry is a message. */
  readonly method: string | undefined;
  /** The arguments, the reply or a description of the event, formatted as text. */
  readonly text: string;
  /** For a `ctx.real` call, its result or error, such as `returns 7`. */
  outcome?: string;
  /** Why the message was never delivered: `lost` or `blocked`. */
  lost?: string;
  /** Set if the message is a duplicate created by a link fault. */
  readonly doubled?: true;
  /**
   * Set if the entry begins or ends a random fault, as opposed to a fault of the test's own code.
   */
  readonly random?: true;
}

/** The number of recent entries that survive when a long trace is trimmed. */
const MIN_KEPT_ENTRIES = 5_000;

/** Other codes, such as `ENOENT` for a missing file, are ordinary results of a healthy disk. */
export const DISK_FAILURE_CODES: readonly string[] = ["EIO", "ENOSPC", "EROFS"];

/** Records the event trace of one simulation: messages, replies, timers, faults and failures. */
export class TraceRecorder {
  /** Called when a message is delivered or lost. */
  onMessage: ((entry: TraceEntry) => void) | undefined;
  /** Called when a request or a reply is sent. */
  onSend: ((entry: TraceEntry) => void) | undefined;
  /** Whether the trace includes the unnamed workers of the main thread. */
  showsUnnamed = false;
  /** If `false`, messages only reach the listeners, without text, and the trace stays as it is. */
  isKept = true;
  /** The names that actors have asked the registry for. */
  readonly claimedNames: Set<string> = new Set();
  /** The names whose owners have been looked up. */
  readonly soughtNames: Set<unknown> = new Set();
  /** The random faults that are about to begin, as `<event kind> <actor>`, and the IDs of others. */
  readonly #randomFaults = new Set<unknown>();
  readonly #now: () => number;
  readonly #loop: (node: NodeId) => ThreadLoop | undefined;
  #entries: TraceEntry[] = [];
  /**
   * Finds the trace entry of a message again when the message is delivered. The key is the
   * arguments array of a request, or the envelope of a reply. The simulation delivers these same
   * objects without copying them.
   */
  readonly #inFlight = new WeakMap<object, TraceEntry>();
  /** The entries of unanswered asks, keyed by the asking thread and the ask's ID. */
  readonly #pendingAsks = new Map<string, TraceEntry>();
  readonly #labels = new Map<ActorId, string>();
  /** The first actor seen on each thread, whose name the trace uses for faults on that thread. */
  readonly #threadLabels = new Map<ThreadName, string>();
  /** The actors whose messages are only counted, because their heartbeats would fill the trace. */
  readonly #hidden = new Set<string | undefined>();
  #unnamed = 0;
  readonly #counts = new Map<string, number>();
  #undelivered = 0;
  #lastFaultAt = -1;
  /** For each receiver, a running hash of the messages and timers that it has handled. */
  readonly #orderHashes = new Map<string, number>();

  constructor(now: () => number, loop: (node: NodeId) => ThreadLoop | undefined) {
    this.#now = now;
    this.#loop = loop;
  }

  /** The trace entries, in the order in which they took effect. */
  get entries(): readonly TraceEntry[] {
    return [...this.#entries].sort((a, b) => (a.came ?? a.at) - (b.came ?? b.at));
  }

  get happened(): Happened {
    const { messages = 0, lost = 0, crashes = 0, diskFailures = 0, errors = 0, ...events } = Object
      .fromEntries(this.#counts);
    return { messages, lost, crashes, diskFailures, errors, ...events };
  }

  /** The number of requests and replies that were sent but not handled, including lost messages. */
  get undelivered(): number {
    return this.#undelivered;
  }

  /**
   * A 32-bit hash of the run's message ordering. Two runs have the same hash if each actor and the
   * test received the same methods from the same senders in the same order.
   */
  get order(): number {
    return [...this.#orderHashes.values()].reduce((sum, one) => sum + one >>> 0, 0);
  }

  /**
   * Adds a received message or timer to the receiving actor's running hash. Comparing these hashes
   * shows whether two runs delivered messages in the same order.
   */
  #hashReceipt(receiver: string, received: string): void {
    this.#orderHashes.set(
      receiver,
      hash(`${receiver} ${received}`, this.#orderHashes.get(receiver) ?? FNV_BASIS),
    );
  }

  count(what: string): void {
    this.#counts.set(what, (this.#counts.get(what) ?? 0) + 1);
  }

  // ------------------------------------------------------------ recording

  /** Records that `envelope` was sent, either to another thread or within the same thread. */
  sent(from: NodeId, to: NodeId, envelope: Envelope, tellingActor: ActorId | undefined): void {
    if (envelope.kind === "ask") {
      const by = senderOf(this.#loop(from)?.actors, envelope, tellingActor);
      const entry = this.#recordRequest(envelope, from, by);
      if (entry !== undefined) this.#pendingAsks.set(`${from}:${envelope.id}`, entry);
    } else if (envelope.kind === "tell") {
      this.#recordRequest(envelope, from, tellingActor);
    } else if (envelope.kind === "reply") {
      const pendingAsk = this.#takePendingAsk(to, envelope.id);
      if (pendingAsk?.to === undefined) return;
      const text = this.isKept ? formatTraceValue(envelope.value) : "";
      const kind = envelope.failed ? "refusal" : "answer";
      this.#inFlight.set(
        envelope,
        this.#add(kind, pendingAsk.to, pendingAsk.by, pendingAsk.method, text),
      );
      this.#undelivered++;
      if (from === to) this.#recordDelivery(envelope);
    } else if (envelope.kind === "cancel") {
      const pendingAsk = this.#takePendingAsk(from, envelope.id);
      if (pendingAsk !== undefined) {
        this.note(pendingAsk.by, `stops waiting for ${pendingAsk.to}'s ${pendingAsk.method}`);
      }
    }
  }

  #takePendingAsk(node: NodeId, ask: number): TraceEntry | undefined {
    const key = `${node}:${ask}`;
    const pendingAsk = this.#pendingAsks.get(key);
    this.#pendingAsks.delete(key);
    return pendingAsk;
  }

  /** Returns `undefined` if the sender or receiver is an internal actor. */
  #recordRequest(
    { kind, to, method, args, meta }: RequestEnvelope,
    from: NodeId,
    by: ActorId | undefined,
  ): TraceEntry | undefined {
    const [receiver, key] = [this.#label(to), meta?.[KEY_META]];
    if (receiver === undefined && (method === "claim" || method === "raise")) {
      this.claimedNames.add((args as readonly { readonly name: string }[])[0]?.name ?? "");
    }
    if (receiver === undefined && method === "lookup") this.soughtNames.add((args as unknown[])[0]);
    const target = receiver && key !== undefined ? `${receiver}/${escapeTraceText(key)}` : receiver;
    const sender = by === undefined && from === "main" ? TEST : this.#label(by ?? kernelId(from));
    if (target === undefined || sender === undefined) return undefined;
    this.count("messages");
    const text = this.isKept ? `(${formatTraceValue(args).slice(1, -1)})` : "";
    const entry = this.#add(kind, sender, target, method, text);
    this.#inFlight.set(args as object, entry);
    this.#undelivered++;
    return entry;
  }

  arrived(envelopes: readonly Envelope[]): void {
    for (const envelope of envelopes) if (envelope.kind === "reply") this.#recordDelivery(envelope);
  }

  recordRequestStart(args: unknown): void {
    this.#recordDelivery(args);
  }

  recordActorCallback(actor: ActorId, trigger: string): void {
    const who = this.#label(actor);
    const cell = this.#loop(nodeOf(actor))?.actors?.cell(actor);
    const isHelper = cell !== undefined && ACTOR_ROLES.has(cell);
    if (who !== undefined && !isHelper) this.#recordCallback(who, trigger);
  }

  /** Records that a global timer, such as one from `setTimeout`, fires on a thread. */
  timerFires({ threadName, actors }: ThreadLoop): void {
    const [who = threadName] = actors?.cells.flatMap(({ id }) => this.#label(id) ?? []) ?? [];
    this.#recordCallback(who, "timer fires");
  }

  #recordCallback(who: string, why: string): void {
    if (!this.isKept) return;
    this.#hashReceipt(who, why);
    this.note(who, why, "timer");
  }

  /** `messageKey` is the arguments array of a request, or the envelope of a reply. */
  #recordDelivery(messageKey: unknown): void {
    const entry = typeof messageKey === "object" && messageKey !== null
      ? this.#inFlight.get(messageKey)
      : undefined;
    if (entry === undefined || entry.came !== undefined) return;
    this.#inFlight.delete(messageKey as object);
    entry.came = this.#now();
    if (this.isKept) {
      if (entry.came === this.#lastFaultAt) this.#moveToEnd(entry);
      this.#hashReceipt(entry.to ?? TEST, `${entry.by} ${entry.kind} ${entry.method}`);
    }
    this.#undelivered--;
    this.onMessage?.(entry);
  }

  /** Lists a message after a fault event of the same instant, such as the end of a pause. */
  #moveToEnd(entry: TraceEntry): void {
    const index = this.#entries.lastIndexOf(entry);
    if (index !== -1) this.#entries.push(...this.#entries.splice(index, 1));
  }

  doubled(envelope: Envelope, copy: Envelope): void {
    const entry = this.#inFlight.get(keyOf(envelope));
    if (entry === undefined) return;
    const { lost: _lost, ...same } = entry;
    this.#inFlight.set(keyOf(copy), this.#push({ ...same, came: undefined, doubled: true }));
    this.#undelivered++;
  }

  lost(envelope: Envelope, why: string): void {
    const entry = this.#inFlight.get(keyOf(envelope));
    if (entry === undefined) return;
    entry.lost = why;
    this.count("lost");
    this.onMessage?.(entry);
  }

  nameOf(actor: ActorId): string {
    return this.#label(actor) ?? actor;
  }

  /** Runs `work`, and records it as the real call `text` of the actor `who`. */
  async recordRealCall<T>(who: string, text: string, work: () => T | PromiseLike<T>): Promise<T> {
    const entry = this.#add("event", who, undefined, undefined, text);
    entry.outcome = "has not finished";
    try {
      const result = await work();
      entry.outcome = `returns ${formatRealValue(result)}`;
      return result;
    } catch (error) {
      entry.outcome = `throws ${formatRealValue(error)}`;
      throw error;
    }
  }

  note(who: string, text: string, kind: TraceEntry["kind"] = "event"): void {
    this.#add(kind, who, undefined, undefined, text);
  }

  diskFailed(actor: ActorId, { operation, path, code }: DiskError, hint: string = ""): void {
    if (DISK_FAILURE_CODES.includes(code)) this.count("diskFailures");
    const who = this.#label(actor);
    if (who !== undefined) {
      this.note(who, `disk ${operation} ${escapeTraceText(path)} fails: ${code}${hint}`, "disk");
    }
  }

  /** Records an outside intervention. `isRandom` is true if `everySeed` generated the fault. */
  recordAction(what: string, isRandom: boolean = false): void {
    this.#lastFaultAt = this.#now();
    const words = what.split(" ").map((word) => this.#threadLabels.get(word) ?? word);
    const text = escapeTraceText(words.join(" "));
    const entry = this.#add("act", TEST, undefined, undefined, text);
    if (isRandom) Object.assign(entry, { random: true });
  }

  /**
   * Declares that the next `verb` fault on `actor` is random, which its event does not say. Returns
   * a function that withdraws the declaration.
   */
  expectRandomFault(verb: string, actor: string): () => void {
    this.#randomFaults.add(`fault.${verb} ${actor}`);
    return () => void this.#randomFaults.delete(`fault.${verb} ${actor}`);
  }

  /** Records a system event under its own timestamp, which may be earlier than the current time. */
  event({ kind, actor, at, data }: SystemEvent): void {
    this.count(kind);
    if (kind.startsWith("fault.")) {
      const { id, peers } = data as { id?: number; peers?: readonly string[] };
      if (this.#randomFaults.delete(`${kind} ${peers?.[0]}`)) this.#randomFaults.add(id);
      if (!this.isKept) return;
      return this.recordAction(describeFault(kind, data), this.#randomFaults.has(id));
    }
    const { kind: why } = (data["reason"] ?? {}) as { readonly kind?: string };
    if (kind === "actor.exited" && why === "error") this.count("errors");
    const who = actor && this.#label(actor);
    if (who === undefined || kind === "actor.started" || kind === "actor.crashed") return;
    if (!this.isKept) return;
    const text = escapeTraceText(`${kind} ${formatTraceValue(data)}`);
    this.#push({ kind: "event", at, came: at, by: who, to: undefined, method: undefined, text });
  }

  #add(
    kind: TraceEntry["kind"],
    by: string,
    to: string | undefined,
    method: string | undefined,
    text: string,
  ): TraceEntry {
    const entry = this.#push({ kind, at: this.#now(), came: undefined, by, to, method, text });
    if (method !== undefined) this.onSend?.(entry);
    return entry;
  }

  /** If the trace is too long, discards old entries except for some faults. */
  #push(entry: TraceEntry): TraceEntry {
    if (!this.isKept) return entry;
    const isHidden = this.#hidden.has(entry.by) || this.#hidden.has(entry.to);
    if (isHidden && entry.kind !== "event") return entry;
    this.#entries.push(entry);
    if (this.#entries.length > 2 * MIN_KEPT_ENTRIES) {
      // Keep old faults, because a fault can explain a failure that comes much later.
      const faults = this.#entries.slice(0, MIN_KEPT_ENTRIES).filter(({ kind }) => kind === "act");
      this.#entries = [
        ...faults.slice(-MIN_KEPT_ENTRIES / 10),
        ...this.#entries.slice(MIN_KEPT_ENTRIES),
      ];
    }
    return entry;
  }

  /** Returns the name or `actor <n>`, or `undefined` for the runtime's internal actors. */
  #label(id: ActorId): string | undefined {
    const known = this.#labels.get(id);
    if (known !== undefined) return known;
    const node = nodeOf(id);
    if (id === kernelId(node)) return undefined;
    const loop = this.#loop(node);
    const cell = loop?.actors?.cell(id);
    const role = cell && ACTOR_ROLES.get(cell);
    const { name = role && `${this.#label(cell!.parent!)} ${role}`, kind } = cell ?? {};
    const isShown = name !== undefined || node !== "main" ||
      (this.showsUnnamed && kind === "worker");
    if (name === REGISTRY_NAME || !isShown) return undefined;
    const label = name === undefined ? `actor ${++this.#unnamed}` : escapeTraceText(name);
    this.#labels.set(id, label);
    if (role === "membership") this.#hidden.add(label);
    if (loop !== undefined && !this.#threadLabels.has(loop.threadName)) {
      this.#threadLabels.set(loop.threadName, label);
    }
    return label;
  }
}

/** Unlike a message, the result of a real call can be any object, with getters that throw. */
function formatRealValue(value: unknown): string {
  return attempt(() => formatTraceValue(value)) ?? "an object";
}

/** The simulation does not copy this object in transit, so it identifies the message on arrival. */
function keyOf(envelope: Envelope): object {
  return "args" in envelope ? envelope.args as object : envelope;
}

/**
 * Counts of the messages, faults and events in a simulated world. In addition to the predefined
 * counters, such as `crashes`, there is one counter for each event kind that the system emitted,
 * such as `supervisor.restart`.
 */
export interface Happened {
  /** Number of asks and tells sent by actors and by the test. */
  readonly messages: number;
  /** Number of messages that were dropped by simulated network faults. */
  readonly lost: number;
  /** Number of threads that were stopped by a crash, an exit, an uncaught error or a full heap. */
  readonly crashes: number;
  /**
   * Number of disk operations that failed because the disk was failing, full or read-only. Errors
   * such as a missing file do not count.
   */
  readonly diskFailures: number;
  /** Number of actors that exited with an error from their own code. */
  readonly errors: number;
  /** Number of emitted events of each kind. */
  readonly [event: string]: number;
}

/** Returns text such as `12 messages, 1 crash`. Omits counters of 0, except for messages. */
export function formatEventCounts(
  { messages, lost, crashes, diskFailures, errors }: Happened,
): string {
  const words = [
    [messages, "message", "messages"],
    [lost, "lost message", "lost messages"],
    [crashes, "crash", "crashes"],
    [diskFailures, "failed disk operation", "failed disk operations"],
    [errors, "actor error", "actor errors"],
  ] as const;
  return words.filter(([times], i) => i === 0 || times > 0)
    .map(([times, one, many]) => `${times} ${times === 1 ? one : many}`).join(", ");
}

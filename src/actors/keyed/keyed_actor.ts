// One key of a `keyed()` child: its messages, and the actors that handle them one after another.

import type { ContextInternals } from "../cell/context_impl.ts";
import { NO_META, type Request } from "../cell/request.ts";
import { settledWithin } from "../clock.ts";
import { encodeArgs } from "../codec/encode.ts";
import type { AskEnvelope } from "../codec/envelope.ts";
import { FORWARDED_TELL, KEY_META } from "./keys.ts";
import {
  type ActorContext,
  ActorError,
  type ActorId,
  AskTimeoutError,
  DEFAULT_ASK_TIMEOUT,
  describeReason,
  type ExitReason,
  MailboxFullError,
  NoProcError,
  NoSuchMethodError,
  SHUTDOWN,
  StartFailedError,
} from "../mod.ts";
import { costOf } from "../node/credits.ts";
import { RemoteStream } from "../refs/remote_stream.ts";
import { LinkedQueue, type QueueEntry } from "../util/linked_queue.ts";
import type { KeyedSettings } from "./keyed.ts";

/**
 * The number of waiting messages that a new actor receives at a time. If the whole backlog were
 * sent at once, a backlog whose messages all crash the actor would take quadratic time.
 */
const BATCH_SIZE = 32;

/** A method that no actor has. The rejection shows that the actor has reached it in its mailbox. */
const PROBE_METHOD = "troupe.probe";

/** The router, as its keys see it. */
export interface KeyOwner {
  readonly ctx: ActorContext;
  readonly inside: ContextInternals;
  readonly settings: KeyedSettings;
  readonly isClosing: boolean;
  /** Called when `isIdle` or `isLeaving` may have changed. */
  changed(actor: KeyedActor): void;
  /** Called when the key's actor has exited. */
  exited(actor: KeyedActor, reason: ExitReason): void;
  /** Called when the key has no actor, so that `run()` may be called if it needs one. */
  vacated(actor: KeyedActor): void;
}

interface Message {
  readonly request: Request;
  /** The encoded arguments. */
  readonly args: unknown;
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
  /** The ID of the ask that carries the message to the actor, or 0 while the message waits. */
  ask: number;
  isSettled: boolean;
}

/** The fields of an ask that its sender chooses. */
type Call = Omit<AskEnvelope, "kind" | "to" | "id">;

/**
 * Delivers the messages of one key in order. A message stays queued until an actor has handled it,
 * so the next actor receives every message that its predecessor did not start. For this reason,
 * tells are forwarded as asks.
 */
export class KeyedActor {
  readonly key: string;
  /** The key's position in the router's list of idle keys. */
  idleEntry: QueueEntry<KeyedActor> | undefined;
  idleSince = 0;
  readonly #owner: KeyOwner;
  /** `held` means that a crash fault postpones the next start. */
  #state: "vacant" | "starting" | "running" | "stopping" | "held" = "vacant";
  #actor: ActorId | undefined;
  readonly #messages = new LinkedQueue<Message>();
  /** The oldest message that has not been sent to the current actor. */
  #unsent: QueueEntry<Message> | undefined;
  /** The number of messages and probes that the current actor has not answered. */
  #unanswered = 0;
  #onAnswered: (() => void) | undefined;
  #streams = 0;
  /** `due` means that another probe must follow the probe that was sent. */
  #probe: "none" | "sent" | "due" = "none";
  /** Whether the current actor was started for messages and has not begun to handle any. */
  #isUnproven = false;
  /** The state of a crash fault. After `released`, the actor starts without a message. */
  #hold: "none" | "held" | "released" = "none";

  constructor(owner: KeyOwner, key: string) {
    this.#owner = owner;
    this.key = key;
  }

  /** The ID of the key's actor, unless it is starting or stopping. */
  get running(): ActorId | undefined {
    return this.#state === "running" ? this.#actor : undefined;
  }

  get isIdle(): boolean {
    return this.#state === "running" &&
      this.#messages.size + this.#unanswered + this.#streams === 0;
  }

  /** Whether the actor is stopping, and no message waits for another actor. */
  get isLeaving(): boolean {
    return this.#state === "stopping" && this.#messages.size === 0;
  }

  get isNeeded(): boolean {
    return this.#messages.size > 0 || this.#hold === "released";
  }

  /** The actor's name in events and logs. Keys are often user input. */
  get #name(): string {
    return `${this.#owner.settings.name}/${this.key.replace(/\p{Cc}/gu, encodeURIComponent)}`;
  }

  // ------------------------------------------------------------ messages

  /** Queues `request`, and returns a promise for the actor's reply. */
  accept(request: Request, decoded: unknown[]): Promise<unknown> {
    return new Promise((resolve, reject) => {
      // Arguments that needed no decoding are still a private copy.
      const { sender } = this.#owner.inside.cell;
      const args = request.coded ? encodeArgs(decoded, sender).value : decoded;
      const message: Message = { request, args, resolve, reject, ask: 0, isSettled: false };
      const { capacity } = this.#owner.settings;
      // The message that the actor is handling does not count toward the capacity.
      if (this.#messages.size > capacity) {
        return this.#fail(message, new MailboxFullError(this.#name, request.method, capacity));
      }
      const entry = this.#messages.push(message);
      if (request.replyTo !== undefined) request.life.add(() => this.#cancel(entry));
      if (this.#unsent === undefined) {
        this.#unsent = entry;
        this.#sendBatch();
      }
      this.#owner.changed(this);
    });
  }

  #sendBatch(): void {
    for (let sent = 0; this.#state === "running" && this.#unsent !== undefined; sent++) {
      if (sent === BATCH_SIZE) return this.#sendProbe();
      const entry = this.#unsent;
      this.#unsent = entry.next;
      const { context } = entry.item.request;
      if (context === undefined) this.#send(entry);
      else context.runInAsyncScope(() => this.#send(entry));
    }
  }

  /** Forwards a message with the deadline, call chain and metadata of its original sender. */
  #send(entry: QueueEntry<Message>): void {
    const message = entry.item;
    const { method, coded, cost, deadline, replyTo, meta } = message.request;
    const chain = message.request.chain.length > 0 ? message.request.chain : undefined;
    const from = replyTo === undefined ? FORWARDED_TELL : message.request.from;
    const { args } = message;
    const left = Math.max(1, deadline - this.#owner.ctx.clock.now());
    const call = { method, args, coded, cost, left, meta: withoutKey(meta), chain, from };
    this.#ask(call as Call, message, (value, error) => {
      message.ask = 0;
      if (isUnstarted(error)) return;
      this.#remove(entry);
      if (error !== undefined) return this.#fail(message, error);
      if (value instanceof RemoteStream) this.#addStream(value);
      message.resolve(value);
    });
  }

  /**
   * Asks the actor for a reply that arrives after it has started all earlier messages and finished
   * those that do not interleave.
   */
  #sendProbe(): void {
    if (this.#state !== "running") return;
    if (this.#probe !== "none") return void (this.#probe = "due");
    this.#probe = "sent";
    const call = {
      method: PROBE_METHOD,
      args: [],
      coded: false,
      cost: costOf(0),
      // A link fault can lose the probe, so it is repeated after a timeout.
      left: DEFAULT_ASK_TIMEOUT,
      meta: undefined,
      chain: undefined,
    };
    this.#ask(call, undefined, (_value, error) => {
      const isDue = this.#probe === "due" || error instanceof AskTimeoutError;
      this.#probe = "none";
      this.#sendBatch();
      if (isDue && this.#probe === "none") this.#sendProbe();
    });
    this.#owner.changed(this);
  }

  #ask(
    { method, args, coded, cost, left, meta, chain, from }: Call,
    message: Message | undefined,
    onReply: (value: unknown, error: Error | undefined) => void,
  ): void {
    const { cell, node } = this.#owner.inside;
    const to = this.#actor as ActorId;
    const settle = (value: unknown, error?: Error): void => {
      // An ask that was given up after its actor's exit must not affect the next actor.
      if (to !== this.#actor) return;
      if (isUnstarted(error)) this.#state = "stopping";
      else this.#isUnproven = false;
      onReply(value, error);
      if (--this.#unanswered === 0) this.#onAnswered?.();
      this.#owner.changed(this);
    };
    this.#unanswered++;
    // The caller normally cancels a late ask. This timeout covers a caller whose thread has exited,
    // and is rounded so that asks share timers.
    const timeout = (Math.ceil(left / 1_000) + 1) * 1_000;
    const id = node.out.asks.open({
      to,
      name: undefined,
      method,
      timeout,
      sender: cell.sender,
      by: undefined,
      resolve: settle,
      reject: (error) => settle(undefined, error),
      undo: undefined,
      signal: undefined,
      answer: undefined,
      cleanUp: undefined,
    }, timeout);
    if (message !== undefined) message.ask = id;
    const gone = node.base.endOf(to);
    if (gone !== undefined) return node.out.asks.fail(id, gone, "no");
    const envelope = { kind: "ask", to, id, method, args, coded, cost, left, meta, chain, from };
    node.out.sendRequest(cell, envelope as AskEnvelope, []);
  }

  #addStream(stream: RemoteStream): void {
    let isOpen = true;
    this.#streams++;
    stream.handTo(this.#owner.inside.cell.sender, () => {
      if (isOpen) this.#streams--;
      isOpen = false;
      this.#owner.changed(this);
    });
  }

  /** Withdraws a message whose caller has given up. */
  #cancel(entry: QueueEntry<Message>): void {
    const { ask, isSettled, request, reject } = entry.item;
    if (isSettled) return;
    if (ask === 0) {
      this.#remove(entry);
      reject(request.life.reason);
      return this.#owner.changed(this);
    }
    // A cancelled method sends no reply, but the actor is not idle until the method has returned.
    this.#owner.inside.node.out.asks.abort(ask, request.life.reason);
    this.#sendProbe();
  }

  #remove(entry: QueueEntry<Message>): void {
    entry.item.isSettled = true;
    if (this.#unsent === entry) this.#unsent = entry.next;
    this.#messages.remove(entry);
  }

  /** Rejects an ask. Reports the failure of a tell in the same way as for any other actor. */
  #fail({ request, resolve, reject }: Message, error: Error): void {
    if (request.replyTo !== undefined) return reject(error);
    const why = deadLetterReason(error);
    const { cell, node } = this.#owner.inside;
    if (why !== undefined) node.base.deadLetter(this.#actor ?? cell.id, request.method, why);
    resolve(undefined);
  }

  /** Fails the oldest messages, up to the entry `end`. */
  #failUntil(end: QueueEntry<Message> | undefined, errorFor: (method: string) => Error): void {
    for (let first = this.#messages.first; first && first !== end; first = this.#messages.first) {
      this.#remove(first);
      this.#fail(first.item, errorFor(first.item.request.method));
    }
  }

  // ------------------------------------------------------------ actors

  /** Starts an actor, and passes messages to it until it exits. Never rejects. */
  async run(): Promise<void> {
    const { ctx, settings: { name, start, options, args, keeper } } = this.#owner;
    this.#state = "starting";
    this.#hold = "none";
    try {
      const { ref, ended } = await ctx.spawnMonitored(start, args(this.key), {
        ...options,
        name: this.#name,
        keyed: name,
        home: keeper && { keeper, key: this.key },
        link: "with_parent",
        signal: ctx.signal,
      } as object);
      this.#actor = ref.id;
      void ended.then((reason) => this.#exited(reason));
    } catch (thrown) {
      // The error may have been thrown synchronously, while the router is starting other keys.
      await Promise.resolve();
      // The `delivered` field of the spawn's own error describes the spawn, not the waiting calls.
      const cause = thrown instanceof StartFailedError ? thrown.cause : thrown;
      const error = new StartFailedError(this.#name, cause);
      if (!this.#owner.isClosing) this.#failUntil(undefined, () => error);
      return this.#vacate();
    }
    this.#state = "running";
    this.#isUnproven = this.#messages.size > 0;
    if (this.#owner.isClosing) this.stop();
    this.#sendBatch();
    this.#owner.changed(this);
  }

  /** Stops the actor, if there is one. Messages that arrive from now on wait for the next actor. */
  stop(): void {
    const running = this.#actor;
    if (running === undefined) return;
    const { inside: { node: { termination } }, settings: { shutdown }, isClosing } = this.#owner;
    this.#state = "stopping";
    this.#owner.changed(this);
    if (shutdown === "brutal_kill") return void termination.kill(running);
    const timeout = shutdown === "infinity" ? Infinity : shutdown;
    // An idle actor may still have messages that were sent to its own ref.
    void termination.stop(running, { timeout, drain: !isClosing });
  }

  /** Waits for the exited actor's last replies, which say which messages it did not start. */
  async #exited(reason: ExitReason): Promise<void> {
    const { ctx, inside: { node } } = this.#owner;
    this.#state = "stopping";
    this.#owner.changed(this);
    this.#owner.exited(this, reason);
    if (this.#unanswered > 0) {
      const answered = new Promise<void>((resolve) => (this.#onAnswered = resolve));
      // A link fault can lose a reply.
      await settledWithin(ctx.clock, answered, DEFAULT_ASK_TIMEOUT);
      for (const { item: { ask } } of [...this.#messages]) node.out.asks.fail(ask, reason, "maybe");
    }
    // An actor that always exits before its first message must not be started again and again.
    if (this.#isUnproven && !this.#owner.isClosing) {
      const cause = reason.kind === "error"
        ? reason.error
        : new Error(`it exited before its first message (${describeReason(reason)})`);
      this.#failUntil(this.#unsent, () => new StartFailedError(this.#name, cause));
    }
    this.#actor = this.#onAnswered = undefined;
    this.#unanswered = 0;
    this.#probe = "none";
    this.#unsent = this.#messages.first;
    if (this.#hold !== "held") return this.#vacate();
    this.#state = "held";
    this.#owner.changed(this);
  }

  #vacate(): void {
    this.#state = "vacant";
    if (this.#owner.isClosing) {
      this.#hold = "none";
      // A ref by name sends these calls again if the router is restarted.
      this.#failUntil(undefined, (method) => new NoProcError(this.#name, method, SHUTDOWN, "no"));
    }
    this.#owner.vacated(this);
  }

  /** Postpones the start of the next actor until {@linkcode release} is called. */
  hold(): void {
    this.#hold = "held";
  }

  release(): void {
    if (this.#hold === "held") this.#hold = "released";
    if (this.#state === "held") this.#vacate();
  }
}

/** Returns whether `error` says that the actor exited before it started the message. */
function isUnstarted(error: Error | undefined): boolean {
  return error instanceof NoProcError && error.delivered === "no";
}

/** Returns why a tell that failed with `error` is a dead letter, unless its method has run. */
function deadLetterReason(error: Error): string | undefined {
  if (!(error instanceof ActorError) || error.delivered === "yes") return undefined;
  if (error instanceof MailboxFullError) return "full";
  return error instanceof NoSuchMethodError ? "no_method" : "noproc";
}

function withoutKey(meta: Request["meta"]): Request["meta"] {
  let rest: Record<string, string> | undefined;
  for (const field in meta) if (field !== KEY_META) (rest ??= {})[field] = meta[field] as string;
  return rest ?? NO_META;
}

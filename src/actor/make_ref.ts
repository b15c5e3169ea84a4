import type { Remote } from "comlink";
import { checkCallOptions } from "./validate.ts";
import type { Clock } from "./clock.ts";
import { sameInCopies } from "./copies.ts";
import type { Sealed } from "./encode.ts";
import type { ActorId, NodeId } from "./ids.ts";
import { labelOf, nodeOf } from "./ids.ts";
import type { WaitOptions } from "./host.ts";
import type { Abortable } from "./lifetime.ts";
import type { CallOptions } from "./options.ts";
import type { Ask, Methods, Tell } from "./protocol.ts";
import type { ActorRef, AnyRef } from "./ref.ts";
import { asComlinkRemote } from "./remote.ts";

/** The one that a ref sends for: an actor, or the world outside of actors on some node. */
export interface Sender {
  /** Stands for the system that it belongs to: the same object for all senders of one system in a thread. */
  readonly system: object;
  readonly clock: Clock;
  /** @param spent milliseconds of the timeout that are over already */
  ask(
    to: ActorId,
    method: string,
    args: unknown[] | Sealed,
    options: NamedCallOptions,
    spent?: number,
  ): Promise<unknown>;
  tell(to: ActorId, method: string, args: unknown[] | Sealed, options: CallOptions): void;
  /** Copies `args` now, for a message that is sent later. */
  seal(args: unknown[]): Sealed;
  /**
   * Has `send` tell an actor that is still being looked for. That counts as told now, also if the sender has ended by then: the news of
   * its end waits a little for it. `send` must not reject.
   */
  later(send: (tell: Sender["tell"]) => Promise<void>): void;
  /** A message will not be sent after all, see the event `deadletter`. */
  drop(to: ActorId, method: string, why: string): void;
  /** Nobody reads the stream any more that `to` gave for the ask of that number. */
  giveUp(to: ActorId, ask: number): void;
  /** Settles when there is room for messages to `to`. */
  room(to: ActorId, options: NamedCallOptions, spent?: number): Promise<void>;
  /** The actor that has `name`, if that is known here and no earlier message to the name still looks for it. */
  known(name: string): ActorId | undefined;
  /**
   * The actor that has `name` now; asked anew where `stale` was the answer, and is gone. Where the name is expected to
   * come back it is waited for with `waitOptions`.
   */
  resolve(name: string, stale?: ActorId, waitOptions?: WaitOptions): Promise<ActorId | undefined>;
  /** Runs `callback` in the sender's turn, where the sender is an actor. */
  post?(callback: () => void): void;
  /** Aborted when the sender ends, where it is an actor. */
  readonly signal?: Abortable | undefined;
}

/** The options of a call, and what errors call its target besides its id. */
export interface NamedCallOptions extends CallOptions {
  readonly name?: string;
}

/** The key under which refs have the system that they lead into. */
export const SYSTEM: unique symbol = Symbol.for("troupe.system");

export const NO_OPTIONS: CallOptions = Object.freeze({});

/** A ref to `id` whose messages come from `sender`. */
export function makeRef<P extends Methods<P>>(
  sender: Sender,
  id: ActorId,
  name: string | undefined,
): ActorRef<P> {
  return new Ref<P>(sender, id, name, NO_OPTIONS);
}

/** `options` for a target that is known by `name`, which its errors tell. */
export function calledBy(name: string | undefined, options: CallOptions): NamedCallOptions {
  return name === undefined ? options : joined(options, { name });
}

/** The options of both, where they differ those of `later`. Refs with options are made for single calls, and two spreads take a microsecond. */
export function joined<A extends CallOptions, B extends NamedCallOptions>(
  options: A,
  later: B,
): A & B {
  return Object.assign({}, options, later);
}

/** Methods made on first use and kept, so that `ref.ask.add` costs one lookup. */
export function methods(make: (method: string) => (...args: unknown[]) => unknown): unknown {
  const made: Record<string, unknown> = Object.create(null);
  return new Proxy(made, {
    get(target, method) {
      // A ref's view must not be taken for a promise by `await`.
      if (typeof method !== "string" || method === "then") return undefined;
      return target[method] ??= make(method);
    },
  });
}

class Ref<P extends Methods<P>> implements ActorRef<P> {
  readonly id: ActorId;
  readonly name: string | undefined;
  readonly #sender: Sender;
  readonly #options: CallOptions;
  #ask: Ask<P> | undefined;
  #tell: Tell<P> | undefined;

  constructor(sender: Sender, id: ActorId, name: string | undefined, options: CallOptions) {
    this.#sender = sender;
    this.id = id;
    this.name = name;
    this.#options = options;
  }

  get [SYSTEM](): object {
    return this.#sender.system;
  }

  get node(): NodeId {
    return nodeOf(this.id);
  }

  get ask(): Ask<P> {
    if (this.#ask !== undefined) return this.#ask;
    const options = calledBy(this.name, this.#options);
    return this.#ask = methods((method) => (...args) =>
      this.#sender.ask(this.id, method, args, options)
    ) as Ask<P>;
  }

  get tell(): Tell<P> {
    return this.#tell ??= methods((method) => (...args) =>
      this.#sender.tell(this.id, method, args, this.#options)
    ) as Tell<P>;
  }

  ready(): Promise<void> {
    return this.#sender.room(this.id, calledBy(this.name, this.#options));
  }

  with(options: CallOptions): ActorRef<P> {
    checkCallOptions(options);
    return new Ref<P>(this.#sender, this.id, this.name, joined(this.#options, options));
  }

  as<Q extends Methods<Q>>(): ActorRef<Q> {
    return this as unknown as ActorRef<Q>;
  }

  remote(): Remote<P> {
    const options = calledBy(this.name, this.#options);
    return asComlinkRemote<P>((method, args) => this.#sender.ask(this.id, method, args, options));
  }

  toString(): string {
    return labelOf(this.id, this.name);
  }
}

sameInCopies(Ref, "ref");

/** Whether `value` is a ref of one incarnation. */
export function isRef(value: unknown): value is AnyRef {
  return value instanceof Ref;
}

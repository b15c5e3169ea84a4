// The public types of refs, which address an actor by ID or by name.

import type { Remote } from "comlink";
import type { ActorId, NodeId } from "./ids.ts";
import type { CallOptions } from "./options.ts";
import type { Ask, Methods, Send, Tell } from "./protocol.ts";

/**
 * A reference to an actor whose methods are unknown. Refs can be sent in messages, including to
 * other threads.
 */
export interface AnyRef {
  /** The actor's ID. A restarted actor has a new ID. */
  readonly id: ActorId;
  /** The ID of the thread in which the actor runs. */
  readonly node: NodeId;
  /** The name that the actor was spawned with, if any. */
  readonly name: string | undefined;
  /**
   * Casts this ref to a typed ref. The type parameter `P` describes the actor's methods. The cast
   * is not checked at run time.
   */
  as<P extends Methods<P>>(): ActorRef<P>;
}

/**
 * An object through which you can send messages to an actor. The type parameter `P` describes the
 * actor's methods. Both `ActorRef` and `NameRef` implement this interface.
 */
export interface Addressable<P extends Methods<P>> {
  /**
   * Calls a method and returns a promise for its result, such as `await ref.ask.add(1)`. The
   * promise rejects with the error that the method throws, or with an `ActorError` if the call
   * fails or times out (default: 5000 ms).
   */
  readonly ask: Ask<P>;
  /**
   * Sends a fire-and-forget message, such as `ref.tell.add(1)`. If the actor has exited or its
   * mailbox is full, `tell` does not throw, and the system emits a `deadletter` event for the
   * dropped message. It throws a `MailboxFullError` or a `StashFullError` if this thread already
   * holds 131,072 tells, or about 256 MiB, for the actor.
   */
  readonly tell: Tell<P>;
  /**
   * Resolves when the actor can accept another message from this thread. Await `ready()` before
   * each `tell` to apply backpressure to a fast sender. The call also opens the connection to the
   * actor's thread, which speeds up the first message.
   *
   * This method uses the same options as `ask`, including the timeout.
   *
   * @throws NoProcError, AskTimeoutError, AskAbortedError, DeadlockError or CallingSelfError, like
   * `ask`
   *
   * @example
   * ```ts
   * import type { ActorRef } from "troupe/actor";
   * async function feed(sink: ActorRef<{ take(line: string): void }>, lines: AsyncIterable<string>) {
   *   for await (const line of lines) {
   *     await sink.ready();
   *     sink.tell.take(line);
   *   }
   * }
   * ```
   */
  ready(): Promise<void>;
  /** Returns a new ref to the same target that applies `options` to its calls. */
  with(options: CallOptions): Addressable<P>;
}

/**
 * A reference to one running actor. The ref does not follow a restart: after the actor exits, calls
 * fail with `noproc`. To reach a supervised actor across restarts, use a {@linkcode NameRef}.
 */
export interface ActorRef<P extends Methods<P>> extends AnyRef, Addressable<P> {
  /** Sends a durable message to a durable key, such as `ref.send.add(1)`. See {@linkcode Send}. */
  readonly send: Send<P>;
  /**
   * Returns a new ref that applies `options` to its calls, such as `ref.with({ timeout: 100
   * }).ask.read()`.
   */
  with(options: CallOptions): ActorRef<P>;
  /** Returns a comlink proxy for the actor. Each method call on the proxy is an `ask`. */
  remote(): Remote<P>;
}

/**
 * A reference to an actor by name, created by `registry.via()`. Each message goes to the actor that
 * currently holds the name. While a supervisor restarts that actor, messages wait for the restarted
 * actor. An `ask` rejects if its timeout expires first.
 */
export interface NameRef<P extends Methods<P>> extends Addressable<P> {
  /** The registered name that messages are sent to. */
  readonly name: string;
  /** Sends a durable message to a durable key, such as `ref.send.add(1)`. See {@linkcode Send}. */
  readonly send: Send<P>;
  /** Returns a new ref to the same name that applies `options` to its calls. */
  with(options: CallOptions): NameRef<P>;
}

// Sends a node's calls to the registry actor. Waits while no registry runs, and retries after the
// registry restarts.

import type { Abortable } from "../cell/lifetime.ts";
import { offAbort, onAbort } from "../cell/lifetime.ts";
import type { ActorId, Clock, NodeId } from "../mod.ts";
import { AskTimeoutError, DEFAULT_ASK_TIMEOUT, nodeOf, NoProcError } from "../mod.ts";
import type { Sender } from "../refs/make_ref.ts";
import { REGISTRY_NAME } from "./validate.ts";
import type { RegistryProtocol } from "./wire.ts";
import { rejectWithAwaitingFrames } from "../util/awaiting_frames.ts";

/** Unlike the timeout of an ask, the caller cannot raise this limit. */
export function registryTimeout(method: string): AskTimeoutError {
  const message =
    `Call to "${method}" on the registry timed out after ${DEFAULT_ASK_TIMEOUT} ms. ` +
    "The registry is stopped, restarting or overloaded.";
  return new AskTimeoutError(REGISTRY_NAME, method, DEFAULT_ASK_TIMEOUT, "maybe", message);
}

export interface RegistrySender extends Pick<Sender, "ask" | "tell"> {
  /** Aborted when the node is closed. */
  readonly signal?: Abortable | undefined;
}

type Method = keyof RegistryProtocol & string;
type Args<M extends Method> = Parameters<RegistryProtocol[M]>;
type Answer<M extends Method> = Awaited<ReturnType<RegistryProtocol[M]>>;

interface CallHandlers<M extends Method> {
  /**
   * Called synchronously when the registry's reply arrives. Use it to record a new name or group
   * membership at once, so that the record is included if this node has to re-register with a
   * restarted registry.
   */
  readonly onReply?: (answer: Answer<M>) => void;
  /** Called before each attempt. Returns an error if the call must be abandoned. */
  readonly precheck?: () => Error | undefined;
}

/**
 * A node's connection to the registry actor. Calls wait while no registry runs, and are retried on
 * the new registry if the old one exits.
 */
export class RegistryCalls {
  readonly #clock: Clock;
  readonly #sender: () => RegistrySender;
  readonly #startRegistry: () => Promise<void> | undefined;
  #registry: ActorId | undefined;
  #waiting: ((id: ActorId) => void)[] = [];

  /**
   * @param startRegistry called whenever a call needs a registry and none is running, so that it can be
   * started on demand. May return a promise for the start.
   */
  constructor(
    clock: Clock,
    sender: () => RegistrySender,
    startRegistry: () => Promise<void> | undefined,
  ) {
    this.#clock = clock;
    this.#sender = sender;
    this.#startRegistry = startRegistry;
  }

  /** The ID of the running registry actor, or undefined if none is known. */
  get registry(): ActorId | undefined {
    return this.#registry;
  }

  /**
   * Records that the registry now runs as the actor `id`, and resumes the calls that were waiting
   * for a registry. The callback runs before those calls resume, so its messages reach the registry
   * first. Returns the callback's result.
   */
  setRegistry<T>(id: ActorId, beforeResume: () => T): T {
    this.#registry = id;
    const result = beforeResume();
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve(id);
    return result;
  }

  /** The result rejects if the start fails, but callers may ignore it safely. */
  ensureStarted(): Promise<void> | undefined {
    const started = this.#registry === undefined ? this.#startRegistry() : undefined;
    started?.catch(() => {});
    return started;
  }

  forgetNode(node: NodeId): void {
    if (this.#registry !== undefined && nodeOf(this.#registry) === node) this.#registry = undefined;
  }

  /** Aborted when the node is closed. */
  get closing(): Abortable | undefined {
    return this.#sender().signal;
  }

  /** @throws SystemClosedError if the node is closed, as it would wait for a registry forever */
  checkOpen(): void {
    const signal = this.closing;
    if (signal?.aborted) throw signal.reason;
  }

  /** Sends one ask to the actor `registry`, without waiting or retrying. */
  async ask<M extends Method>(
    registry: ActorId,
    method: M,
    args: Args<M>,
    timeout: number = DEFAULT_ASK_TIMEOUT,
  ): Promise<Answer<M>> {
    return await this.#sender().ask(registry, method, args, { timeout }) as Answer<M>;
  }

  /** Sends a tell to the current registry. Does nothing if no registry is running. */
  tell<M extends Method>(method: M, args: Args<M>): void {
    if (this.#registry !== undefined) this.#sender().tell(this.#registry, method, args, {});
  }

  /**
   * Calls a registry method, and retries if the registry exits or is replaced before the reply
   * arrives.
   *
   * @throws AskTimeoutError after the default ask timeout, or SystemClosedError if the node is
   * closed
   */
  async call<M extends Method>(
    method: M,
    args: Args<M>,
    { onReply, precheck }: CallHandlers<M> = {},
  ): Promise<Answer<M>> {
    const started = this.ensureStarted();
    // Wait for the registry to start before setting this call's deadline. The start has its own
    // timeout.
    if (started !== undefined) await started;
    const deadline = this.#clock.now() + DEFAULT_ASK_TIMEOUT;
    for (;;) {
      this.checkOpen();
      const left = deadline - this.#clock.now();
      if (left <= 0) throw registryTimeout(method);
      const registry = this.#registry ?? await this.#waitForRegistry(method, left);
      const why = precheck?.();
      if (why !== undefined) throw why;
      try {
        // Asks with equal timeouts share one timer, so round the timeout.
        const answer = await this.ask(registry, method, args, Math.ceil(left));
        // The registry restarted during the call, and the new registry may lack the call's effect.
        // Retrying is safe, because all registry methods are idempotent.
        if (this.#registry !== registry) continue;
        onReply?.(answer);
        return answer;
      } catch (error) {
        if (!(error instanceof NoProcError)) throw error;
        if (this.#registry === registry) this.#registry = undefined;
      }
    }
  }

  /** Rejects after `left` milliseconds, or if the node closes first. */
  #waitForRegistry(method: string, left: number): Promise<ActorId> {
    const signal = this.closing;
    return new Promise((resolve, reject) => {
      const giveUp = (): void => {
        this.#waiting = this.#waiting.filter((waiter) => waiter !== found);
        end();
      };
      const timer = this.#clock.setTimeout(() => {
        giveUp();
        rejectWithAwaitingFrames({ resolve, reject }, () => registryTimeout(method));
      }, left);
      const close = (): void => {
        giveUp();
        reject(signal?.reason);
      };
      const end = (): void => {
        timer[Symbol.dispose]();
        offAbort(signal, close);
      };
      const found = (id: ActorId): void => {
        end();
        resolve(id);
      };
      onAbort(signal, close);
      this.#waiting.push(found);
    });
  }
}

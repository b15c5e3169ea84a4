// Validates and executes the calls that arrive from another machine.

import type { ActorContext, ActorRef, AnyRef, NameRef, Protocol } from "../../../actors/mod.ts";
import {
  AskAbortedError,
  MailboxFullError,
  NOPROC,
  NoProcError,
  NoSuchMethodError,
  StashFullError,
  toError,
} from "../../../actors/mod.ts";
import { discardResult } from "../../../actors/cell/stream_source.ts";
import type { MachineSession } from "../membership/session.ts";
import { MAX_PENDING_BYTES } from "../transport/transport.ts";
import { FarError, NetworkError, notSendableError } from "../errors.ts";
import type { Call, Message } from "../messages.ts";
import type { ExportPolicy, RemoteMethod } from "./export_policy.ts";
import { methodOf, pickMeta } from "./export_policy.ts";
import type { ExportedActors } from "./exported_actors.ts";

/** The maximum number of pending asks from one machine. */
const MAX_PENDING_ASKS = 100_000;

/** The maximum total size of the buffers in the reuse pool. */
const MAX_POOLED_BYTES = 2 ** 24;

/**
 * A pool of reusable buffers for replies. Pooling pays off because allocating and
 * garbage-collecting a buffer takes as long as encrypting it. Buffers are not cleared, which is
 * safe because only newly written bytes are sent.
 */
const buffers = {
  free: [] as ArrayBuffer[],
  take(bytes: number): ArrayBuffer {
    const at = this.free.findLastIndex(({ byteLength }) => byteLength === bytes);
    return at < 0 ? new ArrayBuffer(bytes) : this.free.splice(at, 1)[0]!;
  },
  release(buffer: ArrayBuffer): void {
    let kept = this.free.reduce((sum, { byteLength }) => sum + byteLength, buffer.byteLength);
    this.free.push(buffer);
    while (kept > MAX_POOLED_BYTES || this.free.length > 64) kept -= this.free.shift()!.byteLength;
  },
};

export type Callable = Pick<
  ExportedActors,
  "get" | "nameOf" | "isCallableByName" | "via" | "tellByName" | "drop" | "routes"
>;

/** The local proxy of a remote actor that calls an actor on this machine. */
export interface CallerProxy {
  readonly ref: AnyRef;
  readonly ctx: ActorContext;
  /** Cached refs to local actors, by ID. Their messages have this proxy as the sender. */
  readonly refs: Map<string, ActorRef<Protocol>>;
}

/** Executes the calls from one other machine on the actors of this machine. */
export class IncomingCalls {
  readonly #machine: string;
  readonly #policy: ExportPolicy;
  readonly #exported: Callable;
  readonly #session: MachineSession;
  readonly #findCaller: (name: string | undefined) => Promise<CallerProxy | undefined>;
  /** The requests that are being served, by request number. */
  readonly #serving = new Map<number, AbortController>();
  /** The total size of the pending asks, including their reply buffers. */
  #openBytes = 0;
  /** Unaborted controllers. Creating a controller costs as much as handling several messages. */
  readonly #spareControllers: AbortController[] = [];
  /** The IDs of the local actors for whose mailbox capacity the other machine is waiting. */
  readonly #pendingCapacityProbes = new Set<string>();
  readonly #onTellDropped: (method: string, error: Error) => void;

  /**
   * Creates the handler for calls from `machine`.
   *
   * @param caller returns the local proxy of the remote actor with a given name, if there is one
   * @param dropped is called when a `tell` is rejected, because a `tell` has no reply to carry the
   * error
   */
  constructor(
    machine: string,
    policy: ExportPolicy,
    exported: Callable,
    session: MachineSession,
    caller: (name: string | undefined) => Promise<CallerProxy | undefined>,
    dropped: (method: string, error: Error) => void,
  ) {
    this.#onTellDropped = dropped;
    this.#machine = machine;
    this.#policy = policy;
    this.#exported = exported;
    this.#session = session;
    this.#findCaller = caller;
  }

  /** Aborts all pending asks after the connection is lost. */
  abortAll(): void {
    for (const serving of this.#serving.values()) {
      serving.abort(new Error("the caller's machine disconnected"));
    }
    this.#serving.clear();
  }

  /**
   * Handles a backpressure request from the other machine, by replying as soon as the mailbox of
   * the local actor `id` has room.
   *
   * @throws NetworkError if such a request is already pending for that actor
   */
  crowded(id: string): void {
    if (this.#pendingCapacityProbes.has(id)) {
      throw new NetworkError(
        "protocol",
        `${this.#machine} sent a duplicate mailbox capacity request for ${id}`,
      );
    }
    const ref = this.#exported.get(id)?.as<Protocol>().with({
      timeout: Infinity,
      background: true,
    });
    if (ref === undefined) return this.#session.send({ k: "gone", id });
    this.#pendingCapacityProbes.add(id);
    const answer = (): void => {
      this.#pendingCapacityProbes.delete(id);
      this.#session.send({ k: "room", id });
    };
    // If the actor exits first, no reply is needed: the other machine receives a `gone` message.
    ref.ready().then(answer, () => this.#pendingCapacityProbes.delete(id));
  }

  /**
   * Executes a call from the other machine. An invalid call fails without closing the connection.
   */
  handleCall(call: Call): void {
    try {
      this.#begin(call);
    } catch (error) {
      const isFull = error instanceof MailboxFullError || error instanceof StashFullError;
      if (!(isFull || error instanceof FarError || error instanceof NoSuchMethodError)) throw error;
      if (call.k === "ask") this.#session.send({ k: "failed", n: call.n, error });
      else this.#onTellDropped(call.method, error);
    }
  }

  /**
   * @throws FarError if the call is invalid or exceeds a limit
   *
   * @throws NoSuchMethodError if the method is not shared
   */
  #begin(call: Call): void {
    const { name } = call;
    if (name !== undefined && !this.#exported.isCallableByName(name)) {
      throw new FarError("bad_call", `The name ${name} is not shared`);
    }
    const rule = methodOf(this.#policy, call.method, name ?? this.#exported.nameOf(call.to));
    const args = rule.args.safeParse(call.args);
    if (!args.success) {
      const [issue] = args.error.issues;
      const where = `${call.method}(${issue?.path.join(".") ?? ""})`;
      throw new FarError("bad_call", `Invalid call: ${where}: ${issue?.message}`);
    }
    for (const principal of [call.from, rule.actingFor?.(args.data)]) {
      if (principal === undefined || this.#policy.owns(this.#machine, principal)) continue;
      throw new FarError(
        "bad_call",
        `Machine ${this.#machine} claimed to send as ${principal}, which it does not own`,
      );
    }
    if (rule.tell !== "either" && (call.k === "tell") !== (rule.tell === true)) {
      throw new FarError("bad_call", `${call.method} cannot be called with ${call.k}`);
    }
    if (call.k === "tell") return this.#tell(call, rule, args.data);
    if (this.#serving.size >= MAX_PENDING_ASKS) {
      throw new FarError(
        "too_many",
        `${this.#machine} has reached the limit of ${MAX_PENDING_ASKS} pending requests`,
      );
    }
    const lentBytes = rule.lent === undefined ? 0 : args.data[rule.lent] as number;
    const bytes = (call.bytes ?? 0) + lentBytes;
    if (this.#openBytes + bytes > MAX_PENDING_BYTES) {
      const limit = `${MAX_PENDING_BYTES / 2 ** 20} MiB`;
      throw new FarError(
        "too_many",
        `${this.#machine} has reached the limit of ${limit} in pending requests`,
      );
    }
    this.#openBytes += bytes;
    const ended = this.#spareControllers.pop() ?? new AbortController();
    this.#serving.set(call.n, ended);
    void this.#serve(call, rule, args.data, ended.signal).finally(() => {
      this.#serving.delete(call.n);
      this.#openBytes -= bytes;
      if (!ended.signal.aborted) this.#spareControllers.push(ended);
    });
  }

  #tell(call: Call, rule: RemoteMethod, args: unknown[]): void {
    if (call.name !== undefined) return this.#exported.tellByName(call.name, call, args);
    const target = this.#exported.get(call.to)?.as<Protocol>();
    // The peers of a cluster repeat their lost messages.
    if (target === undefined) {
      return this.#policy.transparent ? this.#exported.drop(call) : undefined;
    }
    const meta = this.#metaOf(call, rule);
    const { tell } = meta === undefined ? target : target.with({ meta });
    (tell[call.method] as ((...args: unknown[]) => void) | undefined)?.(...args);
  }

  /**
   * Returns the call's metadata. File-sharing peers pass only the method's `metaKey`, because
   * their other metadata holds actor IDs that are meaningless on another machine.
   */
  #metaOf(call: Call, rule: RemoteMethod): Call["meta"] {
    return this.#policy.transparent ? call.meta : pickMeta(rule, call.meta).meta;
  }

  /** The caller has cancelled the request with the number `n`. */
  cancelled(n: number): void {
    this.#serving.get(n)?.abort(new Error("the caller cancelled the request"));
  }

  /** Forwards a validated ask, and replies with the result or error unless `signal` is aborted. */
  async #serve(
    call: Call,
    rule: RemoteMethod,
    args: unknown[],
    signal: AbortSignal,
  ): Promise<void> {
    const { callerIndex: caller, lent, filled } = rule;
    const { n, to, name, from, method, timeout = Infinity } = call;
    const meta = this.#metaOf(call, rule);
    const reply = (message: Message, body?: Uint8Array): void =>
      this.#exported.routes.send(this.#exported.nameOf(to), from, this.#session, message, body);
    const fail = (error: Error): void => reply({ k: "failed", n, error });
    let value: unknown;
    try {
      // File-sharing peers need to know their caller, so look up the caller's local proxy. Skip the
      // lookup for all other actors: they rely on message order, and a later message could overtake
      // this call during the `await`.
      const by = this.#policy.peers === undefined ? undefined : await this.#findCaller(from);
      const target = by === undefined ? this.#findTarget(to, name) : await this.#target(to, by);
      if (signal.aborted) return;
      // The target has exited, and the caller's machine has not been notified yet.
      if (target === undefined) throw new NoProcError(to, method, NOPROC, "no");
      if (caller !== undefined) args[caller] = by?.ref;
      const buffer = lent === undefined ? undefined : buffers.take(args[lent] as number);
      if (lent !== undefined) args[lent] = buffer;
      const { ask } = target.with({
        timeout,
        background: true,
        signal,
        ...(meta && { meta }),
        ...(buffer && { transfer: [buffer] }),
      });
      value = await (ask[method] as (...args: unknown[]) => Promise<unknown>)(...args);
    } catch (error) {
      if (signal.aborted) return;
      // The gateway is stopping, and no longer waits for a restart. The caller has aborted nothing.
      if (name !== undefined && error instanceof AskAbortedError && error.delivered === "no") {
        return fail(new NoProcError(name, method, NOPROC, "no"));
      }
      try {
        return fail(toError(error));
      } catch (why) {
        return fail(notSendableError(`The error of ${method}`, toError(why), "maybe"));
      }
    }
    if (signal.aborted) return discardResult(value);
    try {
      if (filled === undefined) return reply({ k: "answer", n, value });
      const { buffer: back, ...rest } = value as { readonly buffer: ArrayBuffer };
      const body = new Uint8Array(back, 0, filled(value));
      // Return the buffer to the pool after sending, but only if no link fault has ever been
      // injected. Such a fault can send the reply a second time, when another call may already have
      // overwritten the pooled buffer.
      if (this.#exported.routes.isFaultFree) {
        this.#session.link.whenSent?.(body, () => buffers.release(back));
      }
      reply({ k: "answer", n, value: rest }, body);
    } catch (why) {
      discardResult(value);
      fail(notSendableError(`The result of ${method}`, toError(why), "yes"));
    }
  }

  /** An ask by name waits for a restart here, so that it keeps its place among the tells. */
  #findTarget(
    id: string,
    name: string | undefined,
  ): ActorRef<Protocol> | NameRef<Protocol> | undefined {
    return name === undefined ? this.#exported.get(id)?.as<Protocol>() : this.#exported.via(name);
  }

  /**
   * Returns a ref for calling the local actor `id` on behalf of a remote caller. Messages through
   * the ref have the caller's local proxy as their sender, so the actor can distinguish remote
   * callers and serve them fairly.
   */
  async #target(id: string, caller: CallerProxy): Promise<ActorRef<Protocol> | undefined> {
    const ref = this.#exported.get(id);
    if (ref === undefined) return undefined;
    const known = caller.refs.get(id);
    if (known !== undefined) return known;
    const name = this.#exported.nameOf(id);
    const found = name === undefined
      ? undefined
      : await caller.ctx.registry.whereis<Protocol>(name).catch(() => undefined);
    if (found?.id !== id) return ref.as<Protocol>();
    caller.refs.set(id, found);
    return found;
  }
}

// Sends requests to other peers over their links. Repeats a lost request, and waits for a slow peer.

import { settledWithin, timerHandle } from "../../../actors/clock.ts";
import {
  type Abortable,
  type ActorContext,
  AskTimeoutError,
  LazyAbortSignal,
  type NameRef,
  offAbort,
  onAbort,
  Refusal,
  withSignal,
} from "../../../actors/mod.ts";
import { MAX_WAIT_MS } from "../../sharing/download/holder_health.ts";
import { HOLDER_SAMPLE_SIZE } from "../../sharing/limits.ts";
import type { PeerDirectory } from "../directory.ts";
import type { PeerProtocol, PeerRef } from "../protocol.ts";
import type { ProbeReport } from "../wire.ts";
import { PeerLink } from "./peer_link.ts";
import { sendProbe } from "./probe.ts";
import { type Floors, graceMs, LOCAL_FLOORS, probeIntervalMs, REMOTE_FLOORS } from "./timing.ts";

export type Target = PeerRef | NameRef<PeerProtocol>;

export type Send<T> = (ref: Target) => Promise<T>;

interface QueryOptions {
  readonly signal?: Abortable;
  /** The request's entry in `REQUEST_LABELS`, if the peer can delay its reply. */
  readonly label?: string;
  /** The least time that the query waits for a sign of life. Default: the link's `queryMs`. */
  readonly silenceMs?: number;
  /** Between machines, a probe can overtake a large message, which is therefore never repeated. */
  readonly isLarge?: boolean;
}

interface RequestOptions extends QueryOptions {
  readonly silenceMs: number;
  readonly graceMs: number;
  readonly isImmediate: boolean;
}

/** A peer's links to the other peers. Each request that they carry must be safe to repeat. */
export class Links {
  readonly #ctx: ActorContext;
  readonly #directory: PeerDirectory;
  readonly #localPeers: ReadonlySet<string> | undefined;
  /** A restarted peer has a new ref, and therefore gets a new link. */
  readonly #links = new WeakMap<PeerRef, PeerLink>();
  /** The duration of the last long request to each peer that was not repeated. */
  readonly #longRequestMs = new WeakMap<PeerRef, number>();

  /** @param localPeers the peers on this machine, if the cluster spans several machines */
  constructor(ctx: ActorContext, directory: PeerDirectory, localPeers?: readonly string[]) {
    this.#ctx = ctx;
    this.#directory = directory;
    this.#localPeers = localPeers && new Set(localPeers);
  }

  /** Returns whether `peer` is on another machine. */
  isRemote(peer: string): boolean {
    return this.#localPeers !== undefined && !this.#localPeers.has(peer);
  }

  floorsOf(peer: string): Floors {
    return this.isRemote(peer) ? REMOTE_FLOORS : LOCAL_FLOORS;
  }

  /** Returns the link to one actor of `peer`, whose `ref` is from the directory. */
  of(peer: string, ref: PeerRef): PeerLink {
    let link = this.#links.get(ref);
    if (link === undefined) {
      const probe = (): Promise<ProbeReport> => sendProbe(ref, this.isRemote(peer));
      link = new PeerLink(this.#ctx.clock, this.floorsOf(peer), probe);
      this.#links.set(ref, link);
    }
    return link;
  }

  /** Returns the link to `peer`, or `undefined` if the peer is down. */
  to(peer: string): PeerLink | undefined {
    const ref = this.#directory.get(peer);
    return ref && this.of(peer, ref);
  }

  /** Like {@linkcode PeerLink.responds}, and `false` for a peer that is down. */
  responds(peer: string): Promise<boolean> {
    return this.to(peer)?.responds() ?? Promise.resolve(false);
  }

  /** Returns whether `peer` is late with its reply to a probe. */
  isOverdue(peer: string): boolean {
    return (this.to(peer)?.condition ?? "working") !== "working";
  }

  /**
   * Sends a request that `peer` normally answers at once, and waits until that peer is silent.
   *
   * @param ref the peer's ref from the directory
   * @throws AskTimeoutError; the signal's reason; the errors of `send`
   */
  query<T>(peer: string, ref: PeerRef, send: Send<T>, options: QueryOptions = {}): Promise<T> {
    const { silenceMs = this.floorsOf(peer).queryMs, isLarge = false } = options;
    const sendPatiently: Send<T> = (target) => send(target.with({ timeout: MAX_WAIT_MS }));
    const request = { ...options, silenceMs, graceMs: 0, isImmediate: !isLarge };
    return this.#send(peer, ref, sendPatiently, request);
  }

  /**
   * Sends a request that may take long. Only `signal` and a timeout that `send` sets limit the wait.
   *
   * @param ref the peer's ref from the directory
   * @param label the request's entry in `REQUEST_LABELS`
   */
  async request<T>(
    peer: string,
    ref: PeerRef,
    send: Send<T>,
    signal: Abortable,
    label: string,
  ): Promise<T> {
    const { clock } = this.#ctx;
    const startedAt = clock.now();
    let attempts = 0;
    const sendAndCount: Send<T> = (target) => {
      attempts++;
      return send(target);
    };
    const reply = await this.#send(peer, ref, sendAndCount, {
      signal,
      label,
      silenceMs: Infinity,
      // A probe could not cause a repetition between machines.
      graceMs: this.isRemote(peer) ? Infinity : graceMs(this.#longRequestMs.get(ref) ?? 0),
      isLarge: true,
      isImmediate: false,
    });
    if (attempts === 1) this.#longRequestMs.set(ref, clock.now() - startedAt);
    return reply;
  }

  /**
   * Calls `replace` with one of `others` if that peer replies in the usual time and `peer` does not.
   * If this peer's own line is slow, all replies are late, and `peer` is not replaced. Each check
   * probes only a few of `others`.
   */
  onSubstitute(
    peer: string,
    others: () => readonly string[],
    replace: (substitute: string) => void,
  ): Disposable {
    const { clock, signal } = this.#ctx;
    const [startedAt, floors] = [clock.now(), this.floorsOf(peer)];
    let offset = 0;
    let isActive = true;
    const mayBeFast = (other: string): boolean =>
      (this.to(other)?.roundTripMs ?? Infinity) < this.floorsOf(other).replyMs;
    const compare = async (): Promise<void> => {
      const candidates = others().filter(mayBeFast);
      if (candidates.length === 0 || await this.#repliesInTime(peer) || !isActive) return;
      if (offset >= candidates.length) offset = 0;
      const sample = candidates.slice(offset, offset + HOLDER_SAMPLE_SIZE);
      offset += HOLDER_SAMPLE_SIZE;
      await Promise.all(sample.map(async (other) => {
        const isFast = await this.#repliesInTime(other);
        if (isFast && isActive && (this.to(peer)?.quietMs ?? 0) > 0) replace(other);
      }));
    };
    const check = async (): Promise<void> => {
      await compare();
      if (!isActive || signal.aborted) return;
      const intervalMs = probeIntervalMs(0, floors, clock.now() - startedAt);
      timer = clock.setTimeout(() => void check(), intervalMs);
    };
    let timer = clock.setTimeout(() => void check(), floors.probeMs);
    return timerHandle(() => {
      isActive = false;
      timer[Symbol.dispose]();
    });
  }

  async #repliesInTime(peer: string): Promise<boolean> {
    const responds = this.responds(peer);
    return await settledWithin(this.#ctx.clock, responds, this.floorsOf(peer).replyMs) && responds;
  }

  /**
   * Repeats the request whenever a probe shows that it or its reply was lost. A slow line or a busy
   * peer delays the probe too, and therefore causes no repetition. The first attempt that settles
   * decides the result, and the other attempts are cancelled.
   */
  #send<T>(peer: string, ref: PeerRef, send: Send<T>, options: RequestOptions): Promise<T> {
    const { signal, label, silenceMs, graceMs, isLarge, isImmediate } = options;
    if (signal?.aborted) return Promise.reject(signal.reason);
    const { clock } = this.#ctx;
    const [link, startedAt, stop] = [this.of(peer, ref), clock.now(), new LazyAbortSignal()];
    return new Promise<T>((resolve, reject) => {
      let openAttempts = 0;
      const end = (): void => {
        wait[Symbol.dispose]();
        offAbort(signal, cancel);
        if (openAttempts > 0) stop.abort(() => signal?.reason);
      };
      const fail = (error: unknown): void => {
        reject(error);
        end();
      };
      const cancel = (): void => fail(signal?.reason);
      const timeOut = (): void =>
        fail(new AskTimeoutError(peer, "request", Math.round(clock.now() - startedAt)));
      const attempt = async (): Promise<void> => {
        const recordReply = link.expectReply(isImmediate);
        openAttempts++;
        try {
          resolve(await send(withSignal(ref, stop)));
          recordReply();
        } catch (error) {
          if (error instanceof Refusal) recordReply();
          reject(error);
        }
        openAttempts--;
        end();
      };
      const onReport = ({ upload, labels }: ProbeReport): "waiting" | "lost" => {
        const mayArrive = labels === undefined ? upload !== false : labels.includes(label ?? "");
        if (mayArrive) return "waiting";
        if (labels !== undefined || !isLarge) void attempt();
        return "lost";
      };
      const wait = link.watch({ silenceMs, graceMs, onReport, onSilence: timeOut });
      onAbort(signal, cancel);
      void attempt();
    });
  }
}

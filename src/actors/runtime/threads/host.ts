// Implements the actor `Host` interface for a real thread, including its links.

import type { MessagePort, TransferListItem } from "node:worker_threads";
import { fencedDisk } from "../../cell/intercept.ts";
import { encodeReason, type Envelope } from "../../codec/envelope.ts";
import type { RemoteSpawn, SystemEvent } from "../../host.ts";
import {
  type ActorDefinition,
  type ActorId,
  type Clock,
  type Disk,
  type ExitReason,
  type Hashing,
  kernelId,
  type ModuleSource,
  type NodeId,
  type Protocol,
  type Random,
  SystemClosedError,
} from "../../mod.ts";
import type { ActorNode } from "../../node/node.ts";
import { RecentExits } from "../../node/recent_exits.ts";
import type { ThreadFaultView } from "../core/faults/fault_board.ts";
import { faultyDisk } from "../core/faults/fault_rules.ts";
import type { HeartbeatWriter } from "../core/liveness/heartbeat.ts";
import { loadDefinition, loadForRemoteSpawn } from "../core/import_module.ts";
import { MAIN } from "../core/kernel.ts";
import type { LiveSettings } from "../core/live_settings.ts";
import { describePosted, MESSAGE_POSTED } from "../core/posted_messages.ts";
import { platformHashing } from "../core/platform.ts";
import type { HostRole, MainHost } from "../core/thread_management/thread_backend.ts";
import { unrefTimeout } from "./clock.ts";
import { threadDisk } from "./disk/disk.ts";
import type { DropReason, LinkFaultSettings } from "./faulty_link.ts";
import { ThreadLink } from "./link.ts";
import { yieldToOthers } from "./platform.ts";
import { importInThread } from "./tsx.ts";

/** How long to wait for a dead thread's port to close before assuming that no messages remain. */
const CLOSE_GRACE_MS = 250;

/**
 * How long pending requests to another thread wait, and then fail, if that thread's port closes
 * without an exit reason. The wait gives the main thread time to announce the reason.
 */
const EXIT_REASON_GRACE_MS = 500;

/**
 * When an actor exits, its last messages may still be waiting for a channel to another thread to
 * open. The report of the exit is delayed by up to this long, so that those messages can be sent
 * first.
 */
const LINK_GRACE_MS = 250;

/**
 * When an actor method sends messages, the thread occasionally checks whether the method has run so
 * long that they must be flushed. This is the maximum number of sends between two such checks.
 */
const MAX_SENDS_PER_CHECK = 32;

/** Provides the actors of a real thread with their clock, their disk and links to other threads. */
export class ThreadHost implements MainHost {
  readonly clock: Clock;
  readonly random: Random;
  readonly hashing: Hashing = platformHashing();
  readonly budgetMs = 5;
  /** Set only in a live run that counts messages. */
  readonly onPosting?: (to: NodeId, envelope: Envelope, by: ActorId | undefined) => void;
  readonly #role: HostRole;
  readonly #latencies: LiveSettings["latencies"];
  readonly #disk: Disk;
  readonly #heartbeat: HeartbeatWriter | undefined;
  readonly #faults: ThreadFaultView | undefined;
  readonly #condemned = (): boolean => this.#heartbeat?.condemned === true;
  /** Whether a `slow` fault has already delayed the reply or timer that starts the next method. */
  #hasWaited = false;
  /** Callbacks that wait for this thread's injected faults to change. */
  readonly #faultWaiters: (() => void)[] = [];
  readonly #links = new Map<NodeId, ThreadLink>();
  /** Outgoing messages that wait until a channel to their target thread is open. */
  readonly #queued = new Map<NodeId, { envelope: Envelope; transfer: readonly ArrayBuffer[] }[]>();
  /** Callbacks to run once `#queued` is empty. */
  readonly #linkWaiters: (() => void)[] = [];
  readonly #down = new RecentExits<NodeId>();
  /** The exit reasons that other threads sent just before they exited. */
  readonly #exitNotices = new Map<NodeId, ExitReason>();
  /** For each dead thread, the callback that waits for its port to close. */
  readonly #portCloseWaiters = new Map<NodeId, () => void>();
  #node!: ActorNode;
  /** When the running method started or last flushed its messages, or `Infinity` if none runs. */
  #unflushedSince = Infinity;
  /** The number of sends until the next call of `#flushIfLongRunning`. */
  #sendsUntilCheck = 1;
  #sendsPerCheck = 1;
  #onSend: ((to: NodeId, envelope: Envelope) => void) | undefined;
  readonly #unrefThread: ((node: NodeId) => void) | undefined;

  /**
   * @param unrefThread stops a worker thread from keeping the process alive. Passed only on the
   * main thread, which holds the `Worker` objects.
   */
  constructor(
    clock: Clock,
    random: Random,
    role: HostRole,
    live: LiveSettings,
    unrefThread?: (node: NodeId) => void,
  ) {
    this.#latencies = live.latencies;
    if (live.reportsMessages) this.onPosting = this.#reportMessage.bind(this);
    this.#unrefThread = unrefThread;
    this.clock = clock;
    this.random = random;
    this.#role = role;
    this.#faults = role.faults;
    const heartbeat = role.heartbeat;
    this.#heartbeat = heartbeat;
    const disk = heartbeat === undefined ? threadDisk() : fencedDisk(threadDisk(), () => {
      if (heartbeat.condemned) {
        throw new SystemClosedError("This thread was declared dead and can no longer use the disk");
      }
    });
    const { faults } = role;
    this.#disk = faults === undefined ? disk : faultyDisk(disk, {
      rule: () => faults.disk,
      wait: (ms) => new Promise((resolve) => void clock.setTimeout(resolve, ms)),
      changed: () => new Promise((resolve) => void this.#faultWaiters.push(resolve)),
    });
  }

  /** Must be called before any other method. */
  attach(node: ActorNode): void {
    this.#node = node;
  }

  disk(): Disk {
    return this.#disk;
  }

  load(source: ModuleSource): Promise<ActorDefinition<never, Protocol>> {
    if (this.#heartbeat === undefined) return loadDefinition(source);
    return loadForRemoteSpawn(source, importInThread);
  }

  send(to: NodeId, envelope: Envelope, transfer: readonly ArrayBuffer[]): void {
    // A dead thread may still send the events that it emitted before it was declared dead.
    if (this.#heartbeat?.condemned && !isEventBatch(envelope)) return;
    this.#role.sending?.(to);
    this.#onSend?.(to, envelope);
    const link = this.#links.get(to);
    if (link !== undefined) {
      link.send(envelope, transfer as readonly TransferListItem[]);
      if (--this.#sendsUntilCheck === 0) this.#flushIfLongRunning();
      return;
    }
    if (this.#down.has(to)) return;
    const queue = this.#queued.get(to);
    if (queue !== undefined) return void queue.push({ envelope, transfer });
    this.#queued.set(to, [{ envelope, transfer }]);
    this.#role.connect(to);
  }

  sendNow(
    to: NodeId,
    envelope: Envelope,
    transfer?: readonly ArrayBuffer[],
    direct?: true,
  ): boolean {
    // A message that is sent here would not be counted.
    if (this.#heartbeat?.condemned || this.onPosting !== undefined) return false;
    this.#role.sending?.(to);
    return this.#links.get(to)?.sendNow(envelope, transfer, direct) === true;
  }

  #reportMessage(to: NodeId, envelope: Envelope, by: ActorId | undefined): void {
    const message = describePosted(this.#node, to, envelope, by);
    if (message !== undefined) this.#node.base.event(MESSAGE_POSTED, undefined, message);
  }

  watchSends(fn: (to: NodeId, envelope: Envelope) => void): void {
    this.#onSend = fn;
  }

  unref(node: NodeId): void {
    if (this.#unrefThread === undefined) return;
    this.#unrefThread(node);
    this.#links.get(node)?.unref();
  }

  setUnrefTimeout(fn: () => void, ms: number): Disposable {
    return unrefTimeout(fn, ms);
  }

  /** Keeps the progress messages of a long method from waiting until the method finishes. */
  #flushIfLongRunning(): void {
    const now = this.clock.now();
    const long = now - this.#unflushedSince >= this.budgetMs;
    this.#sendsPerCheck = long ? 1 : Math.min(2 * this.#sendsPerCheck, MAX_SENDS_PER_CHECK);
    this.#sendsUntilCheck = this.#sendsPerCheck;
    if (!long) return;
    this.#unflushedSince = now;
    this.flush();
  }

  /** Requests a channel before any message needs it, unless it exists or the thread is dead. */
  connectTo(to: NodeId): void {
    if (this.#links.has(to) || this.#down.has(to) || this.#queued.has(to)) return;
    this.#queued.set(to, []);
    this.#role.connect(to);
  }

  down(node: NodeId): ExitReason | undefined {
    return this.#down.get(node);
  }

  yield(fn: () => void): void {
    yieldToOthers(fn);
  }

  afterHeldMessages(fn: () => void): void {
    // A `BatchPort` resumes in the same way, and was scheduled first.
    yieldToOthers(fn);
  }

  spawn(request: RemoteSpawn): Promise<ActorId> {
    return this.#role.spawn(request);
  }

  kill(id: ActorId): void {
    this.#role.kill(id);
  }

  emit(event: SystemEvent): void {
    if (this.#heartbeat?.condemned) return;
    // The caller created `event` for this call. A copy would cost more than delivering the event.
    (event as { time?: number }).time = this.clock.wall();
    this.#role.emit(event);
  }

  /** Also blocks this thread if a slow or pause fault is active. */
  onWorkStarted(actor: ActorId, method: string, at: number): void {
    this.#unflushedSince = at;
    this.#sendsPerCheck = 1;
    this.#sendsUntilCheck = 1;
    this.#heartbeat?.recordStart(actor, method, at);
    if (this.#faults === undefined) return;
    if (!this.#hasWaited) this.waitIfSlow();
    this.#hasWaited = false;
    if (!this.#faults.isPaused) return;
    this.flushWithEvents();
    this.#faults.blockWhilePaused(this.#condemned);
  }

  /** Blocks this thread for the delay of a `slow` fault. Called before each message or timer. */
  waitIfSlow(): void {
    if (!this.#faults?.isSlow) return;
    this.flushWithEvents();
    this.#faults.blockForSlowdown(this.#condemned);
    this.#hasWaited = true;
  }

  onWorkFinished(): void {
    this.#unflushedSince = Infinity;
    this.#heartbeat?.recordFinish();
  }

  ended(id: ActorId, reason: ExitReason): void {
    this.#role.ended(id, reason);
  }

  // ------------------------------------------------------------ links

  get links(): number {
    return this.#links.size;
  }

  /** @param faultSlot the index of `to` in the shared fault memory, if it supports faults */
  link(to: NodeId, port: unknown, faultSlot?: number): void {
    const own = port as MessagePort;
    if (this.#links.has(to) || this.#down.has(to)) return own.close();
    const link: ThreadLink = new ThreadLink(own, {
      received: (batch) => {
        // Requests are delayed when their methods start.
        if (this.#faults?.isSlow && batch.some(({ kind }) => kind === "reply")) this.waitIfSlow();
        this.#node.scheduler.willDrain();
        this.#node.receiveAll(batch, to);
        if (batch.some(isEventBatch)) this.#deliverEvents();
      },
      closed: () => this.#closed(to),
      undeliverable: (envelope, cause) => this.#undeliverable(to, envelope, cause),
      refused: (message) =>
        this.#node.base.event("link.refused", undefined, { from: to, message: String(message) }),
      dropped: (envelope, why) => this.#dropped(to, envelope, why),
    }, this.#linkFaultsFor(to, faultSlot));
    this.#links.set(to, link);
    for (const { envelope, transfer } of this.#queued.get(to) ?? []) {
      link.send(envelope, transfer as readonly TransferListItem[]);
    }
    this.#forgetQueue(to);
  }

  /**
   * Events wait in the kernel's mailbox, whereas a reply settles its ask on arrival. If the kernel
   * waited for busy actors, the caller would therefore see a reply before the events that led to it.
   */
  #deliverEvents(): void {
    const kernel = this.#node.cell(kernelId(MAIN));
    if (kernel !== undefined) this.#node.scheduler.runOnSpareBudget(kernel);
  }

  /** Returns `undefined` if the link has no latency, and either thread does not support faults. */
  #linkFaultsFor(to: NodeId, faultSlot: number | undefined): LinkFaultSettings | undefined {
    const faults = faultSlot === undefined ? undefined : this.#faults?.link(faultSlot);
    const latencies = this.#latencies;
    if (faults === undefined && latencies === undefined) return undefined;
    const random = this.random.stream(`link to ${faultSlot ?? to}`);
    return { faults, latencies, clock: this.clock, random };
  }

  /** Emits `link.dropped` for a dropped message, if the message has a trace ID. */
  #dropped(to: NodeId, envelope: Envelope, why: DropReason): void {
    const mid = "meta" in envelope ? envelope.meta?.["mid"] : undefined;
    if (mid === undefined || !("method" in envelope)) return;
    const data = { from: this.#node.id, to, method: envelope.method, mid, why };
    this.#node.base.event("link.dropped", undefined, data);
  }

  /** Applies a change of this thread's faults to its links and its stalled disk operations. */
  disturbed(): void {
    for (const link of this.#links.values()) link.faultsChanged();
    for (const proceed of this.#faultWaiters.splice(0)) proceed();
  }

  /** Resolves when no envelope is waiting for a link, or after {@linkcode LINK_GRACE_MS}. */
  async whenLinked(): Promise<void> {
    if (this.#queued.size === 0) return;
    await new Promise<void>((resolve) => {
      const timer = this.clock.setTimeout(resolve, LINK_GRACE_MS);
      this.#linkWaiters.push(() => {
        timer[Symbol.dispose]();
        resolve();
      });
    });
  }

  /** Discards the messages for `node`. If no others wait, resolves {@linkcode whenLinked}. */
  #forgetQueue(node: NodeId): void {
    this.#queued.delete(node);
    if (this.#queued.size > 0) return;
    for (const proceed of this.#linkWaiters.splice(0)) proceed();
  }

  /** Immediately posts the queued envelopes of all links. */
  flush(): void {
    for (const link of this.#links.values()) link.flush();
  }

  /** Immediately posts the buffered events too. Called before this thread blocks or exits. */
  flushWithEvents(): void {
    this.#role.sending?.(MAIN);
    this.flush();
  }

  /** Fails the request of an envelope that could not be cloned. */
  #undeliverable(to: NodeId, envelope: Envelope, cause: Error): void {
    if (envelope.kind === "reply") this.#node.out.undeliverableReply(to, envelope.id, cause);
    else this.#node.out.undeliverable(envelope, cause);
  }

  /** Resumes a waiting `awaitLast`, or else marks the thread dead and fails its requests. */
  #closed(node: NodeId): void {
    this.#links.delete(node);
    const proceed = this.#portCloseWaiters.get(node);
    if (proceed !== undefined) return proceed();
    // If the thread sent its exit reason, fail the pending requests to it now. Otherwise, first
    // give the main thread some time to announce the exit and its reason.
    const notice = this.#exitNotices.get(node);
    const reason: ExitReason = notice ?? { kind: "nodedown", node };
    if (!this.#down.has(node)) this.#down.set(node, reason);
    if (notice !== undefined) return this.#node.termination.lostNode(node, reason);
    this.clock.setTimeout(
      () => this.#node.termination.lostNode(node, reason),
      EXIT_REASON_GRACE_MS,
    );
  }

  recordExitNotice(node: NodeId, reason: ExitReason): void {
    this.#exitNotices.set(node, reason);
  }

  /** Sends this thread's exit reason to all linked threads, as its last message. */
  sendExitNotice(cause?: Error): void {
    const reason: ExitReason = { kind: "nodedown", node: this.#node.id, ...(cause && { cause }) };
    if (cause !== undefined) this.#node.prepareForExit(reason);
    this.flushWithEvents();
    const envelope = { kind: "farewell" as const, ...encodeReason(reason, this.#node.outside) };
    for (const link of this.#links.values()) link.send(envelope, []);
    this.flush();
  }

  /**
   * Stops sending to the dead thread `node`. Resolves when its last messages have arrived, with the
   * exit reason if the thread sent one.
   */
  async awaitLast(node: NodeId, reason: ExitReason): Promise<ExitReason | undefined> {
    this.#down.set(node, reason);
    this.#forgetQueue(node);
    const link = this.#links.get(node);
    if (link !== undefined) {
      await this.#untilClosed(node);
      await new Promise<void>((resolve) => link.whenDelivered(resolve));
      link.close();
    }
    this.#links.delete(node);
    const notice = this.#exitNotices.get(node);
    this.#exitNotices.delete(node);
    return notice;
  }

  /** Notifies this thread's actors that `node` is dead. */
  finishDown(node: NodeId, reason: ExitReason, goneSince?: number): void {
    this.#down.set(node, reason);
    this.#node.nodeDown(node, reason, goneSince);
  }

  /** Resolves when the port to `node` closes, or after {@linkcode CLOSE_GRACE_MS}. */
  #untilClosed(node: NodeId): Promise<void> {
    return new Promise((resolve) => {
      const proceed = (): void => {
        this.#portCloseWaiters.delete(node);
        timer[Symbol.dispose]();
        resolve();
      };
      const timer = this.clock.setTimeout(proceed, CLOSE_GRACE_MS);
      this.#portCloseWaiters.set(node, proceed);
    });
  }

  /** Does not notify this thread's actors, because the thread is about to be terminated. */
  abandon(): void {
    this.sendExitNotice();
    for (const link of this.#links.values()) link.abandon();
  }

  close(): void {
    for (const link of this.#links.values()) link.close();
    this.#links.clear();
    for (const proceed of [...this.#portCloseWaiters.values()]) proceed();
  }
}

function isEventBatch(envelope: Envelope): boolean {
  return envelope.kind === "tell" && envelope.method === "events" && envelope.to === kernelId(MAIN);
}

// The resources that the simulated threads of one system share: thread names, the network, disks
// and modules.

import { LoadMeter, type LoadTable } from "../actors/runtime/core/thread_load.ts";
import type { NodeId } from "../actors/ids.ts";
import type { Hashing, SystemEvent } from "../actors/mod.ts";
import type { Envelope } from "../actors/codec/envelope.ts";
import { classify, isCertainLoss, ruleFor } from "../actors/runtime/core/faults/message_rule.ts";
import { warnOnce } from "../actors/validate.ts";
import type { PlatformHooks } from "./ambient.ts";
import { CommonFolders } from "./disk/common_folders.ts";
import type { CrashOptions, DiskFormat } from "./disk/disk_model.ts";
import type { Latency } from "./network/latency.ts";
import { cleanRules, type LinkRules } from "./network/link.ts";
import { SIMULATION_EPOCH_MS, type ThreadLoop } from "./thread_loop.ts";
import type { Modules } from "./modules.ts";
import {
  Arrival,
  Network,
  type NetworkMessage,
  type Route,
  type ThreadName,
} from "./network/network.ts";
import { OldMessages } from "./network/old_messages.ts";
import type { SimulatedHost } from "./simulated_host.ts";
import { SimulatedDisk } from "./disk/simulated_disk.ts";
import type { DiskRules } from "./disk/disk_rules.ts";
import type { World } from "./world.ts";
import { escapeTraceText } from "./trace/format_value.ts";
import { TraceRecorder } from "./trace/trace_recorder.ts";

/** The pairs of threads for which a warning about spared data was printed. Paths can vary by seed. */
const sparedPairs = new Set<string>();

interface SharedResourcesOptions {
  readonly seed: string;
  readonly latency: Latency;
  readonly realLatency: Latency;
  readonly disk: DiskRules & DiskFormat;
  /** troupe's own threads, such as `main`, which `*` in a link fault does not match. */
  readonly exempt: readonly ThreadName[];
  /** Whether to record an event trace, to be printed if the test fails. */
  readonly recordsTrace: boolean;
  /** If `undefined`, actors use the real platform APIs. */
  readonly platformHooks: PlatformHooks | undefined;
  /** Whether the virtual clock belongs to another system, so that a shutdown must not stop it. */
  readonly sharesTime: boolean;
  /** The folders that all actors share. */
  readonly sharedFolders: readonly string[];
  /** Whether a tell can reach the successor of its receiver. */
  readonly unorderedLinks: boolean;
}

/**
 * The resources that simulated threads share: the network between them, their disks and their
 * modules. A thread's name stays the same across restarts.
 */
export class SharedResources {
  readonly world: World;
  readonly hashing: Hashing;
  readonly modules: Modules;
  readonly network: Network<NetworkMessage>;
  readonly recorder: TraceRecorder | undefined;
  readonly platformHooks: PlatformHooks | undefined;
  /** The virtual duration of work that runs in real time, such as a `ctx.real` callback. */
  readonly realLatency: Latency;
  /** How many asks timed out or were aborted. */
  cancelledAsks = 0;
  /**
   * Each restart by a supervisor stores a new object, so comparing identities detects a restart.
   * `longestDelay` is the longest restart delay so far, in milliseconds.
   */
  lastRestart: { readonly longestDelay: number } | undefined;
  /** A sentence for each thing that the actors did outside the control of the seed. */
  readonly unsimulated: Set<string> = new Set();
  /** The actors whose `ctx.real` calls have finished out of order. */
  readonly reorderedCallers: Set<string> = new Set();
  /** If unset, an actor's uncaught error goes to the process or crashes its simulated thread. */
  onUncaughtError: ((error: unknown, threadName: ThreadName) => void) | undefined;
  /** Receives the console calls of simulated code. `caller` is the name of an actor or a thread. */
  onConsoleCall: ((caller: string, method: string, args: readonly unknown[]) => void) | undefined;
  /** Receives a phrase for each loss that a crash causes on the disk of `actor`. */
  onDiskLoss: ((actor: string, text: string) => void) | undefined;
  /** The table in which the threads that start from now on record their load. */
  load: LoadTable | undefined;
  /**
   * Whether system events bypass the links, as in the lab. They then reach the main thread without
   * latency, and do not affect the timing of any message. Kill requests bypass the links too, so
   * that a fault crashes an actor in a shared thread on time.
   */
  hasInstantEvents = false;
  /** The calls that will deliver the instant events to the main thread, in order. */
  callsForMain: (() => void)[] = [];
  /**
   * The only listener of the instant events of certain kinds, by kind. It receives them without a
   * copy, so their data must be flat and new.
   */
  soleListeners: ReadonlyMap<string, (event: SystemEvent) => void> | undefined;
  /**
   * Whether a thread's exit is announced only to the threads with which it has exchanged messages.
   * Any other thread learns of the exit when it sends a message. The lab sets this field for its
   * final shutdown, which would otherwise need a message for each pair of threads.
   */
  notifiesOnlyContacts = false;
  readonly #options: SharedResourcesOptions;
  /** The threads that are starting or running. */
  readonly #loops = new Map<NodeId, ThreadLoop>();
  /** The same threads by name, oldest first. */
  readonly #loopsByName = new Map<ThreadName, readonly ThreadLoop[]>();
  /** The hosts of the threads that have finished starting. */
  readonly #hosts = new Map<NodeId, SimulatedHost>();
  /** Messages that arrived while their target thread was still starting. */
  readonly #earlyMessages = new Map<NodeId, NetworkMessage[]>();
  readonly #wall = (): number => SIMULATION_EPOCH_MS + this.world.now;
  readonly #receive = (message: NetworkMessage): void => this.#received(message);
  readonly #threadNames = new Map<NodeId, ThreadName>();
  readonly #incarnations = new Map<ThreadName, number>();
  readonly #disks = new Map<string, SimulatedDisk>();
  /** The names of the actors that have used their disks. */
  readonly #diskOwners = new Set<string>();
  readonly #common: CommonFolders;
  readonly #oldMessages: OldMessages | undefined;

  constructor(world: World, options: SharedResourcesOptions, modules: Modules, hashing: Hashing) {
    this.world = world;
    this.hashing = hashing;
    this.#options = options;
    this.modules = modules;
    this.platformHooks = options.platformHooks;
    this.realLatency = options.realLatency;
    this.#common = new CommonFolders(options.sharedFolders, this.#wall, options.disk);
    if (options.recordsTrace) {
      this.recorder = new TraceRecorder(() => world.now, (node) => this.#loops.get(node));
    }
    if (options.unorderedLinks) {
      const findSuccessor = (node: NodeId) => this.loopAt(this.#threadNames.get(node)!);
      this.#oldMessages = new OldMessages(world, findSuccessor, this.#receive);
    }
    this.network = new Network(
      options.seed,
      cleanRules(options.latency),
      (_from, _to, at, message, copy) => this.#scheduleArrival(at, message, copy),
      options.exempt,
    );
  }

  /** The number of threads that are starting or running. */
  get nodes(): number {
    return this.#loops.size;
  }

  get loops(): readonly ThreadLoop[] {
    return [...this.#loops.values()];
  }

  /**
   * The name is `purpose`, with a suffix such as `~2` if a running thread already has it. `before`
   * is the number of earlier threads with the same name.
   */
  assignThreadName(
    node: NodeId,
    purpose: string,
  ): { readonly threadName: ThreadName; readonly before: number } {
    const isTaken = (name: ThreadName): boolean =>
      this.#loopsNamed(name).some(({ alive, leaving }) => alive && !leaving);
    let threadName = purpose;
    for (let i = 2; isTaken(threadName); i++) threadName = `${purpose}~${i}`;
    const before = this.#incarnations.get(threadName) ?? 0;
    this.#incarnations.set(threadName, before + 1);
    this.#threadNames.set(node, threadName);
    return { threadName, before };
  }

  /** The names of all threads that have ever existed, and of all disks that have been used. */
  get names(): Iterable<string> {
    // A test can use a disk that belongs to no actor.
    const ownDisks = this.#disks.keys().filter((name) => this.disk(name).isUsedDirectly);
    return [...this.#threadNames.values(), ...this.#diskOwners, ...ownDisks];
  }

  /** Registers a started thread, and delivers the messages that arrived during its start. */
  join(loop: ThreadLoop, host: SimulatedHost): void {
    this.#threadNames.set(loop.node, loop.threadName);
    this.#addLoop(loop);
    this.#hosts.set(loop.node, host);
    const early = this.#earlyMessages.get(loop.node) ?? [];
    this.#earlyMessages.delete(loop.node);
    for (const message of early) {
      this.world.at(this.world.now, new Arrival(loop, message, this.#receive));
    }
  }

  /** Unregisters an exited thread, and discards any messages that were waiting for it to start. */
  leave(loop: ThreadLoop): void {
    this.#loops.delete(loop.node);
    const namesakes = this.#loopsNamed(loop.threadName).filter((other) => other !== loop);
    if (namesakes.length > 0) this.#loopsByName.set(loop.threadName, namesakes);
    else {
      this.#loopsByName.delete(loop.threadName);
      if (loop.disks.size > 0) this.#common.model.threadExited(loop.threadName);
    }
    this.#hosts.delete(loop.node);
    this.#earlyMessages.delete(loop.node);
    this.#oldMessages?.threadExited(loop.node);
  }

  /** Registers a thread that is still starting. Messages to it are queued until it has started. */
  expect(loop: ThreadLoop): void {
    loop.load = this.load && new LoadMeter(this.load, () => this.world.now);
    this.#addLoop(loop);
  }

  #addLoop(loop: ThreadLoop): void {
    if (this.#loops.has(loop.node)) return;
    this.#loops.set(loop.node, loop);
    this.#loopsByName.set(loop.threadName, [...this.#loopsNamed(loop.threadName), loop]);
  }

  #loopsNamed(threadName: ThreadName): readonly ThreadLoop[] {
    return this.#loopsByName.get(threadName) ?? [];
  }

  /** During a restart, the old and the new thread can share a name. Returns the new thread. */
  loopAt(threadName: ThreadName): ThreadLoop | undefined {
    const matches = this.#loopsNamed(threadName);
    return matches.find(({ leaving }) => !leaving) ?? matches[0];
  }

  loop(node: NodeId): ThreadLoop | undefined {
    return this.#loops.get(node);
  }

  // ------------------------------------------------------------ messages

  /** Calls `fn` as soon as the instant events that have been emitted so far are delivered. */
  afterInstantEvents(fn: () => void): void {
    if (this.callsForMain.length === 0) fn();
    else this.callsForMain.push(fn);
  }

  /** Returns `false` if the target thread does not exist. */
  send(from: ThreadLoop, to: NodeId, envelope: Envelope): boolean {
    if (!this.#loops.has(to)) return false;
    if (this.hasInstantEvents && envelope.kind === "kill") {
      this.#scheduleArrival(this.world.now, { envelopes: [envelope], from: from.node, to }, false);
      return true;
    }
    const route = from.routes.get(to) ?? this.#addRoute(from, to);
    if (route === undefined) return false;
    const { link, batch } = route;
    const { now, eventCount } = this.world;
    // On a link that can drop, duplicate, reorder or hold messages, each message travels alone, so
    // that the faults affect it separately.
    if (link.isPlain && batch !== undefined && route.event === eventCount) {
      batch.push(envelope);
      return true;
    }
    const envelopes = [envelope];
    // Every supervised start sends this notice, so its own latency would change every saved seed.
    if (envelope.kind === "adopt") {
      link.sendUncounted(now, { envelopes, from: from.node, to });
      return true;
    }
    route.batch = link.isPlain ? envelopes : undefined;
    route.event = eventCount;
    // A plain link treats all messages alike.
    const traffic = link.isPlain ? "ordinary" : classify(envelope);
    if (!link.send(now, { envelopes, from: from.node, to, sentIn: eventCount }, traffic)) {
      this.#recordLoss(from, to, envelope, link.rules);
    }
    return true;
  }

  /** Returns whether a fault is certain to drop `envelope` if it is sent now. */
  isBlocked(from: ThreadLoop, to: NodeId, envelope: Envelope): boolean {
    const link = from.routes.get(to)?.link;
    return link?.isPlain === false && isCertainLoss(ruleFor(link.rules, classify(envelope)));
  }

  #addRoute(from: ThreadLoop, to: NodeId): Route | undefined {
    const threadName = this.#threadNames.get(to);
    if (threadName === undefined) return undefined;
    const link = this.network.link(from.threadName, threadName);
    const route = { link, batch: undefined, event: 0 };
    from.routes.set(to, route);
    this.#loops.get(to)?.senders.add(from.node);
    return route;
  }

  /** Also emits `link.dropped` if the message is a request with an ID (`mid`) in its metadata. */
  #recordLoss(from: ThreadLoop, to: NodeId, envelope: Envelope, rules: LinkRules): void {
    const { blocked } = ruleFor(rules, classify(envelope));
    if (envelope.kind === "tell") from.actors?.out.sentTells.forget(envelope);
    this.recorder?.lost(envelope, blocked ? "blocked" : "lost");
    const mid = "meta" in envelope ? envelope.meta?.["mid"] : undefined;
    if (mid === undefined || !("method" in envelope)) return;
    const { method } = envelope;
    const why = blocked ? "blocked" : "lost";
    from.actors?.base.event("link.dropped", undefined, { from: from.node, to, method, mid, why });
  }

  /** Delivers a clone if `copy` is set. An exited thread's message is dropped, or becomes old. */
  #scheduleArrival(at: number, message: NetworkMessage, copy: boolean): void {
    const loop = this.#loops.get(message.to);
    if (loop === undefined && this.#oldMessages === undefined) return;
    const arriving = copy ? this.#copyOf(message) : message;
    if (loop === undefined) return this.#oldMessages!.redirect(at, arriving);
    this.#oldMessages?.follow(at, arriving);
    this.world.at(at, new Arrival(loop, arriving, this.#receive));
  }

  #copyOf(message: NetworkMessage): NetworkMessage {
    const envelopes = structuredClone(message.envelopes);
    for (const [i, envelope] of message.envelopes.entries()) {
      this.recorder?.doubled(envelope, envelopes[i]!);
      // A ledger stands for shared memory, which a copy would share too.
      if ("ledger" in envelope) Object.assign(envelopes[i]!, { ledger: envelope.ledger });
    }
    return { ...message, envelopes };
  }

  /** Delivers a message to its target thread, or queues it if that thread is still starting. */
  #received(message: NetworkMessage): void {
    const host = this.#hosts.get(message.to);
    if (host !== undefined) {
      this.recorder?.arrived(message.envelopes);
      return host.received(message);
    }
    this.#earlyMessages.getOrInsert(message.to, []).push(message);
  }

  /** Drops the held messages of the exited `node`, and returns when its last message arrives. */
  closeLinkFrom(node: NodeId, threadName: ThreadName): number {
    const from = this.#threadNames.get(node);
    const { now } = this.world;
    if (from === undefined) return now;
    return this.network.close(from, threadName, now, (message) => {
      if (message.from !== node) return false;
      for (const envelope of message.envelopes) {
        this.recorder?.lost(envelope, "lost, because its sender went down");
      }
      return true;
    });
  }

  // ------------------------------------------------------------ disks

  /** Returns the disk of the actor `name`, and records that the actor has used it. */
  diskFor(name: string): SimulatedDisk {
    this.#diskOwners.add(name);
    return this.disk(name);
  }

  disk(name: string): SimulatedDisk {
    const disk = this.#disks.getOrInsertComputed(name, () =>
      new SimulatedDisk(
        `${this.#options.seed}/disk/${name}`,
        this.#options.disk,
        this.#wall,
        this.#common,
      ));
    return disk;
  }

  /**
   * Simulates a power failure of `disk`, and traces its losses.
   *
   * @param loop the thread that fails. Default: all threads that share a folder.
   */
  crashDisk(disk: SimulatedDisk, options: CrashOptions, loop?: ThreadLoop): void {
    const thread = loop?.threadName;
    const { losses, spared } = disk.crash(options, thread);
    const [owner] = this.#disks.entries().find(([, each]) => each === disk)!;
    for (const text of losses) this.traceDisk(owner, text);
    if (spared === undefined || sparedPairs.has(`${thread} ${spared.witness}`)) return;
    // A store syncs its file and its temporary file before its write ends.
    if (loop?.storeWrites.values().some(({ path }) => spared.path.startsWith(path))) return;
    sparedPairs.add(`${thread} ${spared.witness}`);
    warnOnce(
      `The crash of ${thread} could not lose its unsynced data in ${spared.path}, because the ` +
        `thread ${spared.witness} has seen it in a shared folder. A missing sync goes unnoticed ` +
        `there. To test it, call world.world.disk("${owner}").crash() after the crash.`,
    );
  }

  /** Traces what a crash has done to the disk of `actor`. */
  traceDisk(actor: string, text: string): void {
    this.recorder?.note(escapeTraceText(actor), escapeTraceText(text), "disk");
    this.onDiskLoss?.(actor, text);
  }

  /** Returns the name of an actor whose disk has a file or folder at `path`, if any. */
  findDiskOwner(path: string): string | undefined {
    for (const [name, { model }] of this.#disks) if (model.has(path)) return name;
    return undefined;
  }

  /** Ends the faults of all links, threads and disks, however they were injected. */
  endFaults(): void {
    this.network.clearFaults(this.world.now);
    for (const loop of this.loops) loop.endFaults();
    for (const disk of this.#disks.values()) disk.endFaults(this.#options.disk);
  }

  /** Stops virtual time, unless this system shares it with another system. */
  close(): void {
    if (!this.#options.sharesTime) this.world.close();
  }
}

// The environment of the election-only simulator: virtual time, links, disks and a registry. Used
// by tests and benchmarks.

import { FNV_BASIS, hash } from "../../../src/actors/random.ts";
import {
  type ElectionOptions,
  firstRecord,
  type Message,
  type PeerId,
  resolveOptions,
  type Settings,
  step,
  stepDownAt,
  type StepFunction,
} from "../../../src/distributed/election/mod.ts";
import { Draws } from "../../../src/simulation/draws.ts";
import { EventHeap } from "../../../src/actors/util/heap.ts";
import type { Latency } from "../../../src/simulation/network/latency.ts";
import {
  cleanRules,
  type LinkRules,
  mergeLinkRules,
  type ScheduleArrival,
  SimulatedLink,
} from "../../../src/simulation/network/link.ts";
import {
  type ObservedEvent,
  TraceChecker,
  type Violation,
} from "../../../src/lab/election/invariants/mod.ts";
import {
  type ClockFault,
  deliver,
  type Delivery,
  finishWrite,
  fireTimer,
  runCallback,
  ScheduledEvent,
  Voter,
  type VoterEnvironment,
} from "./voter.ts";

/**
 * Number of events at one instant above which the run is considered livelocked. Far more than any
 * burst of messages causes.
 */
const MAX_EVENTS_PER_INSTANT = 100_000;

/** The index that represents the registry as the receiver of a link. */
const REGISTRY_INDEX = -1;

/**
 * Simulates elections without actors. Runs the peers' state machines on one event queue in virtual
 * time, with links, disks and clocks that accept faults.
 */
export class ElectionWorld implements VoterEnvironment {
  readonly voters: readonly Voter[];
  readonly violations: Violation[] = [];
  readonly hash: TraceHash = new TraceHash();
  now = 0;
  /** Number of events processed so far, including deliveries, timers, writes and faults. */
  events = 0;
  readonly #checker: TraceChecker | undefined;
  readonly #eventCounts = new EventCounts();
  #eventsAtInstant = 0;
  #listener: ((peer: PeerId, event: ObservedEvent) => void) | undefined;
  #afterVote: ((voter: Voter) => void) | undefined;
  readonly #heap = new EventHeap<ScheduledEvent>();
  readonly #byId = new Map<PeerId, number>();
  readonly #peerLinks: LinkMesh<Delivery>;
  readonly #registryLinks: LinkMesh<() => void>;
  /** The most recent delivery, reused when one message is broadcast to many peers. */
  #delivery: Delivery | undefined;
  readonly #registry = new RegistryModel();
  readonly #disks: readonly { readonly draws: Draws; writes: number; freeAt: number }[];
  readonly #disk: Latency;

  constructor(options: ElectionWorldOptions) {
    const { peers, seed, latency, disk, clock, check = true, only } = options;
    const settings = settingsOf(options);
    // All peers start with the same vote record object. The record contains the voter set, and one
    // copy per peer would not scale to 10,000 peers.
    const record = firstRecord(settings[0]!.electorate);
    this.voters = settings.map((own, peer) =>
      new Voter(
        peer,
        own,
        { kind: "ok", record },
        clock?.(peer) ?? { rate: 1, offset: 0 },
        options.step ?? step,
        String(seed),
        this,
      )
    );
    for (const { id, index } of this.voters) this.#byId.set(id, index);
    const heap = this.#heap;
    const arrivals = this.voters.map((to) => (at: number, message: Delivery): void =>
      heap.push(at, new ScheduledEvent(deliver, to, 0, message))
    );
    this.#peerLinks = new LinkMesh(`${seed}/link`, peers, latency, (to) => arrivals[to]!);
    this.#registryLinks = new LinkMesh(
      `${seed}/registry`,
      peers,
      latency,
      () => (at, call) => heap.push(at, new ScheduledEvent(runCallback, this.voters[0]!, 0, call)),
    );
    this.#disk = disk;
    this.#disks = this.voters.map(({ index }) => ({
      draws: new Draws(`${seed}/disk/${index}`),
      writes: 0,
      freeAt: 0,
    }));
    if (!check) return;
    const { electorate, quorum, unsafe } = settings[0]!;
    this.#checker = new TraceChecker({
      voters: electorate,
      complete: true,
      ...(quorum !== undefined && { quorum }),
      unsafe,
      ...(only && { only }),
      uriOf: (peer) => settings[this.#byId.get(peer)!]!.uri,
    }, (violation) => this.violations.push(violation));
  }

  /** Number of trace events so far, by kind. */
  get seen(): ReadonlyMap<string, number> {
    return this.#eventCounts.counts;
  }

  startAll(): void {
    for (const voter of this.voters) voter.start();
  }

  /** Calls `fn` for every later trace event. Replaces the previous listener. */
  listen(fn: (peer: PeerId, event: ObservedEvent) => void): void {
    this.#listener = fn;
  }

  /** Schedules `fn` for the virtual time `at`, in milliseconds. */
  at(at: number, fn: () => void): void {
    this.#heap.push(at, new ScheduledEvent(runCallback, this.voters[0]!, 0, fn));
  }

  /** Returns the voter with the given peer ID. */
  voterOf(id: PeerId): Voter {
    return this.voters[this.#byId.get(id)!]!;
  }

  /**
   * Registers a one-time callback for the next vote that a peer casts for another peer. `fn`
   * receives the voting peer after the vote has been stored and sent.
   */
  afterNextVote(fn: (voter: Voter) => void): void {
    this.#afterVote = fn;
  }

  /** Processes events until the virtual time reaches `until`. */
  run(until: number): void {
    const heap = this.#heap;
    while (heap.next <= until) this.#next();
    this.now = until;
  }

  /**
   * Processes events until the given condition is true or `within` milliseconds have passed.
   * Evaluates the condition after every event, and returns its last result.
   */
  runUntil(condition: () => boolean, within: number): boolean {
    const end = this.now + within;
    while (!condition()) {
      if (this.#heap.next > end) {
        this.now = end;
        return condition();
      }
      this.#next();
    }
    return true;
  }

  /**
   * Advances virtual time to the earliest queued event and runs that event. Throws on a livelock.
   */
  #next(): void {
    const due = this.#heap.pop()!;
    const { at } = this.#heap;
    if (at > this.now) this.#eventsAtInstant = 0;
    else if (++this.#eventsAtInstant > MAX_EVENTS_PER_INSTANT) {
      throw new Error(`Livelock: virtual time stopped advancing at ${at} ms`);
    }
    this.now = at;
    this.events++;
    due.handler(due);
  }

  /** Changes the rules of the directed link from peer `from` to peer `to`. */
  link(from: number, to: number, changes: Partial<LinkRules>): void {
    this.#peerLinks.change(from, to, changes, this.now);
  }

  /**
   * Disconnects `peer` from the registry, or reconnects it. Requests are held while the peer is
   * disconnected, and delivered afterwards.
   */
  setRegistryUnreachable(peer: number, isUnreachable: boolean): void {
    this.#registryLinks.change(peer, REGISTRY_INDEX, { held: isUnreachable }, this.now);
  }

  /** Removes all link faults, including those on the links to the registry. */
  heal(): void {
    this.#peerLinks.heal(this.now);
    this.#registryLinks.heal(this.now);
  }

  /** Stalls the disk of `voter`, or ends the stall and reschedules the pending writes. */
  stallDisk(voter: Voter, stalled: boolean): void {
    voter.diskStalled = stalled;
    if (stalled) return;
    const disk = this.#disks[voter.index]!;
    disk.freeAt = this.now;
    for (let i = 0; i < voter.writing; i++) this.write(voter);
  }

  /**
   * Sends every current tracker the next request that is needed to add `voter` to the voter set, or
   * to remove it. A change can take several calls. For example, a peer that lost its vote record
   * rejoins in three steps: it gets a new ID, the old ID is removed, and the new ID is added.
   *
   * @param joins true to add the voter, false to remove it
   */
  changeVoter(voter: Voter, joins: boolean): void {
    if (joins && voter.up && !voter.paused && voter.state.lost) {
      const id = `${voter.id}#${voter.life}`;
      this.#byId.set(id, voter.index);
      voter.restartWithNewId(id);
    }
    for (const tracker of this.voters) {
      if (!tracker.up || tracker.state.role !== "tracker") continue;
      const { voters } = tracker.state.config;
      const old = voters.find((id) =>
        this.#byId.get(id) === voter.index && !(joins && id === voter.id)
      );
      if (old !== undefined) tracker.feed({ kind: "reconfigure", change: { remove: old } });
      else if (joins && !voter.state.lost) {
        tracker.feed({ kind: "reconfigure", change: { add: voter.id } });
      }
    }
  }

  /**
   * Checks rule L3: a tracker that no longer hears from a quorum steps down within two heartbeats
   * after its lease expires, plus an allowance for lag. Records a violation otherwise. A reply can
   * withdraw the allowance, but the tracker acts on that only when its next heartbeat is due.
   *
   * This check trusts `stepDownAt()`. `test/support/stalling_trackers.ts` checks its limits.
   */
  checkStaleTrackers(): void {
    for (const { id, up, paused, state, time, plannedStepDown } of this.voters) {
      if (!up || paused || state.role !== "tracker") continue;
      const until = Math.max(stepDownAt(state), plannedStepDown);
      if (time <= until + 2 * state.settings.heartbeat) continue;
      const message =
        `${id} is still tracker of epoch ${state.epoch}, ${(time - until).toFixed(1)} ms after ` +
        "its lease expired";
      this.violations.push({ invariant: "L3", message, evidence: [] });
    }
  }

  /**
   * Returns the tracker that all running peers in `among` follow, or undefined if they do not
   * agree.
   */
  agreed(among: readonly Voter[]): Voter | undefined {
    let tracker: Voter | undefined;
    for (const { up, state } of among) {
      if (!up) continue;
      if (state.tracker === undefined) return undefined;
      tracker ??= this.voters[this.#byId.get(state.tracker)!]!;
      if (tracker.id !== state.tracker || tracker.state.epoch !== state.epoch) return undefined;
    }
    return tracker?.up && tracker.state.role === "tracker" ? tracker : undefined;
  }

  // ------------------------------------------------------------ voter environment

  send(from: Voter, to: PeerId, message: Message): void {
    if (this.#delivery?.message !== message) {
      this.#delivery = { kind: "message", from: from.id, message };
    }
    this.#peerLinks.send(from.index, this.#byId.get(to)!, this.now, this.#delivery);
  }

  timer(voter: Voter, at: number, generation: number): void {
    // The due time can be in the past, because of a pause or rounding. Such a timer fires now.
    this.#heap.push(
      Math.max(at, this.now),
      new ScheduledEvent(fireTimer, voter, voter.life, generation),
    );
  }

  write(voter: Voter): void {
    if (voter.diskStalled) return;
    const disk = this.#disks[voter.index]!;
    const took = this.#disk(disk.draws.at(disk.writes++, 0));
    disk.freeAt = Math.max(disk.freeAt, this.now) + took;
    this.#heap.push(disk.freeAt, new ScheduledEvent(finishWrite, voter, voter.life, undefined));
  }

  /**
   * Sends the registry a request to register `voter` as the tracker of `epoch`. Records a violation
   * if another peer already holds that epoch.
   */
  register(voter: Voter, epoch: number): void {
    const { life } = voter;
    const entry = entryOf(voter, epoch);
    this.#registryLinks.send(voter.index, REGISTRY_INDEX, this.now, () => {
      if (!voter.up || voter.life !== life) return;
      const outcome = this.#registry.register(entry);
      if (outcome.kind === "violation") {
        const message =
          `${voter.id} claimed a name for epoch ${epoch} that ${outcome.owner.peerId} ` +
          "already holds";
        this.violations.push({ invariant: "I7", message, evidence: [] });
        return;
      }
      const { highest } = outcome;
      this.observe(voter, { kind: "registered", epoch, highest });
      if (highest > epoch) voter.feed({ kind: "registry_epoch", epoch: highest });
    }, true);
  }

  /** Sends the registry a request to remove `voter` as the tracker of `epoch`. */
  unregister(voter: Voter, epoch: number): void {
    const entry = entryOf(voter, epoch);
    const remove = (): void => this.#registry.unregister(entry);
    this.#registryLinks.send(voter.index, REGISTRY_INDEX, this.now, remove, true);
  }

  /**
   * Counts and hashes a trace event of `voter`, and passes it to the invariant checker and the
   * listeners.
   */
  observe(voter: Voter, event: ObservedEvent): void {
    const { code } = this.#eventCounts.count(event.kind);
    this.hash.event(this.now, voter.index, code, "epoch" in event ? event.epoch : 0);
    this.#checker?.observe(this.now, voter.id, event);
    this.#listener?.(voter.id, event);
    if (event.kind === "config" || event.kind === "config_kept") {
      this.at(this.now, () => this.#sendLearners(voter));
    }
    if (this.#afterVote === undefined || event.kind !== "stored") return;
    if (event.votedFor === undefined || event.votedFor === voter.id) return;
    const fn = this.#afterVote;
    this.#afterVote = undefined;
    this.at(this.now, () => fn(voter));
  }

  /** Sends `voter` the list of non-voting peers, which also need a tracker's heartbeats. */
  #sendLearners(voter: Voter): void {
    const voting = new Set(voter.state.config.voters.map((id) => this.#byId.get(id)));
    const peers = this.voters.filter(({ index }) => !voting.has(index)).map(({ id }) => id);
    voter.feed({ kind: "learners", peers });
  }
}

interface TrackerEntry {
  readonly uri: string;
  readonly peerId: PeerId;
  readonly epoch: number;
}

function isSameEntry(a: TrackerEntry | undefined, b: TrackerEntry): boolean {
  return a?.epoch === b.epoch && a.peerId === b.peerId && a.uri === b.uri;
}

/** Returns the registry entry that names a voter as the tracker of `epoch`. */
function entryOf({ settings }: Voter, epoch: number): TrackerEntry {
  return { uri: settings.uri, peerId: settings.peerId, epoch };
}

/** Options of `ElectionWorld`. */
export interface ElectionWorldOptions {
  /** Number of peers, at least 1. */
  readonly peers: number;
  readonly seed: string | number;
  /** Election options that apply to every peer. */
  readonly election?: Partial<Omit<ElectionOptions, "peerId" | "uri">>;
  /** Latency of every link, including the links to the registry. */
  readonly latency: Latency;
  /** Latency of a disk write. */
  readonly disk: Latency;
  readonly clock?: (peer: number) => ClockFault;
  readonly uri?: (peer: number) => string;
  /** Replaces the election's step function, for example with a mutant. */
  readonly step?: StepFunction;
  /** Returns the ID of the peer with the given index. Default: `p1`, `p2` and so on. */
  readonly name?: (peer: number) => PeerId;
  /** IDs of the invariants to check. Default: all. */
  readonly only?: readonly string[];
  /**
   * Whether to check the invariants during the run.
   *
   * @default true
   */
  readonly check?: boolean;
}

/**
 * Returns the election settings of each peer. The voter set is validated once and shared, because a
 * copy per peer would not scale to 10,000 peers.
 */
function settingsOf(options: ElectionWorldOptions): Settings[] {
  const { peers, election, name = defaultPeerId, uri = (peer) => `peer://${name(peer)}` } = options;
  const electorate = Array.from({ length: peers }, (_, peer) => name(peer));
  const { settings } = resolveOptions({ peerId: name(0), uri: uri(0), electorate, ...election });
  return electorate.map((peerId, peer) => ({ ...settings, peerId, uri: uri(peer) }));
}

function defaultPeerId(peer: number): PeerId {
  return `p${peer + 1}`;
}

/**
 * The simulated links between all peers. Links are created on first use, because an election among
 * 10,000 peers uses only a few thousand of the 100 million possible links.
 */
class LinkMesh<T> {
  readonly #key: string;
  readonly #clean: LinkRules;
  readonly #arriveAt: (to: number) => ScheduleArrival<T>;
  /** The links created so far, indexed by sender and then by receiver. */
  readonly #links: readonly Map<number, SimulatedLink<T>>[];

  /**
   * @param key the prefix, including the run's seed, from which each link derives its random
   * numbers
   * @param latency the latency of every link
   * @param arriveAt returns the function that schedules message arrivals at a given receiver
   */
  constructor(
    key: string,
    peers: number,
    latency: Latency,
    arriveAt: (to: number) => ScheduleArrival<T>,
  ) {
    this.#key = key;
    this.#clean = cleanRules(latency);
    this.#arriveAt = arriveAt;
    this.#links = Array.from({ length: peers }, () => new Map<number, SimulatedLink<T>>());
  }

  /**
   * Sends `message`. Link faults can delay a `reliable` message, but cannot drop, duplicate or
   * reorder it.
   */
  send(from: number, to: number, now: number, message: T, reliable: boolean = false): void {
    this.#link(from, to).send(now, message, reliable ? "reliable" : "ordinary");
  }

  /** Changes the rules of the directed link from `from` to `to`. */
  change(from: number, to: number, changes: Partial<LinkRules>, now: number): void {
    const link = this.#link(from, to);
    link.change(mergeLinkRules(link.rules, changes), now);
  }

  /** Resets every link to its fault-free rules. */
  heal(now: number): void {
    for (const links of this.#links) {
      for (const link of links.values()) link.change(this.#clean, now);
    }
  }

  /** Returns the directed link from `from` to `to`, and creates the link on first use. */
  #link(from: number, to: number): SimulatedLink<T> {
    const links = this.#links[from]!;
    let link = links.get(to);
    if (link === undefined) {
      link = new SimulatedLink(`${this.#key}/${from}>${to}`, this.#clean, this.#arriveAt(to));
      links.set(to, link);
    }
    return link;
  }
}

/**
 * The result of registering a tracker in the registry. A success holds the highest registered
 * epoch. A conflict holds the other peer that is already registered for the same epoch. A conflict
 * violates invariant I7: only the winner of an epoch may register as its tracker.
 */
type Registration =
  | { readonly kind: "registered"; readonly highest: number }
  | { readonly kind: "violation"; readonly owner: TrackerEntry };

/** An in-memory model of the registry of tracker names. The model never fails. */
class RegistryModel {
  readonly #epochs = new Map<number, TrackerEntry>();
  #current: TrackerEntry | undefined;

  /**
   * Registers the peer in `entry` as the tracker of the entry's epoch. The peer also becomes the
   * registry's current tracker, unless a later epoch is already registered.
   */
  register(entry: TrackerEntry): Registration {
    const owner = this.#epochs.get(entry.epoch);
    if (owner !== undefined && !isSameEntry(owner, entry)) return { kind: "violation", owner };
    this.#epochs.set(entry.epoch, entry);
    if (this.#current === undefined || this.#current.epoch < entry.epoch) this.#current = entry;
    return { kind: "registered", highest: this.#current.epoch };
  }

  /**
   * Removes the registration of `entry`, both as the tracker of its epoch and as the current
   * tracker. A registration that another entry has since replaced is kept.
   */
  unregister(entry: TrackerEntry): void {
    if (isSameEntry(this.#epochs.get(entry.epoch), entry)) this.#epochs.delete(entry.epoch);
    if (isSameEntry(this.#current, entry)) this.#current = undefined;
  }
}

/** The counter for one kind of trace event. */
interface EventCounter {
  /**
   * A hash of the event kind's name. The trace hash uses this number in place of the name. The
   * number is the same in every run.
   */
  readonly code: number;
  count: number;
}

/** Counts the trace events of a run by kind. */
class EventCounts {
  readonly #kinds = new Map<ObservedEvent["kind"], EventCounter>();

  /** Increments the counter for `kind` and returns that counter. */
  count(kind: ObservedEvent["kind"]): EventCounter {
    let sighting = this.#kinds.get(kind);
    if (sighting === undefined) {
      this.#kinds.set(kind, sighting = { code: hash(kind, FNV_BASIS) | 0, count: 0 });
    }
    sighting.count++;
    return sighting;
  }

  /** Number of events, by kind. */
  get counts(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    for (const [kind, { count }] of this.#kinds) counts.set(kind, count);
    return counts;
  }
}

const double = new Float64Array(1);
const halves = new Uint32Array(double.buffer);

/**
 * A 64-bit hash of a run's trace, used to check determinism. The hash is sensitive to every bit of
 * each timestamp. It accepts only numbers, because it runs for every event and hashing strings is
 * slow.
 */
class TraceHash {
  /** The two 32-bit halves of the hash. A typed array prevents V8 from boxing the values. */
  readonly #sums = new Int32Array([0x811c9dc5, 0x01b3c5d7]);

  /** Adds a trace event to the hash. `peer`, `kind` and `epoch` must be 32-bit integers. */
  event(at: number, peer: number, kind: number, epoch: number): void {
    // Hash all 64 bits of the timestamp. The word order is the same on every little-endian machine.
    double[0] = at;
    this.#mix(halves[0]!);
    this.#mix(halves[1]!);
    this.#mix(peer);
    this.#mix(kind);
    this.#mix(epoch);
  }

  /** The hash as 16 hexadecimal digits. */
  get digest(): string {
    return [...this.#sums].map((half) => (half >>> 0).toString(16).padStart(8, "0")).join("");
  }

  /** Mixes a 32-bit word into both halves of the hash. */
  #mix(word: number): void {
    const sums = this.#sums;
    sums[0] = Math.imul(sums[0]! ^ word, 0x01000193);
    const b = Math.imul((sums[1]! + word) | 0, 0x85ebca6b);
    sums[1] = b ^ (b >>> 15);
  }
}

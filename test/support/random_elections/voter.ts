// One peer of the election-only simulator: the election state machine with a disk and a clock that
// accept faults.

import type {
  Effect,
  Event,
  Message,
  PeerId,
  RecordRead,
  Settings,
  State,
  StepFunction,
} from "../../../src/distributed/election/mod.ts";
import {
  firstRecord,
  initialState,
  isServing,
  leaseUntil,
  NEVER,
  stepDownAt,
} from "../../../src/distributed/election/mod.ts";
import { Draws } from "../../../src/simulation/draws.ts";
import type { ObservedEvent } from "../../../src/lab/election/invariants/mod.ts";

type Write = Effect & { readonly kind: "persist" };

/**
 * A margin for floating-point error in clock conversions. It exceeds the error at times of millions
 * of milliseconds, but is too small to affect a run.
 */
const ROUNDING_MARGIN_MS = 1e-6;

/** Drift and offset of a peer's clock, which reads `trueTimeMs * rate + offset`. */
export interface ClockFault {
  readonly rate: number;
  readonly offset: number;
}

/**
 * The services that a {@linkcode Voter} needs from the simulator. Times are in milliseconds on the
 * true clock, not the voter's.
 */
export interface VoterEnvironment {
  readonly now: number;
  send(from: Voter, to: PeerId, message: Message): void;
  /**
   * Schedules a timer event for `voter` at time `at`. `generation` is the timer's sequence number,
   * which the event passes back to the state machine.
   */
  timer(voter: Voter, at: number, generation: number): void;
  /**
   * Starts a disk write, and calls `voter.completeWrite()` when the voter's oldest pending write
   * reaches the disk.
   */
  write(voter: Voter): void;
  register(voter: Voter, epoch: number): void;
  unregister(voter: Voter, epoch: number): void;
  observe(voter: Voter, event: ObservedEvent): void;
}

/** A simulated peer: an election state machine with its own disk and clock, but no actor. */
export class Voter {
  settings: Settings;
  readonly index: number;
  clock: ClockFault;
  state: State;
  up = false;
  /**
   * A counter that identifies the peer's current lifetime. It is incremented on every start and
   * crash. Timers and writes carry the value from when they were scheduled, and are ignored if it
   * has changed.
   */
  life = 0;
  disk: RecordRead;
  diskStalled = false;
  /** Whether every write fails. */
  diskFull = false;
  /** When the tracker planned to step down, as of its last heartbeat round. */
  plannedStepDown: number = NEVER;
  /**
   * The ID with which the peer first started. A peer that loses its stored vote record rejoins
   * under a new ID.
   */
  readonly #originalId: PeerId;
  readonly #step: StepFunction;
  readonly #environment: VoterEnvironment;
  readonly #key: string;
  #draws: Draws;
  #drawn = 0;
  readonly #rnd = (): number => this.#draws.at(this.#drawn++, 0);
  #pendingWrites: Write[] = [];
  /** Events queued while the peer is paused. Undefined if the peer is not paused. */
  #inbox: Event[] | undefined;
  /**
   * The true time, in milliseconds, at which the peer's clock stopped. Undefined if the peer is
   * awake.
   */
  #asleepSince: number | undefined;

  constructor(
    index: number,
    settings: Settings,
    disk: RecordRead,
    clock: ClockFault,
    step: StepFunction,
    seed: string,
    around: VoterEnvironment,
  ) {
    this.index = index;
    this.#originalId = settings.peerId;
    this.settings = settings;
    this.clock = clock;
    this.state = initialState(settings);
    this.disk = disk;
    this.#step = step;
    this.#environment = around;
    this.#key = `${seed}/peer/${index}`;
    this.#draws = new Draws(this.#key);
  }

  get id(): PeerId {
    return this.settings.peerId;
  }

  get paused(): boolean {
    return this.#inbox !== undefined;
  }

  /** The current time on this peer's own clock, in milliseconds. */
  get time(): number {
    return this.#environment.now * this.clock.rate + this.clock.offset;
  }

  /**
   * Converts a reading of this peer's own clock to the simulator's true time. Rounds up, because a
   * timer that fires slightly early would reschedule itself forever.
   */
  trueTime(localTime: number): number {
    const at = (localTime - this.clock.offset) / this.clock.rate;
    return at * this.clock.rate + this.clock.offset < localTime ? at + ROUNDING_MARGIN_MS : at;
  }

  /** Boots the peer from the vote record on its disk. Does nothing if the peer is running. */
  start(): void {
    if (this.up) return;
    this.up = true;
    this.life++;
    this.#inbox = this.#asleepSince = undefined;
    this.#draws = new Draws(`${this.#key}/${this.life}`);
    this.#drawn = 0;
    this.state = initialState(this.settings);
    this.feed({ kind: "boot", disk: this.disk });
  }

  /**
   * Crashes the peer, which loses its pending disk writes.
   *
   * @param completesOldestWrite whether the oldest pending write still reaches the disk before the crash
   */
  crash(completesOldestWrite: boolean): void {
    if (!this.up) return;
    const [first] = this.#pendingWrites;
    if (completesOldestWrite && first !== undefined) this.#store(first);
    this.#emitLeadershipEnd(this.state, undefined);
    this.up = false;
    this.life++;
    this.#pendingWrites = [];
    this.#inbox = this.#asleepSince = undefined;
    this.#environment.observe(this, { kind: "down" });
  }

  /** Crashes the peer and replaces the contents of its disk with `disk`. */
  crashAndReplaceDisk(disk: RecordRead): void {
    this.crash(false);
    this.disk = disk;
    this.settings = { ...this.settings, peerId: this.#originalId };
  }

  /**
   * Restarts a peer that lost its stored vote record. The peer gets the new ID `id` and a fresh
   * vote record.
   */
  restartWithNewId(id: PeerId): void {
    const { config } = this.state;
    this.settings = { ...this.settings, peerId: id };
    this.disk = { kind: "ok", record: { ...firstRecord(config.voters), config } };
    this.up = false;
    this.start();
  }

  /** Pauses the peer. Its events are queued until `resume()`, and its clock keeps running. */
  pause(): void {
    if (this.up) this.#inbox ??= [];
  }

  /** Pauses the peer and stops its clock, as on a suspended machine. */
  sleep(): void {
    if (!this.up || this.#asleepSince !== undefined) return;
    this.#emitLeadershipEnd(this.state, undefined);
    this.pause();
    this.#asleepSince = this.#environment.now;
  }

  /**
   * Restarts the clock of a sleeping peer, and reports the length of the sleep to the state
   * machine.
   */
  #wake(): void {
    if (this.#asleepSince === undefined) return;
    const ms = this.#environment.now - this.#asleepSince;
    const { rate, offset } = this.clock;
    this.clock = { rate, offset: offset - ms * rate };
    this.#asleepSince = undefined;
    this.feed({ kind: "slept", ms });
    const { state } = this;
    if (!isServing(state, this.time)) return;
    this.#environment.observe(this, {
      kind: "lease_gained",
      epoch: state.epoch,
      until: leaseUntil(state),
    });
  }

  /** Lets a paused peer handle other work, while its election events stay queued behind that work. */
  work(): void {
    if (this.#inbox !== undefined && this.#asleepSince === undefined) this.#apply({ kind: "busy" });
  }

  /** Ends a pause or a sleep, and processes the events that were queued meanwhile. */
  resume(): void {
    const inbox = this.#inbox ?? [];
    this.#inbox = undefined;
    this.#wake();
    for (const event of inbox) this.feed(event);
  }

  /** Completes the oldest pending write and sends the messages that were waiting for it. */
  completeWrite(): void {
    const write = this.#pendingWrites.shift();
    if (write === undefined) return;
    this.#store(write);
    for (const { to, message } of write.then) this.#environment.send(this, to, message);
    this.feed({ kind: "persisted", write: write.write, incarnation: write.record.incarnation });
  }

  /** Fails the oldest pending write. */
  failWrite(): void {
    const write = this.#pendingWrites.shift();
    if (write === undefined) return;
    const { incarnation } = write.record;
    this.feed({ kind: "persist_failed", write: write.write, incarnation, why: "a fault" });
  }

  get writing(): number {
    return this.#pendingWrites.length;
  }

  /**
   * Passes `event` to the election state machine and performs the resulting effects. A paused peer
   * queues the event, and a crashed peer drops it.
   */
  feed(event: Event): void {
    if (!this.up) return;
    if (this.#inbox === undefined) this.#apply(event);
    else this.#inbox.push(event);
  }

  #apply(event: Event): void {
    const before = this.state;
    const { state, effects } = this.#step(before, event, this.time, this.#rnd);
    this.state = state;
    if (before.role === "tracker") this.#emitLeadershipEnd(before, state);
    if (state.seq !== before.seq) this.plannedStepDown = stepDownAt(state);
    for (let i = 0; i < effects.length; i++) this.#perform(effects[i]!);
  }

  #perform(effect: Effect): void {
    switch (effect.kind) {
      case "send":
        return this.#environment.send(this, effect.to, effect.message);
      case "timer":
        return this.#environment.timer(this, this.trueTime(effect.at), effect.generation);
      case "persist":
        this.#pendingWrites.push(effect);
        return this.#environment.write(this);
      case "emit":
        return this.#environment.observe(this, effect.event);
      case "register":
        return this.#environment.register(this, effect.epoch);
      case "unregister":
        return this.#environment.unregister(this, effect.epoch);
    }
  }

  /** Puts the vote record of a write on the simulated disk, and emits a `stored` event. */
  #store({ record }: Write): void {
    this.disk = { kind: "ok", record };
    const { epoch, votedFor } = record;
    this.#environment.observe(this, { kind: "stored", epoch, votedFor });
  }

  /**
   * Emits a `served` event if the peer stopped being tracker between the states `before` and
   * `after`. The event carries the last time at which the peer's lease allowed it to serve.
   */
  #emitLeadershipEnd(before: State, after: State | undefined): void {
    if (before.role !== "tracker" || after?.role === "tracker") return;
    const until = Math.min(this.#environment.now, this.trueTime(leaseUntil(before)));
    this.#environment.observe(this, { kind: "served", epoch: before.epoch, until });
  }
}

/**
 * An entry in the simulator's event queue. All kinds of events share this class to keep the hot
 * loop monomorphic, because a run creates millions.
 */
export class ScheduledEvent {
  readonly handler: (due: ScheduledEvent) => void;
  readonly voter: Voter;
  readonly life: number;
  readonly payload: unknown;

  constructor(what: (due: ScheduledEvent) => void, voter: Voter, life: number, payload: unknown) {
    this.handler = what;
    this.voter = voter;
    this.life = life;
    this.payload = payload;
  }
}

/** A message in transit between two peers. */
export interface Delivery {
  readonly kind: "message";
  readonly from: PeerId;
  readonly message: Message;
}

/** Delivers the event's message to its voter. */
export function deliver({ voter, payload }: ScheduledEvent): void {
  voter.feed(payload as Delivery);
}

/** Fires the voter's timer, unless the voter has crashed since the timer was set. */
export function fireTimer({ voter, life, payload }: ScheduledEvent): void {
  if (voter.life === life) voter.feed({ kind: "timer", generation: payload as number });
}

/**
 * Completes the voter's oldest write, or fails the write if the disk is full. Does nothing if the
 * voter has crashed or the disk is stalled.
 */
export function finishWrite({ voter, life }: ScheduledEvent): void {
  if (voter.life !== life || voter.diskStalled) return;
  if (voter.diskFull) voter.failWrite();
  else voter.completeWrite();
}

/** Calls the function in the event's payload. */
export function runCallback({ payload }: ScheduledEvent): void {
  (payload as () => void)();
}

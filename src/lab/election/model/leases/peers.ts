// The numbered peer states of the lease model, with memoized transitions.

import {
  type Effect,
  type ElectionOptions,
  type Event,
  firstRecord,
  initialState,
  isServing,
  NEVER,
  type Outgoing,
  type PeerId,
  type RecordRead,
  resolveOptions,
  sentAt,
  type Settings,
  type State,
  type StepFunction,
} from "../../../../distributed/election/mod.ts";
import { checkStep } from "../local_rules.ts";
import type { Envelope } from "../local_state.ts";
import { type InvariantViolation, uriOf } from "../protocol.ts";
import { describeLocal, labelOf } from "../describe.ts";
import {
  type Cause,
  CauseTable,
  type EnabledSteps,
  inboxAfterTick,
  type InFlightMessage,
  isKept,
  normalizeInbox,
  type StepBounds,
  StepEnumerator,
  toInFlight,
} from "./enabled_steps.ts";
import {
  afterTick,
  CURRENT_HEARTBEAT_SEQ,
  fixedRandom,
  normalizeLeaseState,
  NOW,
  TIMERS,
  withLateTimer,
} from "./clock.ts";

const SLEPT: Event = { kind: "slept", ms: TIMERS.timeoutMin };

/** The full state of a peer: its memory, its disk and the messages in flight to it. */
interface Local {
  readonly state: State;
  readonly disk: RecordRead;
  readonly inbox: readonly InFlightMessage[];
  /** The key by which `state` and `disk` are compared. It excludes `inbox`. */
  readonly key: string;
}

/**
 * A sent message. `to` is the index of the receiving peer. `cause` is the ID of the step input in
 * which that peer receives the message.
 */
interface Sent {
  readonly to: number;
  readonly inFlight: InFlightMessage;
  readonly cause: number;
}

/** The result of one step of a peer. */
interface Outcome {
  /** The ID of the peer's state after the step. */
  readonly local: number;
  readonly epoch: number;
  readonly sent: readonly Sent[];
  /** The epoch that the peer wins in this step, or 0. */
  readonly wins: number;
  readonly broken: InvariantViolation | undefined;
  readonly tags: readonly string[];
}

/** The step function to check, and the bounds of the search. */
interface LeaseModel extends StepBounds {
  /** The initial number of voters. */
  readonly peers: number;
  /** The number of initial non-voters: new peers, or peers with a new ID after a disk loss. */
  readonly newcomers: number;
  readonly election: Partial<ElectionOptions>;
}

/**
 * Runs the production step function with voter changes, disk losses and leases. Peer states are
 * numbered, and each transition is computed once.
 *
 * Assumptions:
 * - Writes are durable at once. The search without leases covers slow and failed writes.
 * - Pre-votes are always granted, which allows more runs than are possible.
 * - A heartbeat, a vote request or an epoch notice can be received only while it reflects the
 *   sender's state. A later delivery could only disable steps. Replies and new voter sets stay in
 *   flight forever, and arrive in any order, repeatedly or never.
 * - A lagging tracker may send heartbeats without a lease for any time, unless the voter set can
 *   change. That would multiply the states of the largest searches. There, each sleep leaves a
 *   tracker in the same situation for one tick.
 * - Followers report no lag. The tracker would only skip heartbeats, which acts like their loss.
 * - A stopped or paused peer takes no steps. The clock of a sleeping peer also stops.
 * - An operator may repair the voter set at any peer that has a record and at any time, even while
 *   the old voters have a quorum. The peer then becomes the only voter of a new generation.
 * - The initial voters created the network, and know no other voters without their records. If
 *   there are newcomers, the initial voters know that another machine has joined (R9).
 */
export class LeasedPeers {
  readonly names: readonly PeerId[];
  readonly #settings: readonly Settings[];
  readonly #locals: Local[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #serving: boolean[] = [];
  readonly #knownOffers: EnabledSteps[] = [];
  readonly #later: number[] = [];
  readonly #woken: number[] = [];
  readonly #outcomes: (Outcome | undefined)[][] = [];
  readonly #deliveries: number[][] = [];
  readonly #causes = new CauseTable();
  readonly #offers: StepEnumerator;
  readonly #runner: EventRunner;
  readonly #wiped: readonly number[];

  constructor(model: LeaseModel) {
    this.names = Array.from(
      { length: model.peers + model.newcomers },
      (_, peer) => String.fromCharCode(65 + peer),
    );
    const electorate = this.names.slice(0, model.peers);
    this.#settings = this.names.map((peerId) =>
      resolveOptions({ ...model.election, peerId, uri: uriOf(peerId), electorate, timers: TIMERS })
        .settings
    );
    this.#offers = new StepEnumerator(model, this.names, this.#causes);
    this.#runner = new EventRunner(model.step, this.names);
    this.#wiped = this.names.map((_, peer) => this.#boot(peer, { kind: "missing" }, []));
  }

  /** The number of peer states found so far. */
  get size(): number {
    return this.#locals.length;
  }

  /** The number of states found so far for each peer. */
  get sizes(): readonly number[] {
    const counts = this.names.map(() => 0);
    for (const { state } of this.#locals) counts[this.names.indexOf(state.settings.peerId)]!++;
    return counts;
  }

  /** The number of distinct step inputs found so far. */
  get messages(): number {
    return this.#causes.size;
  }

  /** Returns the ID of the peer's state after its first boot. */
  start(peer: number): number {
    const record = firstRecord(this.#settings[peer]!.electorate);
    return this.#boot(peer, { kind: "ok", record }, []);
  }

  /** Returns the ID of the state after a crash and restart. With `wipe`, the disk is lost. */
  restart(peer: number, local: number, wipe: boolean): number {
    const { disk, inbox } = this.#locals[local]!;
    return wipe || disk.kind !== "ok"
      ? this.#withInbox(this.#wiped[peer]!, inbox)
      : this.#boot(peer, disk, inbox);
  }

  isServing(local: number): boolean {
    return this.#serving[local]!;
  }

  /** The peer's generation (election history) is 0 until an operator forces a voter set. */
  generationOf(local: number): number {
    return Number(this.#locals[local]!.state.config.generation ?? 0);
  }

  /** Returns the ID of the state that follows `local` after one tick. */
  afterTick(local: number): number {
    const known = this.#later[local];
    if (known !== undefined) return known;
    const { state, disk, inbox } = this.#locals[local]!;
    this.#later[local] = this.#normalizeAndIntern(
      afterTick(state),
      disk,
      inboxAfterTick(inbox),
    );
    return this.#later[local];
  }

  /** Returns the ID of the state that follows `local` when the peer wakes from sleep. */
  afterSleep(local: number): number {
    const known = this.#woken[local];
    if (known !== undefined) return known;
    const before = this.#locals[local]!;
    const { state, disk } = this.#runner.run(before.state, before.disk, [SLEPT]);
    // A tracker that wakes from sleep may discard the send time of its last heartbeat. The replies
    // in flight then cannot renew its lease, so treat them as replies to an expired heartbeat.
    const inbox = sentAt(state, CURRENT_HEARTBEAT_SEQ) === NEVER
      ? inboxAfterTick(before.inbox)
      : before.inbox;
    this.#woken[local] = this.#normalizeAndIntern(state, disk, inbox);
    return this.#woken[local];
  }

  /** Returns the ID of state `local` with one more message in flight to the peer. */
  deliver(local: number, { inFlight, cause }: Sent): number {
    return this.#deliveries[local]![cause] ??= this.#withInbox(local, [inFlight]);
  }

  /** The result is cached. */
  outcome(local: number, cause: Cause): Outcome {
    return this.#outcomes[local]![cause.id] ??= this.#computeOutcome(local, cause);
  }

  enabledSteps(local: number): EnabledSteps {
    const { state, inbox } = this.#locals[local]!;
    return this.#knownOffers[local] ??= this.#offers.of(state, inbox);
  }

  /** Describes the effect of `cause` on a peer. */
  describeStep(local: number, cause: Cause): string {
    const { state, disk } = this.#locals[local]!;
    const { steps } = this.#runner.run(state, disk, cause.events);
    return steps.map((step) => labelOf(...step)).filter((label) => label !== "").join("; ");
  }

  /** Describes the state of a peer for a counterexample. */
  describe(local: number): string {
    const { state, disk } = this.#locals[local]!;
    const { epoch, version, voters, generation } = state.config;
    const held = `voter set ${epoch}.${version} ${voters.join("")}` +
      (generation === undefined ? "" : ` of generation ${generation}`);
    const serves = this.isServing(local) ? ", serving" : "";
    return `${describeLocal({ state, disk, writing: [], writesStalled: false })}, ${held}${serves}`;
  }

  /** Returns the ID of the state after booting from `disk`, with `inbox` in flight to the peer. */
  #boot(peer: number, disk: RecordRead, inbox: readonly InFlightMessage[]): number {
    const events: Event[] = [{ kind: "boot", disk }];
    const after = this.#runner.run(initialState(this.#settings[peer]!), disk, events);
    return this.#normalizeAndIntern(after.state, after.disk, inbox);
  }

  /** Returns the ID of the state `local` with `messages` also in flight to the peer. */
  #withInbox(local: number, messages: readonly InFlightMessage[]): number {
    const known = this.#locals[local]!;
    return this.#intern({
      ...known,
      inbox: normalizeInbox(known.state, [...known.inbox, ...messages]),
    });
  }

  #normalizeAndIntern(
    found: State,
    disk: RecordRead,
    messages: readonly InFlightMessage[],
  ): number {
    const state = normalizeLeaseState(found, this.names);
    return this.#intern({
      state,
      disk,
      inbox: normalizeInbox(state, messages),
      key: keyOf(state, disk),
    });
  }

  #intern(local: Local): number {
    const key = [local.key, ...local.inbox.map(({ text }) => text)].join("\n");
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    const number = this.#locals.push(local) - 1;
    this.#numbers.set(key, number);
    this.#serving.push(isServing(local.state, NOW));
    this.#outcomes.push([]);
    this.#deliveries.push([]);
    return number;
  }

  #computeOutcome(local: number, { events }: Cause): Outcome {
    const before = this.#locals[local]!;
    const { state, disk, sent, effects, broken } = this.#runner.run(
      before.state,
      before.disk,
      events,
    );
    const from = state.settings.peerId;
    const messages = sent.flatMap(({ to, message }): Sent[] => {
      if (!isKept(message, before.state)) return [];
      const inFlight = toInFlight(from, message);
      const cause = this.#causes.of({ kind: "message", from, message: inFlight.message }).id;
      return [{ to: this.names.indexOf(to), inFlight, cause }];
    });
    let wins = 0;
    const tags: string[] = [];
    for (const effect of effects) {
      if (effect.kind !== "emit") continue;
      tags.push(effect.event.kind);
      if (effect.event.kind === "win") wins = effect.event.epoch;
    }
    const after = this.#normalizeAndIntern(state, disk, before.inbox);
    return { local: after, epoch: state.epoch, sent: messages, wins, broken, tags };
  }
}

/** Serializes the parts of a peer's memory and disk that distinguish states in the lease model. */
function keyOf(state: State, disk: RecordRead): string {
  const { role, epoch, votedFor, config, lost, tracker, tally } = state;
  const { lastHeard, acks, ackBase, graceUntil, incarnation } = state;
  const { holders, change, newcomerAck } = state;
  const record = disk.kind === "ok" ? disk.record : disk.kind;
  return JSON.stringify([
    state.settings.peerId,
    [role, epoch, votedFor, config, lost, tracker, tally, incarnation],
    [lastHeard, acks, ackBase, graceUntil, holders, change, newcomerAck],
    record,
  ]);
}

/** Accumulates the state and effects of a peer while events are applied. */
interface EventRunResult {
  state: State;
  disk: RecordRead;
  readonly sent: Outgoing[];
  readonly effects: Effect[];
  readonly steps: Parameters<typeof labelOf>[];
  broken: InvariantViolation | undefined;
}

/**
 * Applies events to a peer whose disk writes complete at once, and checks the invariants of each
 * step.
 */
class EventRunner {
  readonly #step: StepFunction;
  readonly #names: readonly PeerId[];

  constructor(step: StepFunction, names: readonly PeerId[]) {
    this.#step = step;
    this.#names = names;
  }

  run(state: State, disk: RecordRead, events: readonly Event[]): EventRunResult {
    const ran: EventRunResult = {
      state,
      disk,
      sent: [],
      effects: [],
      steps: [],
      broken: undefined,
    };
    for (const event of events) this.#feed(ran, event, []);
    return ran;
  }

  /**
   * Applies one event, checks the invariants, and completes any resulting disk writes at once.
   *
   * @param result the peer's state and effects so far, which this method updates
   * @param leaving if the event is a completed disk write, the messages that were waiting for it
   */
  #feed(result: EventRunResult, event: Event, leaving: readonly Outgoing[]): void {
    if (event.kind === "busy") result.state = withLateTimer(result.state);
    const before = { state: result.state, disk: result.disk, writing: [], writesStalled: false };
    const { state, effects } = this.#step(result.state, event, NOW, fixedRandom);
    result.state = state;
    result.effects.push(...effects);
    result.steps.push([event, effects, before.state]);
    const sends = effects.filter((effect) => effect.kind === "send");
    result.sent.push(...sends);
    const broken = checkStep({
      before,
      after: { ...before, state },
      event,
      effects,
      leaving: [...leaving, ...sends].map((outgoing) => this.#envelope(state, outgoing)),
      uriOf,
      idOf: (peer) => this.#names[peer]!,
    });
    result.broken ??= broken;
    for (const effect of effects) {
      if (effect.kind !== "persist") continue;
      result.disk = { kind: "ok", record: { ...effect.record, incarnation: 1 } };
      result.sent.push(...effect.then);
      const { write, record: { incarnation }, then } = effect;
      this.#feed(result, { kind: "persisted", write, incarnation }, then);
    }
  }

  /** Wraps an outgoing message in the form that `checkStep` expects. */
  #envelope({ settings }: State, { to, message }: Outgoing): Envelope {
    const from = this.#names.indexOf(settings.peerId);
    return { from, to: 1 << this.#names.indexOf(to), public: false, text: "", message };
  }
}

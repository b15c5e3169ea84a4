// Adapts the election to the model checker. This model has no clocks, so events occur in any order.

import {
  type Effect,
  type ElectionOptions,
  type Event,
  firstRecord,
  initialState,
  type Message,
  type Outgoing,
  type PeerId,
  type RecordRead,
  resolveOptions,
  type Settings,
  type State,
  type Step,
  type StepFunction,
} from "../../../distributed/election/mod.ts";
import { checkStep } from "./local_rules.ts";
import {
  CLOCK_READINGS,
  type Envelope,
  keyOf,
  limitPendingWrites,
  type Local,
  normalizeLocal,
  normalizeMessage,
} from "./local_state.ts";
import {
  type Fault,
  type FaultBudget,
  type InvariantViolation,
  type Outcome,
  type Protocol,
  type Sent,
  uriOf,
} from "./protocol.ts";
import { describeLocal, labelOf } from "./describe.ts";

/** The step function to check, and the bounds of the search. */
interface ElectionModel {
  readonly step: StepFunction;
  /** The number of peers, from 1 to 26. */
  readonly peers: number;
  /** The highest epoch that a peer may enter. */
  readonly epochs: number;
  readonly faults: FaultBudget;
  /** Maximum pending disk writes per peer, at least 1. See {@linkcode limitPendingWrites}. */
  readonly writes: number;
  /** The IDs of the invariants to check. Default: all. */
  readonly invariants?: readonly string[] | undefined;
  readonly options?: Partial<ElectionOptions> | undefined;
}

/** A constant random source. Randomness only affects delays, which this model ignores. */
const fixedRandom = (): number => 0.5;

/**
 * Presents the production step function of the election to the model checker.
 *
 * Only VOTE, granted VOTE_R and HB messages are stored, and they stay in flight forever. Other
 * messages are assumed to be deliverable even if no peer sent them. This allows more runs than are
 * possible, so it hides no violation:
 * - PREVOTE for the next epoch and granted PREVOTE_R can arrive from any peer. The model therefore
 *   does not check that only candidates with a pre-vote quorum raise the epoch (the first half of
 *   I8). The trace checker covers that rule.
 * - A reply with a higher epoch (rejected VOTE_R, PREVOTE_R, HB_R) can arrive once any peer has
 *   been a candidate in that epoch.
 * - RESIGN and a higher epoch from the registry can arrive once any peer has won that epoch.
 *   `peer_down` has the same effect as RESIGN.
 * - HB_R of the current epoch only renews the lease, which the two clock readings cover. If it
 *   reports lag, the tracker skips heartbeats, which acts like their loss.
 * - Any HB can also arrive as a repetition that needs no reply.
 *
 * A stopped or paused peer takes no steps. A crash loses the pending writes and restarts the peer.
 */
export class ElectionProtocol implements Protocol<Local> {
  readonly peers: number;
  readonly #model: ElectionModel;
  readonly #settings: readonly Settings[];
  readonly #envelopes = new Map<string, Message>();
  /** For each peer, a cache of the events that each message can cause. */
  readonly #eventCache: readonly Map<Envelope, readonly Event[]>[];
  readonly #minEpochs = new Map<Local, number>();

  constructor(model: ElectionModel) {
    this.#model = model;
    this.peers = model.peers;
    const electorate = Array.from({ length: model.peers }, (_, peer) => this.name(peer));
    this.#eventCache = electorate.map(() => new Map());
    this.#settings = electorate.map((peerId) =>
      resolveOptions({ peerId, uri: uriOf(peerId), electorate, ...model.options }).settings
    );
  }

  name(peer: number): PeerId {
    return String.fromCharCode(65 + peer);
  }

  key(local: Local): string {
    return keyOf(local);
  }

  describe(local: Local): string {
    return describeLocal(local);
  }

  conflict(a: Sent, b: Sent): InvariantViolation | undefined {
    return this.#ifChecked(conflictOf(a as Envelope, b as Envelope, (peer) => this.name(peer)));
  }

  /** Returns the state of a peer after its first boot and its first disk write. */
  start(peer: number): Local {
    const record = firstRecord(this.#settings[peer]!.electorate);
    const booted = this.#boot(peer, { kind: "ok", record }).local;
    return booted.writing.length === 0 ? booted : this.#completeWrite(peer, booted).local;
  }

  spontaneous(peer: number, local: Local): readonly Outcome<Local>[] {
    const outcomes = this.#events(peer, local).flatMap((events) =>
      this.#runAtBothReadings(peer, local, events)
    );
    if (local.state.role === "tracker") outcomes.push(...this.#repeatHeartbeat(peer, local));
    if (local.writing.length > 0) {
      outcomes.push(this.#completeWrite(peer, local));
      if (this.#model.faults.diskFault > 0) outcomes.push(this.#failWrite(peer, local));
    }
    const { restart, wipe } = this.#model.faults;
    if (restart > 0) outcomes.push(this.#fault("restart", this.#boot(peer, local.disk)));
    if (wipe > 0) outcomes.push(this.#fault("wipe", this.#boot(peer, { kind: "missing" })));
    return this.#withinEpochLimit(outcomes);
  }

  delivered(peer: number, local: Local, sent: Sent): readonly Outcome<Local>[] {
    return this.#withinEpochLimit(
      this.#eventsOf(peer, sent as Envelope).flatMap((event) =>
        this.#runAtBothReadings(peer, local, [event])
      ),
    );
  }

  /** Returns every event that `sent` can cause at `peer`. */
  #eventsOf(peer: number, sent: Envelope): readonly Event[] {
    const known = this.#eventCache[peer]!.get(sent);
    if (known !== undefined) return known;
    const { from, to, message } = sent;
    const sender = this.name(from);
    const events: Event[] = (to >>> peer & 1) === 1
      ? [{ kind: "message", from: sender, message }]
      : [];
    if (events.length > 0 && message.kind === "HB") {
      events.push({ kind: "message", from: sender, message: { ...message, needsNoReply: true } });
    }
    if (peer !== from) events.push(...impliedEvents(sender, message));
    this.#eventCache[peer]!.set(sent, events);
    return events;
  }

  /**
   * Returns whether the message `sent` belongs to an epoch that the peer can never return to. A
   * peer's epoch decreases in only two cases: a restart resets it to the epoch on disk, and a disk
   * loss resets it to 0.
   */
  isObsolete(peer: number, local: Local, sent: Sent): boolean {
    const { epoch } = (sent as Envelope).message;
    return epoch < this.#minEpochOf(peer, local);
  }

  /** The lowest epoch that the peer can ever be in again, allowing for restarts and disk losses. */
  #minEpochOf(peer: number, local: Local): number {
    const known = this.#minEpochs.get(local);
    if (known !== undefined) return known;
    const { epoch } = this.#model.faults.wipe > 0 ? { epoch: 0 } : this.#model.step(
      initialState(this.#settings[peer]!),
      { kind: "boot", disk: local.disk },
      CLOCK_READINGS.early,
      fixedRandom,
    ).state;
    const floor = Math.min(local.state.epoch, epoch);
    this.#minEpochs.set(local, floor);
    return floor;
  }

  /**
   * Returns the steps that a peer can take at any time: a timeout, a forced election, or receiving
   * pre-vote messages. Each inner array of events is one step.
   */
  #events(peer: number, { state }: Local): (readonly Event[])[] {
    if (state.phase !== "up") return [];
    const others = this.#others(peer);
    const events: (readonly Event[])[] = [
      [{ kind: "timer", generation: state.generation }],
      [{ kind: "campaign" }],
    ];
    for (const from of others) {
      events.push([{ kind: "message", from, message: preVote(from, state.epoch + 1) }]);
    }
    if (state.role === "precandidate") {
      events.push(others.map((from) => ({
        kind: "message",
        from,
        message: preVoteGrant(from, state.epoch),
      })));
    }
    return events;
  }

  /**
   * Lets a tracker work through a backlog. That needs a time between the two clock readings, at
   * which its heartbeat is overdue, but it may still catch up.
   */
  #repeatHeartbeat(peer: number, local: Local): Outcome<Local>[] {
    const now = CLOCK_READINGS.early + local.state.settings.timeoutMin;
    const outcome = this.#step(peer, local, { kind: "busy" }, now);
    return outcome === undefined ? [] : [outcome];
  }

  #others(peer: number): PeerId[] {
    return this.#settings[peer]!.electorate.filter((_, other) => other !== peer);
  }

  #withinEpochLimit(outcomes: readonly Outcome<Local>[]): Outcome<Local>[] {
    return outcomes.filter(({ local }) => local.state.epoch <= this.#model.epochs);
  }

  /**
   * Applies `events` twice from the same state: once at a time when no timeout has expired, and
   * once at a time when all have expired. Returns the outcomes that have an effect.
   */
  #runAtBothReadings(peer: number, local: Local, events: readonly Event[]): Outcome<Local>[] {
    return [CLOCK_READINGS.early, CLOCK_READINGS.late].flatMap((now) =>
      this.#run(peer, local, events, now) ?? []
    );
  }

  /** Applies `events` as a single step. Returns undefined if they have no effect. */
  #run(
    peer: number,
    local: Local,
    events: readonly Event[],
    now: number,
  ): Outcome<Local> | undefined {
    let all: Outcome<Local> | undefined;
    for (const event of events) {
      const next = this.#step(peer, all?.local ?? local, event, now);
      if (next === undefined) continue;
      if (all === undefined) all = next;
      else {
        const { label, tags, sent, broken } = all;
        all = {
          ...next,
          sent: [...sent, ...next.sent],
          label: joinLabels(label, next.label),
          tags: [...tags, ...next.tags],
          ...(broken && { broken }),
        };
      }
    }
    return all;
  }

  /** Returns undefined if the event has no effect. */
  #step(peer: number, before: Local, event: Event, now: number): Outcome<Local> | undefined {
    const outcome = this.#model.step(before.state, event, now, fixedRandom);
    const idle = outcome.effects.length === 0 && isSameState(outcome.state, before.state);
    if (idle) return undefined;
    return this.#outcome(peer, before, before, event, outcome, []);
  }

  /**
   * Converts the result of the step function to an outcome, and checks the per-step invariants.
   *
   * @param base the disk contents and pending writes after the event, but before its effects
   */
  #outcome(
    peer: number,
    before: Local,
    base: Local,
    event: Event,
    { state, effects }: Step,
    leaving: readonly Envelope[],
  ): Outcome<Local> {
    const writing = effects.flatMap((effect) =>
      effect.kind === "persist" ? [{ ...effect, then: this.#envelop(peer, effect.then) }] : []
    );
    const sends = effects.filter((effect) => effect.kind === "send");
    const sent = [...leaving, ...this.#envelop(peer, sends)];
    const same = base === before && writing.length === 0 && isSameState(state, before.state);
    const after = same ? before : normalizeLocal(limitPendingWrites(
      { ...base, state, writing: [...base.writing, ...writing] },
      this.#model.writes,
    ));
    const broken = this.#ifChecked(checkStep({
      before,
      after,
      event,
      effects,
      leaving: sent,
      uriOf,
      idOf: (other) => this.name(other),
    }));
    return {
      local: after,
      sent: sent.filter(({ message }) => isKept(message)),
      label: () => labelOf(event, effects, before.state),
      tags: tagsOf(effects),
      ...(broken && { broken }),
    };
  }

  /** Completes the oldest pending write, and sends the messages that waited for it. */
  #completeWrite(peer: number, local: Local): Outcome<Local> {
    const [first, ...writing] = local.writing;
    const { write, record, then } = first!;
    const disk: RecordRead = { kind: "ok", record };
    const { incarnation } = local.state;
    const event: Event = { kind: "persisted", write, incarnation };
    const step = this.#model.step(local.state, event, CLOCK_READINGS.early, fixedRandom);
    return this.#outcome(peer, local, { ...local, disk, writing }, event, step, then);
  }

  /** Fails the peer's oldest pending write, which counts as a disk fault. */
  #failWrite(peer: number, local: Local): Outcome<Local> {
    const [first, ...writing] = local.writing;
    const { incarnation } = local.state;
    const event: Event = { kind: "persist_failed", write: first!.write, incarnation, why: "disk" };
    const step = this.#model.step(local.state, event, CLOCK_READINGS.early, fixedRandom);
    return this.#fault(
      "diskFault",
      this.#outcome(peer, local, { ...local, writing }, event, step, []),
    );
  }

  /** Returns the outcome of starting the peer with empty memory and the given disk contents. */
  #boot(peer: number, disk: RecordRead): Outcome<Local> {
    const state = initialState(this.#settings[peer]!);
    const before: Local = { state, disk, writing: [], writesStalled: false };
    const event: Event = { kind: "boot", disk };
    const step = this.#model.step(state, event, CLOCK_READINGS.early, fixedRandom);
    return this.#outcome(peer, before, before, event, step, []);
  }

  /** Marks `outcome` as caused by `fault`, so that it counts against the fault budget. */
  #fault(fault: Fault, outcome: Outcome<Local>): Outcome<Local> {
    return { ...outcome, fault };
  }

  /** Returns undefined unless the violated invariant was selected for checking. */
  #ifChecked(violation: InvariantViolation | undefined): InvariantViolation | undefined {
    const { invariants } = this.#model;
    const counts = violation !== undefined && (invariants?.includes(violation.invariant) ?? true);
    return counts ? violation : undefined;
  }

  /** Returns one envelope per distinct message, with all its receivers. */
  #envelop(from: number, outgoing: readonly Outgoing[]): Envelope[] {
    const envelopes = new Map<string, Envelope>();
    for (const { to, message } of outgoing) {
      const plain = normalizeMessage(message);
      const text = JSON.stringify(plain);
      const bit = 1 << this.#settings[from]!.electorate.indexOf(to);
      const known = envelopes.get(text);
      envelopes.set(text, {
        from,
        to: (known?.to ?? 0) | bit,
        public: hasImpliedEvents(plain),
        text,
        message: this.#intern(text, plain),
      });
    }
    return [...envelopes.values()];
  }

  /** Returns one shared message object for all messages with the same `text`. */
  #intern(text: string, message: Message): Message {
    const known = this.#envelopes.get(text);
    if (known !== undefined) return known;
    this.#envelopes.set(text, message);
    return message;
  }
}

function joinLabels(a: () => string, b: () => string): () => string {
  return () => [a(), b()].filter((text) => text !== "").join("; ");
}

function isSameState(a: State, b: State): boolean {
  for (const field in a) if (a[field as keyof State] !== b[field as keyof State]) return false;
  return true;
}

/** Returns whether the model stores this message as in flight. */
function isKept(message: Message): boolean {
  return message.kind === "VOTE" || message.kind === "HB" ||
    (message.kind === "VOTE_R" && message.granted);
}

/**
 * Returns whether the model derives further events from this message, which any peer can then
 * receive. For example, a heartbeat implies that its sender may later resign. See `impliedEvents`.
 */
function hasImpliedEvents({ kind }: Message): boolean {
  return kind === "VOTE" || kind === "HB";
}

/**
 * Returns the events that any peer can receive once `message` has been sent. The model derives
 * these events instead of storing more messages. After a vote request, a peer can receive a vote
 * rejection with the same epoch. After a heartbeat, a peer can receive the tracker's resignation,
 * or learn the epoch from the registry.
 */
function impliedEvents(from: PeerId, message: Message): Event[] {
  const { epoch } = message;
  const common = messageHeader(from, epoch);
  if (message.kind === "VOTE") {
    const reply: Message = {
      ...common,
      kind: "VOTE_R",
      granted: false,
      myEpoch: epoch,
      why: "voted",
    };
    return [{ kind: "message", from, message: reply }];
  }
  if (message.kind === "HB") {
    return [
      { kind: "message", from, message: { ...common, kind: "RESIGN" } },
      { kind: "registry_epoch", epoch },
    ];
  }
  return [];
}

function preVote(from: PeerId, epoch: number): Message {
  return { ...messageHeader(from, epoch), kind: "PREVOTE" };
}

function preVoteGrant(from: PeerId, myEpoch: number): Message {
  return { ...messageHeader(from, myEpoch + 1), kind: "PREVOTE_R", granted: true, myEpoch };
}

/** The incarnation and the voter set version have fixed values. */
function messageHeader(
  from: PeerId,
  epoch: number,
): Pick<Message, "epoch" | "uri" | "incarnation" | "configEpoch" | "configVersion"> {
  return { epoch, uri: uriOf(from), incarnation: 1, configEpoch: 0, configVersion: 1 };
}

/** Returns the kinds of the trace events among `effects`, for coverage reports. */
function tagsOf(effects: readonly Effect[]): string[] {
  return effects.flatMap((effect) => effect.kind === "emit" ? [effect.event.kind] : []);
}

/**
 * Returns a violation if no run may contain both messages: two peers send heartbeats in one epoch
 * (I1), a peer votes for two candidates (I3), or a winner also votes for another peer (I3). Sent
 * messages are kept, so the check covers the whole run.
 */
function conflictOf(
  a: Envelope,
  b: Envelope,
  name: (peer: number) => PeerId,
): InvariantViolation | undefined {
  if (a.message.epoch !== b.message.epoch) return undefined;
  const { epoch } = a.message;
  const [wonA, wonB] = [a.message.kind === "HB", b.message.kind === "HB"];
  if (wonA && wonB) {
    if (a.from === b.from) return undefined;
    return {
      invariant: "I1",
      message: `${name(a.from)} and ${name(b.from)} are both tracker of epoch ${epoch}`,
    };
  }
  if (a.from !== b.from) return undefined;
  const [grantA, grantB] = [isGrant(a), isGrant(b)];
  if (grantA && grantB && a.to !== b.to) {
    return {
      invariant: "I3",
      message: `${name(a.from)} votes for two candidates in epoch ${epoch}`,
    };
  }
  if ((grantA && wonB) || (grantB && wonA)) {
    return {
      invariant: "I3",
      message: `${name(a.from)} wins epoch ${epoch} and also votes for another candidate`,
    };
  }
  return undefined;
}

function isGrant({ message }: Envelope): boolean {
  return message.kind === "VOTE_R" && message.granted;
}

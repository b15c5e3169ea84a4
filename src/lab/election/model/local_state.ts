// The state of one peer in the model checker, and its normalization.

import type {
  DurableRecord,
  Message,
  RecordRead,
  State,
} from "../../../distributed/election/mod.ts";
import { FOREVER, NEVER } from "../../../distributed/election/mod.ts";
import type { Sent } from "./protocol.ts";

/** A pending disk write, with the messages to send when it completes. */
interface PendingWrite {
  readonly write: number;
  readonly record: DurableRecord;
  readonly then: readonly Envelope[];
}

export interface Envelope extends Sent {
  readonly message: Message;
}

/** The full state of a peer: its memory, its disk and its pending writes. */
export interface Local {
  readonly state: State;
  readonly disk: RecordRead;
  readonly writing: readonly PendingWrite[];
  /**
   * Whether none of the peer's disk writes completes until the peer crashes. Set once the peer
   * exceeds the model's limit on pending writes.
   */
  readonly writesStalled: boolean;
}

/**
 * Limits a peer to `most` pending disk writes. Once the peer exceeds the limit, none of its writes
 * complete until it crashes.
 *
 * The limit hides no behaviour, provided that the peer matches each completion to the right write.
 * There are two cases:
 *
 * - A write completes. The search also covers the run in which it completes before the next write
 *   begins. The two runs are equivalent, because a message that is sent earlier can stay in flight
 *   longer.
 * - A write never completes. It is then lost together with all later writes, just as with this
 *   limit.
 *
 * Set `most` above 1 to find bugs in which a peer confuses its writes.
 */
export function limitPendingWrites(local: Local, most: number): Local {
  const writesStalled = local.writesStalled || local.writing.length > most;
  return writesStalled ? { ...local, writing: [], writesStalled } : local;
}

/**
 * The two clock readings at which the model checker tries every step. At `early`, no lease, grace
 * period or promise not to vote has expired. At `late`, all have expired.
 * {@linkcode normalizeLocal} sets every timestamp to `early`.
 */
export const CLOCK_READINGS: Readonly<Record<"early" | "late", number>> = {
  early: 0,
  late: 2 ** 40,
};

/**
 * Normalizes timestamps, counters and random delays, so that equivalent states compare equal.
 *
 * Discarding the timestamps hides no behaviour, because every step is tried twice: at the `early`
 * time, when nothing has expired, and at the `late` time, when everything has (see
 * {@linkcode CLOCK_READINGS}). A step may compare the time with a promise not to vote, a lease, a
 * grace period or a deadline. If a role uses only one of these, the two times cover both results.
 * If a role uses several, each mixed case acts like one of the two times. For example, a tracker
 * without a lease that is within its grace period, or is excused by its lag, stays tracker, as at
 * `early`, and accepts higher epochs, as at `late`. Random delays only affect timestamps.
 */
export function normalizeLocal({ state, disk, writing, writesStalled }: Local): Local {
  const leads = state.role === "tracker";
  const voteWrite = state.role === "candidate" ? state.voteWrite : 0;
  const { durable, writes, failed, configWrite } = state;
  const rank = ranks([
    durable,
    writes,
    failed,
    voteWrite,
    configWrite,
    ...(state.epochWrite <= durable ? [] : [state.epochWrite]),
    ...writing.map(({ write }) => write),
  ]);
  return {
    state: {
      ...state,
      fails: 0,
      deferrals: 0,
      lag: 0,
      votedAt: CLOCK_READINGS.early,
      slowest: 0,
      // `epochWrite` is the ID of the disk write that stores the current epoch. The election only
      // checks whether that write has completed, so use 0 for any completed write.
      epochWrite: state.epochWrite <= durable ? 0 : rank(state.epochWrite),
      lastHeard: CLOCK_READINGS.early,
      deadline: normalizeTimestamp(state.deadline),
      armed: normalizeTimestamp(state.armed),
      generation: 0,
      incarnation: Math.min(state.incarnation, 1),
      unansweredSeq: Math.min(state.unansweredSeq, 1),
      seq: leads ? 1 : 0,
      sent: leads ? [CLOCK_READINGS.early] : [],
      acks: leads ? state.acks.map(() => CLOCK_READINGS.early) : [],
      ackBase: leads ? CLOCK_READINGS.early : NEVER,
      changeSince: CLOCK_READINGS.early,
      newcomerAck: CLOCK_READINGS.early,
      missing: [],
      graceUntil: leads ? CLOCK_READINGS.early + 1 : NEVER,
      countedSince: leads ? CLOCK_READINGS.early : NEVER,
      servedAt: leads ? CLOCK_READINGS.early : NEVER,
      repeatedAt: leads ? CLOCK_READINGS.early : NEVER,
      durable: rank(durable),
      writes: rank(writes),
      failed: rank(failed),
      voteWrite: rank(voteWrite),
      configWrite: rank(configWrite),
    },
    disk: disk.kind === "ok" ? { kind: "ok", record: normalizeIncarnation(disk.record) } : disk,
    writing: writing.map((write) => ({
      ...write,
      write: rank(write.write),
      record: normalizeIncarnation(write.record),
    })),
    writesStalled,
  };
}

/**
 * Normalizes the incarnation and sequence number of a message. A repeated heartbeat becomes a
 * regular one, which the model can deliver in both forms.
 */
export function normalizeMessage(message: Message): Message {
  const common = { ...message, incarnation: 1 };
  if (common.kind === "HB") delete common.needsNoReply;
  return "seq" in common ? { ...common, seq: 1 } : common;
}

/** Equal peer states have equal keys. New fields of the state are included automatically. */
export function keyOf({ state, disk, writing, writesStalled }: Local): string {
  let key = disk.kind === "ok" ? recordKey(disk.record) : disk.kind;
  if (writesStalled) key += " stalled";
  for (const field in state) {
    if (field === "settings") continue;
    const value = state[field as keyof State];
    key += typeof value === "object" ? `,${JSON.stringify(value)}` : `,${String(value)}`;
  }
  for (const { write, record, then } of writing) {
    key += `;${write} ${recordKey(record)}`;
    for (const { to, text } of then) key += `>${to}${text}`;
  }
  return key;
}

function recordKey({ epoch, votedFor, config, ...rest }: DurableRecord): string {
  return `${epoch} ${votedFor} ${JSON.stringify([config, rest])}`;
}

/** Maps every timestamp except `FOREVER` to the early clock reading. */
function normalizeTimestamp(at: number): number {
  return at === FOREVER ? FOREVER : CLOCK_READINGS.early;
}

/** Sets the incarnation to 1, because the number of earlier boots does not affect the election. */
function normalizeIncarnation(record: DurableRecord): DurableRecord {
  return { ...record, incarnation: 1 };
}

/** Returns a function that renumbers write IDs consecutively, in order, and maps 0 to 0. */
function ranks(writes: readonly number[]): (write: number) => number {
  const order = [...new Set([0, ...writes])].sort((a, b) => a - b);
  return (write) => order.indexOf(write);
}

// Indexes the messages of a run: when each message was sent, and when it was received or lost.

import type { TraceLine } from "../../../lab/run/mod.ts";
import { indexAfter, insertByTime } from "./by_time.ts";
import type { Span } from "./pace.ts";

/** A message between two peers. `from` and `to` are peer indexes, and times are in milliseconds. */
export interface Message {
  readonly seq: number;
  /** The protocol message type, such as `vote` or `heartbeat_reply`. */
  readonly kind: string;
  readonly from: number;
  readonly to: number;
  readonly sent: number;
  /** The arrival time. Undefined if the message is in flight or was lost. */
  received?: number;
  /** When and why the message was dropped. */
  lost?: { readonly at: number; readonly why: string };
  readonly epoch?: number;
  /** If this message is a reply, the ID (`mid`) of the request that it answers. */
  readonly answers?: unknown;
}

/** Matches the message types that are part of an election. */
const ELECTION_MESSAGE_KINDS = /^(prevote|vote|resign)/;
/** The number of messages that are sampled to estimate the typical latency. */
const LATENCY_SAMPLE_SIZE = 200;

/** Collects the messages between peers. Times are in milliseconds of run time. */
export class MessageIndex {
  /** All messages, sorted by send time. */
  readonly all: Message[] = [];
  /** The election messages, sorted by send time. */
  readonly electing: Message[] = [];
  /** The periods in which election messages were in flight, in time order. */
  readonly elections: (Span & { to: number })[] = [];
  /** The heartbeats that each peer has received, by peer index and sorted by arrival time. */
  readonly heartbeats: readonly Message[][];
  /** The heartbeat replies that each peer has received, by peer index and in order of arrival. */
  readonly answered: readonly Message[][];
  /** The reason for each rejected vote request, by the request's message ID. */
  readonly #rejectionReasons = new Map<unknown, string>();
  readonly #peerIndexes: ReadonlyMap<string, number>;
  readonly #inFlight = new Map<unknown, Message>();
  /** Receipts and drops that were reported before the matching send, by message ID. */
  readonly #earlyOutcomes = new Map<unknown, TraceLine>();
  /** The sequence number of each `message.sent` line, by message ID. */
  readonly #sendSeqs = new Map<unknown, number>();
  #maxLatencyMs = 0;
  /** The sorted latencies of the first messages, in milliseconds. */
  readonly #latencies: number[] = [];

  /** @param peerIndexes the index of each peer, by peer ID */
  constructor(peerIndexes: ReadonlyMap<string, number>) {
    this.#peerIndexes = peerIndexes;
    this.heartbeats = Array.from(peerIndexes, () => []);
    this.answered = Array.from(peerIndexes, () => []);
  }

  /** The median message latency in milliseconds. */
  get medianLatency(): number {
    return Math.max(this.#latencies[this.#latencies.length >> 1] ?? 0.3, 0.01);
  }

  /** Returns the sequence number of the `message.sent` line for the message ID `mid`. */
  findSendSeq(mid: unknown): number | undefined {
    return this.#sendSeqs.get(mid);
  }

  /** Returns undefined unless the message rejects a vote or pre-vote request. */
  getRejectionReason({ kind, answers }: Message): string | undefined {
    return kind.endsWith("vote_reply") ? this.#rejectionReasons.get(answers) : undefined;
  }

  /** Records the reason from an `election.deny` event. */
  recordRejection({ data = {} }: TraceLine): void {
    if (data["cause"] !== undefined) this.#rejectionReasons.set(data["cause"], String(data["why"]));
  }

  /** Yields the messages that were in flight at any time between `from` and `to`. */
  *between(from: number, to: number): Generator<Message> {
    const { all } = this;
    const end = indexAfter(all, to, ({ sent }) => sent);
    for (let i = indexAfter(all, from - this.#maxLatencyMs, ({ sent }) => sent); i < end; i++) {
      const message = all[i]!;
      if ((message.received ?? message.lost?.at ?? Infinity) >= from) yield message;
    }
  }

  /** Records a `message.*` event from the peer with the index `peer`. */
  add(line: TraceLine, peer: number): void {
    const { seq, kind, t, epoch, data = {} } = line;
    const mid = data["mid"];
    if (kind === "message.sent") {
      this.#sendSeqs.set(mid, seq);
      const to = this.#peerIndexes.get(String(data["to"]));
      if (to === undefined) return;
      const message: Message = {
        seq,
        kind: String(data["message"]),
        from: peer,
        to,
        sent: t,
        ...(epoch !== undefined && { epoch }),
        answers: data["cause"],
      };
      this.#inFlight.set(mid, message);
      insertByTime(this.all, message, ({ sent }) => sent);
      if (ELECTION_MESSAGE_KINDS.test(message.kind)) {
        insertByTime(this.electing, message, ({ sent }) => sent);
        this.#extendElection(t);
      }
      const early = this.#earlyOutcomes.get(mid);
      if (early === undefined) return;
      this.#earlyOutcomes.delete(mid);
      return this.#recordOutcome(early);
    }
    // On real threads, the receipt of a message can be reported before its send.
    if (this.#inFlight.has(mid)) this.#recordOutcome(line);
    else this.#earlyOutcomes.set(mid, line);
  }

  /** Records that a message in flight was received or dropped. */
  #recordOutcome({ kind, t, data = {} }: TraceLine): void {
    const message = this.#inFlight.get(data["mid"])!;
    this.#inFlight.delete(data["mid"]);
    if (kind === "message.dropped") {
      message.lost = { at: t, why: String(data["why"]) };
      return;
    }
    message.received = t;
    if (message.kind.startsWith("heartbeat")) {
      const lists = message.kind === "heartbeat" ? this.heartbeats : this.answered;
      insertByTime(lists[message.to]!, message, ({ received }) => received!);
    }
    this.#maxLatencyMs = Math.max(this.#maxLatencyMs, t - message.sent);
    if (this.#latencies.length < LATENCY_SAMPLE_SIZE) {
      insertByTime(this.#latencies, t - message.sent, (ms) => ms);
    }
    if (ELECTION_MESSAGE_KINDS.test(message.kind)) this.#extendElection(t);
  }

  /** Starts or extends an election period, for an election message sent or received at time `t`. */
  #extendElection(t: number): void {
    const margin = this.medianLatency;
    const last = this.elections.at(-1);
    if (last === undefined || t - margin > last.to) {
      this.elections.push({ from: t - margin, to: t + margin });
    } else last.to = Math.max(last.to, t + margin);
  }
}

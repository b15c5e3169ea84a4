// Packs the envelopes of one event loop iteration into a flat array, which is faster to clone than
// separate objects.

import { markIndirect } from "../../codec/envelope.ts";
import type {
  AskEnvelope,
  Envelope,
  ReplyEnvelope,
  RequestEnvelope,
  TellEnvelope,
} from "../../codec/envelope.ts";

/**
 * Several messages (envelopes) encoded as one flat array. Each entry is a number for its kind,
 * followed by its fields. Structured clone copies such an array several times faster than one
 * object per message. It spends most of its time on strings and nested arrays (see `bench/`).
 * Consecutive requests therefore share one entry for their receiver and method, and arguments are
 * stored inline.
 */
export type PackedBatch = unknown[];

/**
 * Marks a batch entry that sets the receiver and method for the requests that follow it. The fields
 * are `to, method, meta, chain length, ...chain`, where the chain lists the calling actors. The
 * length is -1 if there is no chain, and -2 if only the caller's ID follows.
 */
const TARGET = 0;
/**
 * Marks a batch entry for an ask (a request that expects a reply). It is followed by the request
 * ID, the remaining timeout (null for no limit), a weight, the number of arguments, and the
 * arguments. The weight is twice the message's flow control cost, plus 1 if the arguments need
 * decoding.
 */
const ASK = 1;
/**
 * Marks a batch entry for a tell (a one-way message). It is followed by a weight, the number of
 * arguments, and the arguments. The weight is twice the message's flow control cost, plus 1 if the
 * arguments need decoding.
 */
const TELL = 2;
/**
 * Marks a batch entry for a reply. It is followed by the request ID, the value, and bit flags: 1 if
 * the value needs decoding, 2 if it is an error, 4 if it is `undefined`, and 8 if the reply is
 * reliable. JSON cannot represent `undefined`, so that value is stored as null.
 */
const REPLY = 3;
/** An entry for any other kind of envelope. These are rare, and are stored unchanged. */
const OTHER = 4;
/** Like `ASK` and `TELL`, for an envelope whose `indirect` field is set. */
const [INDIRECT_ASK, INDIRECT_TELL] = [5, 6];
/** Marks the first entry of a delayed batch. It is followed by the fields of an `Arrival`. */
const DELAYED = 7;
const DELAYED_ENTRY_LENGTH = 4;
/** Marks the first entry of a batch whose wait is measured. It is followed by the time of posting. */
const POSTED = 8;
const POSTED_ENTRY_LENGTH = 2;
/** Like `TELL`, for a tell by name. The tell's `sequence` precedes the other fields. */
const NAMED_TELL = 9;
/** Marks a batch entry that sets `name` and `from` for the tells by name that follow it. */
const ROUTE = 10;
/** Marks a batch entry that sets the `index` of the next numbered call, from which later ones count. */
const INDEX = 11;
/** Marks a batch entry with an object that holds the rare fields of the next such call. */
const RARE_FIELDS = 12;
/** Like `ASK`, for an ask by name. */
const NAMED_ASK = 13;

/** When the receiver may deliver a delayed batch. */
export interface Arrival {
  /** The time in milliseconds, on the clock that all threads share. */
  readonly due: number;
  /** Whether the batch keeps its order among the other ordered batches of its link. */
  readonly isOrdered: boolean;
  /** The lane of an ordered batch. See `ArrivalOrder`. */
  readonly lane?: string | undefined;
}

export function withArrival(packed: PackedBatch, { due, isOrdered, lane }: Arrival): PackedBatch {
  return [DELAYED, due, isOrdered, lane, ...packed];
}

/** Returns `undefined` if the batch is not delayed. */
export function arrivalOf(packed: PackedBatch): Arrival | undefined {
  if (packed[0] !== DELAYED) return undefined;
  return {
    due: packed[1] as number,
    isOrdered: packed[2] as boolean,
    lane: packed[3] as Arrival["lane"],
  };
}

export function withPostingTime(packed: PackedBatch, time: number): PackedBatch {
  return [POSTED, time, ...packed];
}

/** Returns `undefined` if the sender did not add the time. */
export function postingTimeOf(packed: PackedBatch): number | undefined {
  return packed[0] === POSTED ? packed[1] as number : undefined;
}

function findFirstMessage(packed: PackedBatch): number {
  const kind = packed[0];
  if (kind === DELAYED) return DELAYED_ENTRY_LENGTH;
  return kind === POSTED ? POSTED_ENTRY_LENGTH : 0;
}

/** The fields that consecutive requests share, which are written only once. */
type Target = Pick<AskEnvelope, "to" | "method" | "meta" | "chain"> & {
  readonly from: AskEnvelope["from"] | undefined;
};

type Route = Pick<TellEnvelope, "name" | "from">;

type Tracking = Pick<
  TellEnvelope,
  "index" | "ledger" | "movesBuffers" | "isInherited" | "hasWaited"
>;

/** Builds one {@linkcode PackedBatch} batch from envelopes that are sent together. */
export class Packer {
  #packed: PackedBatch = [];
  #target: Target | undefined;
  #route: Route = {};
  #nextIndex: number | undefined;

  get empty(): boolean {
    return this.#packed.length === 0;
  }

  add(envelope: Envelope): void {
    switch (envelope.kind) {
      case "ask":
        this.#aim(envelope, envelope.chain, envelope.from);
        if (envelope.isByName) this.#writeTracking(envelope);
        this.#packed.push(
          envelope.indirect ? INDIRECT_ASK : envelope.isByName ? NAMED_ASK : ASK,
          envelope.id,
          envelope.left === Infinity ? null : envelope.left,
        );
        return this.#writeArguments(envelope);
      case "tell":
        this.#aim(envelope, this.#target?.chain, this.#target?.from);
        this.#writeTracking(envelope);
        if (envelope.name !== undefined) this.#beginNamedTell(envelope);
        else this.#packed.push(envelope.indirect ? INDIRECT_TELL : TELL);
        return this.#writeArguments(envelope);
      case "reply": {
        if (envelope.releasedName !== undefined) return void this.#packed.push(OTHER, envelope);
        const { id, value, coded, failed, reliable } = envelope;
        const nothing = value === undefined;
        const state = (reliable ? 8 : 0) + (nothing ? 4 : 0) + (failed ? 2 : 0) + (coded ? 1 : 0);
        this.#packed.push(REPLY, id, nothing ? null : value, state);
        return;
      }
      default:
        this.#packed.push(OTHER, envelope);
    }
  }

  /** Returns the batch built so far, and starts a new batch. */
  take(): PackedBatch {
    const packed = this.#packed;
    this.#packed = [];
    this.#target = undefined;
    this.#route = {};
    this.#nextIndex = undefined;
    return packed;
  }

  #writeTracking({ index, ledger, movesBuffers, isInherited, hasWaited }: Tracking): void {
    if (index !== this.#nextIndex) this.#packed.push(INDEX, index ?? null);
    this.#nextIndex = following(index);
    if ((ledger ?? movesBuffers ?? isInherited ?? hasWaited) === undefined) return;
    this.#packed.push(RARE_FIELDS, { ledger, movesBuffers, isInherited, hasWaited });
  }

  #beginNamedTell({ name, from, sequence }: TellEnvelope): void {
    if (this.#route.name !== name || this.#route.from !== from) {
      this.#route = { name, from } as Route;
      this.#packed.push(ROUTE, name, from ?? null);
    }
    this.#packed.push(NAMED_TELL, sequence);
  }

  /** Writes a `TARGET` entry, unless its fields match those of the previous request. */
  #aim(
    { to, method, meta }: RequestEnvelope,
    chain: Target["chain"],
    from: Target["from"],
  ): void {
    const last = this.#target;
    if (
      last !== undefined && last.to === to && last.method === method && last.meta === meta &&
      last.chain === chain && last.from === from
    ) return;
    this.#target = { to, method, meta, chain, from };
    const known = chain?.length ?? (from === undefined ? -1 : -2);
    this.#packed.push(TARGET, to, method, meta ?? null, known);
    if (known === -2) this.#packed.push(from);
    if (chain !== undefined) { for (const actor of chain) this.#packed.push(actor); }
  }

  #writeArguments({ args, cost, coded }: RequestEnvelope): void {
    const list = args as readonly unknown[];
    this.#packed.push(cost * 2 + (coded ? 1 : 0), list.length);
    for (const part of list) this.#packed.push(part);
  }
}

function following(index: number | undefined): number | undefined {
  return index === undefined ? undefined : index + 1 | 0;
}

/** @throws TypeError if `packed` is not a valid batch */
export function unpack(packed: PackedBatch): Envelope[] {
  return new Unpacker(packed).envelopes();
}

class Unpacker {
  readonly #packed: PackedBatch;
  #at: number;
  #route: Route = {};
  #target: Target | undefined;
  #nextIndex: number | undefined;
  #rareFields: unknown;

  constructor(packed: PackedBatch) {
    this.#packed = packed;
    this.#at = findFirstMessage(packed);
  }

  envelopes(): Envelope[] {
    const envelopes: Envelope[] = [];
    while (this.#at < this.#packed.length) {
      const kind = this.#next();
      if (kind === TARGET) this.#aim();
      else if (kind === ROUTE) this.#readRoute();
      else if (kind === INDEX) this.#nextIndex = this.#next() as number | null ?? undefined;
      else if (kind === RARE_FIELDS) this.#rareFields = this.#next();
      else envelopes.push(this.#envelope(kind));
    }
    return envelopes;
  }

  #next(): unknown {
    return this.#packed[this.#at++];
  }

  /**
   * Reads a `TARGET` entry, which sets the receiver, method, metadata and callers of the following
   * requests.
   */
  #aim(): void {
    const [to, method] = [this.#next(), this.#next()];
    const meta = this.#next() ?? undefined;
    const known = this.#packed[this.#at] as number;
    const chain = known < 0 ? void this.#at++ : this.#list();
    const from = known === -2 ? this.#next() : undefined;
    this.#target = { to, method, meta, chain, from } as Target;
  }

  #readRoute(): void {
    this.#route = { name: this.#next(), from: this.#next() ?? undefined } as Route;
  }

  #envelope(kind: unknown): Envelope {
    switch (kind) {
      case ASK:
        return this.#ask();
      case NAMED_ASK:
        return this.#namedAsk();
      case TELL:
        return this.#tell();
      case NAMED_TELL:
        return this.#namedTell();
      case INDIRECT_ASK:
        return markIndirect(this.#ask());
      case INDIRECT_TELL:
        return markIndirect(this.#tell());
      case REPLY:
        return this.#reply();
      case OTHER:
        return this.#next() as Envelope;
      default:
        throw new TypeError(`A message batch has an unknown entry kind at index ${this.#at - 1}`);
    }
  }

  #ask(): AskEnvelope {
    const { to, method, meta, chain, from } = this.#currentTarget();
    const id = this.#next() as number;
    const left = this.#next() as number | null ?? Infinity;
    const weight = this.#next() as number;
    const [coded, cost] = [(weight & 1) === 1, weight >>> 1];
    const args = this.#list();
    return from === undefined
      ? { kind: "ask", to, id, method, args, coded, cost, left, meta, chain }
      : { kind: "ask", to, id, method, args, coded, cost, left, meta, chain, from };
  }

  #namedAsk(): AskEnvelope {
    const ask = this.#ask();
    ask.isByName = true;
    return this.#readTracking(ask);
  }

  #tell(): TellEnvelope {
    const { to, method, meta } = this.#currentTarget();
    const weight = this.#next() as number;
    const [coded, cost] = [(weight & 1) === 1, weight >>> 1];
    const args = this.#list();
    return this.#readTracking({
      kind: "tell",
      to,
      method,
      args,
      coded,
      cost,
      meta,
      index: undefined,
    });
  }

  #readTracking<T extends RequestEnvelope>(call: T): T {
    call.index = this.#nextIndex;
    this.#nextIndex = following(call.index);
    if (this.#rareFields !== undefined) Object.assign(call, this.#rareFields);
    this.#rareFields = undefined;
    return call;
  }

  #namedTell(): TellEnvelope {
    const { name, from } = this.#route;
    const sequence = this.#next() as number;
    const tell = this.#tell();
    tell.name = name as string;
    tell.sequence = sequence;
    if (from !== undefined) tell.from = from;
    return tell;
  }

  #reply(): ReplyEnvelope {
    const id = this.#next() as number;
    const value = this.#next();
    const state = this.#next() as number;
    const [coded, failed] = [(state & 1) === 1, (state & 2) === 2];
    const result = (state & 4) === 4 ? undefined : value;
    const reply: ReplyEnvelope = { kind: "reply", id, value: result, coded, failed };
    return (state & 8) === 8 ? { ...reply, reliable: true } : reply;
  }

  /** Returns the fields of the latest `TARGET` entry, and throws if there was none. */
  #currentTarget(): Target {
    if (this.#target === undefined) {
      throw new TypeError("Internal error: a request from another thread names no target actor");
    }
    return this.#target;
  }

  #list(): unknown[] {
    const from = ++this.#at;
    this.#at += this.#packed[from - 1] as number;
    return this.#packed.slice(from, this.#at);
  }
}

/** Returns whether the argument is a primitive that JSON preserves exactly. */
export function isPlain(value: unknown): boolean {
  switch (typeof value) {
    case "string":
    case "boolean":
      return true;
    case "number":
      return Number.isFinite(value) && !Object.is(value, -0);
    default:
      return value === null;
  }
}

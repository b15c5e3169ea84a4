// The interface of a transport between machines, and the framing of messages.

import { FarError, NetworkError } from "../errors.ts";

/**
 * One of the two byte streams of a link. Separate lanes keep small messages from waiting behind
 * file chunks. Bytes are ordered within a lane, but not across lanes.
 */
export type Lane = "messages" | "chunks";

/**
 * An encrypted connection to another machine. The transport authenticates the remote key, but does
 * not decide whether that machine may join.
 */
export interface Link {
  /** The local public key as a string. `other` is the remote public key. */
  readonly self: string;
  readonly other: string;
  /** Whether this end initiated the connection. */
  readonly dialed: boolean;
  /** The remote address, for messages to users. */
  readonly address: string;
  /** The key of the relay machine, which cannot read the traffic. Undefined for a direct link. */
  readonly through?: string | undefined;
  /** Sends `parts` and takes ownership of them. Never throws: a closed link discards the data. */
  send(lane: Lane, parts: readonly Uint8Array[]): void;
  /**
   * Registers `free` to be called when the link has sent all bytes of `part`, so that the buffer
   * can be reused. After registering, pass `part` to `send()` exactly once. The call of `free` is
   * not guaranteed.
   */
  whenSent?(part: Uint8Array, free: () => void): void;
  /** The bytes that were passed to `send()` but are still queued in this machine's memory. */
  readonly queuedBytes?: number;
  /**
   * Resolves when the bytes that the lane `chunks` has accepted so far have left this machine's
   * memory, or the link has closed. Absent if the link queues nothing.
   */
  flushed?(): Promise<void>;
  /**
   * Call it only once. The callback also gets the bytes that have already arrived. Empty `bytes`
   * are a sign of life: the lane is carrying data, but there is nothing to read yet.
   */
  receive(on: (lane: Lane, bytes: Uint8Array) => void): void;
  /** Resolves when the link has closed for any reason. Never rejects. */
  readonly closed: Promise<void>;
  /** Closes the link. Data that was already sent may still arrive. */
  close(): void;
}

/** Creates links between machines. The implementations use js-libp2p or an in-memory network. */
export interface Transport {
  readonly key: string;
  /** The current addresses of this machine as `host:port`. Empty if it does not listen. */
  readonly addresses: readonly string[];
  readonly port?: number | undefined;
  /**
   * Opens a direct link to `address`.
   *
   * @throws NetworkError with the reason if the connection fails
   */
  connect(address: string, signal: AbortSignal): Promise<Link>;
  /**
   * Returns one address for each IP address that the host in `address` currently resolves to.
   *
   * @throws NetworkError if the host name cannot be resolved
   */
  resolve(address: string): Promise<readonly string[]>;
  /**
   * Opens a relayed link to the machine with the public key `key`.
   *
   * @param between this machine's direct link to the relay machine
   * @throws NetworkError
   */
  connectThrough(between: Link, key: string, signal: AbortSignal): Promise<Link>;
  /**
   * Sets the callback for incoming links. Call this method once, before the address is published.
   *
   * @param direct lets this machine act as a relay. Given a public key, returns the direct link to
   * that machine if it has been admitted to the network. Connections are relayed only between such
   * machines.
   */
  accept(on: (link: Link) => void, direct?: (key: string) => Link | undefined): void;
  /**
   * Starts discovery on the local network, and calls `on` repeatedly with each address found.
   *
   * @param answers returns whether this machine should reply to discovery queries
   * @param onError is called at most once, if discovery fails
   * @param connected returns the number of connected machines. Queries slow down while it is above
   * 0 and does not fall.
   */
  found?(
    on: (address: string) => void,
    answers: () => boolean,
    onError?: (error: Error) => void,
    connected?: () => number,
  ): void;
  /** Closes all links and listeners. */
  close(): Promise<void>;
}

/**
 * The maximum size of an encoded message, not counting any binary body that follows it. For scale,
 * the chunk hashes of a 1 TiB file take 2 MiB.
 */
export const MAX_HEAD_BYTES: number = 8 * 2 ** 20;

/** @throws FarError if `bytes` exceeds `limit` */
export function checkMessageSize(bytes: number, limit: number): void {
  if (bytes <= limit) return;
  const [size, most] = [bytes, limit].map((each) => (each / 2 ** 20).toFixed(1));
  throw new FarError(
    "too_large",
    `A message of ${size} MiB is too large to send to another machine. The limit is ${most} MiB`,
  );
}

/**
 * The memory limit of one connection, in bytes. It applies separately to unanswered incoming calls
 * and to outgoing messages that the other machine has not read yet.
 */
export const MAX_PENDING_BYTES: number = 512 * 2 ** 20;

/** The size of a frame's prefix, which holds the 32-bit lengths of the head and the body. */
const PREFIX_BYTES = 8;

/** Up to this size, a loop copies bytes faster than `set()` with a subarray. */
const MAX_LOOP_COPY_BYTES = 32;

/** The destination of a frame's body, and the callback to run when the body has arrived. */
export interface FrameBodySink {
  /** The buffer to fill. Its length must equal the body's length. */
  readonly body: Uint8Array;
  done(): void;
}

export function concat(parts: readonly Uint8Array[]): Uint8Array {
  const result = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    result.set(part, at);
    at += part.length;
  }
  return result;
}

/** Writes `length` as a 32-bit big-endian integer. */
function writeLength(into: Uint8Array, at: number, length: number): void {
  for (let i = 3; i >= 0; i--, length /= 256) into[at + i] = length;
}

/** Reads a 32-bit big-endian integer at the offset `at`. */
function readLength(from: Uint8Array, at: number): number {
  let length = 0;
  for (let i = at; i < at + 4; i++) length = 256 * length + (from[i] as number);
  return length;
}

/** Builds a frame: the two lengths, the head (an encoded message) and the raw body, if any. */
export function frame(head: Uint8Array, body?: Uint8Array): Uint8Array[] {
  const prefix = new Uint8Array(PREFIX_BYTES);
  writeLength(prefix, 0, head.length);
  writeLength(prefix, 4, body?.length ?? 0);
  return body === undefined || body.length === 0 ? [prefix, head] : [prefix, head, body];
}

/** Reassembles the frames of a byte stream from pieces of any size. */
export class FrameReader {
  readonly #take: (head: Uint8Array, bodyLength: number) => FrameBodySink;
  readonly #prefix: Uint8Array = new Uint8Array(PREFIX_BYTES);
  /** The buffer that is being filled. `#filled` counts the bytes written to it. */
  #target: Uint8Array = this.#prefix;
  #filled = 0;
  #part: "prefix" | "head" | "body" = "prefix";
  #bodyLength = 0;
  #taken: FrameBodySink | undefined;

  /**
   * `take` is called with each complete head, and returns the buffer for the body, which the reader
   * never allocates itself. `take` may throw to reject the frame.
   */
  constructor(take: (head: Uint8Array, bodyLength: number) => FrameBodySink) {
    this.#take = take;
  }

  /** Whether the reader is between frames. A stream that ends in any other state was truncated. */
  get between(): boolean {
    return this.#part === "prefix" && this.#filled === 0;
  }

  /** @throws NetworkError if a head exceeds the size limit, or any error that `take` throws */
  push(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      const room = this.#target.length - this.#filled;
      const end = Math.min(at + room, bytes.length);
      if (room > MAX_LOOP_COPY_BYTES) this.#target.set(bytes.subarray(at, end), this.#filled);
      else for (let i = at; i < end; i++) this.#target[this.#filled + i - at] = bytes[i] as number;
      this.#filled += end - at;
      at = end;
      while (this.#filled === this.#target.length) this.#next();
    }
  }

  #next(): void {
    if (this.#part === "prefix") {
      const head = readLength(this.#target, 0);
      this.#bodyLength = readLength(this.#target, 4);
      if (head === 0 || head > MAX_HEAD_BYTES) {
        throw new NetworkError(
          "protocol",
          `Received a message of ${head} bytes, expected 1 to ${MAX_HEAD_BYTES}`,
        );
      }
      return this.#fill("head", new Uint8Array(head));
    }
    if (this.#part === "head") {
      this.#taken = this.#take(this.#target, this.#bodyLength);
      if (this.#bodyLength > 0) return this.#fill("body", this.#taken.body);
    }
    const taken = this.#taken;
    this.#taken = undefined;
    this.#fill("prefix", this.#prefix);
    taken?.done();
  }

  #fill(part: "prefix" | "head" | "body", target: Uint8Array): void {
    this.#part = part;
    this.#target = target;
    this.#filled = 0;
  }
}

/**
 * The two byte streams between a pair of machines: small messages wait but a moment behind chunks of files, however slow the way is. Each
 * arrives in order, but not in order with the other one.
 */
export type Lane = "messages" | "chunks";

/** An encrypted connection to another machine. The engine makes sure which key is at the other end; whether that machine may join is decided elsewhere. */
export interface Link {
  /** The public keys of both ends, as text. */
  readonly self: string;
  readonly other: string;
  /** Whether this end made the connection. */
  readonly dialed: boolean;
  /** Where the other end is, for people. */
  readonly address: string;
  /** The key of the machine that passes it on, and cannot read it; undefined where it is direct. */
  readonly through?: string | undefined;
  /** Sends all of `parts`, which belong to the engine from then on. Never throws: a link that is closed forgets them. */
  send(lane: Lane, parts: readonly Uint8Array[]): void;
  /** Calls `free` once all of `part`, which is about to be sent once, has left its buffer; perhaps never. */
  whenSent?(part: Uint8Array, free: () => void): void;
  /** Has `on` hear what comes, from the first byte on; called once. */
  receive(on: (lane: Lane, bytes: Uint8Array) => void): void;
  /** Settles when nothing comes any more, whichever end closed it or died. Never rejects. */
  readonly closed: Promise<void>;
  /** Messages that were sent before may still arrive. */
  close(): void;
}

/** How machines reach each other. One is js-libp2p, one is in memory. */
export interface Engine {
  /** This machine's public key, as text. */
  readonly key: string;
  /** Where it is reached now, as `host:port`; nothing unless it listens. */
  readonly addresses: readonly string[];
  /** The port at which it listens. */
  readonly port?: number | undefined;
  /** @throws NetworkError saying why nobody is reached at `address` */
  connect(address: string, signal: AbortSignal): Promise<Link>;
  /** Connects with the machine that has `key` by way of the one at the other end of `between`. @throws NetworkError */
  connectThrough(between: Link, key: string, signal: AbortSignal): Promise<Link>;
  /**
   * Has `on` hear of every connection that others make; called once, before anybody can know the address.
   *
   * @param direct gives the direct link to the machine that has a key, if it was let in: connections are passed on only between such
   */
  accept(on: (link: Link) => void, direct?: (key: string) => Link | undefined): void;
  /**
   * Has `on` hear, again and again, where other machines are that say so on the local network; only where the engine looks for them.
   *
   * @param answers whether this machine says so, too
   */
  found?(on: (address: string) => void, answers: () => boolean): void;
  /** Closes all there is. */
  close(): Promise<void>;
}

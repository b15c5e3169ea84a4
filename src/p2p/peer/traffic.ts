// Counts the file data of one machine's peers in shared memory. The counts outlast a peer's crash,
// and reading them takes no message, which would change the timing of a simulation.

/** The counters of all peers. A copy on another thread shares their memory. */
export interface TrafficTable {
  readonly peers: readonly string[];
  readonly memory: SharedArrayBuffer;
}

/** `delivered` is the part of `sent` that the downloads of this machine's peers have accepted. */
const COUNTERS = ["sent", "delivered", "received"] as const;

type Counter = (typeof COUNTERS)[number];

export function createTrafficTable(peers: readonly string[]): TrafficTable {
  const bytes = peers.length * COUNTERS.length * BigInt64Array.BYTES_PER_ELEMENT;
  return { peers, memory: new SharedArrayBuffer(bytes) };
}

/** Reads and updates a table, in bytes. */
export class Traffic {
  readonly #peers: readonly string[];
  readonly #counters: BigInt64Array;

  constructor({ peers, memory }: TrafficTable) {
    this.#peers = peers;
    this.#counters = new BigInt64Array(memory);
  }

  recordSent(holder: string, bytes: number): void {
    this.#add(holder, "sent", bytes);
  }

  /** `holder` can be a peer of another machine. */
  recordAccepted(holder: string, receiver: string, bytes: number): void {
    this.#add(holder, "delivered", bytes);
    this.#add(receiver, "received", bytes);
  }

  /** Returns 0 for a peer that is not in the table. */
  read(peer: string, counter: Counter): number {
    const index = this.#indexOf(peer, counter);
    return index === undefined ? 0 : Number(Atomics.load(this.#counters, index));
  }

  #add(peer: string, counter: Counter, bytes: number): void {
    const index = this.#indexOf(peer, counter);
    if (index !== undefined) Atomics.add(this.#counters, index, BigInt(bytes));
  }

  #indexOf(peer: string, counter: Counter): number | undefined {
    const row = this.#peers.indexOf(peer);
    return row < 0 ? undefined : row * COUNTERS.length + COUNTERS.indexOf(counter);
  }
}

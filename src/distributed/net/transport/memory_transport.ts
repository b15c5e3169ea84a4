// An in-memory transport with fault injection, for tests and simulations.

import type { ActorContext } from "../../../actors/mod.ts";
import { concat, type Lane, type Link, type Transport } from "./transport.ts";
import { NetworkError } from "../errors.ts";

type Host = Pick<ActorContext, "clock" | "random">;

const DISCOVERY_INTERVAL_MS = 2_000;

/**
 * An in-memory network for tests and simulations. Its methods inject the faults of real networks.
 */
export class MemoryNetwork {
  /** The maximum one-way latency, in milliseconds. */
  latency = 2;
  /** Simulated DNS. Maps an address with a host name, such as `app:1`, to machines' addresses. */
  readonly hostNames: Map<string, readonly string[]> = new Map();
  readonly #transports = new Map<string, MemoryTransport>();
  readonly #links = new Set<MemoryLink>();
  readonly #cut = new Set<string>();
  readonly #shielded = new Set<string>();
  /** The host of each machine that has moved. By default, the host is the machine's name. */
  readonly #hosts = new Map<string, string>();

  /**
   * Creates the transport of the machine `name`, with the address `name:1`. The machine's previous
   * transport and its connections are closed.
   *
   * @param key the machine's key. Default: a random key.
   * @param original to simulate a machine that was copied together with its key, the name of the
   * machine that it was copied from
   */
  transport(name: string, host: Host, key?: Uint8Array, original: string = name): Transport {
    this.#transports.get(name)?.die();
    const text = `${original}#${key ?? host.random.next().toString(36).slice(2)}`;
    const transport = new MemoryTransport(this, name, host, text);
    this.#transports.set(name, transport);
    return transport;
  }

  /** Closes the connections, as after a gateway crash. `name` then needs a new transport. */
  crash(name: string): void {
    this.#transports.get(name)?.die();
  }

  /** Calls `on` with the address of each discoverable machine that `self` can reach. */
  discover(self: MemoryTransport, on: (address: string) => void): void {
    for (const transport of this.#transports.values()) {
      if (transport === self || !transport.alive || this.isCut(self, transport)) continue;
      if (transport.answers()) on(this.addressOf(transport.name));
    }
  }

  addressOf(name: string): string {
    return `${this.#hosts.get(name) ?? name}:1`;
  }

  /** Changes the machine's address to `host:1`. Its connections go silent without closing. */
  move(name: string, host: string): void {
    this.#hosts.set(name, host);
    for (const link of this.#links) {
      if (link.from.name === name || link.to.name === name) link.addressChanged = true;
    }
  }

  /** Enables or disables a firewall that blocks incoming connections to the machine `name`. */
  shield(name: string, on: boolean = true): void {
    if (on) this.#shielded.add(name);
    else this.#shielded.delete(name);
  }

  /**
   * Silently interrupts or restores the traffic between two machines. Data sent during the
   * interruption arrives afterwards.
   */
  cut(a: string, b: string, off: boolean = true): void {
    for (const pair of [`${a}>${b}`, `${b}>${a}`]) {
      if (off) this.#cut.add(pair);
      else this.#cut.delete(pair);
    }
    if (!off) { for (const link of this.#links) link.deliverDue(); }
  }

  /** Simulates a power failure: the machine goes silent without closing its connections. */
  powerOff(name: string): void {
    const transport = this.#transports.get(name);
    if (transport !== undefined) transport.off = true;
  }

  /** Data in flight between the two machines may be truncated within a message. */
  reset(a: string, b: string): void {
    for (const link of this.#between(a, b)) link.break();
  }

  #between(a: string, b: string): MemoryLink[] {
    return [...this.#links].filter(({ from, to }) =>
      from.name === a && to.name === b || from.name === b && to.name === a
    );
  }

  /** Traffic is interrupted by a partition, or because either machine has lost power. */
  isCut(from: MemoryTransport, to: MemoryTransport): boolean {
    return from.off || to.off || this.#cut.has(`${from.name}>${to.name}`);
  }

  /** @throws NetworkError if the address is unreachable */
  connect(from: MemoryTransport, address: string): Link {
    const to = [...this.#transports.values()].find(({ name }) => this.addressOf(name) === address);
    const open = to !== undefined && to.alive && !this.#shielded.has(to.name);
    if (!open || !from.alive || this.isCut(from, to) || from.key === to.key) {
      throw new NetworkError("unreachable", `Cannot reach ${address}`);
    }
    return this.#link(from, to);
  }

  /**
   * Opens a relayed link to the machine with `key`.
   *
   * @param linkToRelay this machine's direct link to the relay machine
   * @throws NetworkError unless the relay has admitted both machines and has direct links to them
   */
  relay(linkToRelay: MemoryLink, key: string): Link {
    const remote = (linkToRelay.to.direct(key) as MemoryLink | undefined)?.partner;
    const known = linkToRelay.to.direct(linkToRelay.self) === linkToRelay.partner &&
      remote?.from.direct(linkToRelay.other) === remote;
    if (!known || remote === undefined || !linkToRelay.isPassable || !remote.isPassable) {
      throw new NetworkError("unreachable", "The relay machine did not forward the connection");
    }
    return this.#link(linkToRelay.from, remote.from, [linkToRelay, remote]);
  }

  /** Creates both ends of a link, and returns the dialing end. */
  #link(from: MemoryTransport, to: MemoryTransport, relayLinks?: RelayLinks): Link {
    const [here, remote] = [
      new MemoryLink(this, from, to, true, relayLinks),
      new MemoryLink(this, to, from, false, relayLinks && [relayLinks[1], relayLinks[0]]),
    ];
    here.join(remote);
    remote.join(here);
    for (const link of [here, remote]) {
      this.#links.add(link);
      void link.closed.then(() => this.#links.delete(link));
    }
    to.accepted(remote);
    return here;
  }

  /** Resets all connections of a machine, as the operating system does when a process exits. */
  hangUp(transport: MemoryTransport): void {
    for (const link of this.#links) if (link.from === transport) link.break();
  }
}

/** The links of the local and of the remote machine to a relay. */
type RelayLinks = readonly [own: MemoryLink, other: MemoryLink];

class MemoryTransport implements Transport {
  readonly key: string;
  readonly name: string;
  readonly host: Host;
  /** Whether the machine has lost power. */
  off = false;
  /** Returns whether the machine replies to local discovery. */
  answers = (): boolean => true;
  direct: (key: string) => Link | undefined = () => undefined;
  readonly #network: MemoryNetwork;
  #accept: ((link: Link) => void) | undefined;
  #dead = false;

  constructor(network: MemoryNetwork, name: string, host: Host, key: string) {
    this.#network = network;
    this.name = name;
    this.host = host;
    this.key = key;
  }

  get addresses(): readonly string[] {
    return [this.#network.addressOf(this.name)];
  }

  get alive(): boolean {
    return this.#accept !== undefined && !this.#dead;
  }

  async connect(address: string): Promise<Link> {
    await this.#latency();
    return this.#network.connect(this, this.#network.hostNames.get(address)?.[0] ?? address);
  }

  resolve(address: string): Promise<readonly string[]> {
    return Promise.resolve(this.#network.hostNames.get(address) ?? [address]);
  }

  async connectThrough(between: Link, key: string): Promise<Link> {
    await this.#latency();
    return this.#network.relay(between as MemoryLink, key);
  }

  #latency(): Promise<void> {
    const { clock, random } = this.host;
    return new Promise((resolve) =>
      clock.setTimeout(resolve, this.#network.latency * random.next())
    );
  }

  accept(on: (link: Link) => void, direct: MemoryTransport["direct"] = this.direct): void {
    this.#accept = on;
    this.direct = direct;
  }

  found(on: (address: string) => void, answers: () => boolean): void {
    this.answers = answers;
    const poll = (): void => {
      if (this.#dead) return;
      this.#network.discover(this, on);
      this.host.clock.setTimeout(poll, DISCOVERY_INTERVAL_MS);
    };
    this.host.clock.setTimeout(poll, this.#network.latency);
  }

  /** Passes an incoming link to the `accept` callback, asynchronously. */
  accepted(link: Link): void {
    this.host.clock.setTimeout(() => this.#accept?.(link), 0);
  }

  /** Shuts down the transport and resets all of its connections. */
  die(): void {
    if (this.#dead) return;
    this.#dead = true;
    this.#network.hangUp(this);
  }

  close(): Promise<void> {
    this.die();
    return Promise.resolve();
  }
}

/** A piece of data in flight on one of a link's two streams. */
interface Segment {
  readonly lane: Lane;
  readonly bytes: Uint8Array;
}

/**
 * One end of an in-memory connection. Deliveries are scheduled on the receiving machine's clock.
 */
class MemoryLink implements Link {
  readonly self: string;
  readonly other: string;
  readonly address: string;
  readonly dialed: boolean;
  readonly closed: Promise<void>;
  readonly from: MemoryTransport;
  readonly to: MemoryTransport;
  readonly through: string | undefined;
  partner!: MemoryLink;
  /** Whether either machine has changed its address, so that the link carries no more data. */
  addressChanged = false;
  readonly #network: MemoryNetwork;
  readonly #relayLinks: RelayLinks | undefined;
  readonly #waiting: Readonly<Record<Lane, Uint8Array[]>> = { messages: [], chunks: [] };
  /** The pieces in flight to this end, in order. */
  #inFlight: Segment[] = [];
  /**
   * The number of segments whose latency has elapsed but that are not delivered yet, because the
   * network is interrupted or no receive callback is set.
   */
  #due = 0;
  #on: ((lane: Lane, bytes: Uint8Array) => void) | undefined;
  #end!: () => void;
  #over = false;
  /** Whether the other end has closed. This end closes after the remaining data has arrived. */
  #closing = false;

  constructor(
    network: MemoryNetwork,
    from: MemoryTransport,
    to: MemoryTransport,
    dialed: boolean,
    relayLinks?: RelayLinks,
  ) {
    this.#network = network;
    this.from = from;
    this.to = to;
    this.dialed = dialed;
    this.self = from.key;
    this.other = to.key;
    this.address = network.addressOf(to.name);
    this.closed = new Promise((resolve) => this.#end = resolve);
    this.#relayLinks = relayLinks;
    this.through = relayLinks?.[0].other;
    if (relayLinks === undefined) return;
    // Close a relayed link shortly after either of its two legs closes. `relayLinks[0]` is the leg
    // from this machine to the relay, and `relayLinks[1]` is the other machine's leg. This machine
    // notices that the other leg has closed only if its own leg still works.
    const stop = (): void =>
      void from.host.clock.setTimeout(() => this.#stop(), 2 * network.latency);
    void relayLinks[0].closed.then(stop);
    void relayLinks[1].partner.closed.then(() => relayLinks[0].isPassable && stop());
  }

  /** Whether data can currently reach this end. */
  get isPassable(): boolean {
    if (this.addressChanged) return false;
    return this.#relayLinks?.every((leg) => leg.isPassable) ??
      !this.#network.isCut(this.to, this.from);
  }

  join(partner: MemoryLink): void {
    this.partner = partner;
  }

  send(lane: Lane, parts: readonly Uint8Array[]): void {
    if (this.#over) return;
    const waiting = this.#waiting[lane];
    if (waiting.length === 0) queueMicrotask(() => this.#flush(lane));
    for (const part of parts) waiting.push(part.slice());
  }

  /** Sends all data of the current tick as one piece, as TCP would. */
  #flush(lane: Lane): void {
    const parts = this.#waiting[lane].splice(0);
    if (parts.length > 0) this.partner.#take({ lane, bytes: concat(parts) });
  }

  /** Queues data that the other end has sent, for delivery after a random latency. */
  #take(pipe: Segment): void {
    const { clock, random } = this.from.host;
    this.#inFlight.push(pipe);
    clock.setTimeout(() => {
      this.#due++;
      this.deliverDue();
    }, this.#network.latency * random.next());
  }

  /** Delivers the pieces that are due, unless the network is interrupted. */
  deliverDue(): void {
    if (!this.isPassable) return;
    while (this.#due > 0 && this.#on !== undefined && !this.#over) {
      this.#due--;
      const next = this.#inFlight.shift();
      if (next !== undefined) this.#on(next.lane, next.bytes);
    }
    if (this.#closing && this.#due === 0) this.#stop();
  }

  receive(on: (lane: Lane, bytes: Uint8Array) => void): void {
    this.#on = on;
    this.from.host.clock.setTimeout(() => this.deliverDue(), 0);
  }

  /** Both ends close abruptly after a random latency, and data in flight is lost or truncated. */
  break(): void {
    // The link was already closed gracefully, so all data that was sent still arrives.
    if (this.#over) return;
    for (const end of [this, this.partner]) {
      const { clock, random } = end.from.host;
      clock.setTimeout(() => end.#breakOff(random.next()), this.#network.latency * random.next());
    }
  }

  /** Closes this end abruptly, after delivering `fraction` (0 to 1) of the next piece in flight. */
  #breakOff(fraction: number): void {
    if (this.#over) return;
    if (!this.isPassable) {
      // The network is interrupted, so this end cannot notice the connection reset yet. Drop the
      // data in flight now, and close when the network recovers.
      [this.#inFlight, this.#due, this.#closing] = [[], 0, true];
      return;
    }
    const last = this.#inFlight.shift();
    if (last !== undefined && this.#on !== undefined) {
      this.#on(last.lane, last.bytes.subarray(0, Math.floor(last.bytes.length * fraction)));
    }
    this.#stop();
  }

  /** Closes this end at once, and discards the data that is still in flight to it. */
  #stop(): void {
    this.#over = true;
    this.#inFlight = [];
    this.#end();
  }

  close(): void {
    if (this.#over) return;
    for (const lane of ["messages", "chunks"] as const) this.#flush(lane);
    this.#stop();
    const partner = this.partner;
    // The other end closes only after it has received all data that was sent.
    partner.from.host.clock.setTimeout(() => {
      partner.#due = partner.#inFlight.length;
      partner.#closing = true;
      partner.deliverDue();
    }, this.#network.latency);
  }
}

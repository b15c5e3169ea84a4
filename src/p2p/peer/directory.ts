// Tracks the refs of the other peers, and opens connections to them before an election needs them.

import type { ActorContext, ActorId, ActorRef, AnyRef, RegistryEvent } from "../../actors/mod.ts";
import { SENDER_ADDRESS_KEY } from "./message_trace.ts";
import type { PeerProtocol } from "./protocol.ts";

/** The prefix of every peer's name in the registry. */
export const PEER_PREFIX = "p2p.peer.";

export function peerName(id: string): string {
  return `${PEER_PREFIX}${id}`;
}

/**
 * A local cache of the other peers' actor refs. It is updated from the name registry, but keeps its
 * entries if the registry crashes. It also adds any unknown peer that sends a message to this peer.
 */
export class PeerDirectory {
  readonly #ctx: ActorContext;
  readonly #refs = new Map<string, ActorRef<PeerProtocol>>();
  /** The last exited actor of each peer, whose late messages must not add the peer again. */
  readonly #exitedActors = new Map<string, ActorId>();
  readonly #self: string;
  #onChange: (peer: string, present: boolean) => void = () => {};

  /** @param self this peer's ID, which the directory excludes */
  constructor(ctx: ActorContext, self: string) {
    this.#ctx = ctx;
    this.#self = self;
    ctx.registry.watch({ prefix: PEER_PREFIX }, (event) => this.#apply(event));
  }

  /** `changed` is never called while this peer's actor is still starting. */
  listen(changed: (peer: string, present: boolean) => void): void {
    this.#onChange = changed;
  }

  get ids(): string[] {
    return [...this.#refs.keys()];
  }

  get(peer: string): ActorRef<PeerProtocol> | undefined {
    return this.#refs.get(peer);
  }

  /** The registry may have crashed before it reported the sender of the current request. */
  learnFromRequest(peer: string): void {
    if (peer === this.#self || this.#refs.has(peer)) return;
    const address = this.#ctx.request?.meta[SENDER_ADDRESS_KEY] as ActorId | undefined;
    if (address === undefined || address === this.#exitedActors.get(peer)) return;
    const ref = this.#ctx.refTo<PeerProtocol>(address);
    this.#refs.set(peer, ref);
    this.#ctx.monitor(ref, () => this.#removePeer(peer, ref));
    this.#onChange(peer, true);
  }

  others(): IterableIterator<[string, ActorRef<PeerProtocol>]> {
    return this.#refs.entries();
  }

  #apply(event: RegistryEvent): void {
    if (event.type === "synced") return;
    const { name, ref } = event.entry;
    const peer = name.slice(PEER_PREFIX.length);
    if (peer === this.#self) return;
    if (event.type === "registered") {
      this.#refs.set(peer, ref.as<PeerProtocol>());
      return this.#onChange(peer, true);
    }
    this.#removePeer(peer, ref);
  }

  #removePeer(peer: string, ref: AnyRef): void {
    this.#exitedActors.set(peer, ref.id);
    // The peer may already have restarted with a new ref.
    if (this.#refs.get(peer)?.id !== ref.id) return;
    this.#refs.delete(peer);
    this.#onChange(peer, false);
  }
}

type Ref = Pick<ActorRef<PeerProtocol>, "ready">;

/**
 * In clusters up to this size, a peer connects to each other peer as soon as it discovers that
 * peer. With so few connections, that is cheaper than waiting for start-up to finish.
 */
const MAX_PEERS_TO_LINK_IMMEDIATELY = 7;
/**
 * In clusters up to this size, each peer connects to all other peers in advance. In larger
 * clusters, most of those connections would never be used, so a peer connects only to the peers
 * that are next in line to become the tracker.
 */
const MAX_PEERS_FOR_FULL_MESH = 40;
/** How many of the tracker's successors each peer of a large cluster connects to. */
const LINKED_SUCCESSOR_COUNT = 2;
/**
 * How long a peer waits after an election before it connects to the peers that are next in line to
 * become the tracker. Connecting earlier could delay the new tracker's heartbeats.
 */
const SUCCESSOR_LINK_DELAY_MS = 2_000;
/** After this time without a new peer, the cluster's start-up counts as finished. */
const STARTUP_QUIET_MS = 500;
/** The pause between opening two connections, which lets heartbeats be processed. */
const LINK_INTERVAL_MS = 5;

/**
 * Opens connections to other peers in advance, so that an election never has to wait for a
 * connection.
 *
 * In larger clusters, connecting is postponed until no new peers appear. Each connection costs
 * about 1 ms of work on three threads, which would slow down the peers that are still starting.
 */
export class EarlyLinks {
  readonly #ctx: Pick<ActorContext, "after">;
  readonly #voterCount: number;
  #unlinked: Ref[] = [];
  #timer: Disposable | undefined;

  /** @param peers the number of voters in the cluster */
  constructor(ctx: Pick<ActorContext, "after">, peers: number) {
    this.#ctx = ctx;
    this.#voterCount = peers;
  }

  /**
   * Connects to a newly discovered peer now, later or never, depending on the size of the cluster.
   */
  linkToPeer(ref: Ref): void {
    if (this.#voterCount > MAX_PEERS_FOR_FULL_MESH) return;
    if (this.#voterCount <= MAX_PEERS_TO_LINK_IMMEDIATELY) return openLink(ref);
    this.#unlinked.push(ref);
    this.#scheduleNextLink(STARTUP_QUIET_MS);
  }

  /**
   * In a large cluster, schedules connections to the peers that are next in line to become the
   * tracker. If the tracker fails, every peer immediately sends a message to its first successor,
   * so that connection should already be open.
   *
   * @param refs the tracker's successors, in order of succession
   */
  linkToSuccessors(refs: readonly Ref[]): void {
    if (this.#voterCount <= MAX_PEERS_FOR_FULL_MESH) return;
    this.#unlinked = refs.slice(0, LINKED_SUCCESSOR_COUNT);
    this.#scheduleNextLink(SUCCESSOR_LINK_DELAY_MS);
  }

  /** Connects to the queued peers one at a time, starting after `ms`. */
  #scheduleNextLink(ms: number): void {
    this.#timer?.[Symbol.dispose]();
    this.#timer = this.#ctx.after(ms, () => {
      const ref = this.#unlinked.shift();
      if (ref === undefined) return;
      openLink(ref);
      this.#scheduleNextLink(LINK_INTERVAL_MS);
    });
  }
}

function openLink(ref: Ref): void {
  void ref.ready().catch(() => {});
}

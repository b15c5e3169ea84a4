// Implements the option `lines` and the fault `bandwidth`: sets the rates of the lines, and
// connects the peers to them.

import { actor, type NodeId, nodeOf } from "../../../actors/mod.ts";
import type { ActorSystem } from "../../../actors/runtime/mod.ts";
import { peerName } from "../../peer/directory.ts";
import type { Carry, LineProtocol, WireProtocol } from "../../peer/wire.ts";
import type { ClusterSettings } from "../api.ts";
import type { ClusterBackend } from "../cluster_backend.ts";
import type { ClusterEventMap } from "../events/event_map.ts";
import { resolveLines } from "../line_settings.ts";
import type { PeerSpecs } from "../peers/peer_specs.ts";
import type { DetailsOf } from "./fault_table.ts";
import { combineRates, type LineRates, Lines } from "./lines.ts";

/** An ongoing `bandwidth` fault. */
export interface BandwidthFault extends DetailsOf<"bandwidth"> {
  readonly peer: string;
}

/** The parts of a cluster that lines need. */
interface LineCluster {
  readonly peers: readonly string[];
  readonly options: ClusterSettings;
  readonly backend: ClusterBackend;
  readonly system: ActorSystem;
  readonly specs: PeerSpecs;
  readonly lifecycle: { isUp(peer: string): boolean; peerAt(node: NodeId): string | undefined };
  announce(kind: "peer.line", data: ClusterEventMap["peer.line"]): void;
}

/** File data passes no line until a setting or a fault needs one. */
export class Bandwidth {
  readonly #cluster: LineCluster;
  #lines: Lines | undefined;
  /** The rates of the option `lines`, by peer ID. */
  #baseRates: ReadonlyMap<string, LineRates> = new Map();
  #rates: ReadonlyMap<string, LineRates> = new Map();

  constructor(cluster: LineCluster) {
    this.#cluster = cluster;
  }

  /** Applies the option `lines`. Call this once, when the actor system has started. */
  applySettings(): void {
    const { options: { lines = [] }, peers, system } = this.#cluster;
    if (lines.length === 0) return;
    this.#baseRates = resolveLines(lines, peers, system.seed);
    this.update([]);
    for (const [peer, { up, down }] of this.#baseRates) {
      this.#cluster.announce("peer.line", {
        peer,
        ...(up !== Infinity && { up }),
        ...(down !== Infinity && { down }),
      });
    }
  }

  /** Applies all ongoing faults. */
  update(faults: readonly BandwidthFault[]): void {
    const rates = new Map(this.#baseRates);
    for (const fault of faults) {
      rates.set(fault.peer, combineRates([rates.get(fault.peer) ?? {}, fault]));
    }
    this.#rates = rates;
    this.#lines ??= this.#createLines();
    this.#lines.setRates(rates);
  }

  /** Returns the current rates of the peer's line. */
  ratesOf(peer: string): LineRates {
    return this.#rates.get(peer) ?? { up: Infinity, down: Infinity };
  }

  /** Connects a running peer, which may have received its arguments before the lines existed. */
  connect(peer: string): void {
    const { lines } = this.#cluster.specs;
    if (lines === undefined) return;
    this.#cluster.system.registry.via<WireProtocol>(peerName(peer)).tell.useLines(lines);
  }

  /** Empties the lines, whose timer would keep the process alive. Call this after the peers stop. */
  close(): void {
    this.#lines?.setRates(new Map());
  }

  #createLines(): Lines {
    const { backend, system, lifecycle } = this.#cluster;
    const lines = new Lines({
      now: () => system.now(),
      setTimeout: (fn, ms) => backend.after(ms, fn),
    });
    const carry: Carry = (holder, requester, bytes) =>
      lines.carry(holder, requester && lifecycle.peerAt(nodeOf(requester)), bytes);
    // The spawn fails only if the cluster is closing.
    if (!backend.connectLines?.(carry)) this.#connectThroughActor(carry).catch(() => {});
    return lines;
  }

  /** Peers on other threads reach the lines through an actor on the main thread. */
  async #connectThroughActor(carry: Carry): Promise<void> {
    const { system, specs, peers, lifecycle } = this.#cluster;
    specs.lines = await system.spawn(
      actor((): LineProtocol => ({ carry }), { interleaving: ["carry"] }),
    );
    for (const peer of peers) if (lifecycle.isUp(peer)) this.connect(peer);
  }
}

// Implements the fault `bandwidth`: sets the rates of the lines, and connects the peers to them.

import { actor, type NodeId, nodeOf } from "../../../actors/mod.ts";
import type { ActorSystem } from "../../../actors/runtime/mod.ts";
import { peerName } from "../../peer/directory.ts";
import type { Carry, LineProtocol, WireProtocol } from "../../peer/wire.ts";
import type { ClusterBackend } from "../cluster_backend.ts";
import type { PeerSpecs } from "../peers/peer_specs.ts";
import type { DetailsOf } from "./fault_table.ts";
import { type LineRates, Lines } from "./lines.ts";

/** An ongoing `bandwidth` fault. */
export interface BandwidthFault extends DetailsOf<"bandwidth"> {
  readonly peer: string;
}

/** The parts of a cluster that lines need. */
interface LineCluster {
  readonly peers: readonly string[];
  readonly backend: ClusterBackend;
  readonly system: ActorSystem;
  readonly specs: PeerSpecs;
  readonly lifecycle: { isUp(peer: string): boolean; peerAt(node: NodeId): string | undefined };
}

/** Created with a cluster's first `bandwidth` fault. Until then, file data passes no line. */
export class Bandwidth {
  readonly #cluster: LineCluster;
  readonly #lines: Lines;

  constructor(cluster: LineCluster) {
    const { backend, system, lifecycle } = cluster;
    this.#cluster = cluster;
    this.#lines = new Lines({
      now: () => system.now(),
      setTimeout: (fn, ms) => backend.after(ms, fn),
    });
    const carry: Carry = (holder, requester, bytes) =>
      this.#lines.carry(holder, requester && lifecycle.peerAt(nodeOf(requester)), bytes);
    // The spawn fails only if the cluster is closing.
    if (!backend.connectLines?.(carry)) this.#connectThroughActor(carry).catch(() => {});
  }

  /** Applies all ongoing faults. If several affect one line, the lowest rate wins. */
  update(faults: readonly BandwidthFault[]): void {
    const rates = new Map<string, LineRates>();
    for (const { peer, up = Infinity, down = Infinity } of faults) {
      const other = rates.get(peer) ?? { up, down };
      rates.set(peer, { up: Math.min(up, other.up), down: Math.min(down, other.down) });
    }
    this.#lines.setRates(rates);
  }

  /** Connects a running peer, which may have received its arguments before the first fault. */
  connect(peer: string): void {
    const { system: { registry }, specs: { lines } } = this.#cluster;
    if (lines !== undefined) registry.via<WireProtocol>(peerName(peer)).tell.useLines(lines);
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

// Moves the tracker (leader) role to a peer that has direct, unrelayed connections to a majority of
// the voters.

import { TroupeError } from "../../../actors/mod.ts";
import { majority } from "../../../distributed/election/mod.ts";
import type { Connectivity } from "../../../distributed/net/gateway_api.ts";
import { peerOf } from "../../../distributed/voter/mod.ts";
import type { PeerView } from "../api.ts";
import type { ClusterContext } from "../context.ts";
import { machineNameOf } from "../targets.ts";

/** How long after a change of connections or roles to check for a better-connected tracker. */
const SETTLE_DELAY_MS = 3_000;

/**
 * Looks for a better tracker (leader) if the current tracker needs a relay to reach a majority of
 * the voters. Returns a voter that reaches a majority directly. Returns undefined if no change is
 * needed or no such voter exists.
 */
function findBetterTracker(
  connectivity: Connectivity,
  voters: readonly string[],
  view: readonly PeerView[],
): string | undefined {
  const peers = voters.map(peerOf);
  const reachesMajority = (peer: string): boolean => {
    const machine = machineNameOf(peer);
    const near = [machine, ...connectivity.get(machine) ?? []];
    return peers.filter((id) => near.includes(machineNameOf(id))).length >= majority(peers.length);
  };
  const tracker = view.find(({ role }) => role === "tracker");
  if (tracker === undefined || reachesMajority(tracker.id)) return undefined;
  const eligible = view.filter(({ id, role }) => role === "follower" && peers.includes(id));
  return eligible.map(({ id }) => id).sort().find(reachesMajority);
}

/**
 * Keeps the tracker on a peer that reaches a majority of the voters directly, so that its
 * heartbeats do not depend on a relay. All machines compute the same peer after each change, and
 * that peer's machine starts the election.
 */
export class TrackerPlacement implements Disposable {
  readonly #cluster: ClusterContext;
  #connectivity: Connectivity = new Map();
  #timer: Disposable | undefined;

  constructor(cluster: ClusterContext) {
    this.#cluster = cluster;
  }

  /** Call this when roles or connections have changed. */
  changed(connectivity: Connectivity = this.#connectivity): void {
    this.#connectivity = connectivity;
    const allSeeAll = [...connectivity.values()].every(({ length }) =>
      length >= connectivity.size - 1
    );
    if (allSeeAll) return;
    this.#timer ??= this.#cluster.backend.after(
      SETTLE_DELAY_MS,
      () => void this.#checkPlacement().catch(ignoreFailedRequest),
    );
  }

  /** If the better-connected peer is local, makes it start an election. */
  async #checkPlacement(): Promise<void> {
    this.#timer = undefined;
    const { network, registry, peers } = this.#cluster;
    const connectivity = this.#connectivity;
    const voters = (await network?.electorate(registry))?.voters ?? [];
    const peer = findBetterTracker(connectivity, voters, this.#cluster.view());
    if (peer !== undefined && peers.includes(peer)) await this.#cluster.peer(peer).ask.campaign();
  }

  [Symbol.dispose](): void {
    this.#connectivity = new Map();
    this.#timer?.[Symbol.dispose]();
  }
}

/**
 * Whatever makes a request fail, such as a lost connection, also triggers another check. Any other
 * error is a bug, and is rethrown.
 */
function ignoreFailedRequest(error: unknown): void {
  if (!(error instanceof TroupeError)) throw error;
}

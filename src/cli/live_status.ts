// Reads the state that the web UI shows, from the same sources as `troupe status`.

import type { TransferStatus } from "../p2p/peer/reports.ts";
import type { LiveStatus } from "../web/live/mod.ts";
import type { CliCluster } from "./control/cli_cluster.ts";
import type { FaultCommands } from "./faults/fault_commands.ts";
import { assessVoters, queryPeerStatuses } from "./faults/voters.ts";

/** Returns a function that reads the cluster's present state. */
export function createStatusReader(
  cluster: Pick<CliCluster, "peer" | "view" | "machines">,
  faultCommands: Pick<FaultCommands, "active">,
): () => Promise<LiveStatus> {
  /** A peer that does not respond keeps the downloads that it last reported. */
  let reported = new Map<string, readonly TransferStatus[]>();
  return async () => {
    const faults = await faultCommands.active();
    const paused = faults.flatMap(({ verb, peers }) => verb === "pause" ? peers : []);
    const peers = await queryPeerStatuses(cluster, paused);
    const stall = (id: string): TransferStatus[] =>
      (reported.get(id) ?? []).map((transfer) => {
        return { ...transfer, rate: 0, holders: [], sources: [], note: `${id} does not respond` };
      });
    reported = new Map(
      peers.filter(({ up, machine }) => up && machine === undefined)
        .map(({ id, status }) => [id, status?.transfers ?? stall(id)]),
    );
    return {
      peers: peers.map(({ status: _status, ...peer }) => peer),
      faults,
      voters: (await assessVoters(cluster, peers))?.voters.length || undefined,
      transfers: [...reported].flatMap(([peer, all]) => all.map((each) => ({ ...each, peer }))),
    };
  };
}

import type { Disk } from "../actor/mod.ts";
import type { Config } from "../election/mod.ts";
import { compareConfig, firstRecord, tornSlot } from "../election/mod.ts";
import type { PeerArgs } from "./args.ts";
import { readRecord, StateFile, statePath } from "./state_file.ts";
import { peerOf, voterOf } from "./voter_id.ts";

/** A peer that is about to run, perhaps for the first time. */
export interface ProvisionedPeer extends Pick<PeerArgs, "id" | "electorate" | "state"> {
  readonly disk: Disk;
}

/**
 * Makes the peers of a cluster that never ran: writes their first durable records. Done once, by who creates the peers; a record that
 * is missing later was lost, and its peer may not vote any more.
 *
 * Peers that join a cluster which ran before take over its electorate: with two of the same version, two trackers could be elected in one
 * epoch. A peer that is listed there and has no record has lost its votes, and gets no new one. Gives the peers that are left without.
 *
 * @param joined the electorate of a cluster on other machines that these peers join, and what tells this machine from any other: there may be a
 * peer of the same name that they have not heard of, and one vote must not be given twice
 * @param met whether other machines have known this one (R9): any peer without a record may have voted then, whatever the others' records list
 */
export async function provision(
  peers: readonly ProvisionedPeer[],
  joined?: { readonly electorate: Config; readonly machine: string },
  met: boolean = false,
): Promise<readonly string[]> {
  let known = joined?.electorate;
  let ran = joined !== undefined;
  const news: { readonly file: StateFile; readonly peer: ProvisionedPeer }[] = [];
  for (const peer of peers) {
    const file = new StateFile(peer.disk, peer.state);
    const { disk: found } = await file.read(peer.id);
    if (found.kind === "missing") news.push({ file, peer });
    if (found.kind !== "ok") continue;
    const { config, incarnation } = found.record;
    ran ||= incarnation > 0;
    if (!known || compareConfig(config.epoch, config.version, known) > 0) known = config;
  }
  const isListed = (id: string): boolean => known?.voters.map(peerOf).includes(id) === true;
  const lost = news.map(({ peer }) => peer.id).filter((id) => met || (ran && isListed(id)));
  // Together: a disk makes many files safe in the time of one.
  const written = await Promise.allSettled(news.map(async ({ file, peer }) => {
    if (lost.includes(peer.id)) return;
    const first = firstRecord(peer.electorate);
    const voter = joined === undefined ? peer.id : voterOf(peer.id, joined.machine);
    await file.create({ ...first, config: known ?? first.config }, voter);
  }));
  for (const result of written) if (result.status === "rejected") throw result.reason;
  return lost;
}

/** Leaves the last vote in the state `folder` of a peer that is down half written. Gives whether there was one. */
export async function tearState(disk: Disk, folder: string): Promise<boolean> {
  const record = await readRecord(disk, folder);
  const torn = record && tornSlot(record);
  if (torn === undefined) return false;
  await using file = await disk.open(statePath(folder), "write");
  await file.write(torn.bytes, torn.position);
  await file.sync();
  return true;
}

/** Takes away what is in the state `folder` of a peer that is down, and in the folders in it. */
export async function wipeState(disk: Disk, folder: string): Promise<void> {
  for (const { name, kind } of await disk.list(folder)) {
    const path = `${folder}/${name}`;
    if (kind === "directory") await wipeState(disk, path);
    else await disk.remove(path);
  }
  await disk.syncDirectory(folder);
}

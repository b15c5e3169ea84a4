// Checks that simulated machines can download files and agree on a tracker after the last fault of
// a fuzz run.

import { toError } from "../../../actors/mod.ts";
import { peerId } from "../../../p2p/cluster/targets.ts";
import { agreement } from "../../../p2p/cluster/events/view.ts";
import { majority, newestConfig } from "../../../distributed/election/mod.ts";
import { peerName } from "../../../p2p/peer/directory.ts";
import type { PeerProtocol } from "../../../p2p/peer/mod.ts";
import type { MachineOptions, SimulatedMachines } from "./machines.ts";
import type { FailedCheck } from "./fuzz_run.ts";

/** Time limit, from the last fault, for connected machines to download each other's files. */
const DOWNLOAD_DEADLINE_MS = 10_000;
/**
 * Minimum time for which two machines must have been connected when the download deadline expires.
 * If they connected more recently, an unfinished download between them is not a failure.
 */
const MIN_CONNECTED_MS = 5_000;
/**
 * Extra time to wait before reporting a late download. The last fault may have broken a connection
 * that still looks open. Such a connection closes within this time, and its downloads are then not
 * required.
 */
const DEAD_CONNECTION_MS = 2_000;
/** How long machines may take to reconnect and agree. This is far above the expected time. */
const AGREEMENT_DEADLINE_MS = 30_000;
/** The interval between two attempts or observations. */
const POLL_INTERVAL_MS = 250;

function sampleName(machine: string): string {
  return `${machine}.txt`;
}

/** Returns the file that `machine` must share for {@linkcode checkDownloads}. */
export function sampleFiles(machine: string): NonNullable<MachineOptions["files"]> {
  return { [peerId(1, machine)]: { [sampleName(machine)]: new TextEncoder().encode(machine) } };
}

/**
 * Makes every machine download the sample file of every other machine. Returns a failure for each
 * connected pair that did not finish within `DOWNLOAD_DEADLINE_MS`.
 */
export async function checkDownloads(
  machines: SimulatedMachines,
  names: readonly string[],
): Promise<FailedCheck[]> {
  const pairs = names.flatMap((to) =>
    names.filter((from) => from !== to).map((from) => ({
      to,
      from,
      state: "idle" as "idle" | "running" | "done",
      why: "the download did not finish",
    }))
  );
  const { controls } = machines.world;
  const deadline = controls.now + DOWNLOAD_DEADLINE_MS;
  const pending = () => pairs.filter(({ state }) => state !== "done");
  while (pending().length > 0 && controls.now < deadline) {
    for (const pair of pairs.filter(({ state }) => state === "idle")) {
      pair.state = "running";
      machines.get(pair.to).peer(1).download(sampleName(pair.from)).then(
        () => pair.state = "done",
        (error) => Object.assign(pair, { state: "idle", why: toError(error).message }),
      );
    }
    await machines.advance(Math.min(POLL_INTERVAL_MS, deadline - controls.now));
  }
  const late = pending().map((pair) => ({ ...pair }));
  if (late.length > 0) await machines.advance(DEAD_CONNECTION_MS);
  return late
    .filter(({ to, from }) => machines.connectedSince(to, from) <= deadline - MIN_CONNECTED_MS)
    .map(({ to, from, why }) => ({
      check: "downloads",
      message: `${to} did not download from the connected machine ${from} within ` +
        `${DOWNLOAD_DEADLINE_MS / 1_000} s after the last fault: ${why}`,
    }));
}

/**
 * Advances virtual time until all machines see all peers and follow the same tracker. Returns a
 * failed check on timeout. If most voters have lost their vote records, no tracker is required,
 * because only an operator can repair that.
 */
export async function checkAgreement(
  machines: SimulatedMachines,
  names: readonly string[],
): Promise<FailedCheck[]> {
  const all = names.map((name) => machines.get(name));
  const peers = all.flatMap(({ peers }) => peers);
  const isOneNetwork = (): boolean =>
    all.every((machine) => machine.view().filter(({ up }) => up).length === peers.length);
  for (let waited = 0; waited < AGREEMENT_DEADLINE_MS; waited += POLL_INTERVAL_MS) {
    await machines.advance(POLL_INTERVAL_MS);
    if (!isOneNetwork()) continue;
    const [first, ...others] = all.map((machine) => agreement(machine.view()));
    const agreed = first !== undefined &&
      others.every((each) => each?.tracker === first.tracker && each.epoch === first.epoch);
    if (agreed || await hasLostMajority(machines, names)) return [];
  }
  const views = names.map((name) => `${name} sees ${describeView(machines, name)}`);
  return [{
    check: isOneNetwork() ? "agreed" : "one-network",
    message: `the machines did not agree on a tracker within ${AGREEMENT_DEADLINE_MS / 1_000} s ` +
      `after the last fault: ${views.join("; ")}`,
  }];
}

/**
 * Returns whether the network is unable to elect a tracker. That is the case if no peer is tracker,
 * and fewer than a majority of the current voters still have their vote records.
 */
async function hasLostMajority(
  machines: SimulatedMachines,
  names: readonly string[],
): Promise<boolean> {
  const all = names.map((name) => machines.get(name));
  if (all.some((machine) => machine.view().some(({ role }) => role === "tracker"))) return false;
  const reports = await Promise.all(
    all.flatMap(({ peers, registry }) =>
      peers.map((id) => registry.via<PeerProtocol>(peerName(id)).ask.standing())
    ),
  );
  const { voters } = newestConfig(reports.map(({ config }) => config))!;
  const able = reports.filter(({ voter, lost }) => !lost && voters.includes(voter));
  return able.length < majority(voters.length);
}

function describeView(machines: SimulatedMachines, name: string): string {
  return machines.get(name).view().map(({ id, role, epoch, tracker }) => {
    const follows = role === "follower" && tracker !== undefined ? ` of ${tracker}` : "";
    return `${id} as ${role}${follows} in epoch ${epoch}`;
  }).join(", ");
}

// Lets console commands wait for a complete index of files.

import { highestIn } from "../../p2p/cluster/events/view.ts";
import type { CliCluster } from "../control/cli_cluster.ts";
import { pause, unlessAborted } from "../waiting.ts";
import type { ConsoleSession } from "./session.ts";

/** How long peers may take to announce their files to a new tracker. */
const ANNOUNCE_TIMEOUT_MS = 3_000;
const POLL_INTERVAL_MS = 20;

/**
 * Waits until the tracker has indexed the files of every running peer, so that the next line of a
 * script sees them all. Gives up silently after 3 seconds in which no peer reports hashing
 * progress, because one stuck peer must not block the script.
 */
export async function waitForCatalogue(
  { cluster, note }: Pick<ConsoleSession, "cluster" | "note">,
  signal: AbortSignal,
): Promise<void> {
  const startedAt = performance.now();
  let from = startedAt;
  let isReported = false;
  using _hashing = cluster.on("files.hashing", () => void (from = performance.now()));
  while (performance.now() - from < ANNOUNCE_TIMEOUT_MS) {
    if ((await unannouncedPeers(cluster, signal))?.length === 0) return;
    if (!isReported && performance.now() - startedAt >= ANNOUNCE_TIMEOUT_MS) {
      isReported = true;
      note("waiting for peers to finish hashing their files");
    }
    await pause(POLL_INTERVAL_MS, signal);
  }
}

/**
 * Returns the running peers that have not yet announced all their files to the tracker, or
 * `undefined` if no tracker responds.
 */
async function unannouncedPeers(
  cluster: CliCluster,
  signal: AbortSignal,
): Promise<readonly string[] | undefined> {
  const up = cluster.view().filter((view) => view.up).map(({ id }) => id);
  const tracker = highestIn("tracker", cluster.view());
  if (tracker === undefined) return undefined;
  try {
    const { catalogue } = await unlessAborted(cluster.peer(tracker.id).status(), signal);
    return catalogue && up.filter((id) => !catalogue.peers.includes(id));
  } catch {
    signal.throwIfAborted();
    return undefined;
  }
}

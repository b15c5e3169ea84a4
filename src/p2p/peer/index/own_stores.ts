// Chooses the file in which a peer stores the index of its own files.

import { ignoreDiskError } from "../../../actors/disk.ts";
import type { ActorContext } from "../../../actors/mod.ts";
import { ManifestStore } from "../../sharing/mod.ts";
import type { PeerArgs } from "../args.ts";

export interface OwnStores {
  /** The store that persists file hashes across restarts. */
  readonly store: ManifestStore;
  /** A store for this run only. Set if no peer can have a copy of the files in `store`. */
  readonly runStore?: ManifestStore;
}

/** A peer that has switched from the hash cache to its run's store keeps it after a restart. */
export async function chooseOwnStores(
  ctx: ActorContext,
  { id, state, manifests, startsWithoutCopies }: PeerArgs,
  isFirstStart: boolean,
): Promise<OwnStores> {
  const runPath = `${state}/manifests`;
  const runStore = new ManifestStore(ctx, runPath, id);
  if (manifests === undefined) return { store: runStore };
  const store = new ManifestStore(ctx, manifests, id);
  if (startsWithoutCopies !== true) return { store };
  if (isFirstStart) return { store, runStore };
  return { store: await ctx.disk.stat(runPath).catch(ignoreDiskError) ? runStore : store };
}

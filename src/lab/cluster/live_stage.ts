// Creates the cluster for a live run, with real threads and real folders.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { tabulateLatency } from "../../simulation/network/latency.ts";
import { startCluster } from "../../p2p/cluster/start_cluster.ts";
import { makeFolder } from "../../actors/runtime/threads/disk/make_folder.ts";
import { measuresBusyTime } from "../../actors/runtime/threads/event_loop_load.ts";
import { LiveFiles } from "./live_files.ts";
import {
  latencyOf,
  planPeerIds,
  type Stage,
  type StageOptions,
  toClusterSettings,
} from "./stage.ts";
import { RefusedFaultError } from "../core/run_options.ts";

/** Uses `options.folder`, or else a temporary folder that is deleted on disposal. */
export async function openLiveStage(options: StageOptions): Promise<Stage> {
  const { plan, files, mutant } = options;
  if (plan.mutant !== undefined || mutant !== undefined) {
    const why = "mutants are supported only in simulation";
    throw new RefusedFaultError("live", [{ id: "cluster", verb: "mutant", why }]);
  }
  const root = options.folder ?? await mkdtemp(join(tmpdir(), "troupe-run-"));
  const disk = new LiveFiles(root);
  const { shared } = disk;
  const clear = async (): Promise<void> => {
    await disk[Symbol.asyncDispose]();
    if (options.folder === undefined) await rm(root, { recursive: true, force: true });
  };
  try {
    for (const peer of planPeerIds(plan)) makeFolder(join(shared, peer));
    for (const { name, content, holders } of files.values()) {
      for (const holder of holders) await disk.put(holder, name, content);
    }
    const latency = latencyOf(plan);
    const cluster = await startCluster(
      { ...toClusterSettings(options), folder: root, shared },
      { live: { latencies: latency && tabulateLatency(latency), load: options.load } },
    );
    return {
      cluster,
      measuresBusyTime: measuresBusyTime(),
      put: (peer, name, content) => disk.put(peer, name, content),
      async remove(peer, name) {
        await disk.findWrites(name);
        await rm(join(shared, peer, name), { force: true });
      },
      findWrites: (name) => disk.findWrites(name),
      prepareCheck: (_peer, path, content) => disk.prepareCheck(path, content),
      async [Symbol.asyncDispose]() {
        await cluster.close();
        await clear();
      },
    };
  } catch (error) {
    await clear();
    throw error;
  }
}

// Creates the cluster for a simulated run, with virtual time and simulated disks.

import type { SystemEvent } from "../../actors/mod.ts";
import { trace } from "../../actors/runtime/core/events/listeners.ts";
import { FileContents } from "../../simulation/disk/file_contents.ts";
import { createSimulatedCluster } from "../../p2p/cluster/simulated_cluster.ts";
import { mutantPeer } from "../election/mutants/mod.ts";
import type { GeneratedFile } from "./generated_file.ts";
import { latencyOf, type Stage, type StageOptions, toClusterSettings } from "./stage.ts";

export async function openSimulatedStage(options: StageOptions): Promise<Stage> {
  const { plan, files } = options;
  const mutant = options.mutant ??
    (plan.mutant === undefined ? undefined : mutantPeer(plan.mutant, plan.protocol));
  const shared: Record<string, Record<string, GeneratedFile>> = {};
  for (const { name, content, holders } of files.values()) {
    for (const holder of holders) {
      shared[holder] ??= {};
      shared[holder][name] = content;
    }
  }
  const latency = latencyOf(plan);
  // Three of four events are about messages, and the cluster itself ignores them.
  const record = (event: SystemEvent): void => {
    trace(event);
    options.onEvent(event);
  };
  const soleListeners = options.skipsShutdown
    ? new Map([["message.sent", record], ["message.received", record]])
    : undefined;
  const cluster = await createSimulatedCluster(
    {
      runtime: "simulation",
      ...toClusterSettings(options),
      files: shared,
      ...(latency && { latency }),
      ...(mutant && { peer: mutant }),
    },
    { load: options.load, hasInstantEvents: true, soleListeners },
  );
  /** The last intact download of each file. Later downloads share its pages, so they compare fast. */
  const intact = new WeakMap<GeneratedFile, FileContents>();
  return {
    cluster,
    measuresBusyTime: true,
    put(peer, name, content) {
      cluster.disk(peer).put(`${cluster.folders(peer).shared}/${name}`, content);
      return Promise.resolve();
    },
    async remove(peer, name) {
      await cluster.disk(peer).direct.remove(`${cluster.folders(peer).shared}/${name}`);
    },
    findWrites: () => undefined,
    prepareCheck(peer, path, content) {
      const actual = cluster.contents(peer, path);
      const isIntact = actual?.equals(intact.get(content) ?? FileContents.of(content)) === true;
      if (isIntact) intact.set(content, actual);
      return Promise.resolve(() => isIntact);
    },
    async [Symbol.asyncDispose]() {
      if (options.skipsShutdown) cluster.abandon();
      else await cluster.close();
    },
  };
}

// Simulated clusters whose peers are made slow.

import assert from "node:assert/strict";
import { createCluster } from "../../../../src/mod.ts";
import type { Cluster, ClusterOptions } from "../../../../src/p2p/cluster/mod.ts";
import { InvariantAlarm } from "../../../support/invariant_alarm.ts";

/** Returns the name of the one file that `peer` shares. */
export const fileOf = (peer: string): string => `notes-of-${peer}.txt`;

/** A cluster that has a tracker and a complete index. Disposal fails if an invariant broke. */
export interface SettledCluster extends AsyncDisposable {
  readonly cluster: Cluster;
  /** The first tracker. */
  readonly tracker: string;
  readonly followers: readonly string[];
  /** Returns the number of elections that are won during the next `ms` milliseconds. */
  electionsIn(ms: number): Promise<number>;
  /** Lets `peer` search for the file of `holder`, and download it. */
  fetch(peer: string, holder: string): Promise<void>;
  /** Waits for `work`, and fails if it takes longer than `ms` milliseconds. */
  within(ms: number, work: Promise<unknown>): Promise<void>;
}

export async function settledCluster(
  peers: number,
  options: ClusterOptions = {},
): Promise<SettledCluster> {
  const ids = Array.from({ length: peers }, (_, n) => `peer-${n + 1}`);
  const files = Object.fromEntries(ids.map((id) => [id, { [fileOf(id)]: `text of ${id}` }]));
  const settings = { runtime: "simulation", seed: 1, peers, files, ...options } as const;
  const alarm = new InvariantAlarm(settings);
  const cluster = await createCluster({ ...settings, onEvent: alarm.onEvent });
  const { time } = cluster;
  let elections = 0;
  cluster.on("election.win", () => void elections++);
  await cluster.tracker();
  await time.sleep(500);
  const { tracker } = await cluster.tracker();
  return {
    cluster,
    tracker,
    followers: ids.filter((id) => id !== tracker),
    async electionsIn(ms) {
      const before = elections;
      await time.sleep(ms);
      return elections - before;
    },
    async fetch(peer, holder) {
      const found = await cluster.peer(peer).search(fileOf(holder));
      assert.equal(found[0]?.name, fileOf(holder));
      await cluster.peer(peer).download(fileOf(holder));
    },
    async within(ms, work) {
      let expire!: (error: Error) => void;
      const expired = new Promise<never>((_, reject) => expire = reject);
      using _timer = time.at(time.now() + ms, () => expire(new Error(`unfinished after ${ms} ms`)));
      await Promise.race([work, expired]);
    },
    async [Symbol.asyncDispose]() {
      await cluster.faults.undoAll();
      await cluster.close();
      alarm.check();
    },
  };
}

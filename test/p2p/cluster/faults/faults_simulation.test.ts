import assert from "node:assert/strict";
import type { SystemEvent } from "../../../../src/actor.ts";
import { createCluster } from "../../../../src/p2p/cluster/mod.ts";
import { costly } from "../../../support/costly.ts";
import { InvariantAlarm } from "../../../support/invariant_alarm.ts";
import type { MakeBed } from "../faults_conformance.ts";
import { failOverWithTimers, faultsConform } from "../faults_conformance.ts";
import { messagesConform } from "../messages_conformance.ts";

const make: MakeBed = async (settings = {}) => {
  const alarm = new InvariantAlarm(settings);
  const cluster = await createCluster({
    runtime: "simulation",
    seed: 1,
    ...settings,
    onEvent: alarm.onEvent,
  });
  const events: SystemEvent[] = [];
  cluster.on("*", (event) => void events.push(event));
  return {
    cluster,
    events,
    until: (what, holds) => cluster.world.until(what, holds),
    async [Symbol.asyncDispose]() {
      await cluster.close();
      alarm.check();
    },
  };
};

faultsConform("simulation", make);
messagesConform("simulation", make);

// On real threads, the number of peers that time out within one round depends on the machine's load.
costly.test("aligned timers expire together, and spread timers do not", async () => {
  const countPreVotes = async (how: "align" | "spread"): Promise<number> => {
    const timers = { heartbeat: 50, timeoutMin: 400, timeoutMax: 4_400 };
    await using bed = await make({ peers: 5, timers, traceMessages: true });
    const { cluster } = bed;
    await cluster.tracker();
    cluster.faults.link(cluster.peers, cluster.peers, { delay: 80 });
    const events = await failOverWithTimers(bed, how);
    return events.filter(({ kind }) => kind === "election.prevote").length;
  };
  assert.deepEqual([await countPreVotes("align"), await countPreVotes("spread")], [4, 1]);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { SimulatedMachines } from "../../../../src/lab/cluster/machine_fuzz/machines.ts";
import { peer } from "../../../../src/p2p/peer/peer.ts";

test("a killed machine starts again with its vote record, and wins the next epoch", async () => {
  using machines = new SimulatedMachines(1);
  const first = await (await machines.start("desk")).tracker();
  const folder = await machines.kill("desk");
  const second = await (await machines.start("desk", {}, folder)).tracker();
  assert.deepEqual([first.epoch, second.epoch, machines.violations], [1, 2, []]);
});

test("the machines report a peer that adopts an epoch without a candidate", async () => {
  const faultyPeer = {
    ...peer,
    init(ctx, args) {
      // A violation is certain only after a later event of every peer.
      for (const epoch of [100, 200]) {
        ctx.clock.setTimeout(() => ctx.emit("election.adopt", { peer: "desk-1", epoch }), epoch);
      }
      return peer.init(ctx, args);
    },
  };
  using machines = new SimulatedMachines(1);
  await machines.start("desk", { peer: faultyPeer });
  await machines.advance(300);
  const { message } = machines.violations.find(({ invariant }) => invariant === "I8") ?? {};
  assert.equal(message, "desk-1 adopted epoch 100, which had no candidate");
});

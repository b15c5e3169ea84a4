import assert from "node:assert/strict";
import { test } from "node:test";
import { SimulatedMachines } from "../../../src/lab/machine_fuzz/machines.ts";

test("a killed machine starts again with its vote record, and wins the next epoch", async () => {
  using machines = new SimulatedMachines(1);
  const first = await (await machines.start("desk")).tracker();
  const folder = await machines.kill("desk");
  const second = await (await machines.start("desk", {}, folder)).tracker();
  assert.deepEqual([first.epoch, second.epoch, machines.violations], [1, 2, []]);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { areCoresSaturated } from "../../src/cli/machine_load.ts";

const core = (user: number, idle: number) => ({ times: { user, idle, sys: 0, nice: 0, irq: 0 } });

test("the cores are saturated only if they were all busy between two samples", () => {
  const before = [core(0, 9_000), core(0, 9_000)];
  assert.equal(areCoresSaturated(before, [core(200, 9_000), core(184, 9_016)]), true);
  assert.equal(areCoresSaturated(before, [core(200, 9_000), core(0, 9_200)]), false);
});

test("the cores are not saturated if the system reports no CPU times", () => {
  assert.equal(areCoresSaturated([], []), false);
});

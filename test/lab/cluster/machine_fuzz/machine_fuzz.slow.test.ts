import assert from "node:assert/strict";
import { test } from "node:test";
import {
  planMachineFaults,
  runMachineFaults,
} from "../../../../src/lab/cluster/machine_fuzz/mod.ts";
import { budget } from "../../../support/budget.ts";

test("multi-machine fuzz runs violate no invariant, and connected machines can download afterwards", async () => {
  for (let seed = 1; seed <= budget(2, 1_000); seed++) {
    const { failures } = await runMachineFaults(seed, planMachineFaults(seed, { machines: 3 }));
    assert.deepEqual(failures, [], `seed ${seed}`);
  }
});

test("a multi-machine fuzz run is deterministic", async () => {
  const schedule = planMachineFaults(5, { machines: 2 });
  const [one, other] = [await runMachineFaults(5, schedule), await runMachineFaults(5, schedule)];
  assert.ok(one.events.length > 0);
  assert.deepEqual(other.events, one.events);
});

test("multi-machine fuzzing finds a repair that starts no generation", async () => {
  const actions = [
    { at: 1_000, does: "cut", between: ["m1", "m2"], for: 9_000 },
    { at: 2_000, does: "force voters", machine: "m2" },
  ] as const;
  for (let seed = 1; seed <= 10; seed++) {
    const schedule = { ...planMachineFaults(seed, { machines: 2 }), actions };
    const mutant = "repair-keeps-generation";
    const { failures } = await runMachineFaults(seed, { ...schedule, mutant });
    if (!/both served as tracker/.test(failures[0]?.message ?? "")) continue;
    return assert.deepEqual((await runMachineFaults(seed, schedule)).failures, []);
  }
  assert.fail("no seed found the mutant");
});

test("fault schedules include retirements, simultaneous stops, renames, visits and machines with one address", () => {
  const schedules = Array.from(
    { length: 30 },
    (_, seed) => planMachineFaults(seed, { machines: 3 }),
  );
  const kinds = new Set<string>(
    schedules.flatMap(({ actions }) => actions.map(({ does }) => does)),
  );
  for (const kind of ["retire", "stop together", "rename", "force voters", "visit"]) {
    assert.ok(kinds.has(kind), kind);
  }
  assert.ok(schedules.some(({ oneAddress = [] }) => oneAddress.length > 0));
});

test("the last machine keeps its folder if all other machines never return", () => {
  let checked = 0;
  for (let seed = 1; seed <= 5_000; seed++) {
    const { actions } = planMachineFaults(seed, { machines: 3 });
    const targetsOf = (kind: string): string[] =>
      actions.flatMap((each) => each.does === kind && "machine" in each ? [each.machine] : []);
    const retired = new Set(targetsOf("retire"));
    if (retired.size < 2 || !retired.has("m1")) continue;
    checked++;
    assert.ok(targetsOf("lose folder").every((machine) => retired.has(machine)), `seed ${seed}`);
  }
  assert.ok(checked > 20, `${checked} schedules`);
});

test("a peer that crashes while it starts without its disk is restarted", async () => {
  const peer = { machine: "m1", peer: "m1-1" };
  // A simulated start takes several milliseconds.
  for (const at of [2, 8]) {
    const actions = [
      { at: 0, does: "lose disk", ...peer },
      { at, does: "crash peer", ...peer },
    ] as const;
    const schedule = { ...planMachineFaults(1, { machines: 2 }), actions };
    assert.deepEqual((await runMachineFaults(1, schedule)).failures, []);
  }
});

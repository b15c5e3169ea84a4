import assert from "node:assert/strict";
import { test } from "node:test";
import { fuzzSchedule } from "../../../src/lab.ts";

test("the fuzzer both adds and removes voters", () => {
  const schedules = Array.from({ length: 100 }, (_, seed) => fuzzSchedule(seed + 1));
  const verbs = new Set(schedules.flatMap(({ faults }) => faults.map(({ verb }) => verb)));
  assert.deepEqual([verbs.has("addVoter"), verbs.has("removeVoter")], [true, true]);
});

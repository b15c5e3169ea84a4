import assert from "node:assert/strict";
import { test } from "node:test";
import { UserSamples } from "../../../src/lab/core/user_samples.ts";

test("rejects an invalid name, value or unit, and keeps nothing of the sample", () => {
  const samples = new UserSamples(["messages"]);
  samples.record("größe.v2", 1, "bytes");
  const invalid: [name: unknown, value: unknown, unit: unknown, message: RegExp][] = [
    ["", 1, undefined, /expected a letter followed by/],
    ["=SUM(A1)", 1, undefined, /expected a letter followed by/],
    ["__proto__", 1, undefined, /expected a letter followed by/],
    ["a".repeat(65), 1, undefined, /at most 64/],
    [7, 1, undefined, /the name of a sample is 7/],
    ["hops.p99.9", 1, undefined, /does not end with a statistic/],
    ["messages.vote", 1, undefined, /no built-in measurement/],
    ["hops", NaN, undefined, /"hops" is NaN, expected a finite number/],
    ["hops", Infinity, undefined, /expected a finite number/],
    ["hops", "3", undefined, /expected a finite number/],
    ["hops", 3, "s", /expected "count", "ms", "bytes" or "part"/],
    ["größe.v2", 3, undefined, /expected "bytes", as in its earlier samples/],
  ];
  for (const [name, value, unit, message] of invalid) {
    assert.throws(() => samples.record(name, value, unit), { code: "invalid_option", message });
  }
  assert.deepEqual(samples.toSamples({ at: 0 }), {
    "größe.v2": { unit: "bytes", values: [1], unfinished: [] },
  });
});

test("limits the number of names", () => {
  const samples = new UserSamples([]);
  for (let id = 0; id < 1_000; id++) samples.record(`user-${id}`, 1);
  samples.record("user-0", 2);
  assert.throws(() => samples.record("user-1000", 1), /1000 names/);
});

test("time() records a lower bound for work that throws or is cut short", async () => {
  const samples = new UserSamples([]);
  let now = 0;
  const time = (work: () => unknown) => samples.time("lookup", work, () => now);
  assert.equal(await time(() => now = 10), 10);
  await assert.rejects(time(() => Promise.reject(new Error(`at ${now = 30}`))), /at 30/);
  await time(() => now = 150);
  await time(() => now = 155);
  void time(() => new Promise(() => {}));
  await assert.rejects(time(Promise.resolve() as never), /Pass the work as a function/);
  assert.deepEqual(samples.toSamples({ at: 200, healedAt: 100 }), {
    lookup: { unit: "ms", values: [10, 5], unfinished: [20, 70, 45] },
  });
});

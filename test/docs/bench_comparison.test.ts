import assert from "node:assert/strict";
import { test } from "node:test";
import { formatChanges, judge, listChanges } from "../../bench/harness/comparison/changes.ts";

const row = (name, value, unit, reference?) => ({
  name,
  value,
  unit,
  ...(reference && { reference: { name: "peer", value: reference } }),
});

const judgeOne = (own, other) => listChanges([{ own: [own], other: [other] }]).map(judge)[0];

test("a time that rises or a rate that falls by more than a fifth is worse", () => {
  assert.equal(judgeOne(row("a", 13, "ms"), row("a", 10, "ms")), "WORSE");
  assert.equal(judgeOne(row("a", 13, "/s"), row("a", 10, "/s")), "better");
  assert.equal(judgeOne(row("a", 7, "B/s"), row("a", 10, "B/s")), "WORSE");
  assert.equal(judgeOne(row("a", 11, "ms"), row("a", 10, "ms")), "");
  assert.equal(judgeOne(row("a", 13, ""), row("a", 10, "")), "differs");
  assert.equal(judgeOne(row("a", 0, ""), row("a", 0, "")), "");
  assert.equal(judgeOne(row("a", 1, "ms"), row("b", 1, "ms")), "new");
});

test("a slow period that also slows the reference is no change", () => {
  assert.equal(judgeOne(row("a", 30, "ms", 15), row("a", 10, "ms", 5)), "");
});

test("a comparison matches rows by name, and shows the median of the pairs", () => {
  const other = [row("gone", 1, "ms"), row("ask", 4, "µs"), row("", 4, "µs", 2)];
  const pairs = [4, 40, 6].map((value) => ({
    own: [row("ask", value, "µs"), row("", value, "µs", 2)],
    other,
  }));
  assert.deepEqual(formatChanges(listChanges(pairs)), [
    "     reference     here    there  here / there  spread",
    "ask             6.00 µs  4.00 µs          1.50  1.00 to 10.0  WORSE",
    "ask  peer        3.00 x   2.00 x          1.50  1.00 to 10.0  WORSE",
  ]);
});

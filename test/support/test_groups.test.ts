import assert from "node:assert/strict";
import { test } from "node:test";
import { ROOT } from "../docs/troupe.ts";

const { groupByProcess } = await import(new URL("scripts/test/groups.mjs", ROOT).href);

const listFiles = (folder: string, count: number): string[] =>
  Array.from({ length: count }, (_, n) => `test/${folder}/part${n % 3}/${n}.test.ts`);

test("the runner spreads only large folders, over at most half of the cores", () => {
  const paths = [...listFiles("small", 20), ...listFiles("large", 100), "test/large/a.int.test.ts"];
  const sizes = { 1: [100, 20, 1], 2: [100, 20, 1], 3: [100, 20, 1], 8: [25, 25, 25, 25, 20, 1] };
  for (const [cores, expected] of Object.entries({ ...sizes, 64: [20, 20, 20, 20, 20, 20, 1] })) {
    const groups: string[][] = groupByProcess(paths, Number(cores));
    assert.deepEqual(groups.map(({ length }) => length), expected, `${cores} cores`);
    assert.deepEqual(groups.flat().sort(), paths.toSorted());
  }
});

test("only the slow files of one directory share a process", () => {
  const groups = [["a/x.slow", "a/y.slow"], ["a/b/x.slow"], ["a/x"], ["a/x.int"], ["a/y.int"]]
    .map((names) => names.map((name) => `test/${name}.test.ts`));
  assert.deepEqual(groupByProcess(groups.flat(), 2), groups);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "../../support/fast_check.ts";
import { SortedNames } from "../../../src/actors/util/large_collections.ts";

test("SortedNames stays sorted under runs of insertions and deletions", async () => {
  const run = fc.record({
    start: fc.nat(3_000),
    length: fc.nat(700),
    step: fc.constantFrom(1, 2, -1),
    adds: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(run, { minLength: 10, maxLength: 20 }), (runs) => {
      const plain = new Set<string>();
      const sorted = new SortedNames<{ name: string }>();
      for (const { start, length, step, adds } of runs) {
        for (let i = 0; i < length; i++) {
          const name = String(10_000 + start + i * step);
          if (!adds && plain.delete(name)) sorted.delete(name);
          if (!adds || plain.has(name)) continue;
          plain.add(name);
          sorted.add({ name });
        }
      }
      assert.deepEqual([...sorted.from("")].map(({ name }) => name), [...plain].sort());
    }),
    { numRuns: 20 },
  );
});

import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "../../support/fast_check.ts";
import { LargeMap } from "../../../src/actors/util/large_collections.ts";
import { costly } from "../../support/costly.ts";

test("LargeMap behaves like a Map under random insertions and deletions", async () => {
  const key = fc.nat(6_000).map((n) => `music/${n % 7}/${n}.mp3`);
  const steps = fc.array(fc.tuple(key, fc.boolean()), { minLength: 50, maxLength: 500 });
  await fc.assert(
    fc.property(steps, fc.constantFrom(0, 4_000, 5_000), (steps, count) => {
      const [plain, large] = [new Map(), new LargeMap()];
      const set = (name: string, value: unknown): void => {
        plain.set(name, value);
        large.set(name, value);
      };
      for (let n = 0; n < count; n++) set(`music/${n % 7}/${n}.mp3`, n);
      for (const [name, adds] of steps) {
        if (adds) set(name, steps);
        else assert.equal(large.delete(name), plain.delete(name));
        assert.equal(large.get(name), plain.get(name));
        assert.equal(large.size, plain.size);
      }
      assert.deepEqual([...large.keys()].sort(), [...plain.keys()].sort());
      assert.deepEqual(new Set(large.values()), new Set(plain.values()));
    }),
    { numRuns: costly.rounds(20) },
  );
});

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { describe, it } from "node:test";
import { keyedRandom } from "../../../src/actors/mod.ts";
import { FileContents } from "../../../src/simulation/disk/file_contents.ts";
import { costly } from "../../support/costly.ts";

const PAGE_BYTES = 2 ** 16;

function resized(bytes: Uint8Array, length: number): Uint8Array {
  const copy = new Uint8Array(length);
  copy.set(bytes.subarray(0, length));
  return copy;
}

describe("FileContents", () => {
  it("behaves like an array under writes and resizes, which leave clones unchanged", () => {
    const original = new Uint8Array(2 * PAGE_BYTES + 100).map((_, i) => 1 + i % 251);
    const generated = {
      length: original.length,
      read: (into: Uint8Array, at: number) => into.set(original.subarray(at, at + into.length)),
    };
    for (let seed = 0; seed < costly.rounds(20); seed++) {
      const random = keyedRandom(seed);
      const nearBoundary = () => Math.max(0, random.below(4) * PAGE_BYTES + random.below(5) - 2);
      const contents = FileContents.of(seed % 2 === 0 ? original : generated);
      let expected: Uint8Array = original;
      for (let step = 1; step <= 6; step++) {
        const [clone, before, at] = [contents.clone(), expected, nearBoundary()];
        if (random.below(2) === 0) {
          contents.resize(at);
          expected = resized(expected, at);
        } else {
          const bytes = new Uint8Array(1 + nearBoundary()).fill(step);
          contents.write(bytes, at);
          expected = resized(expected, Math.max(expected.length, at + bytes.length));
          expected.set(bytes, at);
        }
        const [into, from] = [new Uint8Array(nearBoundary()).fill(255), nearBoundary()];
        const length = contents.read(into, from);
        assert.deepEqual(into.subarray(0, length), expected.subarray(from, from + into.length));
        assert.deepEqual(contents.toBytes(), expected);
        assert.deepEqual(clone.toBytes(), before);
        assert.ok(contents.equals(FileContents.of(expected)));
        assert.equal(contents.equals(clone), Buffer.compare(expected, before) === 0);
      }
    }
  });

  it("does not keep the caller's buffer", () => {
    for (const length of [2, 2 * PAGE_BYTES]) {
      const bytes = new Uint8Array(length).fill(1);
      const contents = FileContents.of(bytes);
      bytes.fill(0);
      assert.deepEqual(contents.toBytes(), new Uint8Array(length).fill(1));
    }
  });

  it("generates only the bytes that are read", () => {
    let generated = 0;
    const contents = FileContents.of({ length: 2 ** 30, read: (into) => generated += into.length });
    contents.clone().read(new Uint8Array(10), 2 ** 29);
    assert.equal(generated, 10);
  });
});

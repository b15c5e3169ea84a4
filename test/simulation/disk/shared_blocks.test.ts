import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { platformHashing } from "../../../src/actors/runtime/core/platform.ts";
import {
  MAX_KEPT_BYTES,
  sharedCopy,
  withRememberedHashes,
} from "../../../src/simulation/disk/shared_blocks.ts";

const createBlock = (): Uint8Array => new Uint8Array(2 ** 14).map((_, i) => i % 251);

/** The fingerprint of a block does not depend on its second or its last byte. */
const UNSAMPLED = [1, 2 ** 14 - 1];

function withFlippedBit(at: number): Uint8Array {
  const block = createBlock();
  block[at] ^= 1;
  return block;
}

describe("shared blocks", () => {
  it("store equal bytes once, apart from the caller's buffer", () => {
    const bytes = createBlock();
    const first = sharedCopy(bytes);
    bytes.fill(0);
    assert.equal(sharedCopy(createBlock()).buffer, first.buffer);
    assert.deepEqual(first, createBlock());
  });

  it("keep blocks apart that differ in one bit", () => {
    for (const at of UNSAMPLED) {
      const original = sharedCopy(createBlock());
      assert.deepEqual(sharedCopy(withFlippedBit(at)), withFlippedBit(at));
      assert.deepEqual(original, createBlock());
    }
  });

  it("are hashed once, and a damaged copy gets its own hash", () => {
    const real = platformHashing();
    let hashed = 0;
    const hashing = withRememberedHashes({
      ...real,
      sha256Hex(data) {
        hashed++;
        return real.sha256Hex!(data);
      },
    });
    const unstored = withFlippedBit(0);
    for (const bytes of [unstored, unstored.slice()]) {
      assert.equal(hashing.sha256Hex!(bytes), real.sha256Hex!(unstored));
    }
    assert.equal(hashed, 1, "a block that no disk stores");
    const stored = sharedCopy(createBlock());
    for (const bytes of [createBlock(), createBlock()]) {
      assert.equal(hashing.sha256Hex!(bytes), real.sha256Hex!(stored));
    }
    assert.equal(hashed, 2);
    for (const damaged of UNSAMPLED.map(withFlippedBit)) {
      assert.equal(hashing.sha256Hex!(damaged), real.sha256Hex!(damaged));
    }
  });

  it("are remembered beyond the limit only if they are hashed again", () => {
    let hashed = 0;
    const { sha256Hex } = withRememberedHashes({
      ...platformHashing(),
      sha256Hex: () => `hash ${hashed++}`,
    });
    const [early, late] = [new Uint8Array(MAX_KEPT_BYTES).fill(7), createBlock().reverse()];
    assert.deepEqual(
      [early, late, late, late, early].map((bytes) => sha256Hex!(bytes)),
      ["hash 0", "hash 1", "hash 2", "hash 2", "hash 0"],
    );
  });
});

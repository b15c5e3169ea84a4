import assert from "node:assert/strict";
import { test } from "node:test";
import { findPredecessor } from "../../../../src/p2p/peer/download/local_copy.ts";

for (const state of ["edited", "unverified"]) {
  test(`an ${state} copy matches only its own content in a folder that has moved`, () => {
    const source = { name: "a", fileId: "first", origin: { by: "old", dir: "old", n: 1 } };
    const copy = { name: "a", source, state };
    const moved = { name: "a", origin: { by: "new", dir: "new", n: 1 } };
    assert.equal(findPredecessor({ ...moved, fileId: "first" }, [copy]), copy);
    assert.equal(findPredecessor({ ...moved, fileId: "second" }, [copy]), undefined);
  });
}

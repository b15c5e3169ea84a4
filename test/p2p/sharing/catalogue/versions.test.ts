import assert from "node:assert/strict";
import { test } from "node:test";
import { type CatalogueView, isDeleted } from "../../../../src/p2p/sharing/catalogue/versions.ts";

const ORIGIN = { by: "path", dir: "disk", n: 5 };

/** Asks about a file that its online owner lacks, given the origins of its tombstones. */
function isDeletedBy(...origins): boolean {
  const view: CatalogueView = {
    holdings: () => [],
    tombstones: (name) => origins.map((origin) => ({ name, origin, deletedAt: 0 })),
    ownerOf: () => "peer-1",
  };
  return isDeleted(view, "a", ORIGIN);
}

test("isDeleted() needs a tombstone of the directory that a copy came from", () => {
  assert.equal(isDeletedBy(), false);
  assert.equal(isDeletedBy({ by: "moved", dir: "disk", n: 6 }), true);
  assert.equal(isDeletedBy({ by: "path", dir: "mount point", n: 6 }), false);
  assert.equal(isDeletedBy({ by: "path", n: 6 }), true);
});

test("isDeleted() ignores a tombstone that a follower of 0.2.0 inferred from absence", () => {
  assert.equal(isDeletedBy(ORIGIN), false);
});

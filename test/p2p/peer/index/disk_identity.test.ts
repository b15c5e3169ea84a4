import assert from "node:assert/strict";
import { test } from "node:test";
import { hasSameIdentity } from "../../../../src/p2p/peer/index/directories.ts";
import { isSameDisk } from "../../../../src/p2p/peer/index/disk_identity.ts";

const ON_NODE = 1_700_000_000_123.456;
const ON_DENO = 1_700_000_000_123;

const CASES = [
  ["on Node.js and then on Deno", ON_NODE, ON_DENO, true],
  ["on Deno and then on Node.js", ON_DENO, ON_NODE, true],
  ["in the same millisecond on Node.js", ON_NODE, ON_NODE + 0.25, false],
  ["one millisecond apart on Deno", ON_DENO, ON_DENO + 1, false],
] as const;

for (const [when, first, second, isSame] of CASES) {
  test(`creation times that were read ${when} are ${isSame ? "equal" : "different"}`, () => {
    const directory = (born: number) => ({ device: "1", inode: "2", born });
    assert.equal(hasSameIdentity(directory(first), directory(second)), isSame);
    assert.equal(isSameDisk(`/my disk 2 ${first}`, `/my disk 2 ${second}`), isSame);
  });
}

test("disks differ if their top directories differ or are unknown", () => {
  assert.equal(isSameDisk(`/a 2 ${ON_NODE}`, `/a 3 ${ON_DENO}`), false);
  assert.equal(isSameDisk("/", `/a 2 ${ON_DENO}`), false);
  assert.equal(isSameDisk(undefined, undefined), false);
  assert.equal(isSameDisk("/", "/"), true);
});

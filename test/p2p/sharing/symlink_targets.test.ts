import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { whyUnsafeSymlink } from "../../../src/p2p/sharing/safe_name.ts";

describe("whyUnsafeSymlink()", () => {
  const inside = [
    ["link", "file"],
    ["link", "./a/b"],
    ["a/link", "../file"],
    ["a/b/link", "../.."],
  ];
  for (const [name, target] of inside) {
    it(`accepts ${name} -> ${target}`, () =>
      assert.equal(whyUnsafeSymlink(name, target), undefined));
  }

  const outside = [
    ["link", "../file"],
    ["a/link", "../../file"],
    ["a/b/link", "../../.."],
    ["a/link", "other/../file"],
    ["link", "/file"],
    ["link", "C:/file"],
    ["link", "..\\file"],
    ["link", ""],
  ];
  for (const [name, target] of outside) {
    it(`rejects ${name} -> ${target}`, () =>
      assert.match(whyUnsafeSymlink(name, target), /symlink/));
  }
});

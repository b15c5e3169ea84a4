import assert from "node:assert/strict";
import { test } from "node:test";
import { TransientMap } from "../../../src/actors/util/transient_map.ts";

/** Adds and removes enough entries for several renewals. */
function churn(map: TransientMap<number, string>): void {
  for (let key = 100; key < 10_000; key++) {
    map.set(key, "brief");
    map.delete(key);
  }
}

test("TransientMap keeps its entries in order while others come and go", () => {
  const map = new TransientMap<number, string>();
  map.set(2, "first");
  churn(map);
  map.set(1, "second");
  churn(map);
  assert.deepEqual([...map], [[2, "first"], [1, "second"]]);
});

test("an iteration of a TransientMap sees the changes that are made during it", () => {
  const map = new TransientMap<number, string>();
  map.set(1, "kept");
  map.set(2, "removed");
  const seen: string[] = [];
  for (const value of map.values()) {
    seen.push(value);
    if (value !== "kept") continue;
    churn(map);
    map.delete(2);
    map.set(3, "added");
  }
  assert.deepEqual(seen, ["kept", "added"]);
});

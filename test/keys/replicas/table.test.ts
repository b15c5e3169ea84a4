// These values are part of the stored format, and replicas of all releases must agree on them. If a
// test here fails, restore the hash functions instead of updating the values.

import assert from "node:assert/strict";
import { test } from "node:test";
import { assignAmong, shardOf } from "../../../src/keys/replicas/table.ts";

test("shardOf() returns the shards under which earlier releases have stored their keys", () => {
  const keys = ["", "ada", "order/1042", "Zoë 🎭"];
  assert.deepEqual(keys.map((key) => shardOf(key, 256)), [11, 14, 110, 220]);
  assert.deepEqual(
    keys.map((key) => shardOf(key, 2 ** 32)),
    [2872998923, 1983102478, 1965965166, 2789305308],
  );
});

test("assignAmong() chooses the same owners as the replicas of earlier releases", () => {
  const assign = assignAmong(["a.1", "b.1", "c.7"]);
  const owners = Array.from({ length: 32 }, (_, shard) => assign(shard)?.[0]);
  assert.equal(owners.join(""), "cbacccabccbbacccababcccbbacaaaab");
});

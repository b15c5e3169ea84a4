import assert from "node:assert/strict";
import { test } from "node:test";
import { formatInspection } from "../../../src/cli/text/tree.ts";
import { createCluster } from "../../../src/mod.ts";

test("the tree omits columns only if the terminal is too narrow for them", async () => {
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 3 });
  await cluster.tracker();
  const info = await cluster.inspect();
  const [full, narrow] = [formatInspection(info), formatInspection(info, 80)];
  assert.match(full, /PEAK/);
  assert.equal(formatInspection(info, 200), full);
  assert.match(narrow, /^ACTOR .*STATE .*MAILBOX .*RESTARTS .*DOING\n/);
  assert.deepEqual(narrow.split("\n").filter((line) => line.length > 80), []);
  assert.equal(narrow.split("\n").length, full.split("\n").length);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { epochName } from "../../../src/distributed/election/mod.ts";

test("epochName() includes the epoch in the registry name", () => {
  assert.equal(epochName(5), "p2p.tracker.epoch.5");
});

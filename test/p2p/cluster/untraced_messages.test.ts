import assert from "node:assert/strict";
import { test } from "node:test";
import { createCluster } from "../../../src/mod.ts";
import { warningsIn } from "../../support/spelling.ts";

test("a listener for messages causes a warning unless the cluster traces them", async () => {
  const listen = (traceMessages: boolean) =>
    warningsIn(async () => {
      await using cluster = await createCluster({
        runtime: "simulation",
        seed: 1,
        peers: 1,
        traceMessages,
      });
      cluster.on("peer.up", () => {});
      cluster.on("message.received", () => {});
    });
  assert.deepEqual(await listen(true), []);
  assert.deepEqual(await listen(false), [
    'This cluster emits no "message.received" events. Set traceMessages: true in its options.',
  ]);
});

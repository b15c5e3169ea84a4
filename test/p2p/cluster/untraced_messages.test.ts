import assert from "node:assert/strict";
import { test } from "node:test";
import { createCluster } from "../../../src/mod.ts";

test("a listener for messages is rejected unless the cluster traces them", async () => {
  const listen = async (traceMessages: boolean): Promise<void> => {
    await using cluster = await createCluster({
      runtime: "simulation",
      seed: 1,
      peers: 1,
      traceMessages,
    });
    cluster.on("message.received", () => {});
  };
  await listen(true);
  await assert.rejects(
    listen(false),
    /emits no "message.received" events. Set traceMessages: true/,
  );
});

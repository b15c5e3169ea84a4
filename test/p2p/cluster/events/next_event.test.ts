import assert from "node:assert/strict";
import { test } from "node:test";
import { createCluster, nextEvent } from "../../../../src/mod.ts";

const start = () => createCluster({ runtime: "simulation", seed: 3, peers: 3 });

test("nextEvent() resolves at the first event that matches `where`", async () => {
  await using cluster = await start();
  const first = nextEvent(cluster, "peer.up");
  const byField = nextEvent(cluster, "peer.up", { where: { peer: "peer-2" }, timeout: Infinity });
  const byFunction = nextEvent(cluster, "peer.up", { where: ({ data }) => data.peer !== "peer-1" });
  await cluster.crash(1);
  await cluster.crash(2, { for: 2_000 });
  const events = await Promise.all([first, byField, byFunction]);
  assert.deepEqual(events.map(({ data }) => data.peer), ["peer-1", "peer-2", "peer-2"]);
  assert.equal(cluster.view()[1]!.up, true);
});

test("nextEvent() times out on the cluster's clock, and names the event", async () => {
  await using cluster = await start();
  const startTime = cluster.time.now();
  await assert.rejects(nextEvent(cluster, "peer.up", { where: { peer: "peer-1" } }), {
    code: "event_timeout",
    message: 'Timed out after 10000 ms waiting for the "peer.up" event where peer is "peer-1"',
  });
  await assert.rejects(nextEvent(cluster, "peer.up", { timeout: 250 }), { code: "event_timeout" });
  assert.equal(Math.round(cluster.time.now() - startTime), 10_250);
});

test("nextEvent() rejects if it is cancelled or the cluster closes", async () => {
  await using cluster = await start();
  const controller = new AbortController();
  const { signal } = controller;
  const cancelled = nextEvent(cluster, "peer.up", { signal });
  controller.abort(new Error("cancelled"));
  await assert.rejects(cancelled, /cancelled/);
  await assert.rejects(nextEvent(cluster, "peer.up", { signal }), /cancelled/);
  const closed = { name: "SystemClosedError" };
  await Promise.all([assert.rejects(nextEvent(cluster, "peer.up"), closed), cluster.close()]);
  await assert.rejects(nextEvent(cluster, "peer.up"), closed);
});

test("nextEvent() rejects with the error of `where`, and stops listening", async () => {
  await using cluster = await start();
  let calls = 0;
  const where = () => assert.fail(`call ${++calls}`);
  await assert.rejects(nextEvent(cluster, "*", { where }), /call 1/);
  await cluster.crash(1);
  assert.equal(calls, 1);
});

test("nextEvent() rejects an async `where`, whose promise would match any event", async () => {
  await using cluster = await start();
  const where = () => Promise.resolve(false);
  await assert.rejects(nextEvent(cluster, "*", { where } as never), {
    code: "invalid_option",
    message: /a synchronous function/,
  });
});

test("nextEvent() rejects invalid arguments", async () => {
  await using cluster = await start();
  for (const options of [{ within: 5 }, { where: "peer-1" }, { timeout: "1s" }, { signal: 1 }]) {
    await assert.rejects(nextEvent(cluster, "peer.up", options as never), {
      code: "invalid_option",
    });
  }
  await assert.rejects(nextEvent("peer.up" as never, ""), { field: "cluster" });
  await assert.rejects(nextEvent(cluster, undefined as never), { field: "kind" });
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { constant } from "../../../src/simulation/mod.ts";
import { actor, child, createCluster } from "../../../src/mod.ts";

test("close() lets every peer stop gracefully, even if that takes over 10 s in all", async () => {
  const cluster = await createCluster({
    runtime: "simulation",
    seed: 1,
    peers: 8,
    voters: 1,
    profile: "wan",
    latency: constant(800),
  });
  const start = cluster.time.now();
  const exits = [];
  cluster.on("peer.down", ({ at, data }) => exits.push({ at, reason: data.reason.kind }));
  await cluster.close();
  assert.deepEqual(exits.map(({ reason }) => reason), Array(8).fill("shutdown"));
  assert.ok(exits.at(-1).at - start > 10_000);
});

test("close() ends after 10 s if an actor hangs", async () => {
  const hanging = actor((ctx) => {
    ctx.onTerminate(() => new Promise(() => {}));
    return {};
  });
  const children = [child({ id: "hanging", start: hanging, shutdown: "infinity" })];
  const cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 1, children });
  const start = cluster.time.now();
  let killedAt;
  cluster.on("actor.stop_timeout", ({ at }) => killedAt ??= at);
  await cluster.close();
  assert.equal(Math.round((killedAt - start) / 1_000), 10);
});

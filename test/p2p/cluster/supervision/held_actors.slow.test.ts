// Faults forget the name of an actor after 1,000 newer exits, unless they keep that actor down.

import assert from "node:assert/strict";
import { test } from "node:test";
import { child, createCluster, keyed, type Registry, supervisor } from "../../../../src/mod.ts";
import { simulate } from "../../../../src/testing.ts";
import counter from "./fixtures/counter.ts";

const NAMES = ["timed", "held", "stopped"];
const members = NAMES.map((name) => child({ id: name, name, start: counter }));
const children = [
  child({ id: "shop", start: supervisor({ intensity: 100 }, members) }),
  keyed({ name: "cart", start: counter, idleTimeout: 100 }),
];

const next = (registry: Registry, name: string): Promise<number> =>
  registry.via<{ next(): number }>(name).ask.next();

const startManyKeys = (registry: Registry): Promise<unknown> =>
  Promise.all(Array.from({ length: 1_100 }, (_, n) => next(registry, `cart/${n}`)));

test("a cluster restarts the actors that it kept down while many keys exited", async () => {
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 1, children });
  await cluster.crash("timed", { for: 2_000 });
  await cluster.crash("held", { hold: true });
  await cluster.stop("stopped");
  await startManyKeys(cluster.registry);
  await cluster.time.sleep(3_000);
  for (const name of ["held", "stopped"]) await cluster.restart(name);
  for (const name of NAMES) assert.equal(await next(cluster.registry, name), 1, name);
});

test("a system restarts an actor that it kept down while many keys exited", async () => {
  await using world = await simulate({ seed: 1, root: supervisor({}, children), onCrash: false });
  await world.faults.crash("held", { hold: true });
  await startManyKeys(world.registry);
  await world.advance(3_000);
  await world.faults.restart("held");
  assert.equal(await next(world.registry, "held"), 1);
});

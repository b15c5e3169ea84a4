import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, type ChildOptions, createCluster } from "../../../../src/mod.ts";
import { OwnActors } from "../../../../src/p2p/cluster/supervision/own_actors.ts";
import { recordStarts } from "./support.ts";

const counter = actor(() => {
  let count = 0;
  return { next: () => ++count };
});

async function start(options: ChildOptions = {}) {
  const cluster = await createCluster({
    runtime: "simulation",
    peers: 3,
    seed: 5,
    supervisor: { strategy: "one_for_all" },
    children: [
      child({ id: "a", name: "clicks", start: counter, ...options }),
      child({ id: "b", name: "views", start: counter }),
    ],
  });
  return {
    cluster,
    next: (name: string) => cluster.registry.via<{ next(): number }>(name).ask.next(),
    isUp: async (name: string) => await cluster.registry.lookup(name) !== undefined,
    [Symbol.asyncDispose]: () => cluster.close(),
  };
}

test("own actors outlive the crash of a peer and of the peers' supervisor", async () => {
  await using own = await start();
  await own.next("clicks");
  await own.cluster.crash(1);
  await own.cluster.crashSupervisor();
  assert.equal(await own.next("clicks"), 2);
});

for (const placement of ["same", "thread"] as const) {
  const options = placement === "thread" ? { placement } : {};

  test(`crash() and restart() restart only the named actor (${placement})`, async () => {
    await using own = await start(options);
    const starts = recordStarts(own.cluster);
    await Promise.all([own.next("clicks"), own.next("views")]);
    assert.equal(await own.cluster.crash("clicks"), "clicks");
    assert.equal(await own.next("clicks"), 1);
    await own.cluster.restart("a");
    assert.deepEqual([await own.next("clicks"), await own.next("views"), starts], [1, 2, []]);
  });

  test(`each crash() in a loop crashes a new instance (${placement})`, async () => {
    await using own = await start(options);
    let restarts = 0;
    own.cluster.on("supervisor.restart", () => void restarts++);
    for (let i = 0; i < 10; i++) await own.cluster.crash("clicks");
    await own.next("clicks");
    assert.equal(restarts, 10);
  });
}

test("an own actor stays down for the time of `for`, or until restart()", async () => {
  await using own = await start();
  const { cluster } = own;
  await cluster.crash("clicks", { for: 1_000 });
  await cluster.time.sleep(900);
  assert.equal(await own.isUp("clicks"), false);
  await assert.rejects(cluster.crash("clicks"), { message: /"clicks" is already down/ });
  await cluster.time.sleep(200);
  assert.equal(await own.isUp("clicks"), true);
  await cluster.stop("clicks");
  assert.equal(await own.isUp("clicks"), false);
  await cluster.restart("clicks");
  assert.equal(await own.next("clicks"), 1);
});

test("a held actor stays down if the supervisor of the own actors gives up", async () => {
  await using own = await start();
  const starts = recordStarts(own.cluster);
  let hasGivenUp = false;
  own.cluster.on("supervisor.gave_up", () => void (hasGivenUp = true));
  await own.cluster.crash("clicks", { hold: true });
  for (let i = 0; i < 125; i++) await own.cluster.crash("views");
  assert.deepEqual([hasGivenUp, await own.next("views"), starts], [true, 1, []]);
  assert.equal(await own.isUp("clicks"), false);
});

test("crash() rejects a kind for peers, and a hold of a temporary child", async () => {
  await using own = await start({ restart: "temporary" });
  await assert.rejects(own.cluster.crash("views", "hang"), { message: /"views" is not a peer/ });
  await assert.rejects(own.cluster.crash("clicks", { for: 5 }), { message: /temporary child/ });
  await assert.rejects(own.cluster.restart("clicks"), { message: /temporary child/ });
  await own.cluster.crash("clicks");
  await own.cluster.stop("clicks");
  assert.equal(await own.isUp("clicks"), false);
});

test("stop() rejects if the supervisor cannot stop an own actor", async () => {
  const tree = { ask: () => Promise.reject(new Error("the cluster was closed")) };
  const ownActors = new OwnActors({ options: { children: [{ id: "own" }] }, tree } as never);
  await assert.rejects(ownActors.stop("own"), /the cluster was closed/);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import {
  actor,
  child,
  type ChildOptions,
  createCluster,
  dynamicSupervisor,
  keyed,
  type Strategy,
  supervisor,
} from "../../../../src/mod.ts";
import counter from "./fixtures/counter.ts";

async function start(strategy: Strategy = "one_for_one", options: ChildOptions = {}) {
  const members = ["a", "b"].map((name) =>
    child({ id: `member-${name}`, name, start: counter, ...options })
  );
  const owner = actor(async (ctx) => {
    await ctx.spawn(counter, undefined, { name: "spawned" });
    const guests = await ctx.spawn(dynamicSupervisor({ intensity: 100 }, { start: counter }));
    await guests.ask.startChild(undefined, { name: "guest" });
    return {};
  });
  const wallets = keyed({ name: "wallet", start: counter });
  const children = [
    child({ id: "team", start: supervisor({ strategy, intensity: 100 }, members) }),
    child({ id: "owner", start: owner }),
    wallets,
  ];
  const cluster = await createCluster({ runtime: "simulation", peers: 1, seed: 5, children });
  return {
    cluster,
    wallet: (key: string) => cluster.registry.via(wallets, key).ask,
    next: (name: string) => cluster.registry.via<{ next(): number }>(name).ask.next(),
    isUp: async (name: string) => await cluster.registry.lookup(name) !== undefined,
    [Symbol.asyncDispose]: () => cluster.close(),
  };
}

for (const [where, options] of [["same", {}], ["own", { placement: "thread" }]] as const) {
  test(`crash() of a nested actor applies its supervisor's strategy (${where} thread)`, async () => {
    await using own = await start("one_for_all", options);
    let restarts = 0;
    own.cluster.on("supervisor.restart", () => void restarts++);
    await own.next("b");
    for (const name of "aabba") assert.equal(await own.cluster.crash(name), name);
    await own.cluster.time.sleep(500);
    assert.deepEqual([await own.next("b"), restarts], [1, 5]);
  });
}

for (const name of ["a", "guest"]) {
  test(`the nested actor "${name}" stays down during \`for\`, or until restart()`, async () => {
    await using own = await start();
    const { cluster } = own;
    await cluster.crash(name, { for: 1_000 });
    const crashTime = cluster.time.now();
    await assert.rejects(cluster.crash(name), /is already down/);
    assert.equal(await own.next(name), 1);
    assert.equal(Math.round((cluster.time.now() - crashTime) / 100), 10);
    await cluster.crash(name, { hold: true });
    await cluster.time.sleep(5_000);
    assert.equal(await own.isUp(name), false);
    await cluster.restart(name);
    assert.equal(await own.isUp(name), true);
  });
}

test("stop() and restart() affect only the named nested actor", async () => {
  await using own = await start("one_for_all");
  await Promise.all([own.next("a"), own.next("b")]);
  await own.cluster.restart("a");
  assert.equal(await own.next("a"), 1);
  await own.cluster.stop("a");
  assert.equal(await own.isUp("a"), false);
  await own.cluster.restart("a");
  assert.deepEqual([await own.next("a"), await own.next("b")], [1, 2]);
});

test("stop() keeps a nested actor down after a timed crash", async () => {
  await using own = await start();
  await own.cluster.crash("a", { for: 100 });
  await own.cluster.stop("a");
  await own.cluster.time.sleep(1_000);
  assert.equal(await own.isUp("a"), false);
});

test("a group's restart ends the hold of a nested actor, and cancels its timer", async () => {
  await using own = await start("rest_for_one");
  await own.cluster.crash("b", { for: 1_000 });
  await own.cluster.crash("a");
  assert.equal(await own.next("b"), 1);
  await own.cluster.time.sleep(2_000);
  assert.equal(await own.next("b"), 2);
  await own.cluster.crash("b");
  assert.equal(await own.next("b"), 1);
});

test("crash() reaches one key, and an actor that a child has spawned", async () => {
  await using own = await start();
  await Promise.all([own.wallet("ada").next(), own.wallet("bob").next()]);
  await own.cluster.crash("wallet/ada");
  await assert.rejects(own.cluster.crash("wallet/ada"), /already down.* To start a key, call it/);
  assert.deepEqual([await own.wallet("ada").next(), await own.wallet("bob").next()], [1, 2]);
  await own.cluster.crash("spawned");
  assert.equal(await own.isUp("spawned"), false);
});

test("crash() finds a name that was registered after the spawn", async () => {
  await using own = await start();
  const { cluster } = own;
  await cluster.registry.register("primary", (await cluster.registry.whereis("a"))!);
  await assert.rejects(cluster.crash("primary", { hold: true }), /names from registry.register/);
  assert.equal(await own.next("primary"), 1);
  assert.equal(await cluster.crash("primary"), "primary");
  assert.equal(await own.next("a"), 1);
  await assert.rejects(cluster.crash("primary"), /one of peer-1/);
});

test("an option that cannot apply is rejected, and the actor keeps running", async () => {
  await using own = await start("one_for_one", { restart: "temporary" });
  const { cluster } = own;
  await Promise.all([own.wallet("ada").next(), own.next("a")]);
  for (
    const [call, message] of [
      [() => cluster.crash("a", "hang"), /"a" is not a peer/],
      [() => cluster.crash("a", { hold: true }), /temporary child/],
      [() => cluster.restart("a"), /temporary child/],
      [() => cluster.crash("wallet/ada", { for: 5 }), /Cannot apply for or hold to "wallet\/ada"/],
      [() => cluster.stop("wallet/ada"), /Cannot stop .* only crash\(\)/],
      [() => cluster.restart("guest"), /supervisor is dynamic/],
    ] as const
  ) await assert.rejects(call, { code: "invalid_option", message });
  assert.deepEqual([await own.wallet("ada").next(), await own.next("a")], [2, 2]);
});

test("the error for an unknown target lists the actors, or names the right method", async () => {
  await using own = await start();
  for (
    const [target, message] of [
      ["nobody", /one of peer-1, team, owner, wallet, a, b, spawned, guest, or tracker/],
      ["p2p.peer.peer-1", /one of peer-1, /],
      ["supervisor", /crashSupervisor\(\)/],
      ["registry", /crashRegistry\(\)/],
    ] as const
  ) await assert.rejects(own.cluster.crash(target), { code: "invalid_option", message });
});

test("calls to a direct child and to the names below it wait during a crash, but not a stop", async () => {
  const team = supervisor({}, [child({ id: "b", name: "b", start: counter })]);
  const children = [
    child({ id: "a", name: "a", start: counter }),
    child({ id: "team", start: team }),
  ];
  await using cluster = await createCluster({ runtime: "simulation", peers: 1, seed: 5, children });
  const next = (name: string) => cluster.registry.via<{ next(): number }>(name).ask.next();
  for (const [target, name] of [["a", "a"], ["team", "b"]]) {
    await next(name);
    await cluster.crash(target, { for: 1_000 });
    const crashTime = cluster.time.now();
    assert.equal(await next(name), 1);
    assert.ok(cluster.time.now() - crashTime >= 1_000);

    await cluster.crash(target, { hold: true });
    await cluster.time.sleep(100);
    await cluster.stop(target);
    await assert.rejects(next(name), { code: "noproc" });
  }
});

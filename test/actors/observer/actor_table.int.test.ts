import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { ActorSystem, SystemOptions } from "../../../src/actor.ts";
import {
  actor,
  child,
  createPool,
  createSystem,
  dynamicSupervisor,
  fromModule,
  keyed,
  moduleUrl,
  supervisor,
} from "../../../src/actor.ts";
import { ActorTable, listThreads } from "../../../src/actors/observer/actor_table.ts";
import {
  describeActivity,
  describeNote,
  listLosses,
} from "../../../src/actors/observer/describe.ts";
import { DeadThreads } from "../../../src/actors/observer/dead_threads.ts";
import { ObservedHistory } from "../../../src/actors/observer/history.ts";
import { listVisible } from "../../../src/actors/observer/visible_actors.ts";
import type { ActorRow } from "../../../src/actors/observer/protocol.ts";
import type { HostedSystem } from "../../../src/actors/runtime/core/system.ts";
import { startThreadSystem } from "../../../src/actors/runtime/threads/worker_backend.ts";
import { singleton } from "../../../src/distributed/singleton/mod.ts";
import { eventually } from "../../support/eventually.ts";
import { tempDir } from "../../support/temp_dir.ts";
import stuck from "./fixtures/stuck.ts";

const stuckModule = fromModule<typeof stuck>(moduleUrl("./fixtures/stuck.ts", import.meta.url));

/** Starts a system that measures its actors but opens no socket. */
async function startMeasured(t: TestContext, options: SystemOptions = {}): Promise<ActorSystem> {
  const system = await startThreadSystem({ observe: true, onCrash: false, ...options });
  // Many tests leave tells queued behind a method that hangs.
  t.after(() =>
    system.shutdown({ timeout: 100 }).catch((error) => assert.equal(error.code, "tells_dropped"))
  );
  return system;
}

async function listRows(system: ActorSystem, ...searches: string[]): Promise<readonly ActorRow[]> {
  return new ActorTable().update(await (system as HostedSystem).survey(searches));
}

async function rowOf(system: ActorSystem, label: string): Promise<ActorRow> {
  const rows = (await listRows(system)).filter((row) => row.label === label);
  assert.equal(rows.length, 1, `rows named ${label}`);
  return rows[0]!;
}

test("a row separates the time that blocks the thread from the time that awaits", async (t) => {
  const system = await startMeasured(t);
  const spin = (ms: number): void => {
    for (const end = system.now() + ms; system.now() < end;);
  };
  const pricing = await system.spawn(actor(() => ({ reprice: () => spin(30) })), undefined, {
    name: "pricing",
  });
  const mailer = await system.spawn(stuck, undefined, { name: "mailer" });
  mailer.tell.wait();
  await eventually("the wait", async () => (await rowOf(system, "mailer")).current);
  await pricing.ask.reprice();

  const [blocking, awaiting] = [await rowOf(system, "pricing"), await rowOf(system, "mailer")];
  assert.ok(blocking.blockingMs >= 30 && blocking.busyMs === blocking.blockingMs);
  assert.match(describeNote(blocking) ?? "", /^slowest reprice\(\) \d/);
  assert.ok(awaiting.busyMs - awaiting.blockingMs >= 30);
});

test("unnamed actors form one row per definition, which includes the exited actors", async (t) => {
  const system = await startMeasured(t);
  const definition = actor(function receipt() {
    return { note() {} };
  });
  const checkout = actor((ctx) => ({
    async place(isKept: boolean) {
      const ref = await ctx.spawn(definition, undefined);
      await ref.ask.note();
      if (!isKept) await ctx.stopActor(ref);
    },
  }));
  const ref = await system.spawn(checkout, undefined, { name: "checkout" });
  for (let n = 0; n < 100; n++) await ref.ask.place(n < 70);

  const rows = await listRows(system);
  const [parent, group, ...members] = rows.slice(rows.findIndex(({ id }) => id === ref.id));
  assert.deepEqual(
    [group?.label, group?.depth, group?.handled],
    ["receipt", parent!.depth + 1, 100],
  );
  assert.deepEqual(group?.group, { running: 70, exited: 30, spawnedBy: "place() of checkout" });
  assert.match(group.source ?? "", /actor_table\.int\.test\.[jt]s:\d+$/);
  assert.deepEqual(members.map(({ isMember }) => isMember), Array(20).fill(true));
  const [main] = listThreads(await (system as HostedSystem).survey([]));
  assert.equal(main?.usage.handled, 200);
  assert.equal(main.actors, (await system.inspect()).nodes[0]?.actors.length);
});

test("static children keep their rows, and each dynamic supervisor has its own group", async (t) => {
  const start = actor(function job() {
    return {};
  });
  const root = supervisor({}, [
    child({ id: "a", start }),
    child({ id: "b", start }),
    ...["x", "y"].map((id) => child({ id, name: id, start: dynamicSupervisor({}, { start }) })),
  ]);
  const system = await startMeasured(t, { root });
  for (const name of "xxxyy") {
    await system.registry.via<{ startChild(): void }>(name).ask.startChild();
  }
  const rows = (await listRows(system)).filter(({ isMember }) => !isMember);
  assert.deepEqual(
    rows.slice(-6).map(({ label, depth, group }) => [label, depth, group?.running ?? 1].join()),
    ["a,2,1", "b,2,1", "x,2,1", "job,3,3", "y,2,1", "job,3,2"],
  );
});

test("keyed actors on several threads form one row, and a search lists any key", async (t) => {
  const root = supervisor({}, [
    keyed({ name: "cart", start: stuckModule, placement: { pool: "carts" } }),
  ]);
  const system = await startMeasured(t, { root, threads: { carts: { size: 2 } } });
  const cart = (key: number) => system.registry.via<{ ping(): void }>(`cart/${key}`);
  for (let key = 0; key < 200; key++) await cart(key).ask.ping();
  const row = await rowOf(system, "cart/*");
  assert.deepEqual([describeActivity(row), row.handled], ["200 actors", 200]);
  assert.ok((await listRows(system)).length < 50);
  for (const key of [1, 77, 199]) {
    const found = await listRows(system, `cart/${key}`);
    assert.ok(found.some(({ label, isMember }) => label === `cart/${key}` && isMember), `${key}`);
  }
});

test("the timeout of a call to a named pool counts once", async (t) => {
  const system = await startMeasured(t);
  await createPool(system, stuckModule, undefined, { size: 1, name: "pool" });
  // A call that times out during the lookup of the name never reaches the pool.
  await system.registry.via("pool").ask.ping();
  const { ask } = system.registry.via("pool").with({ timeout: 20 });
  for (let n = 0; n < 3; n++) await assert.rejects(ask.wait(), { code: "timeout" });
  const row = await eventually("the timeouts to be counted", async () => {
    const found = await rowOf(system, "pool");
    return found.timeouts >= 3 && found;
  });
  assert.equal(row.timeouts, 3);
});

for (const placement of ["local", "thread"] as const) {
  test(`a row counts drops, rejections and timeouts (placement ${placement})`, async (t) => {
    const system = await startMeasured(t);
    const options = { name: "full", placement, mailbox: { capacity: 1 } };
    const ref = await system.spawn(stuckModule, undefined, options);
    ref.tell.wait();
    await eventually("the wait", async () => (await rowOf(system, "full")).current);
    await assert.rejects(ref.with({ timeout: 1 }).ask.ping(), { code: "timeout" });
    for (let n = 0; n < 4; n++) ref.tell.ping();
    for (let n = 0; n < 2; n++) await assert.rejects(ref.ask.ping(), { code: "mailbox_full" });
    const row = await eventually("the timeout to be counted", async () => {
      const found = await rowOf(system, "full");
      return found.timeouts > 0 && found;
    });
    assert.deepEqual(listLosses(row), ["3 dropped", "2 rejected", "1 timed out"]);
  });

  test(`a timeout counts for its key, and once for the group (placement ${placement})`, async (t) => {
    const users = keyed({ name: "user", start: stuckModule, placement });
    const system = await startMeasured(t, { root: supervisor({}, [users]) });
    const ref = system.registry.via(users, "ada");
    await ref.ask.ping();
    await assert.rejects(ref.with({ timeout: 20 }).ask.wait(), { code: "timeout" });
    await eventually("the timeout", async () => (await rowOf(system, "user/ada")).timeouts === 1);
    assert.equal((await rowOf(system, "user/*")).timeouts, 1);
  });
}

test("a blocked thread keeps its last known rows, marked as stale", async (t) => {
  const system = await startMeasured(t);
  const ref = await system.spawn(stuckModule, undefined, { name: "slow", placement: "thread" });
  await ref.ask.ping();
  await eventually("the count", async () => (await rowOf(system, "slow")).handled === 1);
  const gate = new Int32Array(new SharedArrayBuffer(4));
  ref.tell.block(gate.buffer);
  const row = await eventually("the block", async () => {
    const found = await rowOf(system, "slow");
    return found.state === "unresponsive" && found.current !== undefined && found;
  });
  Atomics.store(gate, 0, 1);
  Atomics.notify(gate, 0);
  assert.deepEqual([row.handled, row.current?.method], [1, "block"]);
  assert.match(describeNote(row) ?? "", /^stale/);
});

test("the row of a singleton shows its leader and epoch", async (t) => {
  await using folder = await tempDir();
  const start = actor((ctx) => ({ epoch: () => ctx.term.epoch }));
  const spec = singleton({ name: "cron", start, voters: ["a"], local: true, folder: folder.path });
  const system = await startMeasured(t, { root: supervisor({}, [spec]) });
  const epoch = await system.registry.via<{ epoch(): number }>("cron").with({ timeout: 30_000 }).ask
    .epoch();
  const row = await rowOf(system, "cron");
  await system.shutdown();
  assert.deepEqual([describeActivity(row), describeNote(row)], ["a leads", `epoch ${epoch}`]);
});

for (const placement of ["local", { pool: "shared" }] as const) {
  const where = `with placement ${JSON.stringify(placement)}`;
  const startKeys = (t: TestContext, options: object = {}) =>
    startMeasured(t, {
      root: supervisor({}, [
        keyed({ name: "room", start: stuckModule, placement, shutdown: "brutal_kill", ...options }),
      ]),
      threads: { shared: { size: 1 } },
    });

  test(`the tree and the sorted view show a key's whole backlog ${where}`, async (t) => {
    const system = await startKeys(t);
    for (let i = 0; i < 30; i++) system.registry.via(`room/${i}`).tell.wait();
    for (let i = 0; i < 500; i++) system.registry.via("room/lobby").tell.wait();
    await eventually("the calls", async () => (await rowOf(system, "room/*")).handled === 31);
    await eventually("the routing", async () => (await rowOf(system, "room")).queued === 0);
    const history = new ObservedHistory();
    history.add({ at: 0, actors: await listRows(system), threads: [] });
    for (const order of ["tree", "mailbox"] as const) {
      const rows = listVisible(history.actors, { order, search: "", expanded: new Map() })
        .map(({ actor: { row } }) => `${row.label} ${row.queued}`).filter((row) =>
          row.includes("room/")
        );
      assert.deepEqual(rows.slice(0, 2), ["room/* 499", "room/lobby 499"]);
      assert.ok(rows.length <= 6);
    }
  });

  test(`a group of keys counts each lost message once ${where}`, async (t) => {
    const system = await startKeys(t, { mailbox: { capacity: 1 }, maxActive: 1 });
    const room = system.registry.via("room/a");
    room.tell.wait();
    await eventually("the call", async () => (await rowOf(system, "room/*")).handled === 1);
    await assert.rejects(room.with({ timeout: 1 }).ask.wait(), { code: "timeout" });
    await eventually("the withdrawal", async () => (await rowOf(system, "room/*")).queued === 0);
    for (let i = 0; i < 4; i++) room.tell.wait();
    await assert.rejects(room.ask.wait(), { code: "mailbox_full" });
    await assert.rejects(system.registry.via("room/b").ask.wait(), { code: "max_active" });
    await eventually("the dead letters", async () => (await rowOf(system, "room/*")).dropped >= 3);
    assert.deepEqual(listLosses(await rowOf(system, "room/*")), [
      "3 dropped",
      "2 rejected",
      "1 timed out",
    ]);
    const router = await rowOf(system, "room");
    assert.deepEqual([router.failed, listLosses(router)], [0, []]);
  });
}

test("a group counts the backlog and the rejections of a key that is still starting", async (t) => {
  const start = actor(() => new Promise(() => {}));
  const options = { startTimeout: Infinity, shutdown: "brutal_kill", mailbox: { capacity: 2 } };
  const root = supervisor({}, [keyed({ name: "room", start, ...options })]);
  const system = await startMeasured(t, { root });
  const room = system.registry.via("room/a");
  for (let i = 0; i < 2; i++) room.tell.wait();
  await assert.rejects(room.with({ timeout: Infinity }).ask.wait(), { code: "mailbox_full" });
  const row = await rowOf(system, "room/*");
  assert.deepEqual([row.queued, listLosses(row)], [2, ["1 rejected"]]);
});

test("a pool counts its rejected and timed-out tasks", async (t) => {
  const system = await startMeasured(t);
  const pool = await createPool(system, stuckModule, undefined, {
    name: "jobs",
    size: 1,
    maxQueue: 0,
  });
  await Promise.allSettled([1, 2, 3].map(() => pool.with({ timeout: 20 }).ask.wait()));
  assert.deepEqual(listLosses(await rowOf(system, "jobs")), ["2 rejected", "1 timed out"]);
});

test("a row names the call that a method or init waits for", async (t) => {
  const start = actor(async (ctx, key: string) => {
    const pay = () => ctx.registry.via("ledger").with({ timeout: Infinity }).ask.wait();
    if (key === "new") await pay();
    return { pay };
  });
  const root = supervisor({}, [
    child({ id: "ledger", name: "ledger", start: stuck }),
    keyed({ name: "cart", start, startTimeout: Infinity, shutdown: "brutal_kill" }),
  ]);
  const system = await startMeasured(t, { root });
  for (const name of ["cart/new", "cart/old"]) system.registry.via(name).tell.pay();
  await eventually("both asks", async () => (await rowOf(system, "ledger")).queued === 1);
  for (const name of ["cart/new", "cart/old"]) {
    assert.equal(describeNote(await rowOf(system, name)), "waiting for ledger.wait()");
  }
});

test("a wait for an unnamed child names its child ID", async (t) => {
  const system = await startMeasured(t);
  const tree = await system.spawn(supervisor({}, [child({ id: "mailer", start: stuck })]));
  const [{ ref }] = await tree.ask.whichChildren();
  const start = actor((_ctx, to) => ({ send: () => to.with({ timeout: Infinity }).ask.wait() }));
  (await system.spawn(start, ref, { name: "shop" })).tell.send();
  await eventually("the ask", async () => (await rowOf(system, "mailer")).current);
  assert.equal(describeNote(await rowOf(system, "shop")), "waiting for mailer.wait()");
});

test("the table remembers a child's label for a crash that is reported after the next snapshot", async (t) => {
  const root = supervisor({}, [child({ id: "worker", start: actor(() => ({})) })]);
  const survey = await (await startMeasured(t, { root }) as HostedSystem).survey([]);
  const table = new ActorTable();
  const { id } = table.update(survey).find(({ label }) => label === "worker");
  table.update({ ...survey, tree: [] });
  assert.equal(table.findLabel(id), "worker");
});

test("the tree keeps the row of a child that is stopped", async () => {
  await using system = await createSystem();
  const start = actor(() => ({}));
  const children = ["a", "b"].map((id) => child({ id, start }));
  const { ask } = await system.spawn(supervisor({}, children));
  const table = new ActorTable();
  async function listStates(): Promise<string[]> {
    const rows = table.update(await system.inspect()).filter(({ label }) => /^[ab]$/.test(label));
    return rows.map(({ label, state }) => `${label} ${state}`).sort();
  }
  await ask.terminateChild("a");
  assert.deepEqual(await listStates(), ["a stopped", "b idle"]);
  await ask.restartChild("a");
  assert.deepEqual(await listStates(), ["a idle", "b idle"]);
});

test("a group keeps the keys and the work of a thread that has died", async (t) => {
  const dead = new DeadThreads();
  const system = await startMeasured(t, {
    threads: { carts: { size: 2 } },
    onEvent: (event) => dead.add(event),
  });
  await system.spawn(
    supervisor({}, [keyed({ name: "cart", start: stuckModule, placement: { pool: "carts" } })]),
  );
  const cart = (key: number) => system.registry.via<{ ping(): void }>(`cart/${key}`);
  const read = async () => {
    const rows = new ActorTable().update(dead.complete(await (system as HostedSystem).survey([])));
    const { group, handled, crashes } = rows.find(({ label }) => label === "cart/*")!;
    return { ...group!, handled, crashes };
  };
  for (let key = 0; key < 30; key++) await cart(key).ask.ping();
  const before = await read();
  // No survey sees these keys before their thread dies.
  for (let key = 30; key < 40; key++) await cart(key).ask.ping();
  const { nodes } = await system.inspect();
  const { node, actors } = nodes.find(({ actors }) =>
    actors.some(({ name }) => name === "cart/0")
  )!;
  const lost = actors.filter(({ keyed }) => keyed).length;
  system.terminate(node);
  const after = await eventually("the exit of the keys", async () => {
    const counts = await read();
    // A survey can miss the thread before `node.down` is emitted.
    return counts.exited > 0 && counts;
  });
  assert.deepEqual([after.running, after.exited, after.crashes], [40 - lost, lost, lost]);
  assert.ok(after.handled >= before.handled);
});

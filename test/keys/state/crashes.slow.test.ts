import assert from "node:assert/strict";
import { test } from "node:test";
import { OPENING_BALANCE, type Wallet, wallet } from "../../../examples/wallets/wallet.ts";
import { fromModule, keyed, moduleUrl, sqliteStorage, supervisor } from "../../../src/actor.ts";
import { everyCrash, everySeed, simulate } from "../../../src/testing.ts";
import { record, type RecordProtocol } from "./record.ts";
import { budget } from "../../support/budget.ts";

const storage = sqliteStorage("unused.db");
const PLACEMENTS = {
  local: { start: record },
  thread: {
    start: fromModule(moduleUrl("./record.ts", import.meta.url), "record"),
    placement: "thread",
  },
} as const;
const rootOf = (options: typeof PLACEMENTS[keyof typeof PLACEMENTS]) =>
  supervisor({}, [keyed({ name: "a", storage, ...options })]);

test("a crash keeps an acknowledged write, and may keep or lose a write in flight", async () => {
  const outcomes = new Set<string>();
  await everyCrash("a/k", async (world) => {
    const { ask } = world.registry.via<RecordProtocol>("a/k");
    const reply = await ask.set("new", { alarm: 8e15 }).then(() => "acknowledged", () => "failed");
    const { value, alarm } = await ask.read().catch(() => ask.read()).catch(() => ask.read());
    outcomes.add(`${reply} ${value} ${alarm !== null}`);
  }, { root: rootOf(PLACEMENTS.thread) });
  assert.deepEqual([...outcomes].sort(), [
    "acknowledged new true",
    "failed initial false",
    "failed new true",
  ]);
});

for (const [placement, options] of Object.entries(PLACEMENTS)) {
  test(`random faults can repeat an alarm but never lose it (${placement})`, async () => {
    let mostRuns = 0;
    await everySeed(budget(25, 100), async (world) => {
      let runs = 0;
      world.system.on("record.alarm", () => runs++);
      const { ask } = world.registry.via<RecordProtocol>("a/k");
      await ask.schedule("set", 100).catch(() => {});
      await world.advance(1_000);
      await world.calm();
      await world.advance(60_000);
      const { value, alarm } = await ask.read();
      assert.deepEqual([runs > 0, alarm], [value === "set", null]);
      mostRuns = Math.max(mostRuns, runs);
    }, { root: rootOf(options), faults: true });
    assert.ok(mostRuns > 1);
  });
}

test("a lossy link drops no load, save or alarm", async () => {
  await using world = await simulate({ seed: 1, root: rootOf(PLACEMENTS.thread) });
  const { ask } = world.registry.via<RecordProtocol>("a/k");
  await ask.schedule("repeat", 100);
  for (const loss of [1, 0]) {
    world.world.link("a/k", "main", { loss });
    world.world.link("main", "a/k", { loss });
    await world.advance(1_000);
  }
  assert.deepEqual(await ask.read(), { value: "repeated", alarm: null });
});

test("wallets lose no money if their keyed() child is killed", async () => {
  await everySeed(40, async (world) => {
    const [ada, bob] = ["ada", "bob"].map((key) => world.registry.via<Wallet>(`wallet/${key}`));
    for (const amount of [1, 2, 4]) ada!.tell.transfer("bob", amount);
    const router = await world.registry.whereis("wallet");
    await world.advance(Number(world.seed) / 4);
    await world.system.kill(router!);
    await world.advance(10_000);
    assert.equal(
      await ada!.ask.balance() + await bob!.ask.balance(),
      2 * OPENING_BALANCE,
    );
  }, { root: supervisor({}, [keyed({ name: "wallet", start: wallet, storage })]) });
});

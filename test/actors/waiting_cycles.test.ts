import assert from "node:assert/strict";
import { test } from "node:test";
import { failureSignature } from "../../src/simulation/search/shrinking.ts";
import { actor, type AnyRef, child, fromModule, keyed, supervisor } from "../../src/mod.ts";
import { simulate } from "../../src/testing.ts";
import { simulatedStorage } from "../keys/replicas/simulated.ts";
import { costly } from "../support/costly.ts";
import { fixture } from "./runtime/support.ts";

const shop = fromModule(fixture("shop.ts"));

/** Returns the actors that the message of a `DeadlockError` lists, without their IDs. */
function listCycle({ message }: Error): string[] | undefined {
  return /deadlock: (.*)\. Use/.exec(message)?.[1]?.replaceAll(/ \(.*?\)/g, "").split(" asks ");
}

for (const placement of ["local", "thread"] as const) {
  test(`deadlock names every actor in the cycle (${placement})`, async () => {
    const names = ["a", "b", "c", "d"];
    const children = names.map((name) => child({ id: name, name, start: shop, placement }));
    await using world = await simulate({ seed: 1, root: supervisor({ intensity: 10 }, children) });
    const error = await world.registry.via("a").ask.relay(["b", "c", "d", "a"]).catch((e) => e);
    assert.deepEqual(listCycle(error), [...names, "a"]);
    assert.ok(error.stack.includes(error.message));
  });
}

for (const replicas of [0, 3]) {
  costly.test(`deadlock names every key in the cycle (${replicas} replicas)`, async () => {
    const storage = replicas > 0 && { storage: simulatedStorage(replicas) };
    const root = supervisor({}, [keyed({ name: "shop", start: shop, ...storage })]);
    await using world = await simulate({ seed: 1, root });
    const [first, ...others] = [..."abcdefgh"].map((key) => `shop/${key}`);
    const { ask } = world.registry.via(first!).with({ timeout: 60_000 });
    for (const name of others) await ask.relay([name]);
    const error = await ask.relay([...others, first]).catch((error) => error);
    assert.deepEqual(listCycle(error), [first, ...others, first]);
  });
}

for (const placement of ["local", "thread"] as const) {
  test(`an ask that a finished method began closes no cycle (${placement})`, async () => {
    const outcomes: Promise<string>[] = [];
    const manager = actor((ctx) => ({
      begin() {
        outcomes.push(ctx.registry.via("worker").ask.work().catch(({ code }) => code));
      },
      rest: () => ctx.registry.via("sleeper").ask.sleep(),
      settings: () => "settings",
    }));
    const worker = actor((ctx) => ({
      work: () => ctx.sleep(100).then(() => ctx.registry.via("manager").ask.settings()),
    }));
    await using world = await simulate({ seed: 1 });
    const ref = await world.spawn(manager, undefined, { name: "manager" });
    await world.spawn(worker, undefined, { name: "worker", placement });
    const sleeper = actor((ctx) => ({ sleep: () => ctx.sleep(500) }));
    await world.spawn(sleeper, undefined, { name: "sleeper" });
    // The first call looks up the name, so it leaves while the next method is running.
    for (const isBusy of [true, true, false]) {
      ref.tell.begin();
      if (isBusy) ref.tell.rest();
      await world.advance(1_000);
    }
    assert.deepEqual(await Promise.all(outcomes), ["settings", "settings", "settings"]);
  });
}

test("a child's init can ask a parent whose method does not await the spawn", async () => {
  const poller = actor(async (_ctx, parent: AnyRef) => {
    await parent.ask.settings();
    return {};
  });
  let spawned: Promise<unknown> | undefined;
  const parent = actor((ctx) => ({
    async begin() {
      spawned = ctx.spawn(poller, ctx.self);
      await ctx.sleep(2_000);
    },
    settings() {},
  }));
  await using world = await simulate({ seed: 1 });
  await (await world.spawn(parent)).ask.begin();
  await world.advance(100);
  assert.ok(await spawned);
});

test("the chain of a request lists only the waiting actors", async () => {
  const link = actor((ctx) => ({
    pass: ([next, ...rest]: AnyRef[]) => next ? next.ask.pass(rest) : ctx.request?.chain,
  }));
  await using world = await simulate({ seed: 1 });
  const [a, b, c] = [await world.spawn(link), await world.spawn(link), await world.spawn(link)];
  assert.deepEqual(await a.ask.pass([b, c]), [a.id, b.id]);
});

const account = actor((ctx) => ({
  balance: () => 0,
  audit: () => ctx.sleep(60_000),
  async transfer(other: string) {
    await ctx.sleep(100);
    return await ctx.registry.via(other).ask.balance().catch(({ message }) => message);
  },
}));

async function simulateAccounts() {
  const children = ["a", "b"].map((name) => child({ id: name, name, start: account }));
  const world = await simulate({ seed: 1, root: supervisor({}, children) });
  return { world, a: world.registry.via("a"), b: world.registry.via("b") };
}

test("a timeout describes a cycle of independent asks", async () => {
  const { world, a, b } = await simulateAccounts();
  await using _ = world;
  const inner = b.with({ timeout: 60_000 }).ask.transfer("a");
  // The ask of `b` must be the first to time out, because that ends the cycle.
  await world.advance(10);
  const outer = await a.ask.transfer("b").catch(({ message }) => message);
  assert.match(
    outer,
    /was running "transfer" and waiting for "balance" on b .*, which was waiting for "balance" on a .*deadlocked/,
  );
  assert.match(await inner, /was running "transfer" and waiting for "balance" on b .*deadlocked/);
});

test("a timeout says what a busy actor was doing", async () => {
  const { world, a, b } = await simulateAccounts();
  await using _ = world;
  b.tell.audit();
  await assert.rejects(b.ask.balance(), /5000 ms\. The actor was running "audit"\. Set a longer/);
  await assert.rejects(a.ask.transfer("b"), /waiting for "balance" on b \(.*\)\. Set a longer/);
});

test("a timeout names troupe tree for an actor on another thread", async () => {
  await using world = await simulate({ seed: 1 });
  const ref = await world.system.spawn(shop, undefined, { placement: "thread" });
  await assert.rejects(ref.ask.hang(), /Set a longer limit .*"troupe tree"/);
});

test("shrinking treats the timeouts of one call as one failure, whatever the actor was doing", async () => {
  const { world, a, b } = await simulateAccounts();
  await using _ = world;
  const signatures = new Set<string>();
  b.tell.audit();
  for (const work of [() => a.tell.transfer("b"), () => a.tell.audit()]) {
    work();
    signatures.add(await a.with({ timeout: 1_000 }).ask.balance().catch(failureSignature));
    await world.advance(10_000);
  }
  assert.equal(signatures.size, 1);
});

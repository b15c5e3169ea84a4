// What a pass means, and whom a failure blames.
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { test } from "node:test";
import type { ActorRef } from "../../../src/actor.ts";
import { actor } from "../../../src/actor.ts";
import type { CrashFailedError, SeedFailedError, Seen, TestWorld } from "../../../src/testing.ts";
import {
  assertLinearizable,
  counter,
  everyCrash,
  everySeed,
  History,
  register,
  simulate,
} from "../../../src/testing.ts";
import { drafts, settings } from "./services/plain.ts";

const store = actor(() => {
  let value: unknown = [];
  return { read: () => value, write: (next: unknown) => void (value = next) };
});
type Store = ActorRef<{ read(): unknown; write(next: unknown): void }>;

test("everySeed() without a seed count stops when new message orders become rare, and reports the count", async () => {
  const relay = actor((_ctx, to: Store) => ({ pass: () => to.ask.write(1) }));
  const racing = async (world: TestWorld) => {
    const to = await world.spawn(store, undefined, { name: "store" });
    const ref = await world.spawn(relay, to, { name: "relay" });
    const passed = ref.ask.pass();
    await world.advance(0.3);
    await to.ask.read();
    await passed;
  };
  const seen: Seen[] = [];
  await everySeed(racing, { onDone: (_happened, one) => seen.push(one) });
  await everySeed(7, (world) => world.advance(1), { onDone: (_happened, one) => seen.push(one) });
  // The store hears either first, and so does the test. A busy machine comes less far.
  assert.ok(seen[0]!.worlds <= 300 && seen[0]!.orders >= 2 && seen[0]!.orders <= 4);
  assert.deepEqual(seen[1], { worlds: 7, orders: 1, unseen: 0 });
});

test("everySeed() fails if no operation ever gets a reply, but one reply is enough", async () => {
  const asking = (answers: (seed: string) => boolean) => async (world: TestWorld) => {
    const ref = await world.spawn(store, undefined, { name: "store" });
    if (!answers(world.seed)) world.world.link("main", "store", { loss: 1 });
    const history = new History(world);
    await history.client("Ada", ref).read().catch(() => {});
    assertLinearizable(history.operations, register([]));
  };
  await assert.rejects(everySeed(3, asking(() => false)), { code: "no_answers" });
  await everySeed(3, asking((seed) => seed === "2"));
});

test("History copies arguments and replies, and compares them as messages would", async () => {
  class Basket {
    fruit = ["apple"];
  }
  await using world = await simulate({ seed: 1 });
  const history = new History(world);
  const ref = await world.spawn(store);
  const client = history.client("Ada", ref);
  const basket = new Basket();
  for (const value of [basket, Buffer.from("pear")]) {
    await client.write(value);
    basket.fruit.push("plum");
    Object.assign(await client.read() as object, { mine: true });
    await client.read();
  }
  assertLinearizable(history.operations, register<unknown>([]));
  const made = { client: "Ada", name: "read", args: [], begin: 0, end: 1 };
  assertLinearizable([{ ...made, answer: { fruit: ["apple"] } }], register(new Basket()));
});

test("assertLinearizable() blames the impossible reply, not a correct earlier reply", () => {
  const operations = [
    { client: "Ada", name: "add", args: [2], begin: 1, end: 4, answer: 1 },
    { client: "Bob", name: "read", args: [], begin: 2, end: 3, answer: 2 },
  ];
  assert.throws(
    () => assertLinearizable(operations, counter()),
    /add\(2\) = 1 from Ada \(expected 2\)/,
  );
});

test("everySeed() does not list steps as needed if they only shift the messages before a race", async () => {
  const relay = actor((_ctx, to: Store) => ({ write: (n: number) => to.ask.write(n), idle() {} }));
  const racing = async (world: TestWorld) => {
    const to = await world.spawn(store, undefined, { name: "store" });
    const ref = await world.spawn(relay, to, { name: "relay" });
    for (let i = 0; i < 6; i++) await world.step(`idle ${i}`, () => ref.ask.idle());
    const first = world.step("first", () => ref.ask.write(1));
    await world.advance(0.7);
    const second = world.step("second", () => to.ask.write(2));
    await Promise.all([first, second]);
    if (first && second && await to.ask.read() !== 2) throw new Error("overtaken");
  };
  const { message, seed } = await everySeed(500, racing, { shrink: true })
    .then(() => assert.fail("it passes"), (error: SeedFailedError) => error);
  assert.match(message, /\nThe failure needs 2 of 8 steps: first, second/);
  await using world = await simulate({ seed, steps: ["first", "second"] });
  await assert.rejects(racing(world), /overtaken/);
});

const crashed = (search: Promise<unknown>) =>
  search.then(() => assert.fail("it passes"), (error: CrashFailedError) => error);

test("everyCrash() finds a missing sync regardless of the actor's name", async () => {
  for (const name of ["counter", "bank", "account", "log"]) {
    const choosing = (synced: boolean) => async (world: TestWorld) => {
      const ref = await world.spawn(settings, synced, { name });
      const isSaved = await ref.ask.choose("dark").then(() => true, () => false);
      await world.advance(1);
      const kept = world.world.disk(name).read("/theme");
      assert.ok(!isSaved || new TextDecoder().decode(kept) === '"dark"');
    };
    assert.equal((await crashed(everyCrash(name, choosing(false)))).code, "crash_failed");
    await everyCrash(name, choosing(true), { starts: false });
  }
});

test("everyCrash() crashes and retries an initial start, and can replay that crash point", async () => {
  const recovering = async (world: TestWorld) => {
    world.world.disk("desk").put("/draft", new TextEncoder().encode('"hello"'));
    const ref = await world.spawn(drafts, false, { name: "desk" });
    const all = await ref.ask.all().catch(() => ["hello"]);
    assert.ok(all.includes("hello"));
  };
  const { crashes: [first], message } = await crashed(everyCrash("desk", recovering));
  assert.match(message, /during the first start, after disk (.*\n)+.*crash: 0 with again: \d+/);
  const alone = await crashed(everyCrash("desk", recovering, { crash: 0, again: first!.again! }));
  assert.deepEqual(alone.crashes.map(({ at }) => at), [first!.at]);
  await everyCrash("desk", recovering, { starts: false });
});

test("everyCrash() starts crashing at the step named by the from option", async () => {
  const prepared = async (world: TestWorld) => {
    const ref = await world.spawn(store, undefined, { name: "store" });
    for (let i = 0; i < 5; i++) await ref.ask.write(i);
    await world.step("read", () => ref.ask.read().catch(() => {}));
  };
  await crashed(everyCrash("store", prepared));
  assert.equal(await everyCrash("store", prepared, { from: "read" }), 3);
  await assert.rejects(
    everyCrash("store", prepared, { from: "raed" }),
    /a step that the test runs/,
  );
});

test("everyCrash() keeps the crash in the event trace, however many events follow", async () => {
  const { message } = await crashed(everyCrash("store", async (world) => {
    const ref = await world.spawn(store, undefined, { name: "store" });
    const other = await world.spawn(store, undefined, { name: "other" });
    for (let i = 0; i < 30; i++) await other.ask.write(i);
    await ref.ask.read();
  }, { crash: 1 }));
  assert.match(message, /test: crash store\n\(\d+ more\)\n/);
});

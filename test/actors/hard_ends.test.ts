import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, type ActorRef, child, createSystem, supervisor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";
import { costly } from "../support/costly.ts";

/** A thread of its own would end with the actor, and take all others with it. */
const LOCAL = { placement: "local" } as const;

test("a supervisor that is killed while starting a child is restarted, and its parent stays responsive", async () => {
  await using world = await simulate({ seed: 1 });
  const slow = actor(async (ctx) => {
    await ctx.sleep(300);
    return { ping: () => "pong" };
  });
  const sub = supervisor({}, [child({ id: "slow", name: "slow", start: slow })]);
  const top = await world.spawn(
    supervisor({ intensity: 5 }, [child({ id: "sub", name: "sub", start: sub })]),
    undefined,
    LOCAL,
  );
  for (let i = 0; i < 2; i++) await world.system.kill(await world.registry.waitFor("sub"));
  const ref = await world.registry.waitFor<{ ping(): string }>("slow");
  assert.equal(await ref.ask.ping(), "pong");
  assert.deepEqual((await top.ask.whichChildren()).map(({ id }) => id), ["sub"]);
});

test("a killed supervisor's replacement finds the children's names free, even after slow cleanup", async () => {
  await using world = await simulate({ seed: 2 });
  const worker = actor((ctx) => {
    ctx.onTerminate(() => ctx.sleep(300));
    return { ping: () => "pong" };
  });
  const sub = supervisor({}, [child({ id: "w", name: "w", start: worker })]);
  await world.spawn(
    supervisor({ intensity: 1 }, [child({ id: "sub", name: "sub", start: sub })]),
    undefined,
    LOCAL,
  );
  await world.system.kill(await world.registry.waitFor("sub"));
  const ref = await world.registry.waitFor<{ ping(): string }>("w");
  assert.equal(await ref.ask.ping(), "pong");
});

test("an unlinked child outlives its parent and does not delay the parent's exit", async () => {
  await using world = await simulate({ seed: 3 });
  const other = actor(() => ({ ping: () => "pong" }));
  const parent = actor((ctx) => ({
    async start() {
      const ref = await ctx.spawn(other, undefined);
      ctx.unlink(ref);
      return ref;
    },
    crash(): never {
      throw new Error("boom");
    },
  }));
  const ref = await world.spawn(parent, undefined, LOCAL);
  const left = await ref.ask.start();
  const before = world.now;
  const down = world.system.down(ref);
  await assert.rejects(ref.ask.crash(), { message: "boom" });
  assert.equal((await down).reason.kind, "error");
  assert.ok(world.now - before < 1_000);
  assert.equal(await left.ask.ping(), "pong");
});

async function feed(sink: ActorRef<{ take(): void }>, messages: number) {
  for (let i = 0; i < messages; i++) {
    await sink.ready();
    sink.tell.take();
  }
}

for (const sender of ["an actor", "code outside actors"]) {
  costly.test(`ready() makes ${sender} wait for a slow receiver`, async () => {
    const [messages, capacity, handlingMs] = [1_000, 100, 20];
    await using world = await simulate({ seed: 4 });
    let handled = 0;
    const take = (ctx) => ({ take: () => ctx.sleep(handlingMs).then(() => void handled++) });
    const sink = await world.spawn(actor(take), undefined, {
      placement: "thread",
      mailbox: { capacity, overflow: "wait" },
    });
    const feeder = await world.spawn(actor(() => ({ feed })));
    await (sender === "an actor"
      ? feeder.with({ timeout: Infinity }).ask.feed(sink, messages)
      : feed(sink, messages));
    assert.ok(messages - handled <= 2 * capacity, `the sender was done after ${handled} messages`);
    await world.advance(messages * handlingMs);
    assert.equal(handled, messages);
  });
}

test("returning a locked stream rejects the ask without crashing the actor", async () => {
  await using system = await createSystem({ onCrash: false });
  const stream = new ReadableStream({ start: (controller) => controller.close() });
  const reader = await system.spawn(
    actor(() => ({ read: () => stream, ping: () => 1 })),
    undefined,
  );
  await reader.ask.read();
  await assert.rejects(reader.ask.read(), /locked/);
  assert.equal(await reader.ask.ping(), 1);
});

test("an async watch listener handles one change at a time, and its error crashes the actor", async () => {
  await using world = await simulate({ seed: 5 });
  const seen: string[] = [];
  const watcher = actor((ctx, fails: boolean) => {
    ctx.registry.watch({ prefix: "x" }, async ({ type }) => {
      seen.push(`${type} begins`);
      await ctx.sleep(20);
      seen.push(`${type} ends`);
      if (fails) throw new Error("mine");
    });
    return { ping: () => 1 };
  });
  const ref = await world.spawn(watcher, false);
  for (const name of ["x1", "x2"]) await world.registry.register(name, ref);
  await world.advance(1_000);
  const events = ["synced", "registered", "registered"];
  assert.deepEqual(seen, events.flatMap((type) => [`${type} begins`, `${type} ends`]));
  const failing = await world.spawn(watcher, true);
  assert.equal((await world.system.down(failing)).reason.kind, "error");
});

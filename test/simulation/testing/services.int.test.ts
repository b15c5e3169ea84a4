import assert from "node:assert/strict";
import { test } from "node:test";
import type { TestWorld } from "../../../src/testing.ts";
import { everyCrash, everySeed } from "../../../src/testing.ts";
import type { ActorDefinition, Methods } from "../../../src/actor.ts";
import { child, keyedRandom, moduleUrl, supervisor } from "../../../src/actor.ts";
import { budget } from "../../support/budget.ts";
import * as plain from "./services/plain.ts";

type Test = (world: TestWorld, mended: boolean) => Promise<void>;

const libraries = (world: TestWorld) =>
  world.load<typeof import("./services/with_libraries.ts")>(
    moduleUrl("./services/with_libraries.ts", import.meta.url),
  );

/** Lets up to `ms` pass. */
const waits = (world: TestWorld) => {
  const random = keyedRandom(world.seed);
  return (ms: number) => world.advance(random.next() * ms);
};

const RACES: Record<string, Test> = {
  async "a checkout charges twice"(world, mended) {
    const { gateway, checkout } = await libraries(world);
    const of = await world.spawn(gateway);
    await (await world.spawn(checkout, { of, mended })).with({ timeout: 600_000 }).ask.pay();
    assert.equal(await of.ask.charges(), 1);
  },
  async "a cache keeps an old price"(world, mended) {
    const { database, prices } = await libraries(world);
    const cache = await world.spawn(prices, { of: await world.spawn(database), mended });
    await Promise.all([cache.ask.get("tea"), cache.ask.set("tea", 3)]);
    assert.equal(await cache.ask.get("tea"), 3);
  },
  async "a queue loses a like"(world, mended) {
    const { database, likes } = await libraries(world);
    const of = await world.spawn(database);
    const post = await world.spawn(likes, { of, mended });
    await Promise.all([post.ask.like(), post.ask.like(), post.ask.like()]);
    assert.equal(await of.ask.get("n"), 3);
  },
  async "a lock is given twice"(world, mended) {
    const { ask } = await world.spawn((await libraries(world)).locks, mended);
    const wait = waits(world);
    const slow = await ask.take("report");
    await wait(120);
    const second = await ask.take("report");
    await ask.free("report", slow!.token);
    const third = await ask.take("report");
    assert.ok(second === undefined || third === undefined, "two hold the lock");
  },
  async "a meter drops what comes while it saves"(world, mended) {
    const { database, meter } = await libraries(world);
    const of = await world.spawn(database);
    const { ask } = await world.spawn(meter, { of, mended });
    const wait = waits(world);
    for (let i = 0; i < 5; i++) await wait(800).then(() => ask.count());
    await world.advance(3_000);
    assert.equal(await of.ask.get("sum"), 5);
  },
  async "a seat is sold twice"(world, mended) {
    const of = await world.spawn(plain.hall);
    const [one, other] = [
      await world.spawn(plain.boxOffice, { of, mended }),
      await world.spawn(plain.boxOffice, { of, mended }),
    ];
    const first = one.ask.book(7, "Ada");
    await waits(world)(5);
    assert.notEqual(await other.ask.book(7, "Bob"), await first);
  },
};

for (const [bug, run] of Object.entries(RACES)) {
  test(`everySeed() finds this bug without options, and passes once it is fixed: ${bug}`, async () => {
    // As many as a search without a number tries at least, where the machine has the time.
    const failing = everySeed(300, (world) => run(world, false));
    await assert.rejects(failing, (error: Error) => error.cause instanceof assert.AssertionError);
    await everySeed(budget(10, 1_000), (world) => run(world, true));
  });
}

/** Asks until an answer comes. */
async function insist<T>(world: TestWorld, ask: () => Promise<T>): Promise<T> {
  for (let tried = 1;; tried++) {
    try {
      return await ask();
    } catch (error) {
      if (tried === 9) throw error;
      await world.advance(50);
    }
  }
}

function recovery<P extends Methods<P>>(
  bug: string,
  start: ActorDefinition<boolean, P>,
  run: (world: TestWorld, ask: ReturnType<typeof world.registry.via<P>>["ask"]) => Promise<void>,
) {
  const search = (mended: boolean) => {
    // Where no start is to blame, crashes of the mended one's are left to longer searches.
    const starts = !mended || bug.includes("recovery") || budget(0, 1) === 1;
    const backoff = { min: 10, max: 10 };
    const spec = {
      id: "it",
      name: "it",
      start,
      args: mended,
      placement: "thread",
      backoff,
    } as const;
    const root = supervisor({ intensity: 9, periodMs: 5_000 }, [child<boolean, P>(spec)]);
    return everyCrash("it", (world) => run(world, world.registry.via<P>("it").ask), {
      root,
      starts,
    });
  };
  test(`everyCrash() finds this bug without options, and passes once it is fixed: ${bug}`, async () => {
    await assert.rejects(
      search(false),
      (error: Error) => error.cause instanceof assert.AssertionError,
    );
    assert.ok(await search(true) > 0);
  });
}

recovery("a setting is lost", plain.settings, async (world, ask) => {
  await insist(world, () => ask.choose("dark"));
  await world.advance(5);
  assert.equal(await insist(world, () => ask.theme()), "dark");
});

recovery("a draft is lost by a crash in its recovery", plain.drafts, async (world, ask) => {
  await insist(world, () => ask.write("hello"));
  assert.ok((await insist(world, () => ask.all())).includes("hello"));
});

recovery("a ticket is given twice", plain.tickets, async (world, ask) => {
  const taken = [await insist(world, () => ask.take()), await insist(world, () => ask.take())];
  assert.notEqual(taken[0], taken[1]);
});

recovery("a mail is never sent", plain.outbox, async (world, ask) => {
  const postbox = await world.spawn(plain.postbox, undefined, { name: "postbox" });
  await insist(world, () => ask.accept("hello"));
  await world.advance(200);
  assert.ok(await postbox.ask.has("hello"));
});

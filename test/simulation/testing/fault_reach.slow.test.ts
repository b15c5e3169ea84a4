// Planted bugs for each kind of supervised actor, in each placement.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, child, dynamicSupervisor, keyed, supervisor } from "../../../src/actor.ts";
import { everySeed, type TestWorld } from "../../../src/testing.ts";
import { budget } from "../../support/budget.ts";

const SEEDS = 200;
/** Fewer, because a passing search runs every seed. `TROUPE_SEEDS=1-200` runs them all. */
const SEEDS_AFTER_FIX = budget(8, 40);

/** An actor with a bug, and the check that exposes the bug. `database` survives crashes. */
type Bug = (isFixed: boolean, database: string[]) => {
  init(ctx): object;
  check(acknowledged: string[], stored: string[]): boolean;
};

const isComplete = (acknowledged: string[], stored: string[]) =>
  acknowledged.every((order) => stored.includes(order));

const BUGS: Record<string, Bug> = {
  "state is kept only in memory": (isFixed, database) => ({
    init() {
      const orders = isFixed ? database : [];
      return { add: (order: string) => void orders.push(order), list: () => orders };
    },
    check: isComplete,
  }),
  "a timer saves after the reply": (isFixed, database) => ({
    init: (ctx) => ({
      add: (order: string) =>
        void (isFixed ? database.push(order) : ctx.after(50, () => void database.push(order))),
      list: () => database,
    }),
    check: isComplete,
  }),
  "two writes are not atomic": (isFixed, database) => ({
    init: (ctx) => ({
      async add(order: string) {
        await ctx.sleep(10);
        database.push(order);
        if (!isFixed) await ctx.sleep(10);
        database.push(order);
      },
      list: () => database,
    }),
    check: (_acknowledged, stored) => stored.length % 2 === 0,
  }),
  "a store write is not awaited": (isFixed) => ({
    async init(ctx) {
      const store = await ctx.store("/tmp/orders.json", []);
      let orders = store.value;
      return {
        async add(order: string) {
          const write = store.set(orders = [...orders, order]);
          await (isFixed ? write : void write.catch(() => {}));
        },
        list: () => store.value,
      };
    },
    check: isComplete,
  }),
};

const LIMITS = { intensity: 100 };
const pool = (spec) => child({ id: "pool", name: "pool", start: dynamicSupervisor(LIMITS, spec) });

/** `open` returns a function that finds the actor. All names but the first depend on the seed. */
const KINDS = {
  "child": {
    spec: (spec) => child({ id: "orders", name: "orders", ...spec }),
    open: (world: TestWorld) => () => world.registry.via("orders"),
  },
  "dynamic child": {
    spec: pool,
    async open({ registry, seed }: TestWorld) {
      await registry.via("pool").ask.startChild(undefined, { name: `orders-${seed}` });
      return () => registry.via(`orders-${seed}`);
    },
  },
  "unnamed dynamic child": {
    spec: pool,
    async open({ registry }: TestWorld) {
      await registry.via("pool").ask.startChild(undefined);
      return async () => (await registry.via("pool").ask.whichChildren())[0].ref;
    },
  },
  "key": {
    spec: (spec) => keyed({ name: "orders", ...spec }),
    open: (world: TestWorld) => () => world.registry.via(`orders/user-${world.seed}`),
  },
};

function search(bug: Bug, { spec, open }, placement: unknown, isFixed: boolean): Promise<void> {
  const database: string[] = [];
  const { init, check } = bug(isFixed, database);
  const root = supervisor(LIMITS, [spec({ start: actor(init), placement })]);
  return everySeed(isFixed ? SEEDS_AFTER_FIX : SEEDS, async (world) => {
    database.length = 0;
    const find = await open(world);
    const acknowledged: string[] = [];
    for (const order of ["a", "b", "c"]) {
      // An unnamed child has no ref while it restarts.
      await (await find()).ask?.add(order).then(() => acknowledged.push(order), () => {});
    }
    await world.calm();
    await world.advance(100);
    assert.ok(check(acknowledged, await (await find()).ask.list()), "the planted bug");
  }, { root, threads: { shared: { size: 2 } }, faults: true, shrink: false });
}

for (const [kindName, kind] of Object.entries(KINDS)) {
  for (const placement of ["local", "thread", { pool: "shared" }]) {
    describe(`random faults on the ${kindName} with placement ${JSON.stringify(placement)}`, () => {
      for (const [name, bug] of Object.entries(BUGS)) {
        it(`find that ${name}, and accept the fix`, async (t) => {
          const print = t.mock.method(console, "error", () => {});
          const error = await search(bug, kind, placement, false).catch((error) => error);
          assert.match(String(error), /failed: the planted bug/);
          assert.doesNotMatch(error.message, /not reproducible|No fault was injected/);
          t.diagnostic(`found by seed ${error.seed}`);
          await search(bug, kind, placement, true);
          assert.doesNotMatch(print.mock.calls.at(-1).arguments[0], /Never crashed|inconclusive/);
        });
      }
    });
  }
}

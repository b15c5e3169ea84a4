import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  actor,
  type ActorContext,
  child,
  keyed,
  type KeyedSpec,
  MaxActiveError,
  type Placement,
  type ProtocolOf,
  Refusal,
  supervisor,
  type SupervisorProtocol,
  type SystemEvent,
} from "../../../src/actor.ts";
import { everySeed, simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";

class SoldOut extends Refusal {
  readonly code = "sold_out";
}

/** Defines an actor that logs its life. It needs 20 ms to start and 50 ms to stop. */
function defineCart(log: string[]) {
  return actor(async (ctx: ActorContext, key: string) => {
    await ctx.sleep(20);
    if (key === "broken") throw new Error("no database");
    if (key === "doomed") {
      ctx.post(() => {
        throw new Error("cannot load");
      });
    }
    log.push(`start ${key}`);
    ctx.onTerminate(async () => {
      await ctx.sleep(50);
      log.push(`stop ${key}`);
    });
    return {
      key: () => key,
      add: (item: unknown) => void log.push(`${key} ${item}`),
      work: (ms: number) => ctx.sleep(ms),
      request: () => ({ from: ctx.request?.from, meta: { ...ctx.request?.meta } }),
      askKey: (name: string) => ctx.registry.via<{ key(): string }>(name).ask.key(),
      hire: async (name: string) => void await ctx.spawn(actor(() => ({})), undefined, { name }),
      leave: () => ctx.stop(),
      decline() {
        throw new SoldOut("sold out");
      },
      crash() {
        throw new Error("bug");
      },
      async *count() {
        for (const n of [1, 2, 3]) yield await ctx.sleep(1_000).then(() => n);
      },
    };
  });
}

type Cart = ProtocolOf<ReturnType<typeof defineCart>>;

async function open(options: Partial<KeyedSpec<string, Cart>> = {}) {
  const log: string[] = [];
  const events: SystemEvent[] = [];
  const root = supervisor({ intensity: 0 }, [
    keyed({ name: "cart", start: defineCart(log), ...options }),
  ]);
  const world = await simulate({ seed: 1, root, threads: { carts: { size: 2 } }, onCrash: false });
  world.system.on("*", (event) => events.push(event));
  return {
    world,
    log,
    system: world.system,
    cart: (key: string) => world.registry.via<Cart>(`cart/${key}`),
    dataOf: (kind: string) => events.filter((e) => e.kind === kind).map(({ data }) => data),
    [Symbol.asyncDispose]: () => world[Symbol.asyncDispose](),
  };
}

const PLACEMENTS: readonly Placement[] = ["local", { pool: "carts" }, "thread"];

for (const placement of PLACEMENTS) {
  describe(`keyed() with placement ${JSON.stringify(placement)}`, () => {
    it("starts one actor for each key, and keeps the order of tells and asks", async () => {
      await using app = await open({ placement });
      const items = Array.from({ length: 100 }, (_, i) => i);
      await Promise.all(items.map((i) => app.cart("ada")[i % 3 === 0 ? "ask" : "tell"].add(i)));
      assert.deepEqual(app.log, ["start ada", ...items.map((i) => `ada ${i}`)]);
    });

    it("delivers a message that arrives during an idle stop after onTerminate", async () => {
      await using app = await open({ placement, idleTimeout: 1_000 });
      await app.cart("ada").ask.add(1);
      await app.world.advance(1_025);
      app.cart("ada").tell.add(2);
      await app.cart("ada").ask.add(3);
      assert.deepEqual(app.log, ["start ada", "ada 1", "stop ada", "start ada", "ada 2", "ada 3"]);
    });

    it("passes the messages behind a crash or ctx.stop() to the next actor", async () => {
      await using app = await open({ placement });
      await app.cart("ben").ask.key();
      const { ask, tell } = app.cart("ada");
      const crashed = assert.rejects(ask.crash(), /bug/);
      tell.add(1);
      tell.leave();
      tell.add(2);
      await crashed;
      await ask.add(3);
      assert.deepEqual(app.log, [
        "start ben",
        ...["start ada", "stop ada"],
        ...["start ada", "ada 1", "stop ada"],
        ...["start ada", "ada 2", "ada 3"],
      ]);
    });

    it("rejects the waiting calls with the cause if the actor cannot start", async () => {
      await using app = await open({ placement });
      for (const [key, cause] of [["broken", "no database"], ["doomed", "cannot load"]] as const) {
        const { ask } = app.cart(key);
        for (const error of await Promise.all([1, 2].map(() => ask.key().catch((e) => e)))) {
          assert.deepEqual(
            [error.code, error.delivered, error.cause.message],
            ["start_failed", "no", cause],
          );
        }
      }
      assert.equal(await app.cart("ada").ask.key(), "ada");
    });

    it("does not stop an actor that handles a tell, a cancelled ask or a stream", async () => {
      await using app = await open({ placement, idleTimeout: 100, shutdown: 100 });
      const ada = app.cart("ada");
      ada.tell.work(10_000);
      await app.world.advance(9_000);
      await assert.rejects(ada.with({ timeout: 2_000 }).ask.work(10_000), { code: "timeout" });
      await app.world.advance(8_000);
      const counted = [];
      for await (const n of await ada.ask.count()) counted.push(n);
      assert.deepEqual([counted, app.log], [[1, 2, 3], ["start ada"]]);
      await app.world.advance(200);
      assert.deepEqual(app.log, ["start ada", "stop ada"]);
    });

    it("stops the least recently used idle actor before it exceeds maxActive", async () => {
      await using app = await open({ placement, maxActive: 2 });
      for (const key of ["a", "b", "a", "c"]) await app.cart(key).ask.key();
      assert.deepEqual(app.log, ["start a", "start b", "stop b", "start c"]);
      for (const key of ["a", "c"]) app.cart(key).tell.work(1_000);
      const error = await app.cart("d").ask.key().catch((error) => error);
      assert.ok(error instanceof MaxActiveError);
      assert.equal(error.delivered, "no");
      await app.world.advance(2_000);
      assert.equal(await app.cart("d").ask.key(), "d");
    });

    it("stops an actor's children with it", async () => {
      await using app = await open({ placement, idleTimeout: 1_000 });
      await app.cart("ada").ask.hire("clerk");
      await app.world.advance(2_000);
      assert.equal(await app.world.registry.whereis("clerk"), undefined);
      await app.cart("ada").ask.hire("clerk");
      app.cart("ada").tell.leave();
      await app.cart("ada").ask.hire("clerk");
    });

    it("lets a crash fault keep one key down", async () => {
      await using app = await open({ placement });
      await app.cart("ada").ask.key();
      await app.system.faults.crash("cart/ada", { for: 1_000 });
      const added = app.cart("ada").ask.add(1);
      await app.cart("ben").ask.add(1);
      await added;
      assert.deepEqual(app.log, ["start ada", "start ben", "ben 1", "start ada", "ada 1"]);
    });

    it("runs onTerminate of every actor when the system shuts down", async () => {
      await using app = await open({ placement });
      for (const key of ["a", "b"]) await app.cart(key).ask.key();
      await app.system.shutdown();
      assert.deepEqual(app.log.slice(2).sort(), ["stop a", "stop b"]);
    });

    it("keeps the caller and its metadata, and detects a deadlock", async () => {
      await using app = await open({ placement });
      const seen = await app.cart("ada").with({ meta: { trace: "7" } }).ask.request();
      assert.deepEqual(seen, { from: undefined, meta: { trace: "7" } });
      assert.equal(await app.cart("ada").ask.askKey("cart/ben"), "ben");
      await assert.rejects(app.cart("ada").ask.askKey("cart/ada"), { code: "deadlock" });
    });
  });
}

describe("keyed()", () => {
  costly.test("starts different keys concurrently", async () => {
    await using app = await open();
    const keys = Array.from({ length: 500 }, (_, i) => String(i));
    const replies = keys.map((key) => app.cart(key).with({ timeout: 100 }).ask.key());
    assert.deepEqual(await Promise.all(replies), keys);
  });

  it("accepts any key of up to 512 characters, from any thread", async () => {
    await using app = await open();
    const caller = await app.world.spawn(defineCart([]), "caller", { placement: "thread" });
    for (
      const key of ["\0\n\x1b[2J", "", "a/b/", "../..", "__proto__", "\ud800", "x".repeat(512)]
    ) {
      assert.equal(await caller.ask.askKey(`cart/${key}`), key);
      assert.equal(await app.cart(key).ask.key(), key);
    }
    assert.throws(() => app.cart("x".repeat(513)), /at most 512 characters/);
    assert.doesNotMatch(JSON.stringify((await app.system.inspect()).tree), /\\u001b/);
  });

  it("maps a key to an argument with args", async () => {
    await using app = await open({ args: (key) => JSON.parse(key).user });
    assert.equal(await app.cart('{"user":"ada"}').ask.key(), "ada");
    await assert.rejects(app.cart("{").ask.key(), { code: "start_failed", delivered: "no" });
  });

  it("finds a running actor with whereis(), and starts none", async () => {
    await using app = await open();
    assert.equal(await app.world.registry.whereis("cart/ada"), undefined);
    await app.cart("ada").ask.key();
    assert.equal(await (await app.world.registry.whereis<Cart>("cart/ada"))?.ask.key(), "ada");
    assert.equal(await app.world.registry.unregister("cart/ada"), false);
  });

  it("reports tells that are refused or cannot be delivered", async () => {
    await using app = await open({ mailbox: { capacity: 3 } });
    app.cart("ada").tell.decline();
    app.world.registry.via<{ nothing(): void }>("cart/ada").tell.nothing();
    for (const item of [1, 2]) app.cart("ada").tell.add(item);
    await assert.rejects(app.cart("ada").ask.key(), { code: "mailbox_full" });
    await app.world.advance(100);
    assert.deepEqual(app.dataOf("tell.refused").map(({ method }) => method), ["decline"]);
    assert.deepEqual(app.dataOf("deadletter").map(({ why }) => why), ["full", "no_method"]);
    assert.deepEqual(app.log, ["start ada", "ada 1"]);
  });

  it("does not run a call that timed out while the actor was starting", async () => {
    await using app = await open({ idleTimeout: 100 });
    await assert.rejects(app.cart("ada").with({ timeout: 5 }).ask.add(1), { code: "timeout" });
    await app.world.advance(1_000);
    assert.deepEqual(app.log, ["start ada", "stop ada"]);
  });

  it("holds calls while its supervisor restarts it, and frees the names when it is gone", async () => {
    const log: string[] = [];
    await using world = await simulate({ seed: 1, onCrash: false });
    const app = await world.spawn(supervisor({ strategy: "one_for_all" }, [
      child({ id: "db", name: "db", start: defineCart([]), args: "db" }),
      keyed({ name: "cart", start: defineCart(log) }),
    ]));
    const caller = await world.spawn(defineCart([]), "caller", { placement: "thread" });
    const ada = world.registry.via<Cart>("cart/ada");
    await ada.ask.key();
    world.registry.via<Cart>("db").tell.crash();
    await world.advance(110);
    assert.deepEqual(await Promise.all([ada.ask.key(), caller.ask.askKey("cart/ada")]), [
      "ada",
      "ada",
    ]);
    assert.deepEqual(log, ["start ada", "stop ada", "start ada"]);

    await app.as<SupervisorProtocol>().ask.terminateChild("cart");
    await assert.rejects(ada.ask.key(), { code: "noproc" });
    await world.spawn(defineCart([]), "plain", { name: "cart/ada" });
    assert.deepEqual(await ada.ask.request(), { from: undefined, meta: {} });
  });

  it("lets no tell overtake an ask that waits for the router's restart", async () => {
    const log: string[] = [];
    await using world = await simulate({ seed: 1, onCrash: false });
    await world.spawn(supervisor({ strategy: "one_for_all" }, [
      child({ id: "db", name: "db", start: actor(() => ({})) }),
      keyed({ name: "cart", start: defineCart(log) }),
    ]));
    const ada = world.registry.via<Cart>("cart/ada");
    await ada.ask.key();
    // This tell keeps the stopping router open.
    ada.tell.work(100);
    await world.system.kill(await world.registry.waitFor("db"));
    await world.advance(20);
    const asked = ada.ask.add("asked");
    ada.tell.add("told");
    await asked;
    await world.advance(100);
    assert.deepEqual(log, ["start ada", "stop ada", "start ada", "ada asked", "ada told"]);
  });

  for (const placement of ["local", "thread"] as const) {
    costly.test(`keeps the order of a ${placement} actor's asks while its supervisor restarts it`, async () => {
      const client = actor((ctx: ActorContext) => ({
        async send(count: number) {
          const { ask } = ctx.registry.via<Cart>("cart/ada");
          const replies: Promise<unknown>[] = [ask.work(30)];
          for (let item = 0; item < count; item++) {
            replies.push(ask.add(item));
            await ctx.sleep(1);
          }
          await Promise.all(replies);
        },
      }));
      await everySeed(10, async (world) => {
        const log: string[] = [];
        await world.spawn(supervisor({ strategy: "one_for_all" }, [
          child({ id: "db", name: "db", start: actor(() => ({})) }),
          keyed({ name: "cart", start: defineCart(log) }),
        ]));
        await world.registry.via<Cart>("cart/ada").ask.key();
        const sent = (await world.spawn(client, undefined, { placement })).ask.send(200);
        await world.advance(15);
        await world.system.kill(await world.registry.waitFor("db"));
        await sent;
        const items = Array.from({ length: 200 }, (_, item) => `ada ${item}`);
        assert.deepEqual(log.filter((line) => line.startsWith("ada")), items);
        assert.ok(log.includes("stop ada"));
      }, { onCrash: false });
    });
  }

  costly.test("lets an ask time out while a more patient ask waits for the router's restart", async () => {
    const client = actor((ctx: ActorContext) => ({
      async measureLongestWait() {
        const cart = ctx.registry.via<Cart>("cart/ada");
        const waits: Promise<number>[] = [];
        for (let count = 0; count < 40; count++) {
          const sentAt = ctx.clock.now();
          const waited = (): number => ctx.clock.now() - sentAt;
          waits.push(cart.with({ timeout: 100 }).ask.key().then(waited, waited));
          waits.push(cart.with({ timeout: Infinity }).ask.key().then(() => 0));
          await ctx.sleep(1);
        }
        return Math.max(...await Promise.all(waits));
      },
    }));
    await everySeed(10, async (world) => {
      await world.spawn(supervisor({ strategy: "one_for_all" }, [
        child({ id: "db", name: "db", start: actor((ctx) => ctx.sleep(1_000).then(() => ({}))) }),
        keyed({ name: "cart", start: defineCart([]) }),
      ]));
      await world.registry.via<Cart>("cart/ada").ask.key();
      const longest = (await world.spawn(client)).ask.measureLongestWait();
      await world.advance(15);
      await world.system.kill(await world.registry.waitFor("db"));
      assert.ok(await longest < 200, `an ask waited ${await longest} ms`);
    }, { onCrash: false });
  });

  costly.test("keeps the order of one sender's messages under random faults", async () => {
    let log: string[] = [];
    const start = actor((ctx, key: string) => defineCart(log).init(ctx, key));
    const cart = keyed({ name: "cart", start, idleTimeout: 100, placement: { pool: "carts" } });
    await everySeed(20, async (world) => {
      log = [];
      const ada = world.registry.via<Cart>("cart/ada");
      for (let item = 0; item < 30; item++) {
        ada.tell.add(item);
        await world.advance(item % 3 * 70);
      }
      await world.calm();
      await world.advance(10_000);
      const items = log.filter((line) => line.startsWith("ada")).map((line) =>
        Number(line.slice(4))
      );
      assert.deepEqual(items, [...new Set(items)].sort((a, b) => a - b));
      assert.notEqual(items.length, 0);
    }, {
      root: supervisor({ intensity: 100 }, [cart]),
      threads: { carts: { size: 2 } },
      faults: ["crash", "pause"],
    });
  });

  it("rejects invalid options, and a call without a key", async () => {
    const start = defineCart([]);
    for (
      const wrong of [
        { name: "a/b" },
        { idleTimeout: -1 },
        { maxActive: 0 },
        { args: 1 },
        { restart: "permanent" },
      ]
    ) {
      const message = new RegExp(Object.keys(wrong).join());
      assert.throws(() => keyed({ name: "cart", start, ...wrong as object }), { message });
    }
    await using app = await open();
    await assert.rejects(app.world.registry.via<Cart>("cart").ask.key(), /has no key/);
  });
});

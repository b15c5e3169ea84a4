import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, child, keyed, supervisor } from "../../../src/actor.ts";
import { CrashReports } from "../../../src/actors/runtime/core/events/crash_reports.ts";
import { everySeed, simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";
import { defineRoom } from "./room.ts";

async function open(options: object) {
  const [log, reports]: string[][] = [[], []];
  const rooms = keyed({ name: "room", start: defineRoom(log), ...options });
  const threads = { rooms: { size: 2 } };
  const world = await simulate({ seed: 1, root: supervisor({}, [rooms]), threads, onCrash: false });
  const writer = new CrashReports((text) => reports.push(text));
  world.system.on("*", (event) => writer.handleEvent(event));
  const deadLetters: unknown[] = [];
  world.system.on("deadletter", ({ data }) => deadLetters.push(data["why"]));
  const room = (key: string) => world.registry.via(rooms, key).with({ timeout: Infinity });
  await room("a").ask.ping();
  return { world, log, reports, deadLetters, room, [Symbol.asyncDispose]: () => world.close() };
}

for (const placement of ["local", { pool: "rooms" }] as const) {
  describe(`a key with placement ${JSON.stringify(placement)}`, () => {
    it("finishes a timer's work, and then stops without a new idle time", async () => {
      await using app = await open({ placement, idleTimeout: 1_000 });
      await app.room("a").ask.workLater(900, 20_000);
      await app.world.advance(21_000);
      assert.deepEqual(app.log, ["timer", "stop a"]);
    });

    it("restarts its idle time for a direct call, but not for published or own messages", async () => {
      await using app = await open({ placement, idleTimeout: 1_000 });
      await app.room("a").ask.join();
      const direct = await app.world.registry.whereis("room/a");
      for (const kind of ["ask", "tell", "ask"]) {
        await app.world.advance(800);
        await direct[kind].ping();
      }
      await app.world.advance(800);
      assert.equal(await app.world.registry.publish("rooms", "pingSelf"), 1);
      await app.world.advance(300);
      assert.deepEqual(app.log, ["stop a"]);
    });

    for (const key of ["a", "awake"]) {
      it(`neither expires nor makes room while "${key}" has a keepAlive() handle`, async () => {
        await using app = await open({ placement, idleTimeout: 1_000, maxActive: 1 });
        await app.room(key).ask[key === "a" ? "keepAlive" : "ping"]();
        await assert.rejects(app.room("b").ask.ping(), { code: "max_active", delivered: "no" });
        await app.world.advance(10_800);
        assert.ok(!app.log.includes(`stop ${key}`));
        await app.world.advance(300);
        assert.ok(app.log.includes(`stop ${key}`));
      });
    }

    it("lets the next idle actor make room if the oldest is working", async () => {
      await using app = await open({ placement, maxActive: 2 });
      await app.room("a").ask.workLater(0, 20_000);
      for (const key of ["b", "c"]) await app.room(key).ask.ping();
      assert.deepEqual(app.log, ["stop b"]);
    });

    it("is held by a stream only if its reader has begun", async () => {
      await using app = await open({ placement, idleTimeout: 1_000 });
      const unread = await app.room("a").ask.count();
      await (await app.room("b").ask.count()).next();
      await app.world.advance(600_000);
      assert.deepEqual(app.log, ["stop a"]);
      await assert.rejects(unread.next(), { code: "noproc" });
    });

    costly.testIf(placement !== "local")(
      "handles its queued tells at shutdown, even if it must start first",
      async () => {
        await using app = await open({ placement });
        for (let n = 0; n < 3_000; n++) app.room(n % 2 ? "a" : "b").tell.work("tell", 1);
        await app.world.system.shutdown();
        assert.deepEqual([app.log.length, app.deadLetters, app.reports], [3_002, [], []]);
      },
    );

    for (const timeout of [undefined, 2_000]) {
      it(`cleans up and reports the other tells once with the shutdown timeout ${timeout}`, async () => {
        await using app = await open({ placement });
        for (let n = 0; n < 100; n++) app.room("a").tell.work("tell", 300);
        const expected = { code: "tells_dropped", count: timeout ? 96 : 83 };
        await assert.rejects(app.world.system.shutdown({ timeout }), expected);
        assert.equal(app.log.pop(), "stop a");
        assert.deepEqual([app.log.length, app.deadLetters.length], timeout ? [4, 96] : [17, 83]);
        assert.equal(app.reports.length, 1);
        assert.ok(app.reports[0].includes(`${app.deadLetters.length} tells`));
      });
    }

    it("passes its unstarted tells to the next router if the router is killed", async () => {
      await using app = await open({ placement });
      for (let n = 0; n < 10; n++) app.room("a").tell.work(`tell ${n}`, 100);
      await app.world.advance(250);
      await app.world.system.kill(await app.world.registry.waitFor("room"));
      await app.room("a").ask.ping();
      const expected = [0, 1, 3, 4, 5, 6, 7, 8, 9].map((n) => `tell ${n}`);
      assert.deepEqual([app.log, app.deadLetters], [expected, []]);
    });

    it("reports a method that blocks the mailbox once", async () => {
      await using app = await open({ placement });
      app.room("a").tell.work("slow", 600_000);
      app.room("b").tell.overlap("interleaving", 600_000);
      for (let n = 0; n < 5; n++) app.room("c").tell.work("quick", 50_000);
      await app.room("a").ask.ping();
      assert.equal(app.reports.length, 1);
      assert.match(app.reports[0], /^room\/a .*"work" for 60000 ms/);
    });

    it("passes the waiting calls to a new actor after handlerTimeout", async () => {
      await using app = await open({ placement, handlerTimeout: 90_000 });
      const { ask } = app.room("a");
      const killed = assert.rejects(ask.work("slow", 91_000), { code: "noproc", delivered: "yes" });
      await Promise.all([killed, ask.work("next", 89_000)]);
      assert.deepEqual(app.log, ["next"]);
    });

    it("counts only the messages that have not started toward its capacity", async () => {
      await using app = await open({ placement, mailbox: { capacity: 2 } });
      for (const method of ["overlap", "overlap", "overlap", "work", "work", "work", "work"]) {
        app.room("a").tell[method](method, 1_000);
        await app.world.advance(10);
      }
      await app.world.advance(5_000);
      assert.deepEqual([app.log.length, app.deadLetters], [6, ["full"]]);
    });

    it("enforces its capacity before it has started", async () => {
      await using app = await open({ placement, mailbox: { capacity: 2 } });
      for (const label of ["1", "2", "3"]) app.room("b").tell.work(label, 0);
      await app.world.advance(5);
      assert.deepEqual(app.deadLetters, ["full"]);
      await app.world.advance(1_000);
      assert.deepEqual([app.log, app.deadLetters], [["1", "2"], ["full"]]);
    });

    it("detects a cycle through init", async () => {
      await using app = await open({ placement });
      const isDeadlock = (error: Error) => error.cause.code === "deadlock";
      await assert.rejects(app.room("a").ask.call("asks a"), isDeadlock);
      await assert.rejects(app.room("asks itself").ask.ping(), isDeadlock);
    });
  });
}

describe("an actor that is not a key", () => {
  for (const exit of ["stop", "kill"] as const) {
    it(`rejects a queued read of its stream after ${exit}()`, async () => {
      await using world = await simulate({ seed: 1 });
      const ref = await world.spawn(defineRoom([]), "awake", { placement: "local" });
      const stream = await ref.ask.count();
      ref.tell.work("blocking", 1_000);
      await world.advance(10);
      await Promise.all([
        assert.rejects(stream.next(), { code: "noproc" }),
        world.system[exit](ref),
      ]);
    });
  }

  for (const placement of ["local", "thread"] as const) {
    it(`ends a cycle through a ${placement} child's init at the ask's timeout`, async () => {
      const start = actor((ctx) => ctx.refTo(ctx.parent).ask.ping().then(() => ({})));
      await using world = await simulate({ seed: 1, onCrash: false });
      const parent = await world.spawn(actor((ctx) => {
        let started: Promise<string>;
        const spawn = () =>
          ctx.spawn(start, undefined, { placement }).then(() => "up", ({ cause }) => cause.code);
        return { ping() {}, spawn, begin: () => void (started = spawn()), outcome: () => started };
      }));
      assert.equal(await parent.with({ timeout: 60_000 }).ask.spawn(), "timeout");
      await parent.ask.begin();
      await world.advance(1_000);
      assert.equal(await parent.ask.outcome(), "up");
    });

    costly.test(`receives a ${placement} sender's asks by name in order across a restart`, async () => {
      const numbers = Array.from({ length: 60 }, (_, n) => String(n));
      const sender = actor((ctx) => ({
        async send() {
          const { ask } = ctx.registry.via("room");
          const asks = [ask.crash().catch(() => {})];
          for (const n of numbers) {
            asks.push(ask.work(n, 0));
            await ctx.sleep(1);
          }
          await Promise.all(asks);
        },
      }));
      await everySeed(5, async (world) => {
        const log: string[] = [];
        const start = defineRoom(log);
        await world.spawn(supervisor({}, [child({ id: "room", name: "room", start, args: "a" })]));
        await (await world.spawn(sender, undefined, { placement })).ask.send();
        assert.deepEqual(log, ["stop a", ...numbers]);
      }, { onCrash: false });
    });
  }

  it("cannot have a name that keyed() would hide, whichever starts first", async () => {
    const start = defineRoom([]);
    const refusal = { code: "already_registered", message: /"hall\/a" would reach a key .*"hall"/ };
    const hall = keyed({ name: "hall", start });
    await using world = await simulate({ seed: 1 });
    const early = await world.spawn(start, "", { name: "hall/a" });
    await assert.rejects(world.spawn(supervisor({}, [hall])), /would reach a key/);
    await world.system.stop(early);
    await world.spawn(supervisor({}, [hall]));
    await assert.rejects(world.spawn(start, "", { name: "hall/a" }), refusal);
    const other = await world.spawn(start, "", { name: "halls/a" });
    await assert.rejects(world.registry.raise("hall/a", other, 1), refusal);
  });

  it("can destructure and spread its context", async () => {
    await using world = await simulate({ seed: 1 });
    const ref = await world.spawn(actor((ctx) => {
      const { sleep } = ctx;
      const copy = { ...ctx };
      return {
        run: () => sleep(1).then(() => [copy.selfAs().id, copy.self.id, ctx.request?.method]),
      };
    }));
    assert.deepEqual(await ref.ask.run(), [ref.id, ref.id, "run"]);
  });
});

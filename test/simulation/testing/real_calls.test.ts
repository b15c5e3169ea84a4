import assert from "node:assert/strict";
import { describe, it } from "node:test";
import timersPromises from "node:timers/promises";
import { runInThisContext } from "node:vm";
import { actor } from "../../../src/actor.ts";
import type { SeedOptions, SeedTest } from "../../../src/testing.ts";
import { everySeed, simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";

const failureOf = (seeds: number, test: SeedTest, options?: SeedOptions): Promise<string> =>
  everySeed(seeds, test, options).then(() => assert.fail("passed"), ({ message }) => message);

/** Returns the failure report of a test in which an actor makes `calls` through `ctx.real`. */
function reportOf(...calls: (() => unknown)[]): Promise<string> {
  return failureOf(1, async (world) => {
    const caller = actor((ctx) => ({
      run: async () => void await Promise.all(calls.map((call) => ctx.real(call))),
    }));
    await (await world.spawn(caller)).ask.run();
    throw new Error("the end");
  });
}

describe("ctx.real() in simulation", () => {
  costly.test("runs overlapping calls one at a time, in an order that the seed determines", async () => {
    const orderOf = async (seed: number): Promise<string> => {
      let log = "";
      const write = async (name: string): Promise<void> => {
        log += name;
        await timersPromises.setImmediate();
        log += name;
      };
      const writer = actor((ctx) => ({
        run: () => Promise.all(["a", "b"].map((name) => ctx.real(() => write(name)))),
      }));
      await using world = await simulate({ seed });
      await (await world.spawn(writer)).ask.run();
      return log;
    };
    const orders = new Set<string>();
    for (let seed = 1; seed <= 20; seed++) {
      const order = await orderOf(seed);
      assert.equal(await orderOf(seed), order);
      orders.add(order);
    }
    assert.deepEqual([...orders].sort(), ["aabb", "bbaa"]);
  });

  costly.test("says if it reordered an actor's calls, and keeps the order of ordered calls", async () => {
    const saving = (ordered: boolean): SeedTest => async (world) => {
      let [effects, results] = ["", ""];
      const saver = actor((ctx) => ({
        save: () =>
          Promise.all(
            [..."abc"].map((name) =>
              ctx.real(() => effects += name, { ordered }).then(() => results += name)
            ),
          ),
      }));
      await (await world.spawn(saver, undefined, { name: "saver" })).ask.save();
      assert.deepEqual([effects, results], ["abc", "abc"]);
    };
    assert.match(await failureOf(30, saving(false)), /reordered .* of saver.*ordered: true/);
    await everySeed(30, saving(true), { faults: ["delay"], onDone() {} });
    assert.doesNotMatch(await reportOf(() => 1), /reordered/);
  });

  it("runs a lazy query on the real platform, and traces results and errors", async () => {
    let id = 0;
    const query = () => ({ then: (resolve) => void setImmediate(() => resolve([{ id: ++id }])) });
    const report = await reportOf(() => query());
    assert.match(report, /actor 1: ctx\.real\(.*query\(\)\) returns \[\{ id: 1 \}\]/);
    assert.doesNotMatch(report, /not reproducible/);
    assert.match(await reportOf(() => BigInt("x")), /ctx\.real\(.*\) throws SyntaxError/);
  });

  it("traces the call of an actor that affects the test only through the database", async () => {
    const report = await failureOf(1, async (world) => {
      const client = actor((ctx) => ({ query: (sql: string) => ctx.real(() => sql) }));
      const [writer, reader] = [await world.spawn(client), await world.spawn(client)];
      writer.tell.query("UPDATE");
      await world.advance(100);
      for (let i = 0; i < 3; i++) await reader.ask.query("SELECT");
      assert.fail("the end");
    });
    assert.match(report, /returns "UPDATE"/);
  });

  costly.test("lets calls that wait for each other overlap, and says so", async () => {
    let partner: (() => void) | undefined;
    const meet = (): Promise<void> =>
      new Promise((resolve) => {
        const first = partner;
        partner = first === undefined ? resolve : undefined;
        if (first !== undefined) resolve(first());
      });
    assert.match(await reportOf(meet, meet), /the end[^]*overlapped, so runs may not be repro/);
  });

  it("reports a pending timer with its source line, but not a finished timer", async () => {
    const controller = new AbortController();
    const { signal } = controller;
    const left = await reportOf(
      () => void setTimeout(() => {}, 1e6).unref(),
      () => void timersPromises.setTimeout(1e6, undefined, { signal }).catch(() => {}),
    );
    controller.abort();
    const lines = left.match(
      /outlives ctx\.real\(\): setTimeout at .+?real_calls\.test\.[jt]s:\d+/g,
    );
    assert.equal(lines?.length, 2, left);
    const finished = await reportOf(
      () => clearInterval(setInterval(() => {}, 1e6)),
      () => new Promise((resolve) => setTimeout(resolve, 1)),
      () => timersPromises.setTimeout(1),
    );
    assert.doesNotMatch(finished, /outlives/);
  });

  it("reports the whole path of a timer if the path has spaces and parentheses", async () => {
    for (const filename of ["/shop (1)/cart.js", "file:///shop%20(1)/cart.js"]) {
      const call = runInThisContext("() => void setTimeout(() => {}, 1e6).unref()", { filename });
      assert.match(await reportOf(call), /setTimeout at \/shop \(1\)\/cart\.js:1\./);
    }
  });

  it("hashes the bytes that crypto.subtle was called with", async () => {
    const hasher = actor(() => ({
      hash(overwrite: number) {
        const bytes = new Uint8Array(4);
        const digest = crypto.subtle.digest("SHA-256", bytes);
        bytes.fill(overwrite);
        return digest;
      },
    }));
    await using world = await simulate({ seed: 1 });
    const { ask } = await world.spawn(hasher);
    assert.deepEqual(await ask.hash(1), await ask.hash(0));
  });

  const booking = (placement: "thread" | "local"): SeedTest => async (world) => {
    let rows = 0;
    const shop = actor((ctx) => ({
      async buy() {
        const insert = () => ctx.real(() => ++rows);
        if (!await Promise.race([insert(), ctx.sleep(1_000).catch(() => {})])) await insert();
      },
    }));
    await (await world.spawn(shop, undefined, { name: "shop", placement })).ask.buy();
    const before = world.now;
    await world.calm();
    assert.ok(world.now - before < 100, "calm() waited for a held result");
    assert.ok(rows === 1, "booked twice");
  };

  it("can outlast a timeout under delay faults, which are shortened to fit it", async () => {
    for (const placement of ["thread", "local"] as const) {
      const message = await failureOf(300, booking(placement), { faults: ["delay"] });
      const [, ms] = /booked twice[^]*delay a real call of \w+ for (\d+) ms\n/.exec(message) ?? [];
      assert.ok(Number(ms) > 990 && Number(ms) <= 2_000, message);
    }
  });

  it("lists the time for which a result was held, if calm() released it early", async () => {
    const faultSchedule = [
      {
        do: "delay",
        who: "shop",
        peer: "ctx.real",
        for: 20_000,
        before: "shop: real work ends",
        nth: 1,
      },
    ] as const;
    const message = await failureOf(1, booking("thread"), { faultSchedule });
    assert.match(message, /booked twice[^]*Injected faults:\n.* for 10\d\d ms\n/);
  });
});

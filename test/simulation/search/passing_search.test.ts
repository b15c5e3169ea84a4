import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, keyed, refuse, supervisor } from "../../../src/actor.ts";
import { everySeed } from "../../../src/testing.ts";
import { warningsIn } from "../../support/spelling.ts";
import { inThread } from "../testing/in_actor.ts";

const idle = actor(() => ({}));

describe("everySeed() without a failing seed", () => {
  it("prints the first error that crashed an actor, unless failOnError is set", async () => {
    const search = (options) =>
      warningsIn(() =>
        everySeed(4, async (world) => {
          const audit = actor(() => ({
            add: () => void (world.seed > "1" && BigInt(`x${world.seed}`)),
          }));
          (await world.spawn(audit, undefined, { name: "audit" })).tell.add();
          await world.advance(100);
        }, options)
      );
    assert.deepEqual(await search({ failOnError: false }), []);
    assert.deepEqual(await search({ failOnError: () => false }), []);
    const [warning, ...more] = await search({});
    assert.match(
      warning!,
      /^In seed 2, audit crashed with SyntaxError: .*x2.* at .*passing_search/,
    );
    assert.deepEqual(more, []);
  });

  it("does not count a cancelled start as a crash", async () => {
    const cancelStart = async (world) => {
      const cancellation = new AbortController();
      const slow = actor(async (ctx) => {
        await ctx.sleep(10);
        cancellation.abort();
        await ctx.sleep(1_000);
        return {};
      });
      await assert.rejects(world.system.spawn(slow, undefined, { signal: cancellation.signal }));
    };
    assert.deepEqual(await warningsIn(() => everySeed(1, cancelStart)), []);
    await everySeed(1, cancelStart, { failOnError: true });
  });

  it("does not warn about a refused start, which fails only with failOnError", async () => {
    const start = (world) => assert.rejects(world.spawn(actor(() => refuse("unknown user"))));
    assert.deepEqual(await warningsIn(() => everySeed(1, start)), []);
    await assert.rejects(everySeed(1, start, { failOnError: true }), /unknown user/);
  });

  it("does not warn about an injected disk error, but about a later error", async () => {
    const saver = actor(async (ctx) => {
      const count = await ctx.store("/count", 0);
      return { save: () => count.set(1).catch((cause) => assert.fail(new Error("", { cause }))) };
    });
    const fillDisk = async (world) => {
      const ref = await world.spawn(saver, undefined, { name: "saver" });
      world.faults.disk("saver", { full: true });
      await assert.rejects(ref.ask.save());
      await assert.rejects(inThread(world, () => JSON.parse("{"), "parser"));
    };
    assert.match((await warningsIn(() => everySeed(1, fillDisk))).join(), /^In seed 1, parser/);
    await assert.rejects(everySeed(1, fillDisk, { failOnError: true }), /saver exited/);
  });

  it("warns about a failed call only if the test has injected no fault", async () => {
    const slow = actor((ctx) => ({ work: () => ctx.sleep(1_000) }));
    const caller = actor((ctx) => ({
      call: () => ctx.registry.via("slow").with({ timeout: 100 }).ask.work(),
    }));
    const search = (inject, options = {}) =>
      everySeed(1, async (world) => {
        await world.spawn(slow, undefined, { name: "slow" });
        const ref = await world.spawn(caller, undefined, { name: "caller" });
        inject(world);
        await assert.rejects(ref.ask.call());
      }, options);
    const partition = ({ faults }) => faults.partition([["caller"], ["slow"]]);
    const block = ({ world }) => world.link("caller", "slow", { blocked: true });
    assert.deepEqual(await warningsIn(() => search(partition)), []);
    assert.deepEqual(await warningsIn(() => search(block)), []);
    assert.match((await warningsIn(() => search(() => {}))).join(), /caller crashed/);
    await assert.rejects(search(partition, { failOnError: true }), /caller exited/);
  });

  it("fails if a fault targets a name that no seed had", async () => {
    const search = (inject) =>
      everySeed(3, async (world) => {
        await world.spawn(idle, undefined, { name: world.seed === "2" ? "standby" : "primary" });
        if (world.seed !== "2") inject(world.world);
      });
    await search((world) => world.link("main", "standby", { blocked: true }));
    await assert.rejects(search((world) => world.link("main", "stnadby", { blocked: true })), {
      code: "search_inconclusive",
      message: /world\.link: .*"stnadby".*standby/,
    });
    await assert.rejects(
      search((world) => world.disk("primray").crash()),
      /world\.disk.*"primray"/,
    );
  });

  it("accepts a fault of a disk that only the test uses", async () => {
    const search = () =>
      everySeed(1, async ({ world }) => {
        const disk = world.disk("library");
        await using file = await disk.direct.open("/log", "create");
        await file.write(Uint8Array.of(1), 0);
        disk.crash({ unsynced: "lost" });
        assert.equal(disk.read("/log"), undefined);
      });
    assert.deepEqual(await warningsIn(search), []);
  });

  it("accepts a target that one seed had among very many names", async () => {
    await everySeed(3, async ({ seed, world }) => {
      const names = Array.from({ length: seed === "1" ? 1_100 : 0 }, (_, i) => `disk${i}`);
      await Promise.all(names.map((name) => world.disk(name).direct.stat("/")));
      world.disk("disk1099").crash();
    });
  });

  it("accepts a disk fault for a key that has not used its disk", async () => {
    const carts = keyed({ name: "cart", start: actor(() => ({ count: () => 0 })) });
    await everySeed(1, async (world) => {
      world.world.disk("cart/ada").change({ full: true });
      assert.equal(await world.registry.via(carts, "ada").ask.count(), 0);
    }, { root: supervisor({}, [carts]) });
  });

  it("accepts a disk fault for an actor that has not used its disk", async () => {
    await everySeed(1, async (world) => {
      await world.spawn(idle, undefined, { name: "local", placement: "local" });
      world.world.disk("local").change({ full: true });
    });
  });
});

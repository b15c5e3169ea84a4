// A supervisor has to stop while the restart of a child waits for a service.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, child, supervisor } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";

const named = (name, start, options) => child({ id: name, name, start, ...options });

/** After the call of `crash`, each `init` of `consumer` and each `connect` takes `startMs`. */
async function start(startMs, getChildren) {
  const [cleaned, handled, reports] = [[], [], []];
  let delayMs = 0;
  const connect = (ctx) => ctx.sleep(delayMs);
  const writer = actor((ctx) => {
    ctx.onTerminate(async ({ kind }) => {
      await new Promise((resolve) => ctx.clock.setTimeout(resolve, 100));
      cleaned.push(`${ctx.self.name} ${kind}`);
    });
    return {};
  });
  const consumer = actor(async (ctx) => {
    await connect(ctx);
    return { handle: (item) => void handled.push(item) };
  });
  const root = supervisor({}, getChildren({ writer, consumer, connect }));
  const onEvent = ({ kind }) => kind === "actor.stop_timeout" && reports.push(kind);
  const world = await simulate({ seed: 1, root, onEvent });
  return {
    world,
    cleaned,
    handled,
    async crash(name) {
      delayMs = startMs;
      await world.system.kill(await world.registry.whereis(name));
      await world.advance(500);
      cleaned.length = 0;
    },
    /** Returns the duration. */
    async shutDown(options) {
      const startedAt = world.now;
      await world.system.shutdown(options);
      assert.deepEqual(reports, []);
      return world.now - startedAt;
    },
    [Symbol.asyncDispose]: world.close,
  };
}

for (const placement of ["local", "thread"]) {
  const flat = (options) => ({ writer, consumer }) => [
    named("a", writer),
    named("consumer", consumer, { placement, ...options }),
  ];
  const nested = (options) => ({ writer, consumer }) => {
    const inner = supervisor({}, [named("c", writer), named("consumer", consumer, options)]);
    const outer = supervisor({}, [named("b", writer), named("inner", inner)]);
    return [named("a", writer), named("outer", outer, { placement })];
  };

  describe(`a shutdown during a slow restart with the placement ${placement}`, () => {
    for (const [shutdown, limitMs] of [[undefined, 5_000], [200, 200], ["infinity", 7_500]]) {
      it(`stops the siblings after ${limitMs} ms with shutdown: ${shutdown}`, async () => {
        await using t = await start(60_000, flat({ shutdown }));
        await t.crash("consumer");
        const ms = await t.shutDown();
        assert.ok(ms >= limitMs && ms < limitMs + 500, `${ms} ms`);
        assert.deepEqual(t.cleaned, ["a shutdown"]);
      });
    }

    it("leaves time for the siblings after it has waited for tells to the child", async () => {
      await using t = await start(60_000, flat());
      await t.crash("consumer");
      t.world.registry.via("consumer").tell.handle(1);
      await assert.rejects(t.shutDown(), { code: "tells_dropped", count: 1 });
      assert.deepEqual(t.cleaned, ["a shutdown"]);
    });

    it("waits longer than the child's shutdown time if the child has queued tells", async () => {
      await using t = await start(7_000, flat());
      await t.crash("consumer");
      t.world.registry.via("consumer").tell.handle(1);
      await t.shutDown();
      assert.deepEqual([t.handled, t.cleaned], [[1], ["a shutdown"]]);
    });

    for (const [title, tree, name] of [["child", flat, "consumer"], ["tree", nested, "outer"]]) {
      it(`lets a ${title} that starts in time handle its tells`, async () => {
        await using t = await start(2_000, tree());
        await t.crash(name);
        t.world.registry.via("consumer").tell.handle(1);
        await t.shutDown();
        assert.deepEqual(t.handled, [1]);
      });
    }

    for (const name of ["outer", "troupe.root"]) {
      it(`stops the children that the restarting supervisor ${name} has started`, async () => {
        await using t = await start(60_000, nested({ shutdown: 200 }));
        await t.crash(name);
        const ms = await t.shutDown();
        assert.ok(ms < 1_000, `${ms} ms`);
        assert.deepEqual(t.cleaned, ["c shutdown", "b shutdown", "a shutdown"]);
      });
    }

    it("ends a supervisor that is still computing its children", async () => {
      await using t = await start(60_000, ({ writer, connect }) => [
        named("a", writer),
        named("outer", supervisor({}, (ctx) => connect(ctx).then(() => [])), { placement }),
      ]);
      await t.crash("outer");
      await t.shutDown();
      assert.deepEqual(t.cleaned, ["a shutdown"]);
    });
  });
}

it("a stop of a supervisor limits the start of its child outside a shutdown", async () => {
  await using t = await start(60_000, ({ writer, consumer }) => {
    const children = [named("a", writer), named("consumer", consumer, { shutdown: 200 })];
    return [named("outer", supervisor({}, children), { restart: "temporary" })];
  });
  await t.crash("consumer");
  await t.world.system.stop(await t.world.registry.whereis("outer"));
  assert.deepEqual(t.cleaned, ["a shutdown"]);
});

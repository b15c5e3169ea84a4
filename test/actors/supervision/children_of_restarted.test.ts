import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, type ChildSpawnOptions, supervisor } from "../../../src/actor.ts";
import { simulate, type TestWorld } from "../../../src/testing.ts";

const crashing = actor(() => ({
  crash() {
    throw new Error("bug");
  },
}));
const sibling = child({ id: "sibling", name: "sibling", start: crashing });

/** Specifies an actor whose child starts a grandchild named `cache`. */
function parentOf(options: ChildSpawnOptions) {
  const helper = actor(async (ctx) => {
    await ctx.spawn(actor(() => ({})), undefined, { name: "cache" });
    return {};
  });
  const start = actor(async (ctx) => {
    await ctx.spawn(helper, undefined, options);
    return {};
  });
  return child({ id: "parent", start });
}

async function assertCrashReplacesCache(world: TestWorld): Promise<void> {
  const before = await world.registry.waitFor("cache");
  world.registry.via<{ crash(): void }>("sibling").tell.crash();
  await world.advance(1_000);
  assert.notEqual((await world.registry.waitFor("cache")).id, before.id);
}

for (const options of [{}, { link: true }, { link: "with_parent" }] as const) {
  const parent = parentOf(options);
  const nested = child({ id: "nested", start: supervisor({}, [parent]) });
  const givingUp = child({ id: "nested", start: supervisor({ intensity: 0 }, [parent, sibling]) });
  const backoff = { min: 10, max: 10 };
  const trees = {
    "restarts it with a sibling": supervisor({ strategy: "one_for_all" }, [parent, sibling]),
    "restarts it after a backoff": supervisor({ strategy: "rest_for_one", backoff }, [
      sibling,
      parent,
    ]),
    "is restarted": supervisor({ strategy: "one_for_all" }, [nested, sibling]),
    "gives up": supervisor({}, [givingUp]),
  };
  for (const [what, tree] of Object.entries(trees)) {
    test(`an actor's children stop if its supervisor ${what} (${JSON.stringify(options)})`, async () => {
      await using world = await simulate({ seed: 1, onCrash: false });
      await world.spawn(tree);
      await assertCrashReplacesCache(world);
    });
  }
}

test("an actor's children stop at terminateChild() and at a direct stop of its supervisor", async () => {
  for (const how of ["terminateChild", "stop"]) {
    await using world = await simulate({ seed: 1 });
    const tree = await world.spawn(supervisor({}, [parentOf({})]), undefined, {
      placement: "local",
    });
    await (how === "stop" ? world.system.stop(tree) : tree.ask.terminateChild("parent"));
    assert.equal(await world.registry.whereis("cache"), undefined);
  }
});

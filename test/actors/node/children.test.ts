import assert from "node:assert/strict";
import { test } from "node:test";
import type { ActorRef, AnyRef } from "../../../src/actor.ts";
import { actor, child, createSystem, supervisor } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";

type Parent = {
  begin(link?: boolean): Promise<AnyRef>;
  fail(): void;
  finish(): void;
};

/** Starts a child in a thread of its own. What happens to them is written to `log`. */
function family(log: string[]) {
  const helper = actor((ctx) => {
    ctx.onTerminate(async () => {
      await ctx.sleep(10);
      log.push("child");
    });
    return {};
  });
  return actor((ctx): Parent => ({
    begin: (link) =>
      ctx.spawn(helper, undefined, {
        name: "helper",
        placement: "thread",
        ...(link !== undefined && { link }),
      }),
    fail() {
      throw new Error("on purpose");
    },
    finish: () => ctx.stop(),
  }));
}

test("a child exits when its parent crashes, loses its thread or stops", async () => {
  for (const end of ["stop", "crash", "terminate"]) {
    await using world = await simulate({ seed: 1 });
    const log: string[] = [];
    const parent = await world.spawn(family(log), undefined, { placement: "thread" });
    const helper = await parent.ask.begin();
    const down = world.system.down(parent).then(() => log.push("parent"));
    const ended = world.system.down(helper);
    if (end === "stop") await world.system.stop(parent);
    if (end === "crash") parent.tell.fail();
    if (end === "terminate") world.system.terminate(parent.node);
    await down;
    await ended;
    assert.deepEqual(log.toSorted(), ["child", "parent"]);
    if (end !== "terminate") assert.equal(log[0], "child");
  }
});

test("a child with link: false outlives its parent", async () => {
  await using world = await simulate({ seed: 1 });
  const lives = async (helper: AnyRef): Promise<void> => {
    await world.advance(10_000);
    const { nodes } = await world.inspect();
    assert.ok(nodes.some(({ actors }) => actors.some(({ id }) => id === helper.id)));
    await world.system.stop(helper);
  };
  const finished = await world.spawn(family([]));
  const one = await finished.ask.begin(false);
  finished.tell.finish();
  await lives(one);
  const stopped = await world.spawn(family([]));
  const other = await stopped.ask.begin(false);
  await world.system.stop(stopped);
  await lives(other);
  const crashed = await world.spawn(family([]));
  const free = await crashed.ask.begin(false);
  crashed.tell.fail();
  await lives(free);
});

test("a restarted parent finds its children's names free, and a child's exit does not affect the parent", async () => {
  await using world = await simulate({ seed: 1, onCrash: false });
  const log: string[] = [];
  await world.spawn(
    supervisor({ intensity: 3 }, [child({ id: "parent", name: "parent", start: family(log) })]),
    undefined,
  );
  for (let life = 0; life < 3; life++) {
    const parent: ActorRef<Parent> = await world.registry.waitFor<Parent>("parent");
    const first = await parent.ask.begin();
    await world.system.kill(first);
    await parent.ask.begin();
    const down = world.system.down(parent);
    parent.tell.fail();
    await down;
  }
  assert.deepEqual(log, ["child", "child", "child"]);
});

test("killing a supervisor during a failing child start causes no unhandled error", async () => {
  await using world = await simulate({ seed: 1, onCrash: false });
  let starts = 0;
  const late = actor(async (ctx) => {
    if (++starts > 1) {
      await ctx.sleep(100);
      throw new Error("not again");
    }
    return { fail: () => ctx.stop({ kind: "error", error: new Error("on purpose") }) };
  });
  const top = await world.spawn(
    supervisor({ intensity: 3 }, [
      child({ id: "late", name: "late", start: late, placement: "thread" }),
    ]),
    undefined,
    { placement: "local" },
  );
  const first = await world.registry.waitFor<{ fail(): void }>("late");
  first.tell.fail();
  await world.system.down(first);
  await world.advance(20);
  await world.system.stop(top, { timeout: 10 });
  await world.advance(1_000);
  assert.equal(starts, 2);
});

/** Writes its argument to `log` at its end, once the registry has answered. */
const saver = (log: string[]) =>
  actor((ctx, what: string) => {
    ctx.onTerminate(async () => {
      await ctx.registry.lookup("nobody");
      log.push(what);
    });
    return {};
  });

test("restarts after ctx.stop() stop the old children, newest first", async () => {
  const log: string[] = [];
  const start = actor(async (ctx) => {
    await ctx.spawn(saver(log), "older", { name: "older" });
    await ctx.spawn(saver(log), "newer", { link: true });
    return { reload: () => ctx.stop() };
  });
  const root = supervisor({ intensity: 10 }, [child({ id: "parent", name: "parent", start })]);
  await using world = await simulate({ seed: 1, root, onCrash: false });
  for (let restart = 0; restart < 2; restart++) {
    await assert.rejects(world.registry.via("parent").ask.reload(), { code: "noproc" });
  }
  await world.advance(100);
  assert.deepEqual(log, ["newer", "older", "newer", "older"]);
});

test("actors that share their parent's thread run onTerminate before the thread exits", async () => {
  for (const link of [undefined, false]) {
    await using system = await createSystem({ runtime: "simulation", seed: 1 });
    const log: string[] = [];
    const parent = actor(async (ctx) => {
      for (const name of ["first", "second"]) {
        await ctx.spawn(saver(log), name, link === undefined ? {} : { link });
      }
      return {};
    });
    const ref = await system.spawn(parent, undefined, { placement: "thread" });
    await system.stop(ref);
    assert.deepEqual(log, ["second", "first"]);
  }
});

test("shutdown() stops orphaned actors in all threads before it stops the registry", async () => {
  const log: string[] = [];
  const system = await createSystem({
    runtime: "simulation",
    seed: 1,
    threads: { pool: { size: 1 } },
    // A root that has ended takes its children along, and leaves theirs behind.
    root: supervisor({}, [
      child({
        id: "parent",
        start: actor(async (ctx) => {
          await ctx.spawn(saver(log), "of the tree", { link: false });
          return {};
        }),
      }),
    ]),
  });
  const parent = actor(async (ctx) => {
    await ctx.spawn(saver(log), "here", { link: false });
    await ctx.spawn(saver(log), "in a thread", { placement: "thread", link: false });
    return {};
  });
  await system.spawn(parent, undefined);
  const pooled = actor(async (ctx) => {
    await ctx.spawn(saver(log), "in a pool", { link: false });
    return {};
  });
  await system.stop(await system.spawn(pooled, undefined, { placement: { pool: "pool" } }));
  assert.deepEqual(log, []);
  await system.shutdown();
  assert.deepEqual(log.toSorted(), ["here", "in a pool", "in a thread", "of the tree"]);
});

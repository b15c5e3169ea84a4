// A call waits for a restart, unless that restart waits for the call.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, child, keyed, supervisor } from "../../../src/actor.ts";
import { kernelId, MAIN } from "../../../src/actors/ids.ts";
import { internalsOf } from "../../../src/actors/node/context_impl.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";

/** Far less than the timeout of an ask, which would also end a stall. */
const RESTART_MS = 2_500;

function named(name, start, options = {}) {
  return child({ id: name, name, start, ...options });
}

function defineHub(options = {}) {
  return actor((ctx) => {
    const route = (name) => ctx.registry.via(name).ask.work().catch(({ code }) => code);
    return {
      greet() {},
      route,
      explain: (name) => ctx.registry.via(name).ask.work().catch((e) => e),
    };
  }, options);
}

const database = actor(async (ctx) => {
  await ctx.sleep(300);
  return { fail: () => Promise.reject(new Error("a bug")) };
});

/** `greet` runs in `init`. */
function defineWorker(greet = (ctx) => ctx.registry.via("hub").ask.greet()) {
  return actor(async (ctx) => {
    await greet(ctx);
    return { work: () => "done" };
  });
}

/** Starts `others`, and then a nested supervisor that gives up and restarts its two workers. */
async function startRestart(others, worker = defineWorker(), placement = "local") {
  const workers = ["first", "second"].map((name) => named(name, worker, { placement }));
  const inner = supervisor({ intensity: 0 }, [named("database", database), ...workers]);
  const root = supervisor({}, [...others, named("inner", inner)]);
  const world = await simulate({ seed: 1, root });
  await world.advance(100);
  const crashes = [];
  await assert.rejects(world.registry.via("database").ask.fail());
  await world.advance(100);
  world.system.on("actor.crashed", ({ name }) => crashes.push(name));
  world.system.on("supervisor.start_failed", ({ data }) => crashes.push(data.id));
  const restartEnd = world.system.now() + RESTART_MS;
  return {
    world,
    hub: world.registry.via("hub"),
    async assertRestarted() {
      assert.equal(await world.registry.via("second").ask.work(), "done");
      assert.ok(world.system.now() < restartEnd, "the restart stalled");
      assert.deepEqual(crashes, []);
    },
    [Symbol.asyncDispose]: world.close,
  };
}

for (const hubPlacement of ["local", "thread"]) {
  for (const placement of ["local", "thread"]) {
    describe(`a nested restart with a ${hubPlacement} hub and ${placement} workers`, () => {
      const hub = (options) => named("hub", defineHub(options), { placement: hubPlacement });

      for (const target of ["first", "second"]) {
        it(`finishes if init is queued behind the hub's call to the ${target} worker`, async () => {
          await using t = await startRestart([hub()], defineWorker(), placement);
          assert.equal(await t.hub.ask.route(target), "noproc");
          await t.assertRestarted();
        });
      }

      it("lets the hub's call wait if no init asks the hub", async () => {
        const worker = defineWorker((ctx) => ctx.registry.via("hub").tell.greet());
        await using t = await startRestart([hub()], worker, placement);
        assert.equal(await t.hub.ask.route("second"), "done");
      });

      it("lets the hub's call wait if that call does not block the hub", async () => {
        const hubs = [hub({ interleaving: ["route"] })];
        await using t = await startRestart(hubs, defineWorker(), placement);
        assert.equal(await t.hub.ask.route("second"), "done");
      });

      it("finishes if init asks an interleaving method that calls a later worker", async () => {
        const worker = defineWorker((ctx) => ctx.registry.via("hub").ask.route("last"));
        const last = named("last", defineWorker(() => {}), { placement });
        const children = [named("database", database), named("first", worker, { placement }), last];
        const inner = named("inner", supervisor({ intensity: 0 }, children));
        const root = supervisor({}, [hub({ interleaving: ["route"] }), inner]);
        await using world = await simulate({ seed: 1, root });
        await assert.rejects(world.registry.via("database").ask.fail());
        await world.advance(RESTART_MS);
        assert.equal(await world.registry.via("last").with({ timeout: 50 }).ask.work(), "done");
      });
    });
  }
}

it("a nested restart finishes if init waits for the caller through another actor", async () => {
  const relay = actor((ctx) => ({ greet: () => ctx.registry.via("hub").ask.greet() }));
  const others = [named("hub", defineHub()), named("relay", relay, { placement: "thread" })];
  const worker = defineWorker((ctx) => ctx.registry.via("relay").ask.greet());
  await using t = await startRestart(others, worker);
  assert.equal(await t.hub.ask.route("second"), "noproc");
  await t.assertRestarted();
});

it("the error of a call that blocks a nested restart lists the waiting actors", async () => {
  await using t = await startRestart([named("hub", defineHub())]);
  const { code, delivered, cause } = await t.hub.ask.explain("second");
  assert.deepEqual([code, delivered, cause.code], ["noproc", "no", "deadlock"]);
  assert.equal(cause.chain.at(-1), (await t.world.registry.whereis("hub")).id);
});

it("a call that has waited for long delays a new ask of the restart by only 100 ms", async () => {
  const delays = [];
  const worker = defineWorker(async (ctx) => {
    await ctx.sleep(600);
    const start = ctx.clock.now();
    await ctx.registry.via("hub").ask.greet();
    delays.push(ctx.clock.now() - start);
  });
  await using t = await startRestart([named("hub", defineHub())], worker);
  assert.equal(await t.hub.ask.route("second"), "noproc");
  await t.assertRestarted();
  assert.ok(Math.max(...delays) < 150, `${delays}`);
});

costly.test("rejected calls do not fill the buffer for a restarting name", async () => {
  await using t = await startRestart([named("hub", defineHub())]);
  const { ask } = t.hub.with({ timeout: 60_000 });
  const outcomes = await Promise.all(Array.from({ length: 1_010 }, () => ask.route("second")));
  assert.deepEqual([...new Set(outcomes)], ["noproc"]);
  assert.equal(await t.hub.ask.route("second").then(() => t.hub.ask.route("first")), "done");
});

costly.test("calls that wait for one restart share the search for their waiters", async () => {
  const count = 100;
  const hub = actor((ctx) => ({
    async route() {
      const { ask } = ctx.registry.via("last");
      return (await Promise.all(Array.from({ length: count }, () => ask.work())))[0];
    },
  }));
  let context = undefined;
  const client = actor((ctx) => {
    context = ctx;
    return { call: () => ctx.registry.via("hub").ask.route() };
  });
  const slow = defineWorker((ctx) => ctx.sleep(2_000));
  const workers = [named("slow", slow), named("last", defineWorker(() => {}))];
  const inner = supervisor({ intensity: 0 }, [named("database", database), ...workers]);
  const children = [named("hub", hub, { placement: "thread" }), named("inner", inner)];
  await using world = await simulate({ seed: 1, root: supervisor({}, children) });
  const clients = [];
  for (let index = 0; index < count; index++) clients.push(await world.system.spawn(client));
  await assert.rejects(world.registry.via("database").ask.fail());
  await world.advance(100);
  const outcomes = await Promise.all(clients.map(({ ask }) => ask.call()));
  assert.deepEqual([...new Set(outcomes)], ["done"]);
  // The main thread's kernel is asked for the waiters of each client.
  const { handled } = internalsOf(context).node.base.cells.get(kernelId(MAIN)).work;
  assert.ok(handled >= count && handled < 10 * count, `${handled} requests`);
});

it("an init waits for a nested restart that does not wait for that init", async () => {
  const start = actor(async (ctx) => {
    const outcome = await ctx.registry.via("second").ask.work();
    return { outcome: () => outcome };
  });
  await using t = await startRestart([named("hub", defineHub()), keyed({ name: "user", start })]);
  assert.equal(await t.world.registry.via("user/1").ask.outcome(), "done");
});

for (const isRelayed of [false, true]) {
  const route = isRelayed ? "through a relay" : "directly";
  it(`calls that a hub makes ${route} wait while init asks its other method`, async () => {
    const hub = actor((ctx) => ({
      greet: () => ctx.sleep(1_000),
      async route(name) {
        await ctx.sleep(1);
        if (isRelayed) return await ctx.registry.via("relay").ask.route(name);
        return await ctx.registry.via(name).ask.work().catch(({ code }) => code);
      },
    }), { interleaving: ["greet", "route"] });
    await using t = await startRestart([named("relay", defineHub()), named("hub", hub)]);
    assert.equal(await t.hub.ask.route("second"), "done");
  });
}

it("a call that a finished method did not await keeps waiting", async () => {
  const outcomes = [];
  const hub = actor((ctx) => ({
    greet: () => ctx.sleep(500),
    begin() {
      const { ask } = ctx.registry.via("second");
      outcomes.push(ask.work().catch(({ code }) => code));
    },
  }));
  await using t = await startRestart([named("hub", hub)]);
  await t.hub.ask.begin();
  await t.assertRestarted();
  assert.deepEqual(await Promise.all(outcomes), ["done"]);
});

it("a nested restart finishes if init awaits a background ask to a later worker", async () => {
  const worker = defineWorker((ctx) =>
    ctx.registry.via("second").with({ background: true, timeout: 60_000 }).ask.work()
      .catch(() => {})
  );
  const workers = [named("first", worker), named("second", defineWorker(() => {}))];
  const inner = supervisor({ intensity: 0 }, [named("database", database), ...workers]);
  await using world = await simulate({ seed: 1, root: supervisor({}, [named("inner", inner)]) });
  await assert.rejects(world.registry.via("database").ask.fail());
  await world.advance(RESTART_MS);
  assert.equal(await world.registry.via("second").with({ timeout: 50 }).ask.work(), "done");
});

it("an init gets noproc if a nested restart takes longer than its call may", async () => {
  const inner = supervisor({}, [named("worker", defineWorker(() => {}))]);
  const root = supervisor({}, [named("inner", inner, { backoff: { min: 20_000, max: 20_000 } })]);
  await using world = await simulate({ seed: 1, root });
  await world.faults.crash("inner");
  const { ask } = await world.system.spawn(actor(async (ctx) => {
    const code = await ctx.registry.via("worker").ask.work().catch(({ code }) => code);
    return { code: () => code };
  }));
  assert.equal(await ask.code(), "noproc");
});

it("a simulation reports a stall while an actor's ask waits for an endless start", async () => {
  await using world = await simulate({ seed: 1 });
  const endless = actor(() => new Promise(() => {}));
  world.system.spawn(endless, undefined, { name: "slow", startTimeout: Infinity }).catch(() => {});
  await world.advance(10);
  const caller = await world.system.spawn(actor((ctx) => ({
    call: () => ctx.registry.via("slow").with({ timeout: Infinity }).ask.work(),
  })));
  await assert.rejects(caller.with({ timeout: Infinity }).ask.call(), { code: "stalled" });
});

it("a nested restart recovers after a timeout if its wait for a call is invisible", async () => {
  let hub = undefined;
  // This ref belongs to no actor, so the ask has no known caller.
  const worker = defineWorker(() => hub?.ask.route("second"));
  const second = defineWorker(() => {});
  const children = [named("database", database), named("first", worker), named("second", second)];
  const inner = named("inner", supervisor({ intensity: 0 }, children));
  const root = supervisor({}, [named("hub", defineHub()), inner]);
  await using world = await simulate({ seed: 1, root });
  hub = world.registry.via("hub");
  await assert.rejects(world.registry.via("database").ask.fail());
  await world.advance(7_000);
  assert.equal(await world.registry.via("second").with({ timeout: 50 }).ask.work(), "done");
});

/** Supervises `children` directly, or in a supervisor that gives up at their first crash. */
const TREES = {
  plain: (children) => children,
  nested: (children) => [named("inner", supervisor({ intensity: 0 }, children))],
};

for (const [shape, wrap] of Object.entries(TREES)) {
  describe(`a ${shape} restart`, () => {
    /** Crashes the worker, whose `init` then calls `greet` after 200 ms. */
    async function crashWorker(greet) {
      let isRestart = false;
      const worker = defineWorker(async (ctx) => {
        await ctx.sleep(200);
        if (isRestart) await greet(ctx, world);
      });
      const children = [named("hub", defineHub()), ...wrap([named("worker", worker)])];
      const world = await simulate({ seed: 1, root: supervisor({ intensity: 9 }, children) });
      isRestart = true;
      await world.faults.crash("worker");
      return world;
    }

    /** Makes ten calls per second, and returns how many have succeeded. */
    async function countServed(world, calls) {
      const { ask } = world.registry.via("hub").with({ timeout: 60_000 });
      let served = 0;
      for (let call = 0; call < calls; call++) {
        ask.route("worker").then((reply) => served += Number(reply === "done"), () => {});
        await world.advance(100);
      }
      return served;
    }

    const AWAITS = {
      "awaits": (answer) => answer,
      "awaits a handler of": async (answer) => void await answer.then(String).finally(() => {}),
      "combines": (answer) => Promise.all([answer]),
    };
    for (const [how, use] of Object.entries(AWAITS)) {
      it(`recovers under load if init ${how} an ask to the caller`, async () => {
        await using world = await crashWorker((ctx) => use(ctx.registry.via("hub").ask.greet()));
        assert.ok(await countServed(world, 30) >= 25);
      });
    }

    it("lets a call wait if init does not await its ask to the caller", async () => {
      await using world = await crashWorker(async (ctx) => {
        ctx.registry.via("hub").ask.greet().then(String).catch(() => {}).finally(() => {});
        await ctx.sleep(1_000);
      });
      assert.equal(await countServed(world, 30), 30);
    });

    const UNSEEN_WAITS = {
      "a background ask": (ctx) => ctx.registry.via("hub").with({ background: true }).ask.greet(),
      "a ref from outside": (_ctx, world) => world.registry.via("hub").ask.greet(),
    };
    for (const [what, greet] of Object.entries(UNSEEN_WAITS)) {
      it(`recovers under load after one timeout if init awaits ${what}`, async () => {
        await using world = await crashWorker(greet);
        assert.ok(await countServed(world, 100) >= 35);
      });
    }
  });
}

it("a restart does not wait for a timeout if the crashed actor's cleanup asks its caller", async () => {
  const worker = actor((ctx) => {
    ctx.onTerminate(() => ctx.sleep(50).then(() => ctx.registry.via("hub").ask.greet()));
    return { work: () => "done", fail: () => Promise.reject(new Error("a bug")) };
  });
  const root = supervisor({}, [named("hub", defineHub()), named("worker", worker)]);
  await using world = await simulate({ seed: 1, root });
  world.registry.via("worker").tell.fail();
  await world.advance(10);
  await world.registry.via("hub").ask.route("worker");
  assert.equal(await world.registry.via("hub").ask.route("worker"), "done");
  assert.ok(world.now < RESTART_MS);
});

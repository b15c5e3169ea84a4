import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { ActorRef } from "../../../src/actor.ts";
import { actor, child, keyed, sqliteStorage, supervisor } from "../../../src/actor.ts";
import type { ScheduledFault, SeedOptions, SeedTest, TestWorld } from "../../../src/testing.ts";
import { everySeed, SeedFailedError, simulate, uniform } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";
import { retryWithoutKey } from "./services/faulty.ts";

interface Echo {
  echo(): string;
}
const echo = actor((): Echo => ({ echo: () => "echo" }));
const proxy = actor((_ctx, to: ActorRef<Echo>) => ({ echo: () => to.ask.echo() }));

const supervised = (start: typeof echo, options: object = {}) =>
  supervisor({ intensity: 5, ...options }, [
    child({ id: "echo", name: "echo", start, placement: "thread" }),
  ]);
const callEcho = (world: TestWorld) => world.registry.via<Echo>("echo").ask.echo();

const CRASH: ScheduledFault = { do: "crash", who: "echo", before: "echo: ask echo", nth: 1 };
const PAUSE: ScheduledFault = { ...CRASH, do: "pause", for: 90_000 };

async function failureOf(search: Promise<void>): Promise<SeedFailedError> {
  const error = await search.then(() => undefined, (error: unknown) => error);
  assert.ok(error instanceof SeedFailedError, String(error));
  return error;
}

describe("everySeed() with random faults", () => {
  costly.test("shrinks a failure to its fault, shows the fault and prints a call that replays it", async () => {
    const { test } = retryWithoutKey(false);
    const latency = uniform(0.05, 0.5);
    const { message, seed, story } = await failureOf(everySeed(test, { faults: true, latency }));
    assert.match(message, /\nInjected faults:\n +[\d.]+ {2}\w+ .*bank.* for \d+ ms\n/);
    assert.match(message, /The failure needs 1 of \d+ scheduled faults?\n/);
    assert.match(story.join("\n"), /random fault: (pause|link|partition) /);
    const [, printed = ""] = /faultSchedule: (\[.*\]) \}\)$/.exec(message) ?? [];
    const faultSchedule = JSON.parse(printed.replace(/([{,] )(\w+):/g, '$1"$2":'));
    await using world = await simulate({ seed, latency, faultSchedule });
    await assert.rejects(test(world), /charged twice/);
    const alone = await failureOf(
      everySeed({ from: seed, to: seed }, test, { faults: true, latency }),
    );
    assert.equal(alone.message, message);
  });

  it("names the setting that leaves out lost messages, if a failure needs only those", async () => {
    const { test } = retryWithoutKey(false);
    const { message: lost } = await failureOf(everySeed(test, { faults: ["loss"] }));
    assert.match(lost, /TCP would not lose.* faults: \["pause", "delay", "crash"\]/);
    const { message: late } = await failureOf(everySeed(test, { faults: ["delay"] }));
    assert.doesNotMatch(late, /TCP/);
  });

  describe("and onGiveUp", () => {
    const options: SeedOptions = { faults: ["crash"], onGiveUp: "exit" };
    const callOften: SeedTest = async (world) => {
      for (let i = 0; i < 20; i++) await callEcho(world).catch(() => {});
      await world.calm();
      await callEcho(world);
    };

    it("leaves out the crashes that would make the root give up, and says so", async (t) => {
      const { mock } = t.mock.method(console, "error", () => {});
      await everySeed(6, callOften, { ...options, root: supervised(echo, { intensity: 1 }) });
      assert.match(mock.calls[0]!.arguments[0], /^6 seeds passed[^]*left out, because onGiveUp/);
    });

    costly.test("still makes a supervisor below the root give up", async () => {
      const start = supervised(echo, { intensity: 1 });
      const root = supervisor({}, [child({ id: "services", start })]);
      const sometimes = ["supervisor.gave_up"];
      await everySeed(6, callOften, { ...options, root, sometimes, onDone() {} });
    });

    costly.test("names both options if the root gives up in most seeds", async () => {
      const root = supervised(echo, { intensity: 0 });
      await assert.rejects(everySeed(10, callOften, { ...options, root }), /intensity.*onGiveUp/);
    });
  });

  it("reports a failure that needs no fault without faults", async () => {
    const { message } = await failureOf(everySeed(() => assert.fail("always"), { faults: true }));
    assert.match(message, /No fault was injected[^]*simulate\(\{ seed: 1 \}\)$/);
  });

  costly.test("injects only the requested kinds, and names the actors that it cannot crash", async (t) => {
    const print = t.mock.method(console, "error", () => {});
    const summaryOf = async (faults: NonNullable<SeedOptions["faults"]>): Promise<string> => {
      await everySeed(12, async (world) => {
        await (await world.spawn(echo, undefined, { name: "loner" })).ask.echo();
        await callEcho(world).catch(() => {});
      }, { faults, root: supervised(echo) });
      return String(print.mock.calls.at(-1)?.arguments[0]);
    };
    assert.match(
      await summaryOf(["crash"]),
      /Injected faults: \d+ crash\.\n[^]*Never crashed, because unsupervised: loner\./,
    );
    assert.match(
      await summaryOf({ neverCrash: ["echo"] }),
      /: \d+ pause, \d+ clock\.\n.*no actor crashed/,
    );
  });

  costly.test("names what never crashed after a message, and spares the keys in neverCrash", async (t) => {
    const print = t.mock.method(console, "error", () => {});
    const root = supervisor({ intensity: 9 }, [
      child({ id: "unused", name: "unused", start: echo }),
      ...["cart", "idle", "room", "user"].map((name) => keyed({ name, start: echo })),
    ]);
    await everySeed(30, async ({ registry }) => {
      for (const name of ["cart/a", "room/a", "user/a"]) {
        await registry.via<Echo>(name).ask.echo().catch(() => {});
      }
    }, { root, faults: { neverCrash: ["room/*", "user/a"] } });
    const [summary] = print.mock.calls.at(-1)!.arguments;
    assert.match(
      summary,
      /Never crashed after handling a message: idle\/\*, room\/\*, unused, user\/\*\./,
    );
  });

  it("does not count an idle stop with brutal_kill as a crash", async (t) => {
    const print = t.mock.method(console, "error", () => {});
    const spec = { start: echo, idleTimeout: 10, shutdown: "brutal_kill" } as const;
    const root = supervisor({}, [
      keyed({ ...spec, name: "crashed" }),
      keyed({ ...spec, name: "local" }),
      keyed({ ...spec, name: "threaded", placement: "thread" }),
    ]);
    await everySeed(1, async (world) => {
      for (const name of ["local/a", "threaded/a", "crashed/a"]) {
        await world.registry.via<Echo>(name).ask.echo();
      }
      await world.faults.crash("crashed/a");
      await world.advance(60_000);
    }, { root, faults: ["pause"] });
    assert.match(
      print.mock.calls.at(-1)!.arguments[0],
      /Never crashed after handling a message: local\/\*, threaded\/\*\./,
    );
  });

  costly.test("advises a later calm() if a supervised key has had no work before it", async () => {
    const keys = keyed({ name: "key", start: echo, storage: sqliteStorage(":memory:") });
    const searchWith = (ms: number) =>
      everySeed(10, async (world) => {
        await world.registry.via<Echo>("key/a").send.echo().catch(() => {});
        if (ms > 0) await world.advance(ms);
        await world.calm();
      }, { root: supervisor({}, [keys]), faults: true, onDone() {} });
    await assert.rejects(searchWith(0), ({ message }: Error) => {
      assert.match(message, /await world\.advance\(ms\) before calm\(\)/);
      assert.doesNotMatch(message, /Crashes need supervised actors/);
      return true;
    });
    await searchWith(1_000);
  });

  costly.test("fails if no fault can be injected, or if most seeds are inconclusive", async () => {
    await assert.rejects(everySeed(10, (world) => world.advance(1), { faults: true }), {
      code: "search_inconclusive",
      message: /No fault could be injected/,
    });
    const impatient: SeedTest = async (world) => {
      const { ask } = (await world.spawn(echo)).with({ timeout: 15 });
      for (let i = 0; i < 5; i++) await ask.echo();
    };
    await assert.rejects(everySeed(20, impatient, { faults: true }), {
      code: "search_inconclusive",
      message: /of 20 seeds were inconclusive.*did not catch/,
    });
  });

  it("rejects invalid settings", async () => {
    for (
      const faults of ["crash", [], ["crsh"], { maxDuration: 0 }, { neverCrash: "a" }, { kind: [] }]
    ) {
      await assert.rejects(everySeed(1, async () => {}, { faults: faults as never }), {
        code: "invalid_option",
      });
    }
    await assert.rejects(simulate({ faultSchedule: [{ ...PAUSE, nth: 0 }] }), /nth is 0/);
  });
});

describe("a scheduled fault", () => {
  const run = (fault: ScheduledFault, test: SeedTest, options: SeedOptions = {}) =>
    everySeed(1, test, { root: supervised(echo), faultSchedule: [fault], ...options });

  it("keeps its position in a schedule that was saved without groups and steps", async () => {
    const root = supervisor({}, [
      child({ id: "local", name: "local", start: echo }),
      keyed({ name: "cart", start: echo, placement: "thread" }),
    ]);
    for (const trigger of [{ before: "cart/a: ask echo", nth: 3 }, { nth: 9 }]) {
      await run({ do: "crash", who: "cart/a", ...trigger }, async ({ registry }) => {
        const failed: number[] = [];
        for (let call = 1; call <= 8; call++) {
          await registry.via<Echo>("local").ask.echo();
          await registry.via<Echo>("cart/a").ask.echo().catch(() => failed.push(call));
        }
        assert.deepEqual(failed, [3]);
      }, { root });
    }
  });

  it("can begin just before the timer of an actor on the main thread", async () => {
    const start = actor((ctx) => ({ echo: () => ctx.sleep(50) }));
    await run({ ...CRASH, before: "main: timer" }, async (world) => {
      await assert.rejects(callEcho(world), /killed/);
      assert.ok(world.now >= 50);
    }, { root: supervisor({}, [child({ id: "echo", name: "echo", start })]) });
  });

  it("is labeled as random in the trace, unlike a fault of the test on the same actor", async () => {
    for (const fault of [{ ...CRASH, for: 50 }, { ...PAUSE, for: 50 }]) {
      const error = await failureOf(run(fault, async (world) => {
        await callEcho(world).catch(() => {});
        await world.calm();
        if (fault.do === "crash") await world.faults.crash("echo");
        else await world.faults.pause("echo").undo();
        assert.fail("the end");
      }));
      assert.deepEqual(error.story.join("\n").match(/(random fault|test): .*/g), [
        `random fault: ${fault.do} echo`,
        `random fault: undo ${fault.do} echo`,
        `test: ${fault.do} echo`,
        ...fault.do === "pause" ? ["test: undo pause echo"] : [],
      ]);
    }
  });

  it("extends the test's default timeouts, but not a timeout that the test sets", async () => {
    for (const wait of ["ask", "until"]) {
      await using world = await simulate({
        seed: 1,
        root: supervised(echo),
        faultSchedule: [PAUSE],
      });
      const { ask } = world.registry.via<Echo>("echo").with({ timeout: 100 });
      await assert.rejects(ask.echo(), { code: "timeout" });
      if (wait === "ask") await callEcho(world);
      else await world.until("the pause to end", () => world.faults.active().length === 0);
      assert.ok(world.now > 90_000);
    }
  });

  it("makes a failed call inconclusive before calm(), but not after it", async () => {
    await run(CRASH, async (world) => assert.fail(await callEcho(world)));
    const { message } = await failureOf(run(CRASH, async (world) => {
      const stale = (await world.registry.whereis<Echo>("echo"))!;
      await callEcho(world).catch(() => {});
      await world.calm();
      await stale.ask.echo();
    }));
    assert.match(message, /had time to recover[^]*simulate\(\{ seed: 1, root, faultSchedule/);
  });

  it("is inconclusive if it brings down an unsupervised actor, even with failOnError", async () => {
    await run(PAUSE, async (world) => {
      const ref = await world.spawn(proxy, (await world.registry.whereis<Echo>("echo"))!);
      await ref.ask.echo().catch(() => {});
      await world.calm();
      assert.fail(await ref.ask.echo());
    }, { failOnError: true });
  });

  it("affects the replies too, if it has both directions", async () => {
    for (const both of [false, true]) {
      const fault = { do: "loss", who: "proxy", peer: "echo", both, for: 100 } as const;
      await run({ ...fault, before: "echo: ask echo", nth: 1 }, async (world) => {
        const target = (await world.registry.whereis<Echo>("echo"))!;
        const ref = await world.spawn(proxy, target, { name: "proxy", placement: "thread" });
        const answer = await ref.with({ timeout: 50 }).ask.echo().catch(({ code }) => code);
        assert.equal(answer, both ? "timeout" : "echo");
      });
    }
  });

  it("excuses a restart limit, unless the actor's own error caused the restarts", async () => {
    const test: SeedTest = async (world) => {
      await callEcho(world).catch(() => {});
      await world.calm();
      assert.fail("the service is broken");
    };
    await run(CRASH, test, { root: supervised(echo, { intensity: 0 }) });
    let starts = 0;
    const corrupt = actor((): Echo => ++starts > 1 ? JSON.parse("{") : { echo: () => "echo" });
    await failureOf(run(CRASH, test, { root: supervised(corrupt) }));
  });
});

describe("world.calm()", () => {
  it("ends faults, and waits for a delayed restart and for messages in flight", async () => {
    const root = supervised(echo, { backoff: { min: 3_000, max: 3_000 } });
    await using world = await simulate({ seed: 1, root });
    let notes = 0;
    const diary = await world.spawn(actor(() => ({ note: () => void notes++ })));
    world.faults.pause(diary);
    diary.tell.note();
    await world.faults.crash("echo", { hold: true });
    await world.calm();
    assert.deepEqual([notes, world.faults.active()], [1, []]);
    assert.ok(world.faults.actors().every(({ up }) => up));
    assert.ok(world.now < 5_000, `${world.now} ms`);
  });

  it("also ends the faults of world.world", async () => {
    await using world = await simulate({ seed: 1, root: supervised(echo) });
    const client = actor((ctx) => ({
      async run() {
        const [start, skew] = [ctx.clock.now(), ctx.clock.wall() - ctx.clock.now()];
        await (await ctx.store("/a.json", 0)).set(1);
        await ctx.sleep(100);
        await ctx.registry.via<Echo>("echo").ask.echo();
        return [Math.round((ctx.clock.now() - start) / 100), Math.round(skew)];
      },
    }));
    const { ask } = await world.spawn(client, undefined, { name: "client" });
    const healthy = await ask.run();
    world.world.link("client", "echo", { blocked: true });
    world.world.link("echo", "*", { loss: 1 });
    world.world.hang("echo");
    world.world.slow("client", 500);
    world.world.clock("client", { rate: 0.01, wall: 5_000 });
    world.world.disk("client").change({ readOnly: true });
    await world.calm();
    assert.deepEqual(await ask.run(), healthy);
  });

  it("returns after its time limit if an actor is never idle", async () => {
    await using world = await simulate({ seed: 1 });
    const ref = await world.spawn(actor((ctx) => ({ wait: () => ctx.sleep(1e6).catch(() => {}) })));
    ref.tell.wait();
    const before = world.now;
    await world.calm();
    assert.equal(Math.round(world.now - before), 30_000);
  });
});

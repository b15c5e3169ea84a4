import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { ActorContext, ActorDefinition, ActorRef, SimulatedSystem } from "../../src/actor.ts";
import {
  actor,
  createSystem,
  InvalidOptionError,
  NotCloneableError,
  OutOfMemoryError,
} from "../../src/actor.ts";
import type { SimulationOptions } from "../../src/actor.ts";
import { constant } from "../../src/simulation/mod.ts";
import { LivelockError, NotReachedError, StalledError } from "../../src/simulation/errors.ts";
import { costly } from "../support/costly.ts";

const counter = actor(() => {
  let n = 0;
  return {
    add: (by: number) => n += by,
    async later(by: number) {
      await Promise.resolve();
      return n += by;
    },
    never: () => new Promise<never>(() => {}),
    size: (bytes: ArrayBuffer) => bytes.byteLength,
  };
});

async function simulated(
  t: { after(fn: () => Promise<void>): void },
  options: Partial<SimulationOptions> = {},
): Promise<SimulatedSystem> {
  const system = await createSystem({ seed: 1, ...options, runtime: "simulation" });
  t.after(() => system.shutdown());
  return system;
}

const OWN = { placement: "thread" } as const;

describe("a simulated system", () => {
  it("advances virtual time only while the test waits, with no real delay", async (t) => {
    const system = await simulated(t);
    const ref = await system.spawn(counter, undefined, { ...OWN, name: "counter" });
    const before = system.world.now;
    ref.tell.add(1);
    await new Promise<void>((resolve) => setImmediate(resolve));
    assert.equal(system.world.now, before);
    await system.world.advance(24 * 3_600_000);
    assert.equal(system.world.now, before + 24 * 3_600_000);
    assert.equal(await ref.ask.later(1), 2);
  });

  it("rejects pending and later waits after shutdown", async (t) => {
    const system = await simulated(t);
    const { world } = system;
    void world.advance(60_000);
    const gone = { name: "SystemClosedError" };
    const begun = assert.rejects(world.until("something", () => false), gone);
    await system.shutdown();
    await begun;
    await assert.rejects(world.advance(1), gone);
    await assert.rejects(world.settle(), gone);
  });

  it("removes a listener when its signal aborts", async (t) => {
    const system = await simulated(t);
    const controller = new AbortController();
    const received: unknown[] = [];
    system.on("probe", ({ data }) => received.push(data), { signal: controller.signal });
    const ref = await system.spawn(actor((ctx) => ({
      probe: (n: number) => ctx.emit("probe", { n }),
    })));
    await ref.ask.probe(1);
    controller.abort();
    await ref.ask.probe(2);
    assert.deepEqual(received, [{ n: 1 }]);
  });

  it("never fires a timer with an infinite delay", async (t) => {
    const system = await simulated(t);
    let fired = false;
    const patient = actor((ctx) => {
      ctx.after(Infinity, () => void (fired = true));
      return { never: () => new Promise<never>(() => {}) };
    });
    const ref = await system.spawn(patient, undefined, OWN);
    await assert.rejects(ref.with({ timeout: Infinity }).ask.never(), StalledError);
    assert.deepEqual([fired, system.world.now < 60_000], [false, true]);
  });

  it("does not start a linked child whose parent's thread has crashed in the meantime", async (t) => {
    const system = await simulated(t, { startLatency: constant(100) });
    const { world } = system;
    let begun = 0;
    const child = actor(() => (begun++, {}));
    const parent = actor((ctx) => ({
      start: () => ctx.spawn(child, undefined, { ...OWN, link: true }),
    }));
    const ref = await system.spawn(parent, undefined, OWN);
    const { length } = world.places();
    ref.tell.start();
    await world.until("the child's thread comes up", () => world.places().length > length);
    world.crash(ref);
    await world.advance(1_000);
    assert.equal(begun, 0);
    assert.equal(world.places().length, length - 1);
  });

  it("sends as the new actor through the refs in its arguments", async (t) => {
    const system = await simulated(t);
    type Host = { guest(): string | undefined };
    const host = actor((ctx): Host => ({ guest: () => ctx.request?.from }));
    const guest = actor((_ctx, { at }: { at: ActorRef<Host> }) => ({
      visit: () => at.ask.guest(),
    }));
    const at = await system.spawn(host, undefined, OWN);
    const ref = await system.spawn(guest, { at }, OWN);
    assert.equal(await ref.ask.visit(), ref.id);
  });

  it("rejects an unknown runtime", async () => {
    await assert.rejects(createSystem({ runtime: "fiction" } as never), InvalidOptionError);
  });

  it("clones messages and transfers buffers, as threads do", async (t) => {
    const system = await simulated(t);
    const ref = await system.spawn(counter, undefined, OWN);
    const bytes = new ArrayBuffer(64);
    assert.equal(await ref.with({ transfer: [bytes] }).ask.size(bytes), 64);
    assert.equal(bytes.byteLength, 0);
    const again = ref.with({ transfer: [bytes] }).ask.size(bytes);
    await assert.rejects(again, NotCloneableError);
    const empty = new ArrayBuffer(0);
    assert.equal(await ref.with({ transfer: [empty] }).ask.size(empty), 0);
    await assert.rejects(ref.ask.add((() => {}) as never), NotCloneableError);
  });

  it("needs few real event loop iterations for a batch of sync or async messages", async (t) => {
    const system = await simulated(t);
    const ref = await system.spawn(counter, undefined, OWN);
    for (const method of ["add", "later"] as const) {
      const { turns, events } = system.world.counts;
      for (let i = 0; i < 300; i++) ref.tell[method](1);
      await system.world.advance(10);
      await ref.ask.add(0);
      const after = system.world.counts;
      assert.ok(after.turns - turns <= 8, `${after.turns - turns} turns`);
      assert.ok(after.events > events);
    }
    assert.equal(await ref.ask.add(0), 600);
  });

  it("runs all microtasks of an event before the next event", async (t) => {
    const seen: number[] = [];
    const chain = actor((ctx: ActorContext) => {
      let wake: () => void = () => {};
      const loop = async (): Promise<void> => {
        for (;;) {
          await new Promise<void>((resolve) => (wake = resolve));
          const began = ctx.clock.now();
          for (let i = 0; i < 100; i++) await null;
          seen.push(ctx.clock.now() - began);
        }
      };
      void loop();
      return { wake: () => wake() };
    });
    const system = await simulated(t, { latency: constant(0.001) });
    const ref = await system.spawn(chain, undefined, OWN);
    for (let i = 0; i < 20; i++) {
      ref.tell.wake();
      await system.world.advance(0.01);
    }
    assert.deepEqual(seen, new Array(20).fill(0));
  });

  it("keys an actor's random numbers by name, so that other actors do not change them", async () => {
    const gambler = actor((ctx: ActorContext) => ({ draw: () => ctx.random.next() }));
    const draws = async (others: number): Promise<number[]> => {
      await using system = await createSystem({ runtime: "simulation", seed: 3 });
      for (let i = 0; i < others; i++) await system.spawn(gambler, undefined, OWN);
      const ref = await system.spawn(gambler, undefined, { ...OWN, name: "gambler" });
      return [await ref.ask.draw(), await ref.ask.draw()];
    };
    assert.deepEqual(await draws(0), await draws(2));
  });
});

describe("a simulated thread", () => {
  const deaths: readonly [string, (system: SimulatedSystem) => void, string][] = [
    ["a crash", ({ world }) => world.crash("victim"), "nodedown"],
    ["its exit", ({ world }) => world.exit("victim", 3), "nodedown"],
    ["an error of no call", ({ world }) => world.fail("victim", new Error("stray")), "error"],
    ["a full heap", ({ world }) => world.outOfMemory("victim"), "error"],
  ];
  for (const [what, strike, kind] of deaths) {
    it(`frees its names, notifies monitors and rejects asks after ${what}`, async (t) => {
      const system = await simulated(t);
      const ref = await system.spawn(counter, undefined, { ...OWN, name: "victim" });
      const asked = ref.with({ timeout: Infinity }).ask.never().catch((error) => error.code);
      const down = system.down(ref).then(async ({ reason }) => {
        assert.equal(await system.registry.whereis("victim"), undefined);
        return reason;
      });
      await system.world.advance(5);
      strike(system);
      const reason = await down;
      assert.equal(reason.kind, kind);
      if (what === "a full heap") {
        assert.ok(reason.kind === "error" && reason.error instanceof OutOfMemoryError);
      }
      assert.equal(await asked, "noproc");
    });
  }

  it("crashes if a raw clock timer throws", async (t) => {
    const bad = actor((ctx: ActorContext) => ({
      set: () =>
        void ctx.clock.setTimeout(() => {
          throw new RangeError("in a timer");
        }, 5),
    }));
    const system = await simulated(t);
    const ref = await system.spawn(bad, undefined, OWN);
    ref.tell.set();
    const { reason } = await system.down(ref);
    assert.ok(reason.kind === "error" && reason.error.message === "in a timer");
  });

  it("is reported as unresponsive while it hangs, and continues after resume()", async (t) => {
    const system = await simulated(t);
    const ref = await system.spawn(counter, undefined, { ...OWN, name: "sleeper" });
    const told: string[] = [];
    for (const kind of ["node.unresponsive", "node.responsive"]) {
      system.on(kind, () => told.push(kind));
    }
    system.world.hang(ref);
    const answer = ref.with({ timeout: Infinity }).ask.add(1);
    const began = system.now();
    await system.world.until("the suspicion", () => told.length === 1);
    assert.ok(system.now() - began > 1_000 && system.now() - began < 2_000);
    system.world.resume(ref);
    assert.equal(await answer, 1);
    await system.world.advance(1_000);
    assert.deepEqual(told, ["node.unresponsive", "node.responsive"]);
  });
});

describe("a simulation with no events left", () => {
  it("reports what every actor is waiting for, instead of hanging", async (t) => {
    const system = await simulated(t);
    const lazy: ActorDefinition<void, { wait(): Promise<never> }> = actor(() => ({
      wait: () => new Promise<never>(() => {}),
    }));
    const eager = actor((ctx: ActorContext) => ({
      call: (to: string) =>
        ctx.registry.via<{ wait(): never }>(to).with({ timeout: Infinity }).ask.wait(),
    }));
    await system.spawn(lazy, undefined, { ...OWN, name: "lazy" });
    const ref = await system.spawn(eager, undefined, { ...OWN, name: "eager" });
    const error = await ref.with({ timeout: Infinity }).ask.call("lazy").then(
      () => undefined,
      (error: unknown) => error,
    );
    assert.ok(error instanceof StalledError);
    const waits = error.waits.join("\n");
    assert.match(waits, /eager \(t\d\/1\) is waiting for the reply to "wait" from lazy \(t\d\/1\)/);
    assert.match(waits, /lazy \(t\d\/1\) has been waiting in "wait" for [\d.]+ ms/);
    assert.match(waits, /troupe.registry \(t1\/1\) is waiting for a message/);
  });

  it("rejects until() with a StalledError, whereas a timeout gives a NotReachedError", async (t) => {
    const system = await simulated(t);
    await assert.rejects(system.world.until("the moon", () => false), StalledError);
    const ticking = actor((ctx: ActorContext) => {
      const tick = (): void => void ctx.after(10, tick);
      tick();
      return { stop: () => ctx.stop() };
    });
    const ref = await system.spawn(ticking, undefined, OWN);
    const before = system.now();
    await assert.rejects(
      system.world.until("the moon", () => false, { within: 500 }),
      NotReachedError,
    );
    assert.equal(system.now(), before + 500);
    await assert.rejects(system.world.settle({ within: 500 }), NotReachedError);
    await system.stop(ref);
    await system.world.settle({ within: 20_000 });
  });

  costly.test("is distinguished from a livelock", async () => {
    const system = await createSystem({ runtime: "simulation", seed: 1, latency: constant(0) });
    const restless = actor((ctx: ActorContext) => ({
      go: () => ctx.selfAs<{ go(): void }>().tell.go(),
    }));
    const ref = await system.spawn(restless, undefined, OWN);
    ref.tell.go();
    await assert.rejects(system.world.advance(1), LivelockError);
    system.world.crash(ref);
    await system.shutdown();
  });
});

describe("world controls", () => {
  it("clock() changes the speed of a thread's timers", async (t) => {
    const system = await simulated(t, { latency: constant(0) });
    const sleeper = actor((ctx: ActorContext) => ({
      sleep: (ms: number) =>
        new Promise<number>((resolve) =>
          void ctx.clock.setTimeout(() => resolve(ctx.clock.now()), ms)
        ),
    }));
    const ref = await system.spawn(sleeper, undefined, { ...OWN, name: "fast" });
    system.world.clock("fast", { rate: 2, ahead: 1_000 });
    const began = system.now();
    const local = await ref.ask.sleep(100);
    assert.equal(Math.round(system.now() - began), 50);
    assert.equal(Math.round(local - began), 1_100);
    const slept = ref.ask.sleep(100);
    await system.world.advance(25);
    system.world.clock("fast", { rate: 0.5 });
    await slept;
    assert.equal(Math.round(system.now() - began), 50 + 25 + 100);
    assert.throws(() => system.world.clock("fast", { rate: 0 }), InvalidOptionError);
    assert.throws(() => system.world.clock("fast", { ahead: -1 }), InvalidOptionError);
  });

  it("partition() drops messages and holds signals until heal()", async (t) => {
    const system = await simulated(t);
    const [a, b] = await Promise.all(["a", "b"].map((name) => {
      const talker = actor((ctx: ActorContext) => {
        const heard: string[] = [];
        return {
          hear: (text: string) => void heard.push(text),
          heard: () => heard,
          say: (to: string, text: string) =>
            ctx.registry.via<{ hear(t: string): void }>(to).tell.hear(text),
          watch: async (to: string) => {
            const ref = await ctx.registry.whereis(to);
            if (ref !== undefined) ctx.monitor(ref, () => void heard.push("down"));
          },
        };
      });
      return system.spawn(talker, undefined, { ...OWN, name });
    }));
    assert.ok(a !== undefined && b !== undefined);
    await b.ask.watch("a");
    a.tell.say("b", "one");
    await system.world.advance(20);
    system.faults.partition([["a"], ["b"]]);
    a.tell.say("b", "two");
    await system.world.advance(20);
    assert.deepEqual(await b.ask.heard(), ["one"]);
    await system.faults.undoAll();
    a.tell.say("b", "three");
    await system.world.advance(20);
    assert.deepEqual(await b.ask.heard(), ["one", "three"]);
    system.world.link("a", "b", { held: true });
    a.tell.say("b", "four");
    await system.world.advance(20);
    assert.deepEqual(await b.ask.heard(), ["one", "three"]);
    system.world.link("a", "b", { held: false });
    await system.world.advance(20);
    assert.deepEqual(await b.ask.heard(), ["one", "three", "four"]);
    system.world.crash(a);
    await system.world.until("the news", () => system.world.places().includes("a") === false);
    await system.world.advance(20);
    assert.deepEqual((await b.ask.heard()).at(-1), "down");
  });

  it("slow() delays each message of a batch, and faults reject invalid targets", async (t) => {
    const system = await simulated(t, { latency: constant(0) });
    const ref = await system.spawn(counter, undefined, OWN);
    await ref.ask.add(0);
    system.world.slow(ref, 10);
    const began = system.now();
    for (let i = 0; i < 5; i++) ref.tell.add(1);
    assert.equal(await ref.ask.add(0), 5);
    system.world.slow(ref, 0);
    assert.equal(Math.round(system.now() - began), 60);
    await assert.rejects(async () => {
      system.world.slow("nobody", 1);
      await Promise.resolve();
    }, InvalidOptionError);
    assert.throws(() => system.world.crash("main"), InvalidOptionError);
  });
});

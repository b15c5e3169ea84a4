import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { describe, it } from "node:test";
import type { ActorContext } from "../../src/actor.ts";
import { actor, createSystem, refuse } from "../../src/actor.ts";
import { everySeed, SeedFailedError, simulate } from "../../src/testing.ts";
import type { TestWorld } from "../../src/testing.ts";
import { tempDir } from "../support/temp_dir.ts";
import { warningsIn } from "../support/spelling.ts";

const reminder = actor((ctx: ActorContext) => {
  let rung = 0;
  return {
    set: (ms: number) => void ctx.after(ms, () => void rung++),
    rung: () => rung,
    draw: () => ctx.random.below(10),
  };
});

describe("troupe/testing", () => {
  it("simulate() runs actors in virtual time", async () => {
    await using world = await simulate({ seed: 1 });
    const ref = await world.spawn(reminder);
    ref.tell.set(60_000);
    await world.advance(59_990);
    assert.equal(await ref.ask.rung(), 0);
    await world.advance(20);
    assert.equal(await ref.ask.rung(), 1);
    assert.ok(world.now >= 60_010);
    const { tree } = await world.inspect();
    assert.ok(tree.some(({ id, state }) => id === ref.id && state === "idle"));
    assert.deepEqual([world.seed, world.world.places().length], ["1", 3]);
  });

  it("close() shuts down the world and runs onTerminate", async () => {
    const ended: string[] = [];
    const careful = actor((ctx: ActorContext) => {
      ctx.onTerminate(({ kind }) => void ended.push(kind));
      return {};
    });
    const world = await simulate({ seed: 1 });
    await world.spawn(careful);
    await world.close();
    assert.deepEqual(ended, ["shutdown"]);
  });

  it("everySeed() runs a test for many seeds, and names the first seed that fails", async () => {
    const seen: number[] = [];
    const error = await everySeed(50, async (world) => {
      const ref = await world.spawn(reminder, undefined, { name: "gambler" });
      seen.push(await ref.ask.draw());
      assert.notEqual(seen.at(-1), 7);
    }).then(() => undefined, (error: unknown) => error);
    assert.ok(error instanceof SeedFailedError);
    assert.equal(error.seed, seen.indexOf(7) + 1);
    assert.deepEqual(seen.slice(error.seed), [7], "the failing seed is run once more");
    assert.match(error.message, new RegExp(`simulate\\(\\{ seed: ${error.seed} \\}\\)`));
    await using again = await simulate({ seed: error.seed });
    const ref = await again.spawn(reminder, undefined, { name: "gambler" });
    assert.equal(await ref.ask.draw(), 7);
  });

  it("everySeed() accepts a seed range or a time limit", async () => {
    const seen: string[] = [];
    const see = ({ seed }: TestWorld) => Promise.resolve(void seen.push(seed));
    await everySeed({ from: 7, to: 9 }, see);
    assert.deepEqual(seen, ["7", "8", "9"]);
    await everySeed({ minutes: 0.0002 }, see);
    assert.equal(seen[3], "1");
    for (const range of [{ from: 2 }, { from: 2, to: 1 }, { minutes: 0 }, { from: "1", to: 2 }]) {
      await assert.rejects(everySeed(range as object, async () => {}), { code: "invalid_option" });
    }
  });

  it("everySeed() reads its seeds from the environment and writes the result to a file", async () => {
    await using dir = await tempDir();
    const done = join(dir.path, "done");
    const unless202 = ({ seed }: TestWorld) =>
      seed === "202" ? Promise.reject() : Promise.resolve();
    Object.assign(process.env, { TROUPE_SEEDS: "201-203", TROUPE_SEEDS_DONE: done });
    try {
      await everySeed(1, async () => {});
      await everySeed(1, unless202).catch(() => {});
      assert.match(await readFile(done, "utf8"), /^\{"last":203,.*\}\n\{"failed":202\}\n$/);
      process.env["TROUPE_SEEDS_UNTIL"] = `${Date.now() - 60_000}`;
      await everySeed(1, () => Promise.reject(new Error("too late")));
      assert.match(await readFile(done, "utf8"), /\n\{"last":200,.*\}\n$/);
      process.env["TROUPE_SEEDS"] = "1-x";
      await assert.rejects(everySeed(1, async () => {}), /TROUPE_SEEDS is "1-x", expected a seed/);
    } finally {
      delete process.env["TROUPE_SEEDS"];
      delete process.env["TROUPE_SEEDS_DONE"];
      delete process.env["TROUPE_SEEDS_UNTIL"];
    }
  });
});

describe("a test world", () => {
  const quiet = actor((ctx: ActorContext) => ({
    later: (ms: number) => void ctx.after(ms, () => ctx.emit("done", {})),
    write: () => ctx.disk.makeDirectory("/a").catch(() => {}),
    refuse: () => refuse("no money"),
  }));

  it("rejects unknown options and invalid values", async () => {
    await using world = await simulate({ seed: 1 });
    await world.spawn(quiet, undefined, { name: "a" });
    const wrong: [unknown, RegExp][] = [
      [() => world.world.link("main", "a", { los: 1 } as object), /"los".*loss/],
      [() => world.world.disk("a").change({ failng: 1 } as object), /"failng".*failing/],
      [() => simulate({ latncy: () => 1 } as object), /"latncy".*latency/],
      [() => everySeed(1, async () => {}, { seed: 9 } as object), /"seed"/],
      [() => everySeed(Number("unset"), async () => {}), /count is .*integer/],
      [() => world.advance("10" as unknown as number), /ms is "10"/],
      [
        () => world.until("x", (() => Promise.resolve(false)) as unknown as () => boolean),
        /synchronous function/,
      ],
      [() => world.world.crash("a", { losing: 1 } as object), /"losing"/],
    ];
    for (const [act, message] of wrong) {
      await assert.rejects(async () => await (act as () => unknown)(), {
        code: "invalid_option",
        message,
      });
    }
  });

  it("warns if a fault targets a name that never existed, but not if the actor starts later", async () => {
    const warnings: string[] = [];
    const hear = ({ message }: Error): void => void warnings.push(message);
    process.on("warning", hear);
    {
      await using world = await simulate({ seed: 1 });
      world.world.link("bank", "*", { loss: 1 });
      world.world.link("main", "bnak", { blocked: true });
      world.world.disk("bakn").change({ failing: 1 });
      world.world.disk("banc").crash();
      await world.spawn(quiet, undefined, { name: "bank" });
      world.world.hang("bank", { during: "wriet" });
    }
    // Warnings are told in a later turn.
    await new Promise((resolve) => setImmediate(resolve));
    process.off("warning", hear);
    assert.deepEqual(warnings, [
      'world.hang: no actor in that thread has a method "wriet"; expected "write"',
      'world.link: no actor or thread named "bnak" ever existed; expected "bank"',
      'world.disk: no actor or thread named "bakn" ever existed; expected "bank"',
      'world.disk: no actor or thread named "banc" ever existed; expected "bank"',
    ]);
  });

  it("warns that it does not call onCrash", async () => {
    const warningsOf = (onCrash: false | (() => void)) =>
      warningsIn(async () => await (await simulate({ seed: 1, onCrash })).close());
    assert.deepEqual(await warningsOf(false), []);
    assert.match((await warningsOf(() => {})).join(), /^A simulation does not call onCrash/);
  });

  it("accepts options that apply only to real threads", async () => {
    const options = { maxZombies: 2, threads: { crew: { size: 1 } } };
    await using system = await createSystem({ ...options, runtime: "simulation", seed: 1 });
    assert.equal(system.seed, "1");
  });

  it("fails with its seed if the condition of until() throws", async () => {
    const failing = everySeed(3, (world) =>
      world.until("the sum", () => {
        assert.ok(world.now < 100, "money is gone");
        return false;
      }));
    await assert.rejects(failing, /Seed 1 failed: money is gone/);
  });

  it("fails at the event that breaks an invariant, even if the test catches errors", async () => {
    const balances = { ann: 50, bob: 50 };
    const bank = actor((ctx: ActorContext) => ({
      async move(sum: number) {
        balances.ann -= sum;
        if (sum > 10) await ctx.disk.makeDirectory("/receipts");
        balances.bob += sum;
      },
    }));
    const keepsMoney = (): void => assert.equal(balances.ann + balances.bob, 100, "money is gone");
    const test = everySeed(1, async (world) => {
      const ref = await world.spawn(bank, undefined, { name: "bank" });
      world.always(keepsMoney);
      world.always(() => world.now < 1_000, "the first second")[Symbol.dispose]();
      await ref.ask.move(10);
      await world.advance(2_000);
      const moving = ref.ask.move(20);
      await world.advance(5).catch(() => {});
      await moving.catch(() => {});
    });
    await assert.rejects(test, /Seed 1 failed: At 20\d\d.* "bank < main ask move": money is gone/);
  });

  it("names the broken invariant, and shuts down gracefully with pending asks", async () => {
    const world = await simulate({ seed: 1 });
    const ref = await world.spawn(quiet);
    world.always(() => world.now < 500, "the first half second");
    const waiting = world.system.down(ref);
    await assert.rejects(world.advance(1_000).then(() => ref.ask.write()), {
      code: "invariant_broken",
      message: /: the first half second does not hold$/,
    });
    await assert.rejects(waiting, { code: "invariant_broken" });
    void ref.ask.write();
    await world.system.shutdown();
  });

  it("advances time in event() until the event occurs", async () => {
    await using world = await simulate({ seed: 1 });
    const ref = await world.spawn(quiet);
    ref.tell.later(100);
    const { at, kind } = await world.event("done");
    assert.deepEqual([kind, at >= 100], ["done", true]);
    await assert.rejects(world.event("never", { within: 10 }), { code: "not_reached" });
  });

  it("traces tells that were delayed by backpressure", async () => {
    await using world = await simulate({ seed: 1 });
    const sink = await world.spawn(actor(() => ({ take() {} })), undefined, { name: "sink" });
    const flood = actor((ctx) => ({
      flood(times: number) {
        for (let i = 0; i < times; i++) ctx.refTo<{ take(): void }>(sink.id).tell.take();
      },
    }));
    const teller = await world.spawn(flood, undefined, { name: "teller" });
    await teller.ask.flood(1_000);
    await world.advance(100);
    assert.equal(world.happened.messages, 1_001);
  });

  it("traces error replies and failed disk operations", async () => {
    const lines: string[] = [];
    await using world = await simulate({ seed: 1, onTrace: (line) => lines.push(line) });
    const ref = await world.spawn(quiet, undefined, { name: "a" });
    await assert.rejects(ref.ask.refuse(), /no money/);
    world.world.disk("a").change({ failing: 1 });
    await ref.ask.write();
    assert.ok(
      lines.some((line) => /reply RefusedError: no money/.test(line)),
      lines.slice(-9).join("\n"),
    );
    assert.ok(lines.some((line) => /disk make folder fails: EIO/.test(line)));
  });
});

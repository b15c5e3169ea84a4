import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { ActorContext } from "../../../src/actor.ts";
import { actor } from "../../../src/actor.ts";
import type { TestWorld } from "../../../src/testing.ts";
import { CrashFailedError, everyCrash } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";

/** Its two files must both be there or not. */
const pair = actor((ctx: ActorContext) => ({
  async make() {
    for (const folder of ["/one", "/two"]) {
      await ctx.disk.makeDirectory(folder);
      await ctx.disk.syncDirectory("/");
    }
  },
}));

async function making(world: TestWorld): Promise<void> {
  const ref = await world.spawn(pair, undefined, { name: "pair" });
  await ref.ask.make().catch(() => {});
  const { direct } = world.world.disk("pair");
  const made = (await direct.list("/")).map(({ name }) => name);
  assert.notEqual(made.length, 1, `only ${made} was made`);
}

describe("everyCrash()", () => {
  costly.test("tests every crash point and lists the points that fail", async () => {
    const error = await everyCrash("pair", making).catch((error: unknown) => error);
    assert.ok(error instanceof CrashFailedError, String(error));
    assert.ok(error.crashes.some(({ after }) => after === "disk sync folder"));
    assert.match(
      error.message,
      /^Crashing pair fails the test at [123] of \d+ crash points(.*\n)+ +\d+\.\d{3} {2}after disk sync folder: only one was made/,
    );
  });

  it("replays a single crash point by the number in the failure message", async () => {
    const all = await everyCrash("pair", making).catch((error: unknown) => error);
    assert.ok(all instanceof CrashFailedError, String(all));
    const [, crash] = /option crash: (\d+)/.exec(all.message) ?? [];
    let runs = 0;
    const one = everyCrash("pair", (world) => (runs++, making(world)), { crash: Number(crash) });
    const alone = await one.catch((error: unknown) => error);
    assert.ok(alone instanceof CrashFailedError, String(alone));
    assert.equal(runs, 1);
    assert.deepEqual(alone.crashes.map(({ at }) => at), [all.crashes[0]?.at]);
    assert.equal(await everyCrash("pair", making, { crash: 1 }), 1);
    await assert.rejects(everyCrash("pair", making, { crash: 1_000 }), /crash is 1000/);
  });

  it("reports an assertion's values and the event trace of the first failure", async () => {
    const bell = actor(() => ({ ring: () => 3 }));
    const ringing = everyCrash("bell", async (world) => {
      const ref = await world.spawn(bell, undefined, { name: "bell" });
      assert.equal(await ref.ask.ring().catch(() => 0), 3);
    });
    await assert.rejects(ringing, { message: /0 !== 3(.*\n)+.*test asks bell: ring\(\)/ });
  });

  const living = async (world: TestWorld): Promise<void> => {
    await world.spawn(pair, undefined, { name: "pair" });
    await world.advance(10);
  };

  it("can be returned directly from a test callback", () => everyCrash("pair", living));

  it("returns the number of crash points if all pass", async () => {
    const moments = await everyCrash("pair", living);
    assert.ok(moments > 0, `${moments} moments`);
    const kept: ReturnType<typeof everyCrash> = Promise.resolve(moments);
    assert.equal(await kept.then((known) => known.toFixed()), moments.toFixed());
  });

  it("rejects if the actor never starts, the test fails without a crash, or an option is unknown", async () => {
    await assert.rejects(everyCrash("pear", making), {
      code: "invalid_option",
      message: /where is "pear"/,
    });
    await assert.rejects(
      everyCrash("pair", () => Promise.reject(new Error("of the test"))),
      /of the test/,
    );
    await assert.rejects(everyCrash("pair", making, { latncy: 1 } as object), {
      code: "invalid_option",
    });
  });
});

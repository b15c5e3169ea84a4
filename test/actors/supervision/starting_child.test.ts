import assert from "node:assert/strict";
import { it } from "node:test";
import { actor } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";

const PLACEMENTS = ["local", "thread", { pool: "shared" }];

const helper = actor((ctx) => ctx.sleep(2_000).then(() => ({})));
const parent = actor((ctx) => ({
  spawn(placement) {
    ctx.spawn(helper, undefined, { name: "helper", placement }).catch(() => {});
  },
  kill: () => ctx.kill(ctx.self),
  fail: () => Promise.reject(new Error("a bug")),
}));

for (const home of PLACEMENTS) {
  for (const placement of PLACEMENTS) {
    it(`a starting child exits with its parent: ${JSON.stringify([home, placement])}`, async () => {
      for (const [ending, delayMs] of [["kill", 0], ["kill", 500], ["fail", 0], ["fail", 500]]) {
        await using world = await simulate({ seed: 1, threads: { shared: { size: 2 } } });
        const ref = await world.system.spawn(parent, undefined, { placement: home });
        await ref.ask.spawn(placement);
        await world.advance(delayMs);
        const endedAt = world.system.now();
        ref.tell[ending]();
        await world.system.down(ref);
        assert.ok(world.system.now() - endedAt < 1_000, "the parent waited for the init");
        assert.equal(await world.registry.whereis("helper"), undefined);
        await world.advance(500);
        assert.equal(await world.registry.whereis("helper"), undefined);
      }
    });
  }
}

it("a spawn that its parent's exit interrupts rejects with aborted", async () => {
  for (const placement of PLACEMENTS) {
    let spawn;
    const start = actor((ctx) => {
      spawn = ctx.spawn(helper, undefined, { placement });
      return {};
    });
    await using world = await simulate({ seed: 1, threads: { shared: { size: 2 } } });
    const ref = await world.system.spawn(start);
    await world.advance(500);
    await world.system.stop(ref);
    await assert.rejects(spawn, { code: "aborted" });
  }
});

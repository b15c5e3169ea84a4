// As with real threads, a shared thread is terminated if it does not handle a kill within 5 seconds.

import assert from "node:assert/strict";
import { it } from "node:test";
import { actor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";

async function start() {
  const world = await simulate({ seed: 1, threads: { shared: { size: 1 } } });
  const { system } = world;
  const placement = { pool: "shared" };
  const victim = await system.spawn(actor(() => ({})), undefined, { placement });
  const killer = await system.spawn(actor((ctx) => ({ kill: (ref) => void ctx.kill(ref) })));
  let isDown = false;
  system.on("node.down", () => isDown = true);
  return {
    world,
    victim,
    kill: () => killer.ask.kill(victim),
    isDownAfter: (ms) => world.advance(ms).then(() => isDown),
    [Symbol.asyncDispose]: world.close,
  };
}

for (const hangMs of [0, 10_000]) {
  it(`a kill terminates a shared thread that has hung for ${hangMs} ms`, async () => {
    await using t = await start();
    t.world.world.hang(t.victim);
    await t.world.advance(hangMs);
    await t.kill();
    assert.equal(await t.isDownAfter(4_900), false);
    assert.equal(await t.isDownAfter(1_000), true);
  });
}

it("a kill terminates a shared thread that hangs before the kill arrives", async () => {
  await using t = await start();
  await t.kill();
  t.world.world.hang(t.victim);
  assert.equal(await t.isDownAfter(6_000), true);
});

it("a kill spares a shared thread that resumes in time", async () => {
  await using t = await start();
  t.world.world.hang(t.victim);
  await t.kill();
  await t.world.advance(4_000);
  t.world.world.resume(t.victim);
  assert.equal(await t.isDownAfter(20_000), false);
});

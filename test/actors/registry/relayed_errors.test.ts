import assert from "node:assert/strict";
import { it } from "node:test";
import { proxyActor } from "../../../src/actors/proxy.ts";
import { actor, child, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";

/** Starts a proxy whose method `lost` goes to an actor that has exited, unless it was restarted. */
function simulateProxy(placement, options?) {
  let starts = 0;
  const start = proxyActor(async (ctx) => {
    const target = await ctx.spawn(actor(() => ({ lost: () => "found" })));
    if (++starts === 1) await ctx.stopActor(target);
    return ({ method }) => method === "lost" ? target.ask.lost() : "pong";
  }, options);
  const root = supervisor({}, [child({ id: "proxy", name: "proxy", start, placement })]);
  return simulate({ root, seed: 1 });
}

for (const placement of [undefined, "thread"]) {
  it(`a router on ${placement ?? "main"} stays reachable after it passes on a noproc`, async () => {
    await using world = await simulateProxy(placement);
    const { ask } = world.registry.via("proxy");
    await assert.rejects(ask.lost(), { code: "noproc", delivered: "no" });
    assert.equal(await ask.ping(), "pong");
  });
}

it("an ask waits for the successor of a proxy that exits with its target", async () => {
  await using world = await simulateProxy("thread", { exitsWithTarget: true });
  const restart = world.advance(1_000).then(() => world.faults.crash("proxy"));
  assert.equal(await world.registry.via("proxy").ask.lost(), "found");
  await restart;
});

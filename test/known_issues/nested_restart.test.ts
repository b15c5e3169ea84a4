import assert from "node:assert/strict";
import { actor, child, supervisor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";
import { knownIssue } from "../support/known_issue.ts";

function named(name, start) {
  return child({ id: name, name, start });
}

knownIssue("A nested restart can stall on a call, or reject it needlessly", {
  failsWith: /noproc/,
}, async () => {
  const leaf = actor(() => ({ ping: () => "pong", fail: () => Promise.reject(new Error("bug")) }));
  const hub = actor((ctx) => ({
    subscribe() {},
    forward: () => ctx.registry.via("leaf").ask.ping().catch(({ code }) => code),
  }));
  const subscriber = actor(async (ctx) => {
    await ctx.sleep(50);
    void ctx.registry.via("hub").ask.subscribe();
    await ctx.sleep(500);
    return {};
  });
  const inner = supervisor({ intensity: 0 }, [named("first", subscriber), named("leaf", leaf)]);
  const root = supervisor({}, [named("hub", hub), named("inner", inner)]);
  await using world = await simulate({ seed: 1, root });
  await assert.rejects(world.registry.via("leaf").ask.fail());
  await world.advance(10);
  assert.equal(await world.registry.via("hub").ask.forward(), "pong");
});

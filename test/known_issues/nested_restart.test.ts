import assert from "node:assert/strict";
import { actor, child, supervisor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";
import { knownIssue } from "../support/known_issue.ts";

function named(name, start, options = {}) {
  return child({ id: name, name, start, ...options });
}

knownIssue("A nested restart can stall if an `init` asks an actor that waits for the restart", {
  failsWith: /No actor registered the name "leaf"/,
}, async () => {
  const leaf = actor(() => ({ ping: () => "pong", fail: () => Promise.reject(new Error("bug")) }));
  const hub = actor((ctx) => ({
    subscribe: () => ctx.registry.via("leaf").ask.ping().catch(() => {}),
  }));
  const subscriber = actor(async (ctx) => {
    await ctx.registry.via("hub").ask.subscribe();
    return {};
  });
  const inner = supervisor({ intensity: 0 }, [named("first", subscriber), named("leaf", leaf)]);
  const root = supervisor({}, [named("hub", hub, { placement: "thread" }), named("inner", inner)]);
  await using world = await simulate({ seed: 1, root });
  const { ask } = world.registry.via("leaf").with({ timeout: 2_000 });
  await assert.rejects(ask.fail());
  assert.equal(await ask.ping(), "pong");
});

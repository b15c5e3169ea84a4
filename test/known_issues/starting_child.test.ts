import assert from "node:assert/strict";
import { actor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("A starting child keeps its name after its parent has exited", {
  failsWith: /the name is still taken/,
}, async () => {
  const helper = actor(async (ctx) => {
    await ctx.sleep(2_000);
    return {};
  });
  await using world = await simulate({ seed: 1 });
  const { system } = world;
  const parent = await system.spawn(actor((ctx) => ({
    spawn: () => ctx.spawn(helper, undefined, { name: "helper" }),
  })));
  parent.tell.spawn();
  await world.advance(500);
  await system.kill(parent);
  assert.equal(await system.registry.whereis("helper"), undefined, "the name is still taken");
});

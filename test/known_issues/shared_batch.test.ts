import assert from "node:assert/strict";
import { actor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("A shared limiter or timer can run a task with the wrong transaction or `meta`", {
  failsWith: /inherited the meta of another request/,
}, async () => {
  const echo = actor((ctx) => ({ getTenant: () => ctx.request.meta.tenant }));
  const batcher = actor(async (ctx) => {
    const backend = await ctx.spawn(echo);
    const waiting = [];
    function flush() {
      for (const resolve of waiting.splice(0)) resolve(backend.ask.getTenant());
    }
    return {
      getTenant() {
        if (waiting.length === 0) setTimeout(flush, 20);
        return new Promise((resolve) => waiting.push(resolve));
      },
    };
  }, { interleaving: ["getTenant"] });
  await using world = await simulate({ seed: 1 });
  const ref = await world.system.spawn(batcher);
  const askAs = (tenant) => ref.with({ meta: { tenant } }).ask.getTenant();
  const [, second] = await Promise.all([askAs("first"), askAs("second")]);
  assert.notEqual(second, "first", "the call inherited the meta of another request");
});

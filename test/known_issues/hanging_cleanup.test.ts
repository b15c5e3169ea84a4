import assert from "node:assert/strict";
import { actor, child, supervisor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("A cleanup that hangs after `ctx.stop()` prevents the restart", {
  failsWith: /the number of starts/,
}, async () => {
  let starts = 0;
  const start = actor((ctx) => {
    if (++starts === 1) ctx.onTerminate(() => new Promise(() => {}));
    return { stop: () => ctx.stop() };
  });
  const root = supervisor({}, [child({ id: "a", name: "a", start, shutdown: 1_000 })]);
  await using world = await simulate({ seed: 1, root });
  world.registry.via("a").tell.stop();
  await world.advance(60_000);
  assert.equal(starts, 2, "the number of starts");
});

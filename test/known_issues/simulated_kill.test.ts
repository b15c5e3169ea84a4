import assert from "node:assert/strict";
import { actor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("A simulated kill does not terminate a shared thread that hangs", {
  failsWith: /the thread still runs/,
}, async () => {
  await using world = await simulate({ seed: 1, threads: { shared: { size: 1 } } });
  const { system } = world;
  const victim = await system.spawn(actor(() => ({})), undefined, {
    placement: { pool: "shared" },
  });
  const killer = await system.spawn(actor((ctx) => ({ kill: (ref) => ctx.kill(ref) })));
  let isDown = false;
  system.on("node.down", () => isDown = true);
  world.world.hang(victim);
  killer.tell.kill(victim);
  await world.advance(20_000);
  assert.ok(isDown, "the thread still runs");
});

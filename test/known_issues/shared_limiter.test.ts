import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { actor, keyed, sqliteStorage, supervisor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("A limiter's task can get the wrong transaction without a warning", {
  failsWith: /an outdated read was not reported/,
}, async () => {
  // A busy limiter starts a task in the async context of the previous task.
  let limit;
  const start = actor(async (ctx) => {
    const balance = await ctx.state(100);
    return {
      occupyLimiter: () => void (limit = AsyncResource.bind((task) => task())),
      pay(amount) {
        balance.value -= amount;
        return limit(() => balance.value);
      },
    };
  }, { interleaving: ["occupyLimiter"] });
  const wallets = keyed({ name: "wallet", start, storage: sqliteStorage(":memory:") });
  await using world = await simulate({ seed: 1, root: supervisor({}, [wallets]) });
  const warnings = [];
  world.system.on("storage.warning", (event) => warnings.push(event));
  const { ask } = world.registry.via(wallets, "ada");
  await ask.occupyLimiter();
  const rest = await ask.pay(30);
  await world.advance(10_000);
  assert.ok(rest === 70 || warnings.length > 0, "an outdated read was not reported");
});

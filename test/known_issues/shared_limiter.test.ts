import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { actor, keyed, refuse, sqliteStorage, supervisor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("A shared limiter or timer can run a task with the wrong transaction or `meta`", {
  failsWith: /the balances are 100,130/,
}, async () => {
  // A busy limiter starts a task in the async context of the previous task.
  let limit;
  const start = actor(async (ctx) => {
    const balance = await ctx.state(100);
    return {
      occupyLimiter: () => void (limit = AsyncResource.bind((task) => task())),
      async pay(to, amount) {
        balance.value -= amount;
        await limit(() => ctx.registry.via(wallets, to).send.credit(amount));
        refuse("declined");
      },
      credit: (amount) => balance.value += amount,
      balance: () => balance.value,
    };
  });
  const wallets = keyed({ name: "wallet", start, storage: sqliteStorage(":memory:") });
  await using world = await simulate({ seed: 1, root: supervisor({}, [wallets]) });
  const [ada, bob] = ["ada", "bob"].map((key) => world.registry.via(wallets, key));
  await ada.ask.occupyLimiter();
  await assert.rejects(ada.ask.pay("bob", 30));
  await world.advance(10_000);
  const balances = [await ada.ask.balance(), await bob.ask.balance()];
  assert.deepEqual(balances, [100, 100], `the balances are ${balances}`);
});

import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { actor, child, keyed, refuse, sqliteStorage, supervisor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("A limiter's task can tell and read outside its transaction", {
  failsWith: /a declined payment was confirmed/,
}, async () => {
  // A busy limiter starts a task in the async context of the previous task.
  let limit;
  const mails = [];
  const start = actor(async (ctx) => {
    const balance = await ctx.state(100);
    return {
      occupyLimiter: () => void (limit = AsyncResource.bind((task) => task())),
      pay(amount) {
        balance.value -= amount;
        limit(() => ctx.registry.via("mailer").tell.confirm(amount));
        refuse("declined");
      },
    };
  });
  const mailer = actor(() => ({ confirm: (amount) => void mails.push(amount) }));
  const wallets = keyed({ name: "wallet", start, storage: sqliteStorage(":memory:") });
  const root = supervisor({}, [child({ id: "mailer", name: "mailer", start: mailer }), wallets]);
  await using world = await simulate({ seed: 1, root });
  const { ask } = world.registry.via(wallets, "ada");
  await ask.occupyLimiter();
  await assert.rejects(ask.pay(30), /declined/);
  await world.advance(10_000);
  assert.deepEqual(mails, [], "a declined payment was confirmed");
});

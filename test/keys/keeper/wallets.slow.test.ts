import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, keyed, refuse, supervisor } from "../../../src/actor.ts";
import { keyedRandom } from "../../../src/actors/mod.ts";
import { everySeed } from "../../../src/testing.ts";
import { STORAGES } from "./inbox.ts";
import { budget } from "../../support/budget.ts";

/** `TROUPE_SEEDS=1-1000` runs the full search. */
const SEEDS = budget(8, 20);
const USERS = ["ada", "bob", "eve"];

/** Returns how often a method returned, and ran again because its commit was lost. */
async function searchTransfers(storage, verb: "send" | "tell", seeds: number): Promise<number> {
  let repeats = 0;
  const wallet = actor(async (ctx) => {
    const balance = await ctx.state(100);
    return {
      transfer(to: string, amount: number) {
        if (amount > balance.value) refuse("The balance is too low");
        balance.value -= amount;
        ctx.registry.via(wallets, to)[verb].credit(amount);
        repeats++;
      },
      credit(amount: number) {
        balance.value += amount;
        repeats++;
      },
      read: () => balance.value,
    };
  });
  const wallets = keyed({ name: "wallet", start: wallet, storage });
  await everySeed(seeds, async (world) => {
    const random = keyedRandom(`${world.seed}/clients`);
    const expected = Object.fromEntries(USERS.map((user) => [user, 100]));
    const unanswered = [];
    await Promise.all(USERS.map(async (user) => {
      for (let step = 0; step < 6; step++) {
        await world.advance(random.below(random.next() < 0.2 ? 4_000 : 10));
        const [to, amount] = [USERS[random.below(USERS.length)], 1 + random.below(15)];
        const { ask } = world.registry.via(wallets, user).with({ idempotencyKey: `${step}` });
        expected[user] -= amount;
        expected[to] += amount;
        repeats -= 2;
        await ask.transfer(to, amount).catch(() => unanswered.push(() => ask.transfer(to, amount)));
      }
    }));
    await world.calm();
    for (const repeat of unanswered) await repeat();
    // Two crashes in a row put the keys that were running into quarantine.
    for (let rounds = 0; rounds < 15; rounds++) {
      await world.advance(10_000);
      const balances = await Promise.all(
        USERS.map((user) => world.registry.via(wallets, user).ask.read()),
      );
      if (USERS.every((user, n) => balances[n] === expected[user])) return;
    }
    assert.fail("a balance is wrong");
  }, { root: supervisor({}, [wallets]), faults: { maxDuration: 30_000 } });
  return repeats;
}

for (const [title, storage] of Object.entries(STORAGES)) {
  test(`each transfer takes effect once under random faults (${title})`, async () => {
    const repeats = await searchTransfers(storage(), "send", SEEDS);
    assert.ok(repeats > 0, "no fault struck between a method's return and its commit");
  });

  test(`the search finds the money that a tell loses (${title})`, () =>
    assert.rejects(searchTransfers(storage(), "tell", 500), /a balance is wrong/));
}

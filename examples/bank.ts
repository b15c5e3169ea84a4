/**
 * Crashes a bank at every possible point of a transfer, and reports the crashes that lose money.
 */
import { actor, child, supervisor } from "../src/mod.ts";
import { CrashFailedError, everyCrash } from "../src/testing.ts";
import type { TestWorld } from "../src/testing.ts";

type Owner = "Ada" | "Bob";
interface Bank {
  transfer(from: Owner, to: Owner, amount: number): Promise<void>;
  total(): number;
}

/** Deliberately broken: a crash can happen after one account is saved and before the other is. */
const filePerAccount = actor(async (ctx) => {
  const accounts = { Ada: await ctx.store("/Ada", 100), Bob: await ctx.store("/Bob", 100) };
  return {
    async transfer(from: Owner, to: Owner, amount: number) {
      await accounts[from].set(accounts[from].value - amount);
      await accounts[to].set(accounts[to].value + amount);
    },
    total: () => accounts.Ada.value + accounts.Bob.value,
  };
});

/** Fixed: both balances are saved in one atomic write. */
const oneFile = actor(async (ctx) => {
  const balances = await ctx.store("/balances", { Ada: 100, Bob: 100 });
  return {
    async transfer(from: Owner, to: Owner, amount: number) {
      const next = { ...balances.value };
      next[from] -= amount;
      next[to] += amount;
      await balances.set(next);
    },
    total: () => balances.value.Ada + balances.value.Bob,
  };
});

/** The total must stay the same whether the transfer succeeds or fails. */
async function testTransfer(world: TestWorld): Promise<void> {
  const bank = world.registry.via<Bank>("bank");
  await bank.ask.transfer("Ada", "Bob", 30).catch(() => {});
  const total = await bank.ask.total().catch(() => bank.ask.total());
  if (total !== 200) throw new Error(`the total is ${total}, expected 200`);
}

for (const [name, start] of Object.entries({ filePerAccount, oneFile })) {
  const bank = child({
    id: "bank",
    start,
    name: "bank",
    placement: "thread",
    backoff: { min: 10, max: 10 },
  });
  const root = supervisor({ strategy: "one_for_one", intensity: 3, periodMs: 5_000 }, [bank]);
  try {
    const points = await everyCrash("bank", testTransfer, { root });
    console.log(`${name}: no money was lost at any of ${points} crash points`);
  } catch (error) {
    if (!(error instanceof CrashFailedError)) throw error;
    console.log(`${name}: ${error.message}`);
  }
}

/**
 * Searches for a lost update with deterministic simulation, then replays the failure from its seed.
 */
import type { ActorRef } from "../src/mod.ts";
import { actor } from "../src/mod.ts";
import { everySeed, SeedFailedError, simulate, stragglers } from "../src/testing.ts";
import type { TestWorld } from "../src/testing.ts";

/** Holds a balance. */
const account = actor(() => {
  let balance = 100;
  return { read: () => balance, write: (next: number) => void (balance = next) };
});
type Account = ActorRef<{ read(): number; write(next: number): void }>;

/** Deliberately broken: another cashier can change the balance between the read and the write. */
const cashier = actor((_ctx, shared: Account) => ({
  async payOut(amount: number): Promise<boolean> {
    const balance = await shared.ask.read();
    if (balance < amount) return false;
    await shared.ask.write(balance - amount);
    return true;
  },
}));

/** Two customers withdraw money from different cashiers at almost the same time. */
async function twoCustomers(world: TestWorld): Promise<void> {
  const money = await world.spawn(account);
  const first = await world.spawn(cashier, money);
  const second = await world.spawn(cashier, money);
  const paying = first.ask.payOut(60);
  await world.advance(1.2);
  const paid = [await second.ask.payOut(30), await paying];
  const left = await money.ask.read();
  if (left !== 10) throw new Error(`the balance is ${left}, expected 10 (payouts: ${paid})`);
}

try {
  await everySeed(200, twoCustomers, { latency: stragglers() });
  console.log("No race found in 200 seeds");
} catch (error) {
  if (!(error instanceof SeedFailedError)) throw error;
  console.log(error.message);
  // The same seed and options reproduce the failure.
  await using world = await simulate({ seed: error.seed, latency: stragglers() });
  await twoCustomers(world).catch(({ message }) => console.log(`Replay: ${message}`));
}

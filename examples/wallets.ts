/** Transfers money between durable keys under random crashes, and checks that none is lost. */
import { keyed, sqliteStorage, supervisor } from "../src/mod.ts";
import { everySeed } from "../src/testing.ts";
import { OPENING_BALANCE, type Wallet, wallet } from "./wallets/wallet.ts";

// A simulation does not create this file.
const storage = sqliteStorage("wallets.db");
const root = supervisor({}, [keyed({ name: "wallet", start: wallet, storage })]);

await everySeed(100, async (world) => {
  const ada = world.registry.via<Wallet>("wallet/ada").ask;
  const bob = world.registry.via<Wallet>("wallet/bob").ask;
  await Promise.allSettled([
    ada.transfer("bob", 30),
    bob.transfer("ada", 5),
    ada.transfer("bob", 1),
  ]);
  await world.advance(100);
  await world.calm();
  await world.advance(60_000);
  const total = await ada.balance() + await bob.balance();
  if (total !== 2 * OPENING_BALANCE) throw new Error(`The total is ${total}`);
}, { root, faults: true });
console.log("No money was lost");

// Transfers money between wallets in the database that the argument names, until it is killed.
// Prints the sender and receiver of each acknowledged transfer.

import process from "node:process";
import { type Wallet, wallet } from "../../../examples/wallets/wallet.ts";
import {
  createSystem,
  keyed,
  RefusedError,
  sqliteStorage,
  supervisor,
} from "../../../src/actor.ts";

const WALLETS = 50;
const [path] = process.argv.slice(2);
const root = supervisor({}, [
  keyed({ name: "wallet", start: wallet, storage: sqliteStorage(path!) }),
]);
const system = await createSystem({ root });
const below = (limit: number) => Math.floor(Math.random() * limit);

await Promise.all(Array.from({ length: WALLETS }, async (_, from) => {
  const { ask } = system.registry.via<Wallet>(`wallet/${from}`).with({ timeout: 60_000 });
  for (;;) {
    const to = below(WALLETS);
    try {
      await ask.transfer(`${to}`, 1 + below(9));
      console.log(`${from} ${to}.`);
    } catch (error) {
      if (!(error instanceof RefusedError)) throw error;
    }
  }
}));

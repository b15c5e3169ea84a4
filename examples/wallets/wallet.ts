/** A wallet that moves money to other keys, and loses none in a crash. */
import { actor, type ActorDefinition, refuse } from "../../src/mod.ts";

export const OPENING_BALANCE = 1_000;

export interface Wallet {
  transfer(to: string, amount: number): void;
  credit(amount: number): number;
  balance(): number;
}

export const wallet: ActorDefinition<string, Wallet> = actor(async (ctx) => {
  const balance = await ctx.state(OPENING_BALANCE);
  return {
    transfer(to, amount) {
      if (!(Number.isInteger(amount) && amount > 0)) refuse("The amount is not a positive integer");
      if (amount > balance.value) refuse("The balance is too low");
      balance.value -= amount;
      ctx.registry.via<Wallet>(`wallet/${to}`).send.credit(amount); // saved with the debit
    },
    credit: (amount) => balance.value += amount,
    balance: () => balance.value,
  };
});

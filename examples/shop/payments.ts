/** Charges customers. It crashes on an unknown currency, and its supervisor restarts it. */
import { actor, type ActorDefinition } from "../../src/mod.ts";

export type Payments = {
  /** Returns the revenue in euros since the actor started. */
  charge(amount: number, currency: string): number;
};

const RATES: Readonly<Record<string, number>> = { EUR: 1, USD: 0.9 };

function toEuros(amount: number, currency: string): number {
  const rate = RATES[currency];
  if (rate === undefined) throw new RangeError(`No exchange rate for ${currency}`);
  return amount * rate;
}

const payments: ActorDefinition<void, Payments> = actor((): Payments => {
  let revenue = 0;
  return { charge: (amount, currency) => revenue += toEuros(amount, currency) };
});

export default payments;

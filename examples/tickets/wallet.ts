/** One buyer's money and payments. The show settles each payment with a seat or a refund. */
import { actor, type ActorDefinition, refuse } from "../../src/mod.ts";
import type { Show } from "./show.ts";

export const OPENING_BALANCE = 100;
export const PRICE = 10;

type Payment = { status: "pending" | "refunded" } | { status: "paid"; show: string; seat: number };
export type Account = { balance: number; payments: [booking: string, payment: Payment][] };

export interface Wallet {
  /** Charges at most once for a booking. A repeated call returns the current status. */
  pay(show: string, booking: string): Promise<Payment["status"]>;
  settle(booking: string, payment: Payment): void;
  read(): Promise<Account>;
}

export const wallet: ActorDefinition<string, Wallet> = actor(async (ctx, buyer) => {
  const balance = await ctx.state(OPENING_BALANCE);
  const payments = ctx.entries<Payment, string>("payments");
  return {
    async pay(show, booking) {
      const earlier = await payments.get(booking);
      if (earlier) return earlier.status;
      if (balance.value < PRICE) refuse("The balance is too low");
      balance.value -= PRICE;
      payments.set(booking, { status: "pending" });
      ctx.registry.via<Show>(`show/${show}`).send.sell(booking, buyer); // saved with the debit
      return "pending";
    },
    settle(booking, payment) {
      payments.set(booking, payment);
      if (payment.status === "refunded") balance.value += PRICE;
    },
    read: async () => ({ balance: balance.value, payments: await payments.list() }),
  };
});

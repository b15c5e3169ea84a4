/** One buyer's budget and payments. Each payment ends with a seat or a refund. */
import { actor, type ActorDefinition, refuse } from "../../src/mod.ts";
import type { Bank } from "./bank.ts";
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

export function createWallet(bank: Bank): ActorDefinition<string, Wallet> {
  return actor(async (ctx, buyer) => {
    const balance = await ctx.state(OPENING_BALANCE);
    const payments = ctx.entries<Payment, string>("payments");
    const referenceOf = (booking: string) => `${buyer}/${booking}`;

    const charge = ctx.job("charge", {
      run: ({ booking }: { show: string; booking: string }, { idempotencyKey, signal }) =>
        bank.charge({ reference: referenceOf(booking), amount: PRICE }, { idempotencyKey, signal }),
      done: (_result, { show, booking }) =>
        ctx.registry.via<Show>(`show/${show}`).send.sell(booking, buyer),
      // An attempt whose reply was lost may have charged the buyer.
      failed: (_error, { booking }) => refund.start(booking),
      maxAttempts: 5, // the retries take 15 seconds, so the seat is usually still held
      timeout: 5_000,
      concurrency: 10,
    });

    const refund = ctx.job("refund", {
      run: (booking: string, { idempotencyKey, signal }) =>
        bank.refund(referenceOf(booking), { idempotencyKey, signal }),
      done(_result, booking) {
        payments.set(booking, { status: "refunded" });
        balance.value += PRICE;
      },
      maxAttempts: Infinity,
      timeout: 5_000,
      concurrency: 10,
    });

    return {
      async pay(show, booking) {
        const earlier = await payments.get(booking);
        if (earlier) return earlier.status;
        if (balance.value < PRICE) refuse("The balance is too low");
        balance.value -= PRICE;
        payments.set(booking, { status: "pending" });
        charge.start({ show, booking }); // saved with the debit
        return "pending";
      },
      settle(booking, payment) {
        if (payment.status === "refunded") refund.start(booking);
        else payments.set(booking, payment);
      },
      read: async () => ({ balance: balance.value, payments: await payments.list() }),
    };
  });
}

/** One buyer's money and tickets. There are no transactions across keys, so it pays by outbox. */
import { actor, type ActorContext, type ActorDefinition, refuse } from "../../src/actor.ts";
import { PRICE, type Show } from "./show.ts";

export const OPENING_BALANCE = 100;
const RETRY_MS = 2_000;

interface Payment {
  readonly show: string;
  readonly booking: string;
}

export interface Account {
  readonly balance: number;
  /** The payments that were debited, and whose shows have not replied. */
  readonly outbox: readonly Payment[];
  readonly tickets: readonly (Payment & { readonly seat: number })[];
}

export interface Wallet {
  /** Charges at most once for a booking. A pending payment completes without another call. */
  pay(show: string, booking: string): Promise<"paid" | "pending" | "refunded">;
  read(): Account;
}

export const wallet: ActorDefinition<string, Wallet> = actor(async (ctx: ActorContext, buyer) => {
  const account = await ctx.state<Account>({ balance: OPENING_BALANCE, outbox: [], tickets: [] });
  const save = (next: Account): Promise<void> =>
    account.set(next, { alarm: next.outbox.length > 0 ? ctx.clock.wall() + RETRY_MS : null });

  async function deliver(payment: Payment): ReturnType<Wallet["pay"]> {
    const show = ctx.registry.via<Show>(`show/${payment.show}`).with({ timeout: RETRY_MS });
    const seat = await show.ask.sell(payment.booking, buyer).catch(() => undefined);
    // A failed call may have sold the seat, so only the show's reply can justify a refund.
    if (seat === undefined) return "pending";
    const { balance, outbox, tickets } = account.value;
    await save({
      balance: seat === null ? balance + PRICE : balance,
      outbox: outbox.filter(({ booking }) => booking !== payment.booking),
      tickets: seat === null ? tickets : [...tickets, { ...payment, seat }],
    });
    return seat === null ? "refunded" : "paid";
  }

  ctx.onAlarm(async () => {
    for (const payment of account.value.outbox) await deliver(payment);
    await save(account.value); // sets the alarm again if a payment is still pending
  });

  return {
    async pay(show, booking) {
      const { balance, outbox, tickets } = account.value;
      if (tickets.some((ticket) => ticket.booking === booking)) return "paid";
      if (outbox.some((payment) => payment.booking === booking)) return "pending";
      if (balance < PRICE) refuse("The balance is too low");
      // One write saves the debit, the outbox entry and the alarm.
      await save({ balance: balance - PRICE, outbox: [...outbox, { show, booking }], tickets });
      return await deliver({ show, booking });
    },
    read: () => account.value,
  };
});

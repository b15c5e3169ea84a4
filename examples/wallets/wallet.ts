// A wallet that moves money to other keys exactly once, with an outbox and an alarm.
import { actor, type ActorContext, type ActorDefinition, refuse } from "../../src/actor.ts";

export const OPENING_BALANCE = 1_000;
const RESEND_MS = 1_000;

interface Transfer {
  readonly to: string;
  /** The position among this wallet's transfers to the same receiver, from 1. */
  readonly number: number;
  readonly amount: number;
}

export interface Account {
  readonly balance: number;
  /** The transfers that were debited, and that their receivers have not acknowledged. */
  readonly outbox: readonly Transfer[];
  /** The number of the last transfer to and from each wallet, by its full name. */
  readonly sent: Readonly<Record<string, number>>;
  readonly received: Readonly<Record<string, number>>;
}

export interface Wallet {
  transfer(receiver: string, amount: number): Promise<void>;
  credit(from: string, number: number, amount: number): Promise<void>;
  acknowledge(to: string, number: number): Promise<void>;
  read(): Account;
}

export const wallet: ActorDefinition<string, Wallet> = actor(
  async (ctx: ActorContext, owner: string): Promise<Wallet> => {
    const self = `wallet/${owner}`;
    const state = await ctx.state<Account>({
      balance: OPENING_BALANCE,
      outbox: [],
      sent: {},
      received: {},
    });
    // Tells, because two wallets that asked each other at the same time would both time out.
    const send = ({ to, number, amount }: Transfer): void =>
      ctx.registry.via<Wallet>(to).tell.credit(self, number, amount);

    ctx.onAlarm(async () => {
      state.value.outbox.forEach(send);
      await state.set(state.value, { alarm: ctx.clock.wall() + RESEND_MS });
    });

    return {
      async transfer(receiver, amount) {
        const { balance, outbox, sent, received } = state.value;
        if (!(Number.isInteger(amount) && amount > 0)) {
          refuse("The amount is not a positive integer");
        }
        if (amount > balance) refuse("The balance is too low");
        const to = `wallet/${receiver}`;
        // An invalid name throws here, before the debit.
        ctx.registry.via(to);
        const transfer = { to, number: (sent[to] ?? 0) + 1, amount };
        // One write saves the debit, the outbox entry and the alarm.
        await state.set({
          balance: balance - amount,
          outbox: [...outbox, transfer],
          sent: { ...sent, [to]: transfer.number },
          received,
        }, { alarm: state.alarm ?? ctx.clock.wall() + RESEND_MS });
        send(transfer);
      },
      async credit(from, number, amount) {
        const { balance, received } = state.value;
        if (number === (received[from] ?? 0) + 1) {
          await state.set({
            ...state.value,
            balance: balance + amount,
            received: { ...received, [from]: number },
          });
        }
        ctx.registry.via<Wallet>(from).tell.acknowledge(self, state.value.received[from] ?? 0);
      },
      async acknowledge(to, number) {
        const outbox = state.value.outbox.filter((each) => each.to !== to || each.number > number);
        if (outbox.length === state.value.outbox.length) return;
        await state.set({ ...state.value, outbox }, {
          alarm: outbox.length > 0 ? state.alarm : null,
        });
      },
      read: () => state.value,
    };
  },
);

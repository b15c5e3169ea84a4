/** The seats of one show. A buyer holds a seat, which is released unless it is paid for in time. */
import { actor, type ActorDefinition, refuse } from "../../src/mod.ts";
import type { Wallet } from "./wallet.ts";

export const SEATS = 24;
export const HOLD_MS = 30_000;

type Seat = { status: "free" | "held" | "sold"; booking?: string; buyer?: string };
export type SeatMap = Seat["status"][];

export interface Show {
  /** Returns the ID of the booking. A repeated call returns the same ID. */
  hold(seat: number, buyer: string): string;
  release(seat: number): void;
  sell(booking: string, buyer: string): void;
  seats(): SeatMap;
  watch(): AsyncIterable<SeatMap>;
}

export const show: ActorDefinition<string, Show> = actor(async (ctx, name) => {
  const seats = await ctx.state<Seat[]>(Array(SEATS).fill({ status: "free" }));
  const maps = ctx.channel<SeatMap>();
  const readMap = () => seats.value.map(({ status }) => status);
  function update(seat: number, next: Seat): void {
    seats.value = seats.value.with(seat - 1, next);
    maps.publish(readMap());
  }
  return {
    hold(seat, buyer) {
      const old = seats.value[seat - 1] ?? refuse(`The seats are numbered from 1 to ${SEATS}`);
      if (old.booking) return old.buyer === buyer ? old.booking : refuse(`Seat ${seat} is taken`);
      const booking = crypto.randomUUID();
      update(seat, { status: "held", booking, buyer });
      ctx.selfAs<Show>().with({ delay: HOLD_MS }).send.release(seat);
      return booking;
    },
    release(seat) {
      if (seats.value[seat - 1]?.status === "held") update(seat, { status: "free" });
    },
    sell(booking, buyer) {
      const wallet = ctx.registry.via<Wallet>(`wallet/${buyer}`);
      const index = seats.value.findIndex((s) => s.booking === booking && s.buyer === buyer);
      if (index === -1) return wallet.send.settle(booking, { status: "refunded" });
      update(index + 1, { status: "sold", booking, buyer });
      return wallet.send.settle(booking, { status: "paid", show: name, seat: index + 1 });
    },
    seats: readMap,
    watch: () => maps.subscribe([readMap()]),
  };
});

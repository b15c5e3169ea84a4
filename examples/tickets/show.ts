/** The seats of one show. A buyer holds a seat, and an alarm releases it unless it is paid for. */
import { EventEmitter, once } from "node:events";
import { actor, type ActorContext, type ActorDefinition, refuse } from "../../src/actor.ts";

export const SEATS = 24;
export const PRICE = 10;
export const HOLD_MS = 30_000;

export interface Booking {
  readonly id: string;
  readonly seat: number;
  readonly buyer: string;
  /** The time at which the hold ends, or null if the seat is sold. */
  readonly expires: number | null;
}

export type SeatMap = ("free" | "held" | "sold")[];

export interface Show {
  /** Returns the ID of the booking. A repeated call returns the same ID. */
  hold(seat: number, buyer: string): Promise<string>;
  /** Returns the seat, or null if the hold has ended. A repeated call has the same result. */
  sell(booking: string, buyer: string): Promise<number | null>;
  seats(): SeatMap;
  /** Yields the seat map now and after changes. A slow reader skips to the latest map. */
  watch(): AsyncGenerator<SeatMap>;
}

export const show: ActorDefinition<string, Show> = actor(async (ctx: ActorContext) => {
  const bookings = await ctx.state<readonly Booking[]>([]);
  const changes = new EventEmitter().setMaxListeners(0);

  async function save(next: readonly Booking[]): Promise<void> {
    const deadlines = next.flatMap(({ expires }) => expires ?? []);
    await bookings.set(next, { alarm: deadlines.length > 0 ? Math.min(...deadlines) : null });
    changes.emit("change");
  }

  function seats(): SeatMap {
    const map: SeatMap = Array(SEATS).fill("free");
    for (const { seat, expires } of bookings.value) map[seat - 1] = expires ? "held" : "sold";
    return map;
  }

  ctx.onAlarm(() =>
    save(bookings.value.filter(({ expires }) => expires === null || expires > ctx.clock.wall()))
  );

  return {
    async hold(seat, buyer) {
      if (!(seat - 1 in seats())) refuse(`The seats are numbered from 1 to ${SEATS}`);
      const taken = bookings.value.find((booking) => booking.seat === seat);
      if (taken) return taken.buyer === buyer ? taken.id : refuse(`Seat ${seat} is taken`);
      // An ID is never reused, so a delayed sell() cannot succeed after its payment was refunded.
      const id = crypto.randomUUID();
      await save([...bookings.value, { id, seat, buyer, expires: ctx.clock.wall() + HOLD_MS }]);
      return id;
    },
    async sell(id, buyer) {
      const held = bookings.value.find((booking) => booking.id === id && booking.buyer === buyer);
      if (held === undefined) return null;
      await save(bookings.value.map((each) => each === held ? { ...held, expires: null } : each));
      return held.seat;
    },
    seats,
    async *watch() {
      const { signal } = ctx.request!;
      while (true) {
        const sent = bookings.value;
        yield seats();
        if (bookings.value === sent) await once(changes, "change", { signal });
      }
    },
  };
});

// The rules of the ticket shop, for its simulation and its run on real processes.

import assert from "node:assert/strict";
import type { SeatMap } from "../../examples/tickets/show.ts";
import { type Account, OPENING_BALANCE, PRICE } from "../../examples/tickets/wallet.ts";

/**
 * Throws if a shop has broken a rule. Call it after all holds and payments have had time to end.
 *
 * @param paid the bookings that the shop has confirmed to their buyers
 */
export function audit(
  shows: ReadonlyMap<string, SeatMap>,
  accounts: readonly Account[],
  paid: readonly string[],
): void {
  const payments = accounts.flatMap((account) => account.payments)
    .map(([booking, payment]) => ({ booking, ...payment }));
  const tickets = payments.filter((payment) => payment.status === "paid");
  const owned = tickets.map(({ show, seat }) => `${show}/${seat}`);
  assert.ok(new Set(owned).size === owned.length, "a seat was sold twice");
  const sold = [...shows].flatMap(([show, seats]) =>
    seats.flatMap((status, index) => status === "sold" ? `${show}/${index + 1}` : [])
  );
  const spent = accounts.reduce((sum, { balance }) => sum + OPENING_BALANCE - balance, 0);
  assert.ok(spent === PRICE * sold.length, `money was lost: ${spent} bought ${sold.length} seats`);
  assert.deepEqual(owned.sort(), sold.sort(), "the tickets differ from the sold seats");
  const bookings = new Set(tickets.map(({ booking }) => booking));
  assert.ok(paid.every((booking) => bookings.has(booking)), "a confirmed ticket was lost");
  assert.ok(![...shows.values()].flat().includes("held"), "a hold was not released");
}

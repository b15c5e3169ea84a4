/**
 * A small shop with simulated customers, for trying the observer. Start it, and run `troupe watch`
 * in a second terminal. The payments actor has a bug that crashes it every few seconds.
 */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import {
  actor,
  child,
  createPool,
  createSystem,
  fromModule,
  moduleUrl,
  supervisor,
} from "../../src/mod.ts";
import type invoices from "./invoices.ts";
import type paymentsActor from "./payments.ts";
import type { Payments } from "./payments.ts";

const inventory = actor(() => {
  let reserved = 0;
  return { reserve: (count: number) => reserved += count };
});

/** Sends about 25 mails per second, so its mailbox fills up when the shop is busy. */
const mailer = actor((ctx) => ({
  async send(_order: number): Promise<void> {
    await ctx.sleep(40);
  },
}));

const payments = fromModule<typeof paymentsActor>(moduleUrl("./payments.ts", import.meta.url));
const system = await createSystem({
  observe: true,
  faults: true,
  root: supervisor({ intensity: 20 }, [
    child({ id: "inventory", name: "inventory", start: inventory }),
    child({ id: "payments", name: "payments", start: payments, placement: "thread" }),
    child({ id: "mailer", name: "mailer", start: mailer }),
  ]),
});
const pool = await createPool(
  system,
  fromModule<typeof invoices>(moduleUrl("./invoices.ts", import.meta.url)),
  undefined,
  { name: "invoices", size: 2, minSize: 2 },
);

async function placeOrder(order: number): Promise<void> {
  const { registry } = system;
  await registry.via<{ reserve(count: number): number }>("inventory").ask.reserve(1);
  const currency = order % 400 === 0 ? "CHF" : "EUR";
  await registry.via<Payments>("payments").ask.charge(20, currency);
  await pool.ask.render(order);
  registry.via<{ send(order: number): Promise<void> }>("mailer").tell.send(order);
}

let isOpen = true;
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => isOpen = false);
console.log("The shop is open. Run troupe watch in a second terminal. Press Ctrl+C to stop.");
for (let order = 1; isOpen; order++) {
  placeOrder(order).catch((error) => isOpen && console.log(`Order ${order}: ${error.message}`));
  // The demand rises and falls between 6 and 38 orders per second.
  await sleep(1_000 / (22 + 16 * Math.sin(system.now() / 3_500)));
}
await system.shutdown();

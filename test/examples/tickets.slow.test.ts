import { everySeed, simulate, type TestWorld } from "../../src/testing.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { audit } from "../support/ticket_audit.ts";
import { type Bank, createBank } from "../../examples/tickets/bank.ts";
import { HOLD_MS, type Show, show } from "../../examples/tickets/show.ts";
import {
  createWallet,
  OPENING_BALANCE,
  PRICE,
  type Wallet,
} from "../../examples/tickets/wallet.ts";
import { keyed, supervisor } from "../../src/mod.ts";
import { STORAGES, withTellForSend } from "./durable.ts";

/** Each run has its own bank, whose records survive the crashes of the shop. */
let bank: Bank;
const currentBank = {
  charge: (...args) => bank.charge(...args),
  refund: (...args) => bank.refund(...args),
} as Bank;
const wallet = createWallet(currentBank);

/** Two buyers compete for seats, repeat each payment, and abandon one hold. */
async function sellSeats(world: TestWorld): Promise<void> {
  bank = createBank(0.3);
  const hamlet = world.registry.via<Show>("show/hamlet").ask;
  const walletOf = (buyer: string) => world.registry.via<Wallet>(`wallet/${buyer}`).ask;
  const paid: string[] = [];

  async function buy(buyer: string, seats: readonly number[]): Promise<void> {
    for (const seat of seats) {
      const booking = await hamlet.hold(seat, buyer).catch(() => undefined);
      for (let attempt = 1; booking !== undefined && attempt <= 3; attempt++) {
        const status = await walletOf(buyer).pay("hamlet", booking).catch(() => "unknown");
        if (status === "paid") paid.push(booking);
        if (attempt === 2) await world.advance(100);
      }
    }
  }

  await Promise.allSettled([buy("ada", [1, 2]), buy("bob", [1, 3, 2]), hamlet.hold(4, "cy")]);
  await world.advance(2_000);
  await world.calm();
  await world.advance(2 * HOLD_MS);
  const readAccounts = () => Promise.all(["ada", "bob"].map((buyer) => walletOf(buyer).read()));
  const list = async (wanted: string) =>
    (await readAccounts()).flatMap(({ payments }) => payments)
      .filter(([, { status }]) => status === wanted).map(([booking]) => booking).sort();
  for (let wait = 0; wait < 5 && (await list("pending")).length > 0; wait++) {
    await world.advance(HOLD_MS);
  }
  audit(new Map([["hamlet", await hamlet.seats()]]), await readAccounts(), paid);
  const charged = bank.listCharges().map(({ reference }) => reference.split("/")[1]).sort();
  assert.deepEqual(charged, await list("paid"), "the charges differ from the tickets");
}

for (const { name, seeds, storage } of STORAGES) {
  const shopWith = (start: typeof wallet) =>
    supervisor({ intensity: 100 }, [
      keyed({ name: "show", start: show, storage, idleTimeout: 10_000 }),
      keyed({ name: "wallet", start, storage, idleTimeout: 10_000 }),
    ]);

  test(`the shop sells no seat twice and loses no money on ${name}`, async () => {
    await everySeed(seeds, sellSeats, { root: shopWith(wallet), faults: true });
  });

  test(`the search finds that a wallet with tell for send loses money on ${name}`, async () => {
    const root = shopWith(withTellForSend(wallet));
    await everySeed(1, sellSeats, { root });
    await assert.rejects(everySeed(300, sellSeats, { root, faults: true }), /money was lost/);
  });

  test(`the search finds that a new idempotency key charges twice on ${name}`, async () => {
    const root = shopWith(createWallet({
      ...currentBank,
      charge: (charge, { signal }) =>
        bank.charge(charge, { signal, idempotencyKey: crypto.randomUUID() }),
    }));
    await assert.rejects(everySeed(100, sellSeats, { root }), /the charges differ/);
  });

  test(`a charge whose replies are all lost is refunded on ${name}`, async () => {
    bank = createBank(0);
    const root = shopWith(createWallet({
      ...currentBank,
      charge: (...args) => bank.charge(...args).then(() => assert.fail("The reply was lost")),
    }));
    await using world = await simulate({ seed: 1, root });
    const booking = await world.registry.via<Show>("show/hamlet").ask.hold(1, "ada");
    const ada = world.registry.via<Wallet>("wallet/ada").ask;
    await ada.pay("hamlet", booking);
    await world.advance(5_000);
    assert.equal(bank.listCharges().length, 1);
    await world.advance(15_000);
    assert.deepEqual(bank.listCharges(), []);
    const payments = [[booking, { status: "refunded" }]];
    assert.deepEqual(await ada.read(), { balance: OPENING_BALANCE, payments });
  });

  test(`a watcher sees a hold expire, and its late payment is refunded on ${name}`, async () => {
    bank = createBank(0);
    await using world = await simulate({ seed: 1, root: shopWith(wallet) });
    const hamlet = world.registry.via<Show>("show/hamlet").ask;
    const ada = world.registry.via<Wallet>("wallet/ada").ask;
    const expired = await hamlet.hold(1, "ada");
    const seen = [];
    for await (const [first] of await hamlet.watch()) if (seen.push(first) === 2) break;
    assert.deepEqual(seen, ["held", "free"]);
    const renewed = await hamlet.hold(1, "ada");
    const bob = world.registry.via<Wallet>("wallet/bob").ask;
    assert.equal(await bob.pay("hamlet", renewed), "pending");
    for (const booking of [expired, renewed]) await ada.pay("hamlet", booking);
    await world.advance(1_000);
    assert.equal(await bob.pay("hamlet", renewed), "refunded");
    assert.equal(await ada.pay("hamlet", expired), "refunded");
    assert.equal(await ada.pay("hamlet", renewed), "paid");
    assert.equal((await ada.read()).balance, OPENING_BALANCE - PRICE);
    assert.deepEqual(bank.listCharges(), [{ reference: `ada/${renewed}`, amount: PRICE }]);
    await world.advance(20_000);
    assert.equal(await world.registry.whereis("show/hamlet"), undefined);
  });
}

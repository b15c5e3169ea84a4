// The rules of `LeaseStore`, as tests that every store must pass.

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import type { LeaseStore } from "../../../src/mod.ts";
import { eventually } from "../../support/eventually.ts";

export const HOUR_MS = 3_600_000;

export const holder = (id: string) => ({ id, info: `about ${id}` });

/** Creates the record of `name`, and waits until its lease is free. */
export async function createFree(store: LeaseStore, name: string): Promise<void> {
  await eventually("a first claim", () => store.claim(name, holder("first"), 1));
  await store.release(name, "first");
}

/** Adds the contract's tests to `t`. `wipe` makes the store lose its data. */
export async function testStoreContract(
  t: TestContext,
  store: LeaseStore,
  wipe: () => Promise<unknown>,
): Promise<void> {
  const claim = (name: string, id: string) => store.claim(name, holder(id), HOUR_MS);
  const claimBriefly = (name: string, id: string) =>
    eventually("a claim", () => store.claim(name, holder(id), 1));
  const expiry = (name: string) =>
    eventually("the expiry", async () => await store.read(name) === undefined);
  async function acquire(name: string): Promise<number> {
    await createFree(store, name);
    return await claim(name, "a") ?? assert.fail("not granted");
  }

  await t.test("renews, reads and releases a lease of any name", async () => {
    const name = `größe'); DROP TABLE troupe_leases; --"]]$1`;
    const epoch = await acquire(name);
    assert.ok(Number.isSafeInteger(epoch) && epoch > 0);
    assert.equal(await store.claim(name, { id: "a", info: name }, HOUR_MS), epoch);
    await store.release(name, "b");
    assert.equal(await claim(name, "b"), undefined);
    assert.deepEqual(await store.read(name), { epoch, info: name });
    await store.release(name, "a");
    assert.equal(await store.read(name), undefined);
    assert.ok((await claim(name, "b"))! > epoch);
  });

  await t.test("grants an expired lease to one new holder, with a higher epoch", async () => {
    const epoch = await claimBriefly("expiring", "a");
    await expiry("expiring");
    const epochs = await Promise.all(["b", "c", "d"].map((id) => claim("expiring", id)));
    assert.deepEqual(epochs.filter(Boolean).map((next) => next! > epoch), [true]);
    assert.equal(await claim("expiring", "a"), undefined);
  });

  await t.test("never shortens a lease with a renewal", async () => {
    const epoch = await acquire("renewed");
    assert.equal(await claimBriefly("renewed", "a"), epoch);
    await claimBriefly("timer", "a");
    await expiry("timer");
    assert.equal(await claim("renewed", "b"), undefined);
  });

  await t.test("after losing its data, waits for ttl and grants a higher epoch", async () => {
    const epoch = await acquire("lost");
    await wipe();
    for (const id of ["b", "b", "a"]) assert.equal(await claim("lost", id), undefined);
    await wipe();
    assert.ok(await claimBriefly("lost", "b") > epoch);
  });
}

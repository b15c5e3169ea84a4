// The short tests of changed limits and definitions. The quick tier runs them on SQLite.

import assert from "node:assert/strict";
import { it } from "node:test";
import { jobQueue } from "../../../src/mod.ts";
import { named, openMailer, SETTINGS } from "./open_mailer.ts";

export const MINUTE = 60_000;

/** `deploy()` restarts the queue with other limits, and sends it no message. */
export async function open(where, limits, jobOptions) {
  const options = SETTINGS[where]();
  const app = await openMailer(() => options, limits, jobOptions);
  const root = app.world.registry.via("troupe.root").with({ timeout: MINUTE }).ask;
  async function deploy(newLimits) {
    await root.terminateChild("mail");
    await root.deleteChild("mail");
    await root.startChild(jobQueue({ name: "mail", storage: options.storage, ...newLimits }));
  }
  return { ...app, deploy };
}

export function testDeployments(where) {
  it("applies a raised limit without a call to the queue", async () => {
    await using app = await open(where, { rate: { max: 1, per: 600 * MINUTE } });
    await app.ask.start(...named(3));
    assert.deepEqual(await app.runsAfter(2_000), [0]);
    await app.deploy({ rate: { max: 10, per: 600 * MINUTE } });
    assert.deepEqual(await app.runsAfter(15_000), [0, 1, 2]);
  });

  it("frees the slot of an unused offer when the queue is restarted", async () => {
    await using app = await open(where, { concurrency: 1 }, { startMs: 200 });
    await app.ask.start({ name: "next", delay: 1_000 });
    // On SQLite, the queue has then offered the job, but its key is still starting.
    await app.world.advance(1_100);
    const root = app.world.registry.via("troupe.root").with({ timeout: MINUTE }).ask;
    for (const id of ["mailer", "mail"]) await root.terminateChild(id);
    for (const id of ["mail", "mailer"]) await root.restartChild(id);
    assert.deepEqual(await app.runsAfter(3_000), ["next"]);
  });

  for (const concurrency of [Infinity, 2]) {
    it(`applies a new cost to waiting jobs with a concurrency of ${concurrency}`, async () => {
      const options = { cost: undefined, concurrency };
      await using app = await open(where, {}, options);
      await app.control.pause();
      await app.ask.start(...named(8, { cost: 40 }));
      await app.world.advance(1_000);
      delete options.cost;
      await app.deploy({ budget: { max: 100, per: MINUTE } });
      await app.control.resume();
      assert.equal((await app.runsAfter(50_000)).length, 2);
      assert.equal((await app.runsAfter(MINUTE)).length, 4);
      assert.equal((await app.runsAfter(2 * MINUTE)).length, 8);
      assert.deepEqual(await app.countAfter(0), { waiting: 0, running: 0 });
    });
  }

  it("applies a new group to waiting jobs, which can still be cancelled", async () => {
    const options = {};
    await using app = await open(where, { perGroup: { rate: { max: 1, per: MINUTE } } }, options);
    await app.control.pause();
    for (const key of "abc") await app.keyOf(key).ask.start({ name: key, id: 1, group: "acme" });
    await app.world.advance(1_000);
    options.hasGroups = true;
    await app.control.resume();
    const [first, ...others] = await app.runsAfter(10_000);
    assert.deepEqual(others, []);
    assert.equal(await app.keyOf(first === "c" ? "b" : "c").ask.cancel(1), true);
    assert.deepEqual(await app.countAfter(5_000), { waiting: 1, running: 0 });
    assert.equal((await app.runsAfter(3 * MINUTE)).length, 2);
  });

  for (
    const [change, after] of [
      ["changed its queue", { queue: "spare" }],
      ["lost its queue", { queue: null }],
      ["become ordered", { concurrency: 1 }],
    ]
  ) {
    it(`keeps the ID and the attempts of a job whose definition has ${change}`, async () => {
      const options = {};
      await using app = await open(where, {}, options);
      const failing = { failures: 1, error: { retryAfter: MINUTE } };
      await app.ask.start(...["gone", "kept"].map((id) => ({ name: id, id, ...failing })));
      await app.world.advance(2_000);
      Object.assign(options, after);
      await app.ask.start({ name: "newer", id: "kept", delay: 2 * MINUTE });
      await app.world.advance(2_000);
      assert.equal(await app.ask.cancel("gone"), false);
      assert.equal(await app.ask.cancel("gone", { abort: true }), true);
      assert.deepEqual(await app.runsAfter(3 * MINUTE), ["gone", "kept", "kept", "newer"]);
      assert.equal(app.runs[2].attempt, 2);
    });
  }

  it("keeps the ID of an ordered job that waits for its first slot", async () => {
    const options = { queue: "mail", concurrency: 1 };
    await using app = await open(where, {}, options);
    await app.control.pause();
    await app.ask.start({ name: "gone", id: 1, ms: MINUTE });
    await app.world.advance(2_000);
    options.queue = "spare";
    await app.ask.start({ name: "next" });
    await app.world.advance(2_000);
    assert.equal(await app.ask.cancel(1, { abort: true }), true);
    await app.world.advance(2 * MINUTE);
    assert.deepEqual(await app.ask.log(), ["next"]);
  });
}

// Jobs of a key whose wall clock differs from its keeper's, or is set back.

import assert from "node:assert/strict";
import { test } from "node:test";
import { openMailer, SETTINGS as MAILER_SETTINGS } from "../queues/open_mailer.ts";
import { openOffice, SETTINGS } from "./open_office.ts";

function listActors(tree) {
  return tree.flatMap((actor) => [actor, ...listActors(actor.children)]);
}

test("a key whose clock lags is not called in a loop for a job that is not yet due", async () => {
  await using office = await openOffice(SETTINGS["on threads"], {}, { idleTimeout: Infinity });
  const { world, ask, names, logAfter } = office;
  await ask.log();
  world.faults.clock("office/a", { skew: -5_000 });
  await ask.start({ name: "later" }, { delay: 10_000 });
  assert.deepEqual(await logAfter(7_500), []);

  await ask.start({ name: "at once" });
  assert.deepEqual(await logAfter(100), ["done at once"]);
  assert.deepEqual(await logAfter(2_000), ["done at once"]);
  assert.deepEqual(await logAfter(1_500), ["done at once", "done later"]);
  const { tree } = await world.system.inspect();
  const { handled } = listActors(tree).find(({ name }) => name === "office/a");
  assert.ok(handled < 40, `the key handled ${handled} messages`);
  assert.deepEqual(names("run"), ["at once", "later"]);
});

test("after the clock is set back, a waiting job runs at its due time", async () => {
  await using office = await openOffice(SETTINGS["on threads"], {}, { idleTimeout: Infinity });
  const { world, ask, logAfter } = office;
  await ask.startAll([[{ name: "running", ms: 1_000 }], [{ name: "waiting" }]]);
  await world.advance(100);
  world.faults.clock("office/a", { skew: -30_000 });
  assert.deepEqual(await logAfter(25_000), ["done running"]);
  assert.deepEqual(await logAfter(7_000), ["done running", "done waiting"]);
});

test("after the clock is set back, a new job follows the waiting jobs", async () => {
  await using office = await openOffice(SETTINGS["on threads"], {}, { idleTimeout: Infinity });
  const { world, ask, names } = office;
  await ask.startAll([[{ name: "running", ms: 1_000 }], [{ name: "waiting" }]]);
  await world.advance(100);
  world.faults.clock("office/a", { skew: -30_000 });
  await ask.start({ name: "newer" });
  await world.advance(60_000);
  assert.deepEqual(names("run"), ["running", "waiting", "newer"]);
});

test("after the clock is set back, a new queued job follows the waiting jobs", async () => {
  await using app = await openMailer(MAILER_SETTINGS["on threads"], {}, { concurrency: 1 });
  await app.ask.start({ name: "running", ms: 5_000 });
  await app.world.advance(1_000);
  await app.ask.start({ name: "waiting" });
  app.world.faults.clock("mailer/a", { skew: -500 });
  await app.ask.start({ name: "newer" });
  assert.deepEqual(await app.runsAfter(60_000), ["running", "waiting", "newer"]);
});

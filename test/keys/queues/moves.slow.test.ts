// A deployment changes the queue of more retrying jobs than a key's schedule can list.

import assert from "node:assert/strict";
import { test } from "node:test";
import { movePages, openWithRetries } from "./many_retries.ts";
import { budget } from "../../support/budget.ts";

for (const queues of budget([[null, "mail"]], [["spare"], [null], [null, "mail"]])) {
  const steps = queues.map(String).join(" and then ");
  test(`1,010 retries keep their IDs, attempts and delays if the queue becomes ${steps}`, async () => {
    const options = {};
    await using app = await openWithRetries(1_010, options);
    for (const queue of queues) {
      options.queue = queue;
      await movePages(app, 15);
      await app.world.advance(5_000);
    }
    assert.ok(await app.ask.cancel(1_009, { abort: true }));
    assert.equal((await app.runsAfter(30_000)).length, 1_010);
    await app.world.advance(90_000);
    const retries = app.runs.slice(1_010);
    assert.deepEqual(retries.map(({ attempt }) => attempt), new Array(1_009).fill(2));
    assert.equal(new Set(retries.map(({ name }) => name)).size, 1_009);
    assert.deepEqual((await app.stored.get("a")).jobs, []);
  });
}

test("cancel() finds a retry that is between two queues", async () => {
  const options = {};
  await using app = await openWithRetries(1_500, options);
  options.queue = "spare";
  await movePages(app, 11);
  assert.equal(await app.ask.cancel(1_051), false, "a job that has begun needs abort");
  assert.equal(await app.ask.cancel(1_050, { abort: true }), true);
  assert.equal(await app.ask.cancel(1_050, { abort: true }), false);
  await movePages(app, 15);
  const retried = (await app.runsAfter(150_000)).slice(1_500);
  assert.deepEqual([retried.length, retried.includes(1_050)], [1_499, false]);
  assert.ok(!(await app.stored.get("a")).jobs.length);
});

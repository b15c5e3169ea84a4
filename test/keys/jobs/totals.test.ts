import assert from "node:assert/strict";
import { test } from "node:test";
import { AttemptCounts } from "../../../src/keys/keeper/jobs/attempt_counts.ts";
import { keyedStatus } from "../../../src/mod.ts";
import { openOffice, SETTINGS } from "./open_office.ts";

for (const where of ["on SQLite", "on threads"]) {
  test(`the status counts each saved outcome of an attempt once ${where}`, async () => {
    await using office = await openOffice(SETTINGS[where], { concurrency: 9, timeout: 5_000 });
    await office.ask.startAll([
      [{ name: "finished" }],
      [{ name: "retried", brokenDone: 1 }],
      [{ name: "refused", refuses: true, brokenFailed: true }],
      [{ name: "aborted", ms: 4_000 }, { id: 1 }],
    ]);
    await office.ask.startOther({ name: "kept", failures: 9 });
    await office.logAfter(100);
    await office.ask.cancel(1, { abort: true });
    await office.logAfter(10_000);
    const { durable } = await keyedStatus(office.world.registry, "office");
    const counts = durable.jobAttempts.map(({ job, finished, failed }) => [job, finished, failed]);
    assert.deepEqual(counts.sort(), [["other", 0, 2], ["work", 2, 2]]);
  });
}

test("the totals keep queues apart, and limit the number of names", () => {
  const counts = new AttemptCounts();
  const add = (job, queue) =>
    counts.add({ job, queue, hasFailed: false, durationMs: 1, waitMs: 2 });
  add("mail", "bulk");
  add("mail");
  for (let n = 0; n < 1_000; n++) add(`sync ${n}`);
  add("mail");
  const totals = counts.list();
  assert.deepEqual(totals.slice(0, 2).map(({ finished }) => finished), [1, 2]);
  assert.deepEqual(
    [totals.length, totals.at(-1).job, totals.at(-1).waitMs],
    [257, "(other)", 1_492],
  );
});

import assert from "node:assert/strict";
import { named } from "./open_mailer.ts";
import { open } from "./slow_keys.ts";

/** Opens a key with `count` queued jobs that wait a minute for a retry. Each job's ID is its name. */
export async function openWithRetries(count, options) {
  const app = await open({ concurrency: 1_000 }, options);
  const jobs = named(count, { failures: 1, error: { retryAfter: 60_000 } });
  await app.ask.start(...jobs.map((job) => ({ ...job, id: job.name })));
  assert.equal((await app.runsAfter(5_000)).length, count);
  return app;
}

/** Each transaction that changes the jobs moves a page of 100 jobs. */
export async function movePages(app, pages) {
  for (let page = 0; page < pages; page++) await app.ask.cancel("missing");
}

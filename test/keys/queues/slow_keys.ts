// Measures, in virtual time, how slow keys affect the other jobs of a queue.

import { keyedStatus } from "../../../src/mod.ts";
import { named, openMailer, SETTINGS } from "./open_mailer.ts";

export const open = (...options) => openMailer(SETTINGS["on SQLite"], ...options);

/** Keeps about `ms` milliseconds of calls in the mailbox of a key, until the result is disposed. */
export function keepBusy(app, key, ms, afterCall = () => {}) {
  let isBusy = true;
  const call = async () => {
    while (isBusy) await app.keyOf(key).ask.block(ms / 4).then(afterCall);
  };
  for (let client = 0; client < 4; client++) call().catch(() => {});
  return { [Symbol.dispose]: () => isBusy = false };
}

/** Gives `count` keys one job each, and lets the keys stop. Leaves the queue paused. */
async function fillColdKeys(app, count, script, groupOf = () => "bulk") {
  await app.control.pause();
  for (const job of named(count, script)) {
    await app.keyOf(`k${job.name}`).ask.start({ ...job, group: groupOf(job.name) });
  }
  await app.world.advance(500);
}

async function measureQuietWait({ keyOf, runs, world }) {
  await keyOf("quiet").ask.start({ name: "quiet", group: "quiet" });
  const began = world.now;
  const hasRun = () => runs.some(({ name }) => name === "quiet");
  while (!hasRun() && world.now - began < 120_000) await world.advance(250);
  return Math.round(world.now - began);
}

/** Returns how long a job with `quietOptions` waits beside 20 jobs of 2 s that wait for `maxActive`. */
export async function measureWaitUnderMaxActive(quietOptions, groupOf) {
  const options = { hasGroups: true };
  const setting = () => ({ ...SETTINGS["on SQLite"](), maxActive: 8 });
  await using app = await openMailer(setting, {}, options);
  await fillColdKeys(app, 20, { ms: 2_000 }, groupOf);
  await app.control.resume();
  await app.world.advance(1_000);
  options.byKey = { quiet: quietOptions };
  return await measureQuietWait(app);
}

/** Returns how long another job name waits beside jobs of 2 s whose keys need 3 s to start. */
export async function measureWaitBesideSlowStarts(hasGroups) {
  const options = { hasGroups, byKey: { quiet: { jobName: "reset", startMs: 0 } } };
  await using app = await open({ concurrency: 2 }, options);
  await fillColdKeys(app, 30, { ms: 2_000 });
  options.startMs = 3_000;
  await app.control.resume();
  await app.world.advance(4_000);
  return await measureQuietWait(app);
}

/** Returns how many of 25 jobs begin within 3 s if each job's key needs 200 ms to start. */
export async function countColdStarts(limits) {
  const options = { hasGroups: true };
  await using app = await open(limits, options);
  await fillColdKeys(app, 25, {});
  options.startMs = 200;
  await app.control.resume();
  return (await app.runsAfter(3_000)).length;
}

/** Returns the bytes that a queue writes for each job of a key whose calls take `busyMs`. */
export async function measureBytesPerJob(groups, busyMs) {
  await using app = await open({ concurrency: 2 }, { hasGroups: true });
  await app.ask.start(...named(groups).map(({ name }) => ({ group: `g${name}`, delay: 1_000 })));
  using _busy = keepBusy(app, "a", busyMs);
  const measureAfter = async (ms) => {
    const { length: jobs } = await app.runsAfter(ms);
    const { bytes } = (await keyedStatus(app.world.registry, "mail")).durable.storage;
    return { jobs, bytes };
  };
  const from = await measureAfter(1_200);
  const to = await measureAfter(8 * busyMs);
  return Math.round((to.bytes - from.bytes) / (to.jobs - from.jobs));
}

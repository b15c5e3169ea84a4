import assert from "node:assert/strict";
import { test } from "node:test";
import { Histogram } from "../../examples/service/histogram.ts";
import { metrics } from "../../examples/service/metrics.ts";
import { handle } from "../../examples/service/routes.ts";
import {
  actor,
  jobQueue,
  keyed,
  queueControl,
  refuse,
  sqliteStorage,
  supervisor,
} from "../../src/actor.ts";
import { singleton } from "../../src/mod.ts";
import { simulate } from "../../src/testing.ts";

const POOL = { state: { ready: 1 }, waiting: 0, running: 0 };

test("the example's metrics sum keys by group, and keep counting after keys stop", async () => {
  const start = actor(async (ctx, key: string) => {
    await ctx.spawn(actor(() => ({})), undefined, { name: `helper-${key}` });
    return { add: () => ctx.sleep(1_000) };
  });
  const root = supervisor({}, [keyed({ name: "cart", start, idleTimeout: 10 })]);
  await using world = await simulate({ seed: 1, root });
  const scrape = async () => metrics(await world.inspect(), POOL, new Map(), new Histogram());
  for (let i = 0; i < 100; i++) world.registry.via(`cart/user-${i % 2}`).tell.add();
  await world.advance(100);
  const busy = await scrape();
  assert.doesNotMatch(busy, /user-/);
  assert.match(busy, /^troupe_keys\{actor="cart"\} 2$/m);
  assert.match(busy, /^troupe_mailbox_messages\{actor="cart"\} 98$/m);
  await world.advance(60_000);
  assert.match(await scrape(), /^troupe_handled_total\{actor="cart"\} 100$/m);
});

test("the example's metrics keep their series when a singleton gets a new term", async () => {
  const start = actor((ctx) => ({ epoch: () => ctx.term.epoch }));
  const cron = singleton({ name: "cron", start, voters: ["a", "b", "c"], folder: "state" });
  await using world = await simulate({ seed: 1, root: supervisor({}, [cron]), onCrash: false });
  async function scrape() {
    await world.advance(10_000);
    const text = metrics(await world.inspect(), POOL, new Map(), new Histogram());
    const series = text.match(/^\w+{actor=.*}/gm).sort();
    return { series, epoch: await world.registry.via("cron").ask.epoch() };
  }
  const before = await scrape();
  await world.faults.crash(world.faults.actors().find(({ name }) => /instance/.test(name)).thread);
  const after = await scrape();
  assert.ok(after.epoch > before.epoch);
  assert.deepEqual(after.series, [...new Set(before.series)]);
  assert.ok(after.series.includes('troupe_handled_total{actor="troupe.singleton/cron/instance"}'));
});

test("the example's histogram has cumulative buckets", () => {
  const histogram = new Histogram();
  for (const seconds of [0.25, 0.5, 60]) histogram.observe(seconds);
  const text = histogram.format("t", "");
  assert.match(text, /"0.1"\} 0\n.*"0.25"\} 1\n.*"0.5"\} 2\n/);
  assert.match(text, /"\+Inf"\} 3\nt_sum 60.75\nt_count 3\n$/);
});

test("the example times POST requests in seconds, and no health checks", async () => {
  const seconds: number[] = [];
  const service = { responses: new Map(), durations: { observe: (n: number) => seconds.push(n) } };
  const response = { once() {}, writeHead: () => ({ end() {} }) };
  const startedAt = performance.now();
  await handle(service, { method: "POST", url: "/" }, response);
  const elapsedMs = performance.now() - startedAt;
  await handle(service, { method: "GET", url: "/health" }, response);
  assert.equal(seconds.length, 1);
  assert.ok(seconds[0]! <= elapsedMs / 1_000);
});

test("the metrics report the status of durable keys without naming a key", async () => {
  const start = actor(async (ctx) => {
    const state = await ctx.state(0);
    ctx.onAlarm(() => refuse("no"));
    return { arm: () => void (state.alarm = 0) };
  });
  const root = supervisor({}, [keyed({ name: "job", start, storage: sqliteStorage(":memory:") })]);
  await using world = await simulate({ root, seed: 1 });
  await world.registry.via("job/ada").ask.arm();
  await world.advance(500);
  const text = metrics(await world.inspect(), POOL, new Map(), new Histogram());
  assert.match(text, /^troupe_failing_alarms{actor="job"} 1$/m);
  assert.match(text, /^troupe_commits_total{actor="job"} 1$/m);
  assert.doesNotMatch(text, /ada/);
});

test("the metrics report running, late and failing jobs", async () => {
  const start = actor((ctx) => {
    const hang = ctx.job("hang", { run: () => ctx.sleep(60_000) });
    const fail = ctx.job("fail", { run: () => Promise.reject(new Error("down")) });
    return { begin: () => [hang, hang, fail].forEach((job) => job.start()) };
  });
  const storage = sqliteStorage(":memory:");
  const root = supervisor({}, [keyed({ name: "order", start, storage })]);
  await using world = await simulate({ root, seed: 1 });
  await world.registry.via("order/ada").ask.begin();
  await world.advance(20_500);
  const text = metrics(await world.inspect(), POOL, new Map(), new Histogram());
  assert.match(text, /^troupe_running_jobs{actor="order"} 1$/m);
  assert.match(text, /^troupe_longest_job_seconds{actor="order"} 20\./m);
  assert.match(text, /^troupe_late_job_queues{actor="order"} 1$/m);
  assert.match(text, /^troupe_job_delay_seconds{actor="order"} 20\./m);
  assert.match(text, /^troupe_failing_jobs{actor="order"} 1$/m);
});

test("the metrics report the backlog, the oldest wait and the pause of a queue", async () => {
  const storage = sqliteStorage(":memory:");
  const queue = jobQueue({ name: "mail", storage });
  const start = actor((ctx) => {
    const mail = ctx.job("mail", { queue, concurrency: Infinity, run() {} });
    return { begin: () => [1, 2, 3].forEach(() => mail.start()) };
  });
  const root = supervisor({}, [queue, keyed({ name: "order", start, storage })]);
  await using world = await simulate({ root, seed: 1 });
  async function scrapeAfter(ms: number): Promise<number[]> {
    await world.advance(ms);
    const text = metrics(await world.inspect(), POOL, new Map(), new Histogram());
    return ["waiting_jobs", "oldest_wait_seconds", "paused"].map((name) =>
      Math.round(new RegExp(`^troupe_queue_${name}\\{queue="mail"\\} (.*)`, "m").exec(text)[1])
    );
  }
  await queueControl(world.registry, queue).pause();
  await world.registry.via("order/ada").ask.begin();
  assert.deepEqual(await scrapeAfter(20_000), [3, 20, 1]);
  await queueControl(world.registry, queue).resume();
  assert.deepEqual(await scrapeAfter(1_000), [0, 0, 0]);
});

test("the metrics count the attempts of all keys by job name", async () => {
  const start = actor((ctx) => {
    const mail = ctx.job("mail", {
      async run(_input, { attempt }) {
        await ctx.sleep(10_000);
        assert.equal(attempt, 2);
      },
      backoff: () => 60_000,
    });
    return { begin: () => [1, 2].forEach(() => mail.start()) };
  });
  const storage = sqliteStorage(":memory:");
  const root = supervisor({}, [keyed({ name: "order", start, storage, idleTimeout: 100 })]);
  await using world = await simulate({ root, seed: 1 });
  for (const key of ["ada", "bob"]) await world.registry.via(`order/${key}`).ask.begin();
  await world.advance(300_000);
  const text = metrics(await world.inspect(), POOL, new Map(), new Histogram());
  const samples = text.matchAll(/^troupe_job_(\w+){actor="order",job_name="mail",queue=""} (.*)/gm);
  assert.deepEqual(Array.from(samples, ([, name, value]) => [name, Math.round(value)]), [
    ["attempts_finished_total", 4],
    ["attempts_failed_total", 4],
    ["run_seconds_total", 80],
    ["wait_seconds_total", 160], // each key's second job waits for the 80 s of its first
  ]);
});

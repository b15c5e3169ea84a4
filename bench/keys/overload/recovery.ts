// Measures the useful work of a service during an overload, and how soon it recovers afterwards.

import { setTimeout } from "node:timers/promises";
import pg from "pg";
import {
  createPool,
  createSystem,
  fromModule,
  keyed,
  moduleUrl,
  postgresStorage,
  supervisor,
} from "../../../src/mod.ts";
import { startDatabase } from "../../../test/support/databases/databases.ts";
import { type StallingProxy, startProxy } from "../../../test/support/databases/proxy.ts";
import { OpenLoad } from "../../../test/support/open_load.ts";
import type { Row } from "../../harness/section.ts";
import counter from "./counter.ts";
import type worker from "./worker.ts";

/** A call that one caller makes. `n` counts the requests. */
type Call = (n: number) => Promise<unknown>;

const TIMEOUT_MS = 500;
const RETRIES = 2;
const WORK_MS = 20;
const PEAK_MS = 3_000;
/** The loads, as multiples of the peak rate. */
const [NORMAL_LOAD, OVERLOAD] = [0.7, 3];
const [BEFORE_MS, OVERLOAD_MS, AFTER_MS] = [3_000, 15_000, 20_000];
/** The delays of the database in each direction. */
const [NEAR_MS, FAR_MS, SLOW_MS] = [10, 85, 400];
const FAR_CALLS_PER_SECOND = 40;
const SLOW_PERIOD_MS = 4_000;
/** A service has recovered once this fraction of the requests succeeds in consecutive seconds. */
const SERVED_FRACTION = 0.9;
const STEADY_SECONDS = 3;

const WORKER = fromModule<typeof worker>(moduleUrl("./worker.ts", import.meta.url));
const REAL_TIME = { now: () => performance.now(), sleep: setTimeout };

export const RECOVERY_NOTES: readonly string[] = [
  `In the parts with a recovery, callers time out after ${TIMEOUT_MS} ms and retry ${RETRIES} times.`,
  `A recovery of ${AFTER_MS / 1_000} s means that the service had not recovered by the end.`,
];

export const RECOVERY_PARTS: Record<string, () => Promise<Row[]>> = {
  async actor() {
    await using system = await createSystem();
    const ref = await system.spawn(WORKER, undefined, { placement: "thread" });
    const { ask } = ref.with({ timeout: TIMEOUT_MS });
    return await measureBurst("actor", () => ask.work(WORK_MS), 1);
  },
  async pool() {
    await using system = await createSystem();
    const pool = await createPool(system, WORKER, undefined, { size: 2, minSize: 2 });
    const { ask } = pool.with({ timeout: TIMEOUT_MS });
    return await measureBurst("pool", () => ask.work(2 * WORK_MS), 2);
  },
  "postgres-burst": () => withKeys(1, NEAR_MS, (call) => measureBurst("postgres-burst", call, 1)),
  "postgres-slow": () => withKeys(100, FAR_MS, measureSlowPeriod),
};

/** Runs `measure` on counters whose database is `delayMs` away. */
async function withKeys(
  keys: number,
  delayMs: number,
  measure: (call: Call, proxy: StallingProxy) => Promise<Row[]>,
): Promise<Row[]> {
  await using database = await startDatabase("postgres");
  using proxy = await startProxy(database.port);
  const address = { host: "127.0.0.1", port: proxy.port, user: "postgres", database: "postgres" };
  const connections = new pg.Pool(address);
  try {
    const counters = keyed({
      name: "counter",
      start: counter,
      storage: postgresStorage(connections),
    });
    await using system = await createSystem({ root: supervisor({}, [counters]) });
    const counterOf = (n: number) => system.registry.via(counters, `${n % keys}`);
    await Promise.all(Array.from({ length: keys }, (_, n) => counterOf(n).ask.set()));
    proxy.delay(delayMs);
    return await measure((n) => counterOf(n).with({ timeout: TIMEOUT_MS }).ask.set(), proxy);
  } finally {
    await connections.end();
  }
}

/** @param concurrency the number of calls that the service runs at once */
async function measureBurst(part: string, call: Call, concurrency: number): Promise<Row[]> {
  const peak = await measurePeak(call, concurrency);
  const load = new OpenLoad(REAL_TIME, call, RETRIES);
  await sendNormalLoad(load, NORMAL_LOAD * peak);
  const overload = await load.send(OVERLOAD * peak, OVERLOAD_MS);
  const recovery = await measureRecovery(part, load, NORMAL_LOAD * peak);
  const value = load.servedPerSecond(overload);
  const reference = { name: "peak", value: peak };
  return [
    {
      name: `${part}: useful work`,
      unit: "/s",
      value,
      reference,
      ratios: [value / peak],
      aim: ">= 0.7",
    },
    recovery,
  ];
}

/** No call can finish in time during the slow period, so there is no useful work to report. */
async function measureSlowPeriod(call: Call, proxy: StallingProxy): Promise<Row[]> {
  const load = new OpenLoad(REAL_TIME, call, RETRIES);
  await sendNormalLoad(load, FAR_CALLS_PER_SECOND);
  proxy.delay(SLOW_MS);
  await load.send(FAR_CALLS_PER_SECOND, SLOW_PERIOD_MS);
  proxy.delay(FAR_MS);
  return [await measureRecovery("postgres-slow", load, FAR_CALLS_PER_SECOND)];
}

async function measurePeak(call: Call, concurrency: number): Promise<number> {
  const startedAt = performance.now();
  let calls = 0;
  await Promise.all(Array.from({ length: 2 * concurrency }, async () => {
    while (performance.now() < startedAt + PEAK_MS) await call(calls++);
  }));
  return calls * 1_000 / (performance.now() - startedAt);
}

/** Sends the normal load, and reports after how many whole seconds the service serves it again. */
async function measureRecovery(part: string, load: OpenLoad, perSecond: number): Promise<Row> {
  const { from } = await load.send(perSecond, AFTER_MS + STEADY_SECONDS * 1_000);
  await load.settle();
  const isSteadyAfter = (ms: number): boolean =>
    Array.from({ length: STEADY_SECONDS }, (_, n) => from + ms + n * 1_000)
      .every((at) => load.successRate({ from: at, to: at + 1_000 }) >= SERVED_FRACTION);
  let ms = 0;
  while (ms < AFTER_MS && !isSteadyAfter(ms)) ms += 1_000;
  return { name: `${part}: time to recover`, unit: "ms", value: ms };
}

/** @throws Error if the service does not serve its normal load, so that it cannot recover either */
async function sendNormalLoad(load: OpenLoad, perSecond: number): Promise<void> {
  const period = await load.send(perSecond, BEFORE_MS);
  await load.settle();
  if (load.successRate(period) >= SERVED_FRACTION) return;
  throw new Error("The service failed under its normal load. Use an idle machine.");
}

import process from "node:process";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Logger, makeWorkerUtils, run } from "graphile-worker";
import pg from "pg";
import type { ActorSystem } from "../../src/mod.ts";
import type { StorageKind } from "../support/fresh_storage.ts";
import { runSelectedParts } from "../harness/parts.ts";
import { compare, runRounds, timed } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";
import { accountOf, KEYS, measureWhenIdle, pickKey, Service } from "./sent_messages/service.ts";

const ROUNDS = 5;
const LOAD_MS = 3_000;
const BACKLOG_PER_KEY = 20;
const BURST_JOBS = KEYS * BACKLOG_PER_KEY;
const WIDE_CONCURRENCY = 1_000;
const SLOW_JOB_MS = 2_000;
const FEW_JOBS = 1_000;
const JOBS_PER_FILL = 1_000;
const YEAR_MS = 365 * 24 * 3_600_000;

/** `--messages` sets the number of waiting jobs. */
export const jobs: Section = {
  name: "jobs",
  title: "jobs of durable keys",
  async run(report) {
    const rows = await runSelectedParts(report, {
      rate: compareRate,
      burst: compareBurst,
      concurrency: compareConcurrency,
      latency: compareLatency,
      waiting: async () => [
        ...await compareWaiting("SQLite"),
        ...await compareWaiting("PostgreSQL"),
      ],
    });
    const notes = [
      "Both queues run empty jobs in this process. graphile-worker runs 24 at a time, " +
      "with the batching that its documentation recommends. For ordered jobs, each key is a " +
      "named queue. They are added key by key, as in troupe, or with the keys interleaved.",
    ];
    return { rows, notes };
  },
};

/** Starts graphile-worker in the service's database. Its jobs count as credits. */
async function startGraphileWorker(service: Service) {
  const connect = (): pg.Pool =>
    new pg.Pool({ host: "127.0.0.1", port: service.server!.port, user: "postgres" })
      .on("error", console.error);
  const [workers, callers] = [connect(), connect()];
  const logger = new Logger(() => () => {});
  const nextByKey = new Map<number, number>();
  let misordered = 0;
  function ordered(payload: unknown): void {
    const { key, index } = payload as { key: number; index: number };
    if (index !== (nextByKey.get(key) ?? 0)) misordered++;
    nextByKey.set(key, (index + 1) % BACKLOG_PER_KEY);
    service.count();
  }
  const runner = await run({
    pgPool: workers,
    concurrency: 24,
    noHandleSignals: true,
    taskList: { empty: () => service.count(), ordered },
    logger,
    preset: {
      worker: { localQueue: { size: 500 }, completeJobBatchDelay: 0, failJobBatchDelay: 0 },
    },
  });
  const utils = await makeWorkerUtils({ pgPool: callers, logger });
  const add = { name: "add", text: "SELECT (graphile_worker.add_job('empty')).id" };
  return {
    addJob: () => callers.query(add),
    addJobs: (count: number) =>
      utils.addJobs(new Array(count).fill({ identifier: "empty", payload: {} })),
    addOrderedJobs: (isInterleaved: boolean) =>
      utils.addJobs(Array.from({ length: BURST_JOBS }, (_, n) => {
        const key = isInterleaved ? n % KEYS : Math.floor(n / BACKLOG_PER_KEY);
        const index = isInterleaved ? Math.floor(n / KEYS) : n % BACKLOG_PER_KEY;
        // Jobs with the same time have no order.
        const runAt = new Date(n);
        return { identifier: "ordered", payload: { key, index }, queueName: `key${key}`, runAt };
      })),
    async [Symbol.asyncDispose]() {
      await utils.release();
      await runner.stop();
      await Promise.all([workers.end(), callers.end()]);
      if (misordered > 0) throw new Error(`graphile-worker ran ${misordered} jobs out of order`);
    },
  };
}

async function compareRate(): Promise<Row[]> {
  await using service = await Service.create("PostgreSQL");
  await using system = await service.start();
  await using queue = await startGraphileWorker(service);
  const results = await runRounds(ROUNDS, {
    troupe: () => service.measureCredits(LOAD_MS, () => accountOf(system, pickKey()).startJobs(1)),
    queue: () => service.measureCredits(LOAD_MS, queue.addJob),
  });
  const name = "jobs on 1,000 keys, 64 callers";
  return [{
    name,
    unit: "/s",
    aim: ">= 2",
    ...compare(results, "troupe", "queue", "graphile-worker"),
  }];
}

/** Calls `fill`, which starts `count` jobs, and resolves when they are done. */
async function drain(service: Service, count: number, fill: () => Promise<unknown>): Promise<void> {
  const total = service.credits + count;
  await fill();
  await service.waitForCredits(total);
}

function repeat(count: number, call: (index: number) => Promise<unknown>): Promise<unknown> {
  return Promise.all(Array.from({ length: count }, (_, index) => call(index)));
}

/** Starts a system in which the first `keys` keys are active, and have each run a job. */
async function startWarm(
  service: Service,
  keys: number,
  concurrency: number,
): Promise<ActorSystem> {
  const system = await service.start("account", concurrency);
  await drain(service, keys, () => repeat(keys, (key) => accountOf(system, key).startJobs(1)));
  await repeat(keys, (key) => accountOf(system, key).debit());
  return system;
}

async function compareBurst(): Promise<Row[]> {
  await using service = await Service.create("PostgreSQL");
  await using queue = await startGraphileWorker(service);
  const measure = async (fill: () => Promise<unknown>): Promise<number> =>
    1_000 * BURST_JOBS / await timed(() => drain(service, BURST_JOBS, fill));
  const measureKeys = async (concurrency: number): Promise<number> => {
    await using system = await startWarm(service, KEYS, concurrency);
    return await measure(() =>
      repeat(KEYS, (key) => accountOf(system, key).startJobs(BACKLOG_PER_KEY))
    );
  };
  const results = await runRounds(ROUNDS, {
    concurrent: () => measureKeys(BACKLOG_PER_KEY),
    queue: () => measure(() => queue.addJobs(BURST_JOBS)),
    ordered: () => measureKeys(1),
    byKey: () => measure(() => queue.addOrderedJobs(false)),
    interleaved: () => measure(() => queue.addOrderedJobs(true)),
  });
  const name = "burst of 20,000 jobs on 1,000 keys";
  return [
    {
      name: `${name}, concurrency 20`,
      unit: "/s",
      aim: ">= 1",
      ...compare(results, "concurrent", "queue", "graphile-worker"),
    },
    {
      name: `${name}, in order`,
      unit: "/s",
      ...compare(results, "ordered", "byKey", "graphile-worker"),
    },
    {
      name: "",
      unit: "/s",
      ...compare(results, "ordered", "interleaved", "the same, interleaved"),
    },
  ];
}

/** Compares the CPU time of this process and the database. Slow jobs end in many small commits. */
async function compareConcurrency(): Promise<Row[]> {
  await using service = await Service.create("PostgreSQL");
  const readCpuMs = (): number => {
    const { user, system } = process.cpuUsage();
    return (user + system + service.server!.cpuTime()) / 1_000;
  };
  /** `startJobs` is called 1,000 times, and starts `count` jobs in total. */
  const compareWith = async (
    count: number,
    startJobs: (system: ActorSystem, key: number) => Promise<void>,
  ) => {
    const measure = async (keys: number, concurrency: number): Promise<number> => {
      await using system = await startWarm(service, keys, concurrency);
      const before = readCpuMs();
      await drain(service, count, () => repeat(KEYS, (call) => startJobs(system, call % keys)));
      return (readCpuMs() - before) / count;
    };
    const results = await runRounds(ROUNDS, {
      one: () => measure(1, WIDE_CONCURRENCY),
      many: () => measure(KEYS, BACKLOG_PER_KEY),
    });
    return compare(results, "one", "many", "1,000 keys");
  };
  const empty = await compareWith(
    BURST_JOBS,
    (system, key) => accountOf(system, key).startJobs(BACKLOG_PER_KEY),
  );
  const slow = await compareWith(
    KEYS,
    (system, key) => accountOf(system, key).startSlowJobs(1, SLOW_JOB_MS),
  );
  const name = "one key with concurrency 1,000: CPU time";
  return [
    { name: `${name} of an empty job`, unit: "ms", aim: "<= 2", ...empty },
    { name: `${name} of a job of up to 2 s`, unit: "ms", ...slow },
  ];
}

/** Measures from the call that starts a job until the start of `run`. */
async function compareLatency(): Promise<Row[]> {
  await using service = await Service.create("PostgreSQL");
  const system = await service.startReplicas();
  const results = await runRounds(ROUNDS, {
    ask: () => measureWhenIdle((key) => timed(() => accountOf(system, key).debit())),
    job: () =>
      measureWhenIdle(async (key) => {
        const [began, before] = [performance.now(), service.credits];
        await accountOf(system, key).startJobs(1);
        await service.waitForCredits(before + 1);
        return service.ranAt - began;
      }),
  });
  const name = "start of a job, 3 idle replicas";
  return [{ name, unit: "ms", aim: "<= 3", ...compare(results, "job", "ask", "writing ask") }];
}

async function compareWaiting(kind: StorageKind): Promise<Row[]> {
  setFlagsFromString("--expose-gc");
  const collectGarbage: () => void = runInNewContext("gc");
  const count = Number(process.env["BENCH_MESSAGES"] ?? 1_000_000);
  await using few = await Service.create(kind);
  await using many = await Service.create(kind);
  await fill(few, FEW_JOBS);
  await fill(many, count);
  /** `startJob` replaces one of the key's waiting jobs. */
  const compareWith = async (measure: (startJob: () => Promise<void>) => Promise<number>) => {
    const measureIn = (service: Service) => async () => {
      await using system = await service.start();
      await accountOf(system, 1).debit();
      return await measure(() => accountOf(system, 0).startJobs(1, YEAR_MS, pickKey()));
    };
    const results = await runRounds(2 * ROUNDS, { few: measureIn(few), many: measureIn(many) });
    return { aim: "<= 2", ...compare(results, "many", "few", "1,000 jobs") };
  };
  const name = `${kind}, ${count.toLocaleString("en-US")} waiting`;
  const heap = await compareWith(async (startJob) => {
    await startJob();
    collectGarbage();
    return process.memoryUsage().heapUsed;
  });
  const start = await compareWith(async (startJob) => {
    await startJob();
    return await measureWhenIdle(() => timed(startJob));
  });
  return [
    { name: `${name}: key's start`, unit: "ms", ...await compareWith(timed) },
    { name: `${name}: heap`, unit: "B", ...heap },
    { name: `${name}: start()`, unit: "ms", ...start },
  ];
}

/** Only the first thousand jobs have IDs, because each ID costs a read. */
async function fill(service: Service, count: number): Promise<void> {
  await using system = await service.start();
  for (let from = 0; from < count; from += JOBS_PER_FILL) {
    await accountOf(system, 0).startJobs(JOBS_PER_FILL, YEAR_MS, from === 0 ? 0 : undefined);
  }
}

import process from "node:process";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Logger, makeWorkerUtils, run } from "graphile-worker";
import pg from "pg";
import { runSelectedParts } from "./parts.ts";
import { compare, runRounds, timed } from "./rounds.ts";
import type { Row, Section } from "./section.ts";
import {
  accountOf,
  KEYS,
  measureWhenIdle,
  pickKey,
  Service,
  type StorageKind,
} from "./sent_messages/service.ts";

const ROUNDS = 5;
const LOAD_MS = 3_000;
const BACKLOG_PER_KEY = 20;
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
      latency: compareLatency,
      waiting:
        async () => [...await compareWaiting("SQLite"), ...await compareWaiting("PostgreSQL")],
    });
    const notes = [
      "Both queues run empty jobs in this process. graphile-worker runs 24 at a time, in no order, " +
      "with the batching that its documentation recommends.",
    ];
    return { rows, notes };
  },
};

async function compareRate(): Promise<Row[]> {
  await using service = await Service.create("PostgreSQL");
  await using system = await service.start();
  const connect = (): pg.Pool =>
    new pg.Pool({ host: "127.0.0.1", port: service.server!.port, user: "postgres" })
      .on("error", console.error);
  const [workers, callers] = [connect(), connect()];
  const logger = new Logger(() => () => {});
  const runner = await run({
    pgPool: workers,
    concurrency: 24,
    noHandleSignals: true,
    taskList: { empty: () => service.count() },
    logger,
    preset: {
      worker: { localQueue: { size: 500 }, completeJobBatchDelay: 0, failJobBatchDelay: 0 },
    },
  });
  const utils = await makeWorkerUtils({ pgPool: callers, logger });
  try {
    const add = { name: "add", text: "SELECT (graphile_worker.add_job('empty')).id" };
    const single = await runRounds(ROUNDS, {
      troupe: () =>
        service.measureCredits(LOAD_MS, () => accountOf(system, pickKey()).startJobs(1)),
      queue: () => service.measureCredits(LOAD_MS, () => callers.query(add)),
    });
    const measureBurst = async (fill: () => Promise<unknown>): Promise<number> => {
      const [count, before] = [KEYS * BACKLOG_PER_KEY, service.credits];
      const ms = await timed(() => fill().then(() => service.waitForCredits(before + count)));
      return 1_000 * count / ms;
    };
    const burst = await runRounds(ROUNDS, {
      troupe: () =>
        measureBurst(() =>
          Promise.all(
            Array.from({ length: KEYS }, (_, key) =>
              accountOf(system, key).startJobs(BACKLOG_PER_KEY)),
          )
        ),
      queue: () =>
        measureBurst(() =>
          utils.addJobs(
            new Array(KEYS * BACKLOG_PER_KEY).fill({ identifier: "empty", payload: {} }),
          )
        ),
    });
    const name = "jobs on 1,000 keys";
    return [
      {
        name: `${name}, 64 callers`,
        unit: "/s",
        aim: ">= 2",
        ...compare(single, "troupe", "queue", "graphile-worker"),
      },
      {
        name: `${name}, one burst`,
        unit: "/s",
        ...compare(burst, "troupe", "queue", "graphile-worker"),
      },
    ];
  } finally {
    await utils.release();
    await runner.stop();
    await Promise.all([workers.end(), callers.end()]);
  }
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

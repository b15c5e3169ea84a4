import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { PgBoss } from "pg-boss";
import {
  actor,
  type ActorRef,
  type ActorSystem,
  createSystem,
  jobQueue,
  keyed,
  type QueueControl,
  queueControl,
  supervisor,
} from "../../src/mod.ts";
import {
  createFreshStorage,
  type FreshStorage,
  type StorageKind,
} from "../support/fresh_storage.ts";
import { runSelectedParts } from "../harness/parts.ts";
import { compare, runRounds, timed } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";
import { measureWhenIdle } from "./sent_messages/service.ts";

const ROUNDS = 3;
const KEYS = 1_000;
const CALLERS = 64;
const SLOTS = 100;
const BURST_JOBS = 10_000;
const CALLED_JOBS = 3_000;
const FEW_JOBS = 1_000;
const JOBS_PER_FILL = 1_000;
const JOBS_PER_KEY = 10;
const STALL_MS = 60_000;

/** `--messages` sets the number of waiting jobs. */
export const queues: Section = {
  name: "queues",
  title: "job queues",
  async run(report) {
    const rows = await runSelectedParts(report, {
      rate: compareRates,
      "one-key": () => compareWaiting("SQLite", false),
      "many-keys": () => compareWaiting("SQLite", true),
      "one-key-postgres": () => compareWaiting("PostgreSQL", false),
      "many-keys-postgres": () => compareWaiting("PostgreSQL", true),
    });
    const notes = [
      "For the rates, both queues run at most 100 independent jobs at a time across all processes. " +
      "pg-boss passes up to 100 jobs to one call of its handler.",
    ];
    return { rows, notes };
  },
};

interface Mailer {
  start(count: number): void;
}

/** A service with one queue, in a fresh database. */
class Service implements AsyncDisposable {
  done = 0;
  /** Called by each queued job. */
  run: () => unknown = () => {};
  readonly #storage: FreshStorage;

  constructor(storage: FreshStorage) {
    this.#storage = storage;
  }

  static async create(kind: StorageKind): Promise<Service> {
    return new Service(await createFreshStorage(kind));
  }

  start(concurrency?: number, idleTimeout: number = Infinity): Promise<ActorSystem> {
    const storage = this.#storage.open();
    const queue = jobQueue({ name: "mail", storage, concurrency });
    const done = (): void => void this.done++;
    const start = actor((ctx): Mailer => {
      const job = ctx.job("queued", { queue, concurrency: Infinity, run: () => this.run(), done });
      return {
        start(count) {
          for (let n = 0; n < count; n++) job.start();
        },
      };
    });
    const mailers = keyed({ name: "mailer", start, storage, idleTimeout });
    return createSystem({ root: supervisor({}, [queue, mailers]) });
  }

  /** Starts pg-boss in the same database. Its jobs share one group, whose limit is global. */
  async startPgBoss(): Promise<{ add(count: number): Promise<void> } & AsyncDisposable> {
    const boss = new PgBoss({
      host: "127.0.0.1",
      port: this.#storage.server!.port,
      user: "postgres",
    });
    boss.on("error", console.error);
    await boss.start();
    await boss.createQueue("mail");
    const options = { batchSize: SLOTS, groupConcurrency: SLOTS, burstWhenBatchFull: true };
    const worker = await boss.work(
      "mail",
      options,
      (jobs) => Promise.resolve(void (this.done += jobs.length)),
    );
    return {
      async add(count) {
        await boss.insert("mail", new Array(count).fill({ data: {}, group: { id: "all" } }));
        // Otherwise, the measurement would include the wait for the next poll.
        boss.notifyWorker(worker);
      },
      [Symbol.asyncDispose]: () => boss.stop(),
    };
  }

  /** Returns the jobs per second, from the first call until the last `done`. */
  async measureRate(calls: number, jobs: number, call: (n: number) => unknown): Promise<number> {
    const target = this.done + jobs;
    const ms = await timed(async () => {
      await callAll(calls, call);
      await waitUntil(() => this.done >= target);
    });
    return 1_000 * jobs / ms;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#storage[Symbol.asyncDispose]();
  }
}

async function compareRates(): Promise<Row[]> {
  await using service = await Service.create("PostgreSQL");
  await using system = await service.start(SLOTS);
  await using boss = await service.startPgBoss();
  const cases = [
    ["one key, one burst", 1, BURST_JOBS, JOBS_PER_FILL],
    ["1,000 keys, one burst", KEYS, BURST_JOBS, BURST_JOBS / KEYS],
    ["1,000 keys, 64 callers", KEYS, CALLED_JOBS, 1],
  ] as const;
  const rows: Row[] = [];
  for (const [name, keys, jobs, perCall] of cases) {
    const measure = (call: (n: number) => unknown) => () =>
      service.measureRate(jobs / perCall, jobs, call);
    const results = await runRounds(ROUNDS, {
      troupe: measure((n) => mailerOf(system, n % keys).start(perCall)),
      boss: measure(() => boss.add(perCall)),
    });
    rows.push({ name, unit: "/s", aim: ">= 1", ...compare(results, "troupe", "boss", "pg-boss") });
  }
  return rows;
}

async function compareWaiting(kind: StorageKind, isSpread: boolean): Promise<Row[]> {
  setFlagsFromString("--expose-gc");
  const collectGarbage: () => void = runInNewContext("gc");
  const count = Number(process.env["BENCH_MESSAGES"] ?? 1_000_000);
  await using few = await Service.create(kind);
  await using many = await Service.create(kind);
  const perCall = isSpread ? JOBS_PER_KEY : JOBS_PER_FILL;
  await fill(few, FEW_JOBS, perCall, isSpread);
  await fill(many, count, perCall, isSpread);
  const samples = new Map([few, many].map((service) => [service, [] as Sample[]]));
  const measureIn = (service: Service) => async () => {
    const sample = await takeSample(service, collectGarbage);
    samples.get(service)!.push(sample);
    return 0;
  };
  const { few: rounds } = await runRounds(ROUNDS, { few: measureIn(few), many: measureIn(many) });
  const compareField = (field: keyof Sample) => {
    const read = (service: Service): number[] =>
      samples.get(service)!.slice(-rounds.length).map((sample) => sample[field]);
    const results = { few: read(few), many: read(many) };
    return { aim: "<= 2", ...compare(results, "many", "few", "1,000 jobs") };
  };
  const keys = isSpread ? `${(count / perCall).toLocaleString("en-US")} keys` : "one key";
  const name = `${kind}, ${count.toLocaleString("en-US")} waiting in ${keys}`;
  return [
    { name: `${name}: heap`, unit: "B", ...compareField("heap") },
    { name: `${name}: start()`, unit: "ms", ...compareField("start") },
    { name: `${name}: next job`, unit: "ms", ...compareField("next") },
  ];
}

interface Sample {
  readonly heap: number;
  /** The duration of a call that starts a job. */
  readonly start: number;
  /** The time from the end of one job's `run` until the next job's `run` in the only place. */
  readonly next: number;
}

/** Starts as many jobs as it runs, so that the backlog keeps its length. */
async function takeSample(service: Service, collectGarbage: () => void): Promise<Sample> {
  await using system = await service.start(1, 1_000);
  const control = queueControl(system.registry, "mail");
  let endRun = (): void => {};
  let onRun = (): void => {};
  const waitForRun = (): Promise<void> => new Promise((resolve) => onRun = resolve);
  service.run = () =>
    new Promise<void>((resolve) => {
      endRun = resolve;
      onRun();
    });
  await Promise.all([waitForRun(), control.resume()]);
  const start = await measureWhenIdle(() => timed(() => mailerOf(system, 0).start(1)));
  const next = await measureWhenIdle(() =>
    timed(() => {
      endRun();
      return waitForRun();
    })
  );
  await control.pause();
  endRun();
  collectGarbage();
  return { heap: process.memoryUsage().heapUsed, start, next };
}

async function fill(
  service: Service,
  count: number,
  perCall: number,
  isSpread: boolean,
): Promise<void> {
  await using system = await service.start(1, 1);
  const control = queueControl(system.registry, "mail");
  await control.pause();
  await callAll(
    count / perCall,
    (n) => mailerOf(system, isSpread ? n : 0).start(perCall),
  );
  await waitForBacklog(control, count);
}

async function waitForBacklog(control: QueueControl, count: number): Promise<void> {
  for (let seen = 0; seen < count;) {
    const before = seen;
    await waitUntil(async () => (seen = (await control.status()).waiting) > before, 100);
  }
}

async function callAll(calls: number, call: (n: number) => unknown): Promise<void> {
  let next = 0;
  await Promise.all(Array.from({ length: CALLERS }, async () => {
    while (next < calls) await call(next++);
  }));
}

async function waitUntil(isDone: () => boolean | Promise<boolean>, ms: number = 1): Promise<void> {
  for (const began = performance.now(); !await isDone(); await sleep(ms)) {
    if (performance.now() - began > STALL_MS) throw new Error("The queue has stalled");
  }
}

function mailerOf(system: ActorSystem, key: number): ActorRef<Mailer>["ask"] {
  return system.registry.via<Mailer>(`mailer/${key}`).with({ timeout: STALL_MS }).ask;
}

import { runSelectedParts } from "../harness/parts.ts";
import { Bank } from "../../test/support/replicas/bank.ts";
import { PHASES } from "../../test/support/replicas/phases.ts";
import { runQueues } from "./replicas/queues.ts";
import type { Load } from "../../test/support/replicas/replica.ts";
import {
  ReplicaProcess,
  waitForMessages,
  waitForOwners,
} from "../../test/support/replicas/replica_process.ts";
import { Trial } from "../../test/support/replicas/trial.ts";
import { compare, runRounds } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";
import { type Database, startDatabase } from "../../test/support/databases/databases.ts";
import { killOnPostgres, killOnSqlite } from "./sql_transactions/kills.ts";

const ROUNDS = 3;
const KEYS = 3_000;
const TROUPE = { ttl: 10_000, timeout: 5_000, placement: "local" } as const;
const MANY_KEYS: Load = { method: "add", keys: KEYS, callers: 64, ms: 1_500 };
const LOADS: Readonly<Record<string, Load>> = {
  "3,000 keys": MANY_KEYS,
  "lone caller": { ...MANY_KEYS, callers: 1, ms: 600 },
  "one key": { ...MANY_KEYS, keys: 1, ms: 600 },
};
const ASSIGNMENT: Load = { ...MANY_KEYS, method: "assign", keys: 1_000, ms: 3_000 };
const TRANSFERS: Load = { ...ASSIGNMENT, method: "assignBoth" };
const TRANSACTIONS: Readonly<Record<string, Load & { readonly aim: string }>> = {
  "one key": { ...ASSIGNMENT, keys: 1, aim: ">= 8" },
  "1,000 keys": { ...ASSIGNMENT, aim: ">= 2" },
  "idempotent calls": { ...ASSIGNMENT, isIdempotent: true, aim: ">= 1" },
  "transfers": { ...TRANSFERS, aim: ">= 1" },
};
/** The time for each replica to compile its code and load the keys. */
const WARM_UP_MS = { troupe: 8_000, plain: 4_000 };

type Contestant = keyof typeof WARM_UP_MS;
type Fleets = Readonly<Record<Contestant, readonly ReplicaProcess[]>>;

/** Compares `postgresStorage()` with one `UPDATE` for each call, on a server that flushes commits. */
export const replicas: Section = {
  name: "replicas",
  title: "writes to keys across replicas, on PostgreSQL",
  async run(report) {
    const rows = await runSelectedParts(report, {
      one: () => withFleets(1, (...setup) => compareFleets(...setup, "1 replica", ">= 2")),
      three: () => withFleets(3, (...setup) => compareFleets(...setup, "3 replicas", ">= 1.2")),
      transactions: () => withFleets(1, compareTransactions),
    });
    return {
      rows,
      notes: [
        'Each replica has 64 callers or a lone caller, and placement "local".',
        "Transactions are compared with prepared statements. A transfer includes its credit.",
      ],
    };
  },
};

/** Fails if a guarantee does not hold. */
export const replicaFaults: Section = {
  name: "replica-faults",
  title:
    "calls and jobs on three replicas during deployments and faults, and SQL transactions under SIGKILL",
  async run(report) {
    const rows = await runSelectedParts(report, {
      phases: () => runPhases(report),
      jobs: () => runJobs(report),
      queues: () => runQueues(report),
      "sql-transactions": async () => [...await killOnSqlite(), ...await killOnPostgres()],
    });
    return { rows };
  },
};

/** Runs all phases of the trial, and returns the longest call of each. */
async function runPhases(report: (text: string) => void): Promise<Row[]> {
  await using database = await startDatabase("postgres", { fsync: true });
  await using trial = new Trial(database, { ...TROUPE, keys: KEYS, callsPerSecond: 250 });
  await trial.warmUp(WARM_UP_MS.troupe);
  const rows: Row[] = [];
  for (const [name, phase] of Object.entries(PHASES)) {
    report(name);
    const { calls, failed, longestMs, problems } = await trial.run(phase);
    if (problems.length > 0) throw new Error(`${name}:\n${problems.slice(0, 10).join("\n")}`);
    rows.push({
      name: `${name}: ${failed} of ${calls} calls failed`,
      value: longestMs,
      unit: "ms",
    });
  }
  return rows;
}

/** The load waits for its replies, so that this part also completes on a busy machine. */
async function runJobs(report: (text: string) => void): Promise<Row[]> {
  await using database = await startDatabase("postgres", { fsync: true });
  const load = { keys: 300, callsPerSecond: 250, maxOpenCalls: 32, timeout: 60_000 };
  using bank = new Bank();
  await using trial = new Trial(database, { ...TROUPE, ...load }, bank);
  const rows: Row[] = [];
  for (const name of ["rolling update", "lost database replies", "killed replica"]) {
    report(name);
    const before = bank.jobs;
    const { problems } = await trial.run(PHASES[name]!);
    if (problems.length > 0) throw new Error(`${name}:\n${problems.slice(0, 10).join("\n")}`);
    rows.push({ name: `${name}: jobs that ended once`, value: bank.jobs - before, unit: "" });
  }
  return [...rows, { name: "repeated requests of jobs", value: bank.repeated, unit: "" }];
}

async function withFleets(
  size: number,
  measure: (database: Database, fleets: Fleets) => Promise<Row[]>,
): Promise<Row[]> {
  await using database = await startDatabase("postgres", { fsync: true });
  await database.run(`CREATE TABLE plain (key text PRIMARY KEY, count int NOT NULL);
    CREATE TABLE requests (id text PRIMARY KEY);
    INSERT INTO plain SELECT 'k' || n, 0 FROM generate_series(0, ${KEYS}) n; ANALYZE plain`);
  const { port } = database;
  const fleets: Fleets = {
    troupe: Array.from({ length: size }, () => new ReplicaProcess({ port, troupe: TROUPE })),
    plain: Array.from({ length: size }, () => new ReplicaProcess({ port })),
  };
  const all = Object.values(fleets).flat();
  try {
    await Promise.all(all.map((replica) => replica.ready()));
    await waitForOwners(database, size);
    for (const kind of ["plain", "troupe"] as const) {
      await countCalls(database, fleets[kind], { ...MANY_KEYS, ms: size * WARM_UP_MS[kind] });
    }
    return await measure(database, fleets);
  } finally {
    await Promise.all(all.map((replica) => replica[Symbol.asyncDispose]()));
  }
}

async function compareFleets(
  database: Database,
  fleets: Fleets,
  label: string,
  aim: string,
): Promise<Row[]> {
  const rows: Row[] = [];
  for (const [name, load] of Object.entries(LOADS)) {
    const [rate, cpu] = await compareLoad(database, fleets, `${label}, ${name}`, load);
    rows.push(
      ...load === MANY_KEYS ? [{ ...rate, aim }, { ...cpu, aim: "<= 0.33" }] : [rate, cpu],
    );
  }
  return rows;
}

async function compareTransactions(database: Database, fleets: Fleets): Promise<Row[]> {
  const rows: Row[] = [];
  for (const [name, { aim, ...load }] of Object.entries(TRANSACTIONS)) {
    const [rate, cpu] = await compareLoad(database, fleets, `transactions, ${name}`, load);
    rows.push({ ...rate, aim }, cpu);
  }
  return rows;
}

async function compareLoad(
  database: Database,
  fleets: Fleets,
  name: string,
  load: Load,
): Promise<[Row, Row]> {
  const cpu: Record<Contestant, number[]> = { troupe: [], plain: [] };
  const measure = (kind: Contestant) => async (): Promise<number> => {
    await countCalls(database, fleets[kind], { ...load, ms: load.ms / 4 });
    const [cpuBefore, startedAt] = [database.cpuTime(), performance.now()];
    const calls = await countCalls(database, fleets[kind], load);
    const ms = performance.now() - startedAt;
    cpu[kind].push((database.cpuTime() - cpuBefore) / calls);
    return calls * 1_000 / ms;
  };
  const rates = await runRounds(ROUNDS, { troupe: measure("troupe"), plain: measure("plain") }, 0);
  return [
    { name: `${name}: writes`, unit: "/s", ...compare(rates, "troupe", "plain", "UPDATE") },
    { name: `${name}: database CPU`, unit: "µs", ...compare(cpu, "troupe", "plain", "UPDATE") },
  ];
}

async function countCalls(
  database: Database,
  fleet: readonly ReplicaProcess[],
  load: Load,
): Promise<number> {
  let calls = 0;
  for (const reply of await Promise.all(fleet.map((replica) => replica.send(load)))) {
    if ("error" in reply) throw new Error(reply.error);
    calls += reply.value;
  }
  if (load.method === "assignBoth") await waitForMessages(database);
  return calls;
}

// Interrupts 1,000 slow jobs in real processes. The trials mostly wait, so they run side by side.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { BUSY_TIMEOUT_MS } from "../../src/keys/storage/sqlite/database.ts";
import { loadDriver } from "../../src/keys/storage/sqlite/driver.ts";
import { moduleUrl } from "../../src/mod.ts";
import { RUNTIME } from "../../src/actors/runtime/mod.ts";
import type { StorageKind } from "../support/fresh_storage.ts";
import type { ServiceOptions } from "./job_crashes/service.ts";
import { runSelectedParts } from "../harness/parts.ts";
import type { Row, Section } from "../harness/section.ts";
import { type Database, startDatabase } from "../../test/support/databases/databases.ts";
import { tempFolder } from "../support/temp_folder.ts";

const KEYS = Array.from({ length: 1_000 }, (_, n) => `k${n}`);
const JOB_MS = 20_000;
/** Longer than the default lease, so that the process loses its keys. */
const OUTAGE_MS = 12_000;
/** So long that the saves of the jobs' outcomes stop waiting for SQLite's lock, and fail. */
const LOCK_MS = JOB_MS + BUSY_TIMEOUT_MS + 5_000;
const WAIT_LIMIT_MS = 30 * 60_000;

export const jobCrashes: Section = {
  name: "job-crashes",
  title: "1,000 jobs of 20 s after crashes",
  async run(report) {
    const rows = await runSelectedParts(report, {
      healthy: () =>
        Promise.all([
          measureRecovery("SQLite", "kills"),
          measureRecovery("SQLite", "outages"),
          measureRecovery("PostgreSQL", "kills"),
          measureRecovery("PostgreSQL", "outages"),
        ]),
      fatal: async () => (await Promise.all([findFatal("SQLite"), findFatal("PostgreSQL")])).flat(),
    });
    const notes = [
      "Times count from the last kill, or from the end of the last outage, until all jobs are " +
      "done. The aims are 120 s and 10 restarts. A trial throws if a healthy job fails.",
    ];
    return { rows, notes };
  },
};

async function measureRecovery(kind: StorageKind, fault: "kills" | "outages"): Promise<Row> {
  await using trial = await Trial.start(kind, KEYS);
  for (let count = 0; count < 2; count++) {
    await trial.waitUntil(() => trial.keys.run.size === KEYS.length);
    trial.keys.run.clear();
    if (fault === "kills") await trial.kill();
    else await trial.interruptDatabase();
  }
  // `done` also runs if its save then fails.
  trial.keys.done.clear();
  const began = performance.now();
  await trial.waitUntil(() => trial.keys.done.size === KEYS.length);
  return { name: `${kind}, two ${fault}`, value: performance.now() - began, unit: "ms" };
}

async function findFatal(kind: StorageKind): Promise<Row[]> {
  await using trial = await Trial.start(kind, [...KEYS, "fatal"]);
  const began = performance.now();
  await trial.waitUntil(() => trial.keys.done.size === KEYS.length && trial.keys.failed.size > 0);
  return [
    { name: `${kind}, one fatal job: restarts`, value: trial.restarts, unit: "" },
    { name: `${kind}, one fatal job: total time`, value: performance.now() - began, unit: "ms" },
  ];
}

/** A service that is restarted whenever its process exits. */
class Trial implements AsyncDisposable {
  /** The keys whose jobs have reached each step. */
  readonly keys = { run: new Set<string>(), done: new Set<string>(), failed: new Set<string>() };
  restarts = 0;
  #storage!: AsyncDisposable;
  /** PostgreSQL's server, or the path of the SQLite file. */
  #database!: Database | string;
  #child!: ChildProcess;
  #isEnding = false;

  static async start(kind: StorageKind, keys: readonly string[]): Promise<Trial> {
    const trial = new Trial();
    const storage = kind === "SQLite" ? await tempFolder() : await startDatabase("postgres");
    trial.#storage = storage;
    const database = "port" in storage ? storage : join(storage.path, "state.db");
    trial.#database = database;
    const address = typeof database === "string" ? database : database.port;
    trial.#spawn({ database: address, keys, jobMs: JOB_MS });
    return trial;
  }

  #spawn(options: ServiceOptions): void {
    const child = spawn(process.execPath, [
      ...(RUNTIME === "deno" ? ["run", "-A", "--no-check"] : []),
      fileURLToPath(moduleUrl("./job_crashes/service.ts", import.meta.url)),
      JSON.stringify(options),
    ], { stdio: ["pipe", "pipe", "ignore"] });
    this.#child = child;
    createInterface({ input: child.stdout }).on("line", (line) => {
      const [step, key] = line.split(" ") as [keyof Trial["keys"], string];
      this.keys[step].add(key);
    });
    child.once("close", () => {
      if (this.#isEnding) return;
      this.restarts++;
      this.#spawn({ ...options, keys: [] });
    });
  }

  async kill(): Promise<void> {
    const closed = once(this.#child, "close");
    this.#child.kill("SIGKILL");
    await closed;
  }

  async interruptDatabase(): Promise<void> {
    const database = this.#database;
    if (typeof database !== "string") return await database.restart(() => sleep(OUTAGE_MS));
    const connection = new (loadDriver())(database);
    connection.exec("PRAGMA busy_timeout = 10000; BEGIN IMMEDIATE");
    await sleep(LOCK_MS);
    connection.exec("ROLLBACK");
    connection.close();
  }

  async waitUntil(isDone: () => boolean): Promise<void> {
    for (const end = performance.now() + WAIT_LIMIT_MS;; await sleep(100)) {
      const healthy = [...this.keys.failed].filter((key) => key !== "fatal");
      if (healthy.length > 0) throw new Error(`Healthy jobs have failed: ${healthy}`);
      if (isDone()) return;
      if (performance.now() > end) throw new Error(`Only ${this.keys.done.size} jobs are done`);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isEnding = true;
    await this.kill();
    await this.#storage[Symbol.asyncDispose]();
  }
}

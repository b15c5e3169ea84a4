// A process that runs one slow job on each key, and prints each step of the jobs as a line.

import { writeSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import {
  actor,
  type ActorContext,
  createSystem,
  keyed,
  postgresStorage,
  sqliteStorage,
  supervisor,
} from "../../../src/mod.ts";

export interface ServiceOptions {
  /** The path of a SQLite file, or the port of PostgreSQL. */
  readonly database: string | number;
  /** The keys that get a job. The job of the key `fatal` kills its process. */
  readonly keys: readonly string[];
  readonly jobMs: number;
}

const FATAL_MS = 1_000;

const { database, keys, jobMs }: ServiceOptions = JSON.parse(process.argv[2]!);

const start = actor((ctx: ActorContext, key: string) => {
  const print = (step: string): void => void writeSync(1, `${step} ${key}\n`);
  const job = ctx.job("slow", {
    async run(_input, { signal }) {
      print("run");
      await sleep(key === "fatal" ? FATAL_MS : jobMs, undefined, { signal });
      if (key === "fatal") process.kill(process.pid, "SIGKILL");
    },
    done: () => print("done"),
    failed: () => print("failed"),
  });
  return { start: () => job.start() };
});

const storage = typeof database === "string" ? sqliteStorage(database) : postgresStorage(
  new pg.Pool({ host: "127.0.0.1", port: database, user: "postgres" }).on("error", () => {}),
);
const documents = keyed({ name: "document", start, storage });
const system = await createSystem({ root: supervisor({}, [documents]) });
process.stdin.on("end", () => process.exit()).resume();
const startJob = (key: string): Promise<void> =>
  system.registry.via(documents, key).with({ timeout: 60_000 }).ask.start();
// Otherwise, the process could end before it has saved the other jobs.
await Promise.all(keys.filter((key) => key !== "fatal").map(startJob));
if (keys.includes("fatal")) await startJob("fatal");

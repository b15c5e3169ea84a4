import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, readFile, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { type Database, startDatabase } from "../support/databases/databases.ts";
import { type StallingProxy, startProxy } from "../support/databases/proxy.ts";
import { needs } from "../distributed/singleton/databases/requirement.ts";
import { eventually } from "../support/eventually.ts";
import { tempDir } from "../support/temp_dir.ts";
import { ON_DENO, ROOT } from "./troupe.ts";
import { tasksOf } from "./tutorial.ts";

/** Saves the guide's first program in a project in `folder`, and returns the program's path. */
async function saveScheduler(folder: string): Promise<string> {
  await mkdir(join(folder, "node_modules"));
  for (const [name, path] of Object.entries({ troupe: ".", pg: "node_modules/pg" })) {
    const target = fileURLToPath(new URL(path, ROOT));
    await symlink(target, join(folder, "node_modules", name), "junction");
  }
  const [task] = tasksOf(await readFile(new URL("docs/how-to/singleton.md", ROOT), "utf8"));
  assert.ok(task !== undefined && "file" in task);
  await writeFile(join(folder, "scheduler.mjs"), task.text);
  return join(folder, "scheduler.mjs");
}

const TTL_MS = 10_000;
const FAULT_MS = 1.1 * TTL_MS;

const FAULTS: Record<string, (database: Database, link: StallingProxy) => Promise<unknown>> = {
  "a hang": (_, link) => (link.hang(), setTimeout(FAULT_MS).then(link.resume)),
  "a partition": (_, link) => (link.stall(), setTimeout(FAULT_MS).then(link.resume)),
  "a locked row": (database) => database.lock(FAULT_MS),
  async "a crash that loses the table"(database) {
    await database.wipe();
    await database.restart();
  },
  async "read-only connections"(database) {
    await database.run("ALTER ROLE postgres SET default_transaction_read_only = on");
    await database.restart();
    await setTimeout(FAULT_MS);
    await database.run("SET TRANSACTION READ WRITE; ALTER ROLE postgres RESET ALL");
  },
};

test("the singleton guide's scheduler leads with PostgreSQL, and exits on SIGTERM", {
  skip: ON_DENO || needs("postgres").skip,
  concurrency: true,
}, async (t) => {
  await using dir = await tempDir();
  const program = await saveScheduler(dir.path);
  // Creating or deleting a database can stall the disk, so neither overlaps a timed recovery.
  const cases = [];
  for (const [name, inject] of Object.entries(FAULTS)) {
    const database = await startDatabase("postgres");
    t.after(() => database[Symbol.asyncDispose]());
    cases.push({ name, inject, database });
  }
  await Promise.all(
    cases.map(({ name, inject, database }) =>
      t.test(`after recovering from ${name} within two ttl`, async (t) => {
        using link = await startProxy(database.port);
        const login = { PGHOST: "127.0.0.1", PGPORT: `${link.port}`, PGUSER: "postgres" };
        const child = spawn(process.execPath, [program], {
          env: { ...process.env, ...login, PGDATABASE: "postgres" },
          stdio: ["ignore", "pipe", "inherit"],
        });
        t.after(() => child.kill("SIGKILL"));
        const exited = once(child, "exit");
        let latest: string | undefined;
        createInterface({ input: child.stdout }).on("line", (line) => latest = line);
        const first = await eventually("the first term", () => latest);
        assert.match(first, /^Running due jobs in epoch \d+$/);
        await inject(database, link);
        await eventually("the next term", () => latest !== first, { timeoutMs: 2 * TTL_MS });
        child.kill("SIGTERM");
        assert.deepEqual(await exited, [0, null]);
      })
    ),
  );
});

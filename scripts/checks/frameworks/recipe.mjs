// Runs a recipe of docs/how-to/frameworks.md in development and in production, on both storages.
import assert from "node:assert/strict";
import { execSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import process from "node:process";
import { DatabaseSync } from "node:sqlite";
import pg from "pg";
import { freePort } from "../../../dist/test/support/free_port.js";
import { startDatabase } from "../../../dist/test/support/databases/databases.js";
import { eventually } from "../../../dist/test/support/eventually.js";
import { root } from "../../files.mjs";

const GUIDE = readFileSync(join(root, "docs/how-to/frameworks.md"), "utf8");
const PATIENCE = { timeoutMs: 120_000, intervalMs: 200 };
const KEYS = Array.from({ length: 12 }, (_, index) => `key${index}`);

/**
 * @typedef {object} App
 * @property {string} folder a project in which troupe and the framework are installed
 * @property {string} actors the path of the guide's `actors.ts` in the project
 * @property {string[]} files the other files to take from the guide
 * @property {Record<string, string>} extraFiles the text of further files, by path
 * @property {string} extraChild a module whose `createChild(storage)` returns another child of the
 * root, which `actors` exports as `extra`
 * @property {(url: string, isDev: boolean) => Promise<Check>} startWork runs before the signal
 * @property {(url: string) => Promise<Check>} startEndlessResponse replaces `startWork` in one run
 * @property {{ dev: string, build: string, start: string }} scripts shell commands
 * @property {NodeJS.Signals} [devSignal] stops the development server. Default: SIGTERM.
 */

/** @typedef {(output: string) => Promise<void>} Check runs after the server's exit */

/** Returns the guide's first block in `language` that begins with `start`. */
export function readBlock(language, start) {
  const blocks = [...GUIDE.matchAll(/^```(\w+)\n([^]*?)^```$/gm)];
  const block = blocks.find(([, kind, code]) => kind === language && code.startsWith(start));
  assert.ok(block, `The guide has no block that begins with ${start}`);
  return block[2];
}

/** @param {App} app */
export async function checkRecipe(app) {
  for (const path of app.files) write(app, path, readBlock("ts", `// ${path}\n`));
  for (const [path, text] of Object.entries(app.extraFiles)) write(app, path, text);
  const server = await startDatabase("postgres");
  try {
    const postgres = usePostgres(`postgres://postgres@127.0.0.1:${server.port}/postgres`);
    const storages = [postgres, useSqlite(join(app.folder, "app.db"))];
    writeActors(app, 1);
    const env = createEnvironment(app, postgres.env);
    execSync(app.scripts.build, { cwd: app.folder, env, stdio: "inherit" });
    assert.equal(await postgres.hasTables(), false, "The build has started a system");
    for (const storage of storages) await checkProduction(app, storage);
    for (const storage of storages) await checkDevelopment(app, storage);
    await checkEndlessResponse(app, postgres);
  } finally {
    await server[Symbol.asyncDispose]();
  }
}

async function checkProduction(app, storage) {
  await runServer(app, storage, app.scripts.start, "SIGTERM", async (add) => {
    const isRunning = async () => await storage.countSystems() === 1;
    await eventually("a system before the first request", isRunning, PATIENCE);
    await eventually("the first reply", () => add("first"), PATIENCE);
    for (const key of KEYS) assert.equal(await add(key), 1);
  });
  console.log(`ok: production on ${storage.name}`);
}

async function checkEndlessResponse(app, storage) {
  const endless = { ...app, startWork: app.startEndlessResponse };
  await runServer(endless, storage, app.scripts.start, "SIGTERM", async (add) => {
    await eventually("the first reply", () => add("first"), PATIENCE);
  });
  console.log(`ok: a shutdown during an endless response on ${storage.name}`);
}

async function checkDevelopment(app, storage) {
  writeActors(app, 1);
  await runServer(app, storage, app.scripts.dev, app.devSignal ?? "SIGTERM", async (add) => {
    await eventually("the first reply", () => add("first"), PATIENCE);
    let expected = 1;
    for (const step of [1, 100, 10_000]) {
      if (step > 1) writeActors(app, step);
      await eventually("the edited code", async () => await add(`probe${step}`) >= step, PATIENCE);
      expected += step;
      for (const key of KEYS) assert.equal(await add(key), expected);
    }
  });
  console.log(`ok: development with two edits on ${storage.name}`);
}

/** Runs `use` beside the server, and checks that one system runs and then stops gracefully. */
async function runServer(app, storage, script, signal, use) {
  const port = await freePort();
  const env = createEnvironment(app, { ...storage.env, PORT: `${port}` });
  // `exec` lets the signal reach the server, and `detached` lets a failure kill its children.
  const child = spawn(`exec env ${script}`, { cwd: app.folder, env, shell: true, detached: true });
  let [output, isClosed] = ["", false];
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => output += text);
  void once(child, "close").then(() => isClosed = true);
  try {
    await use(async (key) => {
      const limit = AbortSignal.timeout(PATIENCE.timeoutMs);
      const response = await fetch(`http://127.0.0.1:${port}/visits/${key}`, { signal: limit });
      assert.equal(response.status, 200);
      return await response.json();
    });
    assert.equal(await storage.countSystems(), 1);
    const check = await app.startWork(`http://127.0.0.1:${port}`, script === app.scripts.dev);
    child.kill(signal);
    await eventually("the exit", () => isClosed, PATIENCE);
    await check(output);
    assert.equal(await storage.countSystems(), 0, "The system has not shut down");
    assert.doesNotMatch(output, /docs\/how-to|shutdownOnSignals|Storage\(\)|keyed\(/);
  } catch (error) {
    console.error(output);
    if (!isClosed) process.kill(-child.pid, "SIGKILL");
    throw error;
  }
}

function usePostgres(url) {
  async function count(source) {
    const client = new pg.Client(url);
    await client.connect();
    return (await client.query(`SELECT FROM ${source}`).finally(() => client.end())).rowCount;
  }
  return {
    name: "PostgreSQL",
    env: { DATABASE_URL: url, PASSPHRASE: "a test passphrase", REPLICA_ADDRESS: "127.0.0.1:0" },
    countSystems: () => count("troupe_members"),
    hasTables: async () => await count("pg_tables WHERE tablename LIKE 'troupe%'") > 0,
  };
}

function useSqlite(path) {
  for (const end of ["", "-wal", "-shm"]) rmSync(path + end, { force: true });
  return {
    name: "SQLite",
    env: { DATABASE_URL: "" },
    countSystems() {
      if (!existsSync(path)) return 0;
      const db = new DatabaseSync(path);
      try {
        return db.prepare("SELECT 1 FROM troupe_running WHERE name = 'visits'").all().length;
      } finally {
        db.close();
      }
    },
  };
}

function createEnvironment({ folder }, variables) {
  const PATH = join(folder, "node_modules", ".bin") + delimiter + process.env.PATH;
  return { ...process.env, PATH, HOST: "127.0.0.1", ...variables };
}

/** Writes the guide's actors, with a counter that adds `step`. */
function writeActors(app, step) {
  const text = readBlock("ts", "// actors.ts\n").replace("+= 1", `+= ${step}`)
    .replace("[visits]", "[visits, extra]")
    .replace("export const root", "export const extra = createChild(storage);\n$&");
  write(app, app.actors, `import { createChild } from "${app.extraChild}";\n${text}`);
}

function write({ folder }, path, text) {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), text);
}

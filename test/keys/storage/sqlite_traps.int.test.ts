import assert from "node:assert/strict";
import { copyFileSync, existsSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import process from "node:process";
import { test } from "node:test";
import { loadDriver, type SqliteConnection } from "../../../src/keys/storage/sqlite/driver.ts";
import { actor, createSystem, keyed, sqliteStorage, supervisor } from "../../../src/actor.ts";
import { FileLock, openDatabase } from "../../../src/actors/runtime/threads/disk/file_lock.ts";
import { Handle } from "../../../src/keys/storage/sqlite/handle.ts";
import { root } from "../../root.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { createDatabase, useTables } from "./sqlite_tables.ts";
import { checkTable } from "./table_contract.ts";

const DELETES_OPEN_FILES = { skip: process.platform === "win32" };
const set = (value: number) => ({ row: { value: String(value), alarm: null } });
const deleteLog = (path: string) => ["-wal", "-shm"].forEach((end) => rmSync(path + end));

/** Returns a plain object that calls `observe` with each SQL text before the connection gets it. */
function wrap(connection: SqliteConnection, observe = (_sql: string) => {}): SqliteConnection {
  return {
    exec: (sql) => (observe(sql), connection.exec(sql)),
    prepare: (sql) => (observe(sql), connection.prepare(sql)),
    close: () => assert.fail("the user's connection was closed"),
  };
}

/** Opens a copy of the files, as a process would find them after a kill. */
function useSnapshot(path: string) {
  for (const end of ["", "-wal"]) {
    if (existsSync(path + end)) copyFileSync(path + end, `${path}.copy${end}`);
  }
  return useTables(`${path}.copy`);
}

test("writes before and after the loss of the log survive a kill", DELETES_OPEN_FILES, async () => {
  await using folder = await tempDir();
  const path = `${folder.path}/it's.db`;
  using tables = useTables(path);
  const [a, b] = [await tables.open("a"), await tables.open("b")];
  for (const n of [0, 1, 2]) {
    if (n > 0) deleteLog(path);
    await Promise.all([a, b].map((table) => table.save(String(n), set(n))));
  }
  assert.equal(tables.warnings.length, 2);
  assert.match(tables.warnings[0]!, /reopened .*it's\.db.*log was deleted/);
  using killed = useSnapshot(path);
  for (const name of ["a", "b"]) {
    assert.deepEqual(await (await killed.open(name)).listKeys("", undefined, 9), ["0", "1", "2"]);
  }
});

test(
  "a commit that loses its log is neither confirmed nor repeated",
  DELETES_OPEN_FILES,
  async () => {
    await using folder = await tempDir();
    const path = `${folder.path}/state.db`;
    using tables = useTables(path);
    const table = await tables.open("a");
    const message = { name: "a", key: "k", body: "1", status: "queued", due: 0 } as const;
    const faults = [() => deleteLog(path)];
    const commit = {
      get erases() {
        faults.pop()?.();
        return false;
      },
    };
    const writes = [table.send(message), table.save("other", commit)];
    await Promise.all(writes.map((write) => assert.rejects(write, /log was deleted/)));
    assert.equal((await table.describe("k")).messages.queued, 1);
    await table.save("k", set(1));
    assert.equal(table.readStatus().problem, undefined);
  },
);

test("writes fail while the log of another client is in the way", DELETES_OPEN_FILES, async () => {
  await using folder = await tempDir();
  const path = `${folder.path}/state.db`;
  using tables = useTables(path);
  const table = await tables.open("a");
  deleteLog(path);
  writeFileSync(`${path}-wal`, "commits");
  await assert.rejects(table.save("k", set(1)), /log was deleted/);
  assert.equal(readFileSync(`${path}-wal`, "utf8"), "commits");
  rmSync(`${path}-wal`);
  await table.save("k", set(1));
});

for (const source of ["path", "connection"] as const) {
  for (const [file, remove] of [["log", deleteLog], ["file", rmSync]] as const) {
    test(`a ${source} fails if the user holds a deleted ${file}`, DELETES_OPEN_FILES, async () => {
      await using db = await createDatabase();
      using tables = useTables(db[source]);
      const table = await tables.open("a");
      db.query("SELECT * FROM troupe_state");
      remove(db.path);
      const expected = new RegExp(`${file} was deleted.*Restart`);
      for (const n of [1, 2]) await assert.rejects(table.save("k", set(n)), expected);
      assert.match(table.readStatus().problem!, expected);
      if (source === "path") return;
      tables[Symbol.dispose]();
      await assert.rejects(tables.open("a"), /was deleted/);
    });
  }
}

test("a lock is reported after a second, and fails each write 30 seconds after its call", async () => {
  await using db = await createDatabase();
  using tables = useTables(db.path);
  const table = await tables.open("a");
  db.connection.exec("BEGIN IMMEDIATE");
  const write = (key: string) => table.save(key, set(1)).then(() => "saved", () => tables.now);
  const writes = [write("first")];
  const reports: unknown[] = [];
  tables.onWait = () => {
    if ([900, 1_100, 32_000].includes(tables.now)) {
      reports.push([/locked/.test(table.readStatus().problem!), tables.warnings.length]);
      writes.push(write(String(tables.now)));
    }
    if (tables.now === 20_000) writes.push(write("late"));
    if (tables.now === 33_000) db.connection.exec("ROLLBACK");
  };
  for (const pending of writes) await pending;
  assert.deepEqual(await Promise.all(writes), [30_000, 30_900, 31_100, "saved", "saved"]);
  assert.deepEqual(reports, [[false, 0], [true, 1], [true, 1]]);
  assert.deepEqual(table.readStatus(), { commits: 2, bytes: 2, commitMs: 0, problem: undefined });
});

test("the busy timeout of a connection applies only to the user's statements", async () => {
  await using db = await createDatabase();
  const read = () => db.query("PRAGMA busy_timeout")[0]![0];
  const during = new Set();
  using tables = useTables(
    wrap(db.connection, (sql) => /BEGIN|WAL/.test(sql) && during.add(read())),
  );
  db.connection.exec("PRAGMA busy_timeout = 5000");
  const table = await tables.open("a");
  db.connection.exec("PRAGMA busy_timeout = 7000");
  await table.save("k", set(1));
  await assert.rejects(table.save("k", { handled: [1] }));
  assert.deepEqual([...during, read()], [0, 7_000]);
});

test("a second connection cannot commit during the checkpoint that follows a commit", async () => {
  await using db = await createDatabase();
  let afterCommit = () => {};
  using tables = useTables({
    ...wrap(db.connection),
    exec(sql) {
      db.connection.exec(sql);
      // SQLite has released its own lock, as it has during a checkpoint.
      if (sql === "COMMIT") afterCommit();
    },
  });
  const table = await tables.open("a");
  const other = Handle.acquire(db.path);
  using _other = { [Symbol.dispose]: () => other.release() };
  const commit = () => other.commit(() => "committed");
  let overlaps = 0;
  afterCommit = () => {
    assert.throws(commit, /database is locked/);
    overlaps++;
  };
  await table.save("k", set(1));
  assert.deepEqual([overlaps, commit()], [1, "committed"]);
  await assert.rejects(table.save("k", { handled: [1] }));
  assert.equal(commit(), "committed");
});

test("closing leaves all saves in the file, although another connection is open", async () => {
  await using db = await createDatabase();
  using tables = useTables(db.path);
  await (await tables.open("a")).save("k", set(1));
  db.query("SELECT * FROM troupe_state");
  tables[Symbol.dispose]();
  copyFileSync(db.path, `${db.path}.copy`);
  using copy = useTables(`${db.path}.copy`);
  assert.equal((await (await copy.open("a")).load("k"))?.value, "1");
  assert.deepEqual(tables.warnings, []);
});

test("closing skips the checkpoint and warns if another connection keeps the write lock", async () => {
  await using db = await createDatabase();
  using tables = useTables(db.path);
  await (await tables.open("a")).save("k", set(1));
  db.query("SELECT * FROM troupe_state");
  const lock = new FileLock(openDatabase(`${db.path}-lock-writes`));
  lock.acquire();
  tables[Symbol.dispose]();
  lock.close();
  assert.ok(statSync(`${db.path}-wal`).size > 0);
  assert.match(tables.warnings.join(), /latest saves remain/);
});

test("a shutdown warns if a reader keeps saves out of the file", async () => {
  await using db = await createDatabase();
  const start = actor(async (ctx) => {
    const count = await ctx.state(0);
    return { add: () => ++count.value };
  });
  const counters = keyed({ name: "counter", start, storage: sqliteStorage(db.path) });
  await using system = await createSystem({ root: supervisor({}, [counters]) });
  const warnings = [];
  system.on("storage.warning", ({ data }) => warnings.push(data.message));
  db.connection.exec("BEGIN");
  db.query("SELECT * FROM troupe_state");
  await system.registry.via(counters, "a").with({ timeout: 60_000 }).ask.add();
  await system.shutdown();
  db.connection.exec("ROLLBACK");
  assert.match(warnings.join(), /latest saves remain in .*state\.db-wal.*VACUUM INTO/);
});

test("a small deleted value is not in the file after a graceful stop", async () => {
  await using dir = await tempDir();
  const path = `${dir.path}/state.db`;
  {
    using tables = useTables(path);
    const table = await tables.open("a");
    await table.save("kept", set(1));
    await table.save("ada", { row: { value: `"${"secret".repeat(20)}"`, alarm: null } });
    await table.save("ada", { row: null });
  }
  assert.equal(readFileSync(path).includes("secret"), false);
});

test("the manual's erasure recipe removes a deleted value from the files", async () => {
  const guide = readFileSync(`${root()}/docs/how-to/durable_keys.md`, "utf8");
  const [, recipe] = /## Erase a user's data[^]*?```sql\n([^`]*)/.exec(guide)!;
  await using db = await createDatabase();
  using tables = useTables(db.path);
  const table = await tables.open("a");
  await table.save("kept", set(1));
  await table.save("ada", { row: { value: `"${"secret".repeat(5_000)}"`, alarm: null } });
  await table.save("ada", { row: null });
  db.query("SELECT * FROM troupe_state");
  tables[Symbol.dispose]();
  const isReadable = () =>
    ["", "-wal"].some((end) => readFileSync(db.path + end).includes("secret"));
  assert.equal(isReadable(), true);
  db.connection.exec(recipe);
  assert.equal(isReadable(), false);
  assert.deepEqual(db.query("SELECT key FROM troupe_state"), [["kept"]]);
});

test("a write waits for an open iterator of better-sqlite3", async () => {
  await using db = await createDatabase();
  let isIterating = false;
  using tables = useTables(wrap(db.connection, () => {
    if (isIterating) throw new TypeError("This database connection is busy executing a query");
  }));
  const table = await tables.open("a");
  isIterating = true;
  tables.onWait = () => isIterating = false;
  await table.save("k", set(1));
});

test("a subclass or a wrapper of a connection saves, and locks out a second system", async () => {
  await using db = await createDatabase();
  class Subclass extends loadDriver() {
    constructor() {
      super(db.path);
    }
  }
  class Singleton {}
  Object.assign(Singleton.prototype, wrap(db.connection));
  const subclass = new Subclass();
  using _subclass = { [Symbol.dispose]: () => subclass.close() };
  for (const connection of [subclass, wrap(db.connection), new Singleton() as SqliteConnection]) {
    using tables = useTables(connection);
    await (await tables.open("a")).save("k", set(1));
    using second = useTables(db.path);
    await assert.rejects(second.open("a"), /already runs/);
  }
});

test("a name knows whether its previous process was killed, and which names share its file", async () => {
  await using folder = await tempDir();
  const path = `${folder.path}/state.db`;
  using tables = useTables(path);
  assert.equal((await tables.open("a")).wasInterrupted, false);
  using killed = useSnapshot(path);
  const [a, b] = [await killed.open("a"), await killed.open("b")];
  assert.deepEqual([a.wasInterrupted, b.wasInterrupted], [true, false]);
  assert.equal(await a.identifyDatabase(), await b.identifyDatabase());
  assert.deepEqual([await a.hasName("b"), await a.hasName("c")], [true, false]);
  killed[Symbol.dispose]();
  assert.equal((await killed.open("a")).wasInterrupted, false);
});

test("no statement scans or sorts the records of a name, even after ANALYZE", async () => {
  await using db = await createDatabase();
  const statements = new Set<string>();
  using tables = useTables(wrap(db.connection, (sql) => statements.add(sql)));
  await (await tables.open("small")).save("k", { ...set(1), entries: [["c", "00", "1"]] });
  db.connection.exec("ANALYZE");
  await checkTable(tables.open, 1, 4);
  for (const sql of statements) {
    if (/^CREATE/.test(sql) || !/troupe_(state|entries|messages|outcomes)/.test(sql)) continue;
    const plan = db.connection.prepare(`EXPLAIN QUERY PLAN ${sql}`)
      .all(...[...sql.matchAll(/\?/g)].map(() => 1))
      .map((step) => (step as { detail: string }).detail).join("\n");
    assert.doesNotMatch(plan, /SCAN (t\b|troupe)|TEMP B-TREE|(?<!failed) \(name=\?\)/, sql + plan);
  }
});

test("the log shrinks again after another connection's long read", async () => {
  await using folder = await tempDir();
  const path = `${folder.path}/state.db`;
  using tables = useTables(path);
  const table = await tables.open("a");
  const measureLogMiB = () => statSync(`${path}-wal`).size / 2 ** 20;
  const reader = new (loadDriver())(path);
  reader.exec("BEGIN");
  reader.prepare("SELECT count(*) FROM sqlite_master").all();
  for (let n = 10; n < 50; n++) {
    await table.save("k", { row: { value: `"${String(n).repeat(2 ** 19)}"`, alarm: null } });
  }
  assert.ok(measureLogMiB() > 36);
  reader.exec("COMMIT");
  for (const n of [1, 2, 3]) await table.save("k", set(n));
  assert.ok(measureLogMiB() <= 32, `${measureLogMiB()} MiB`);
  reader.close();
});

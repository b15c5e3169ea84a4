import assert from "node:assert/strict";
import { chmodSync, copyFileSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { actor, createSystem, keyed, sqliteStorage, supervisor } from "../../../src/actor.ts";
import type { SqliteConnection } from "../../../src/keys/storage/sqlite/driver.ts";
import { readSqlitePages } from "../../../src/keys/storage/sqlite/read_rows.ts";
import { root } from "../../root.ts";
import { eventually } from "../../support/eventually.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { openRecords } from "../state/contract.ts";
import { sendAmongRejectedCalls, sendRejectedValue } from "../keeper/rejections.ts";
import { createDatabase, useTables } from "./sqlite_tables.ts";
import { checkOverdueNames, checkTable, checkTableLimits } from "./table_contract.ts";

const open = (source: string | SqliteConnection) =>
  openRecords({ create: () => ({ storage: sqliteStorage(source) }) });

/** Rejects if the system does not start. */
const tryToOpen = async (path: string) => await (await open(path))[Symbol.asyncDispose]();

test("another connection can list the rows and take a backup, and reads store nothing", async () => {
  await using db = await createDatabase();
  await using records = await open(db.path);
  await records.key("read").read();
  await records.key("deleted").set(1);
  await records.key("deleted").delete();
  await records.key("k\0").set({ n: 1 }, { alarm: 8e15 });
  assert.deepEqual(db.query("SELECT * FROM troupe_state"), [["a", "k\\u0000", '{"n":1}', 8e15]]);
  db.connection.prepare("VACUUM INTO ?").run(`${db.path}.backup`);
  await using restored = await open(`${db.path}.backup`);
  assert.deepEqual(await restored.key("k\0").read(), { value: { n: 1 }, alarm: 8e15 });
});

test("commits are flushed to disk, whatever the connection's setting was", async () => {
  const FULL = 2;
  await using db = await createDatabase();
  db.connection.exec("PRAGMA synchronous = OFF");
  await using _records = await open(db.connection);
  assert.deepEqual(db.query("PRAGMA synchronous"), [[FULL]]);
});

test("a database of format version 1 opens with every driver, and its alarm runs", async () => {
  await using folder = await tempDir();
  const path = join(folder.path, "state.db");
  copyFileSync(join(root(), "test/keys/storage/version_1.db"), path);
  await using records = await open(path);
  await records.untilCleared("é\\");
  assert.deepEqual((await records.key("é\\").read()).value, { n: 1 });
});

test("a damaged row fails only its key, and is not replaced", async () => {
  await using db = await createDatabase();
  await using records = await open(db.path);
  db.connection.exec(`INSERT INTO troupe_state VALUES
    ('a', 'cut', '{"n":', 0), ('a', 'empty', '', 0), ('a', 'bytes', CAST(x'22ff22' AS TEXT), 0)`);
  const before = db.query("SELECT hex(value), alarm FROM troupe_state");
  for (const key of ["cut", "empty", "bytes"]) {
    await assert.rejects(
      records.key(key).set(1),
      /Could not load the state "a\/\w+": its row .* not valid JSON/,
    );
  }
  await records.key("good").set(1, { alarm: 0 });
  await records.untilCleared("good");
  assert.deepEqual(
    db.query("SELECT hex(value), alarm FROM troupe_state WHERE key != 'good'"),
    before,
  );
});

test("a full database fails only the write that does not fit, and names the path", async () => {
  await using db = await createDatabase();
  await using records = await open(db.connection);
  const [large, small] = [records.key("large"), records.key("small")];
  await Promise.all([large.set("old"), small.set("old")]);
  db.query("PRAGMA max_page_count = 20");
  await Promise.all([
    assert.rejects(large.set("x".repeat(1e6)), /"a\/large": database or disk is full .*state\.db/),
    small.set("new"),
  ]);
  await records.restart();
  assert.deepEqual([(await large.read()).value, (await small.read()).value], ["old", "new"]);
});

for (const source of ["path", "connection"] as const) {
  test(`a write through a ${source} waits for another transaction, whose rollback does not undo it`, async () => {
    await using db = await createDatabase();
    await using records = await open(db[source]);
    db.connection.exec("BEGIN IMMEDIATE");
    const saved = records.key("k").set(1);
    assert.equal((await records.key("other").read()).value, "initial");
    assert.equal(await Promise.race([saved, setTimeout(50, "waiting")]), "waiting");
    db.connection.exec("ROLLBACK");
    await saved;
    assert.deepEqual(db.query("SELECT value FROM troupe_state"), [["1"]]);
  });
}

test("a file that is not a database is rejected and left alone", async () => {
  for (const content of ["x", "notes\n", "notes\n".repeat(1_000)]) {
    await using folder = await tempDir();
    const path = await folder.write("notes.txt", content);
    await assert.rejects(tryToOpen(path), /notes\.txt": file is not a database/);
    assert.equal(readFileSync(path, "utf8"), content);
    assert.deepEqual(readdirSync(folder.path), ["notes.txt"]);
  }
});

test("a read-only file is rejected at the start", { skip: process.getuid?.() === 0 }, async () => {
  await using db = await createDatabase();
  await tryToOpen(db.path);
  chmodSync(db.path, 0o444);
  await assert.rejects(tryToOpen(db.path), /state\.db": .*(permission denied|not permitted)/i);
});

test("a newer format is rejected", async () => {
  await using db = await createDatabase();
  await tryToOpen(db.path);
  db.connection.exec("UPDATE troupe_additions SET version = 2");
  await assert.rejects(tryToOpen(db.path), /additions version is 2.*Upgrade troupe/);
  db.connection.exec("UPDATE troupe_format SET version = 2");
  await assert.rejects(tryToOpen(db.path), /format version is 2.*Upgrade troupe/);
});

test("a new database can be created in a symlinked folder", {
  skip: process.platform === "win32",
}, async () => {
  await using db = await createDatabase();
  symlinkSync(db.folder, join(db.folder, "link"));
  await using system = await open(join(db.folder, "link", "new.db"));
  await system.key("k").set("first");
  assert.ok(readdirSync(db.folder).includes("new.db"));
});

test("a new database can be created through symlinks to a missing file", {
  skip: process.platform === "win32",
}, async () => {
  await using db = await createDatabase();
  symlinkSync("new.db", join(db.folder, "inner.db"));
  symlinkSync("inner.db", join(db.folder, "outer.db"));
  await using system = await open(join(db.folder, "outer.db"));
  await system.key("k").set("first");
  assert.ok(readdirSync(db.folder).includes("new.db"));
});

test("only one system writes, also through a symlink or without the lock files", {
  skip: process.platform === "win32",
}, async () => {
  await using db = await createDatabase();
  await using first = await open(db.connection);
  await first.key("k").set("first");
  symlinkSync(db.path, join(db.folder, "link.db"));
  await assert.rejects(tryToOpen(join(db.folder, "link.db")), /already runs the keys of "a"/);
  for (const name of readdirSync(db.folder)) {
    if (name.includes("-lock-")) rmSync(join(db.folder, name));
  }
  await using second = await open(db.path);
  await second.key("k").set("second");
  await assert.rejects(first.key("k").set("stale"), /has taken over/);
  assert.deepEqual(db.query("SELECT value FROM troupe_state"), [['"second"']]);
});

test("a killed keyed() child restarts with its state", async () => {
  await using db = await createDatabase();
  for (const source of [db.path, ":memory:"]) {
    await using records = await open(source);
    await records.key("k").set(1);
    await records.system.kill((await records.system.registry.whereis("a"))!);
    assert.equal((await records.key("k").read()).value, 1);
  }
});

test("readSqlitePages() reads all rows in pages, and holds the locks", async () => {
  await using db = await createDatabase();
  await tryToOpen(db.path);
  db.connection.exec(
    `WITH RECURSIVE keys (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM keys LIMIT 1500)
    INSERT INTO troupe_state SELECT 'b', n, n, n FROM keys UNION SELECT 'a', '', 'null', NULL`,
  );
  const pages = [];
  for await (const page of readSqlitePages(sqliteStorage(db.path))) {
    if (pages.push(page.rows) === 2) await assert.rejects(tryToOpen(db.path), /already runs/);
  }
  assert.deepEqual(pages.map(({ length }) => length), [1_000, 501]);
  assert.deepEqual(pages[0]!.slice(0, 2), [
    { name: "a", key: "", value: "null", alarm: null },
    { name: "b", key: "1", value: "1", alarm: 1 },
  ]);
  await tryToOpen(db.path);
});

for (const source of ["path", "connection"] as const) {
  test(`the table of a ${source} follows the contract`, async () => {
    await using db = await createDatabase();
    using tables = useTables(db[source]);
    await checkTable(tables.open, source.length);
    await checkTableLimits(tables.open);
  });
}

test("a database with additions of version 1 keeps its entries, messages and outcomes", async () => {
  await using folder = await tempDir();
  const path = join(folder.path, "state.db");
  copyFileSync(join(root(), "test/keys/storage/additions_1.db"), path);
  const pages = [];
  for await (const page of readSqlitePages(sqliteStorage(path))) {
    pages.push(`${page.table}: ${page.rows.map(({ key }) => key)}`);
  }
  assert.deepEqual(pages, ["state: é", "entries: é,é", "outcomes: é", "messages: z,z,é"]);
  const start = actor(async (ctx) => {
    const words = await ctx.state("");
    return { add: (word: string) => words.value += word, list: () => ctx.entries("c").list() };
  });
  const [a, b] = ["a", "b"].map((name) => keyed({ name, start, storage: sqliteStorage(path) }));
  await using system = await createSystem({ root: supervisor({}, [a!, b!]), onCrash: false });
  const [sender, receiver] = [system.registry.via(a!, "é"), system.registry.via(b!, "z")];
  assert.deepEqual(await sender.ask.list(), [[-1, { n: 1 }], ["😀", Uint8Array.of(0, 255)]]);
  assert.equal(await sender.with({ idempotencyKey: "once" }).ask.add("x"), "x");
  await eventually("both messages", async () => await receiver.ask.add("") === "12");
});

test("readSqlitePages() reads a database that has no additions", async () => {
  await using folder = await tempDir();
  const path = join(folder.path, "state.db");
  copyFileSync(join(root(), "test/keys/storage/version_1.db"), path);
  const tables = [];
  for await (const { table } of readSqlitePages(sqliteStorage(path))) tables.push(table);
  assert.deepEqual(tables, ["state"]);
});

test("a message whose value a trigger or an index rejects is kept as failed", async () => {
  for (
    const sql of [
      `CREATE TRIGGER guard BEFORE INSERT ON troupe_state WHEN new.value LIKE '%bad%'
        BEGIN SELECT RAISE(ABORT, 'forbidden'); END`,
      `CREATE INDEX guard ON troupe_state (json(replace(value, 'bad', '"')))`,
    ]
  ) {
    await using db = await createDatabase();
    const error = await sendRejectedValue(sqliteStorage(db.path), () => db.connection.exec(sql));
    assert.match(error, /forbidden|malformed JSON/);
  }
});

test("sent messages take effect while a constraint rejects the changes of calls", async () => {
  await using db = await createDatabase();
  const forbid = () =>
    db.connection.exec(`CREATE INDEX guard ON troupe_state (json(replace(value, 'bad', '"')))`);
  await sendAmongRejectedCalls(sqliteStorage(db.path), forbid);
});

test("the names with overdue messages are listed", async () => {
  await using db = await createDatabase();
  using tables = useTables(db.path);
  const table = await tables.open("a");
  await checkOverdueNames(table, (time) => table.listOverdueNames(time));
});

import assert from "node:assert/strict";
import { createRequire } from "node:module";
import process from "node:process";
import { test } from "node:test";
import { actor, createSystem, keyed, sqliteStorage, supervisor } from "../../../src/actor.ts";
import { isBusy, transact } from "../../../src/keys/storage/sqlite/driver.ts";
import { eventually } from "../../support/eventually.ts";

const skip = "deno" in process.versions && "a bare clone has no libsql";

test("a save fails instead of rolling back an unfinished insert", { skip }, async () => {
  const db = new (createRequire(import.meta.url)("libsql"))(":memory:");
  db.exec("CREATE TABLE users (name TEXT)");
  const start = actor(async (ctx) => {
    const count = await ctx.state(0);
    return { add: () => count.value += 1 };
  });
  const root = supervisor({}, [keyed({ name: "c", start, storage: sqliteStorage(db) })]);
  await using system = await createSystem({ root, onCrash: false });
  const key = system.registry.via("c/k").ask;
  const insert = db.prepare("INSERT INTO users VALUES (?) RETURNING name");
  insert.run("ada");
  await assert.rejects(key.add(), /has not finished its write.*get\(\)/);
  // This call finishes the open statement, instead of running it again.
  insert.get("ada");
  assert.equal(await key.add(), 1);
  assert.deepEqual(db.prepare("SELECT * FROM users").all(), [{ name: "ada" }]);
});

test("an unfinished insert in the application's transaction counts as busy", { skip }, () => {
  const db = new (createRequire(import.meta.url)("libsql"))(":memory:");
  db.exec("CREATE TABLE users (name TEXT); BEGIN");
  const insert = db.prepare("INSERT INTO users VALUES (?) RETURNING name");
  insert.run("ada");
  assert.throws(() => transact(db, () => {}), isBusy);
  insert.get("ada");
  db.exec("COMMIT");
  assert.deepEqual(transact(db, () => db.prepare("SELECT * FROM users").all()), [{ name: "ada" }]);
});

test("a wrapper can send while its transaction iterates over an update", { skip }, async () => {
  const db = new (createRequire(import.meta.url)("libsql"))(":memory:");
  // libsql fetches 100 rows at once, which would finish a smaller update.
  const rows = Array(120).fill("(0)").join();
  db.exec(`CREATE TABLE orders (is_paid INTEGER); INSERT INTO orders VALUES ${rows}`);
  const wrapper = {
    exec: (sql: string) => db.exec(sql),
    prepare: (sql: string) => db.prepare(sql),
    close: () => db.close(),
  };
  const start = actor(async (ctx) => {
    const count = await ctx.state(0);
    return { add: () => count.value += 1, get: () => count.value };
  });
  const counters = keyed({ name: "c", start, storage: sqliteStorage(wrapper) });
  await using system = await createSystem({ root: supervisor({}, [counters]), onCrash: false });
  const key = system.registry.via(counters, "k");
  const pay = db.prepare("UPDATE orders SET is_paid = 1 RETURNING rowid");
  db.exec("BEGIN");
  for (const _ of pay.iterate()) {
    void key.with({ transaction: wrapper }).send.add();
    assert.throws(() => transact(wrapper, () => {}), isBusy);
  }
  db.exec("COMMIT");
  await eventually("all messages", async () => await key.ask.get() === 120);

  pay.run();
  assert.throws(() => transact(wrapper, () => {}), /has not finished its write/);
  pay.all();
});

import assert from "node:assert/strict";
import { createRequire } from "node:module";
import process from "node:process";
import { test } from "node:test";
import { actor, createSystem, keyed, sqliteStorage, supervisor } from "../../../src/actor.ts";
import { isBusy, transact } from "../../../src/keys/storage/sqlite/driver.ts";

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

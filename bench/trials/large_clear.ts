// Deletes a key with many entries while another key keeps saving. Needs several GB of disk space.
// Usage: node dist/bench/trials/large_clear.js sqlite|postgres [entries]

import assert from "node:assert/strict";
import { join } from "node:path";
import process from "node:process";
import { setTimeout } from "node:timers/promises";
import pg from "pg";
import { loadDriver } from "../../src/keys/storage/sqlite/driver.ts";
import type { KeyedStorage } from "../../src/keys/router/storage.ts";
import { actor, createSystem, keyed, postgresStorage, sqliteStorage } from "../../src/mod.ts";
import { storedKeys, supervisor } from "../../src/mod.ts";
import { startDatabase } from "../../test/support/databases/databases.ts";
import { tempFolder } from "../support/temp_folder.ts";

const [kind, entries = "10000000"] = process.argv.slice(2);
const SAVE_INTERVAL_MS = 10;

const room = actor(async (ctx) => {
  const state = await ctx.state(0);
  const history = ctx.entries("history");
  return {
    add: () => ++state.value,
    post: () => history.set(0, "hello"),
    read: () => history.list({ limit: 1 }),
  };
});

async function start(storage: KeyedStorage) {
  const root = supervisor({}, [keyed({ name: "room", start: room, storage })]);
  const system = await createSystem({ root });
  const ask = (key: string) =>
    system.registry.via<Record<"add" | "post" | "read", () => unknown>>(`room/${key}`)
      .with({ timeout: 60_000 }).ask;
  const keys = storedKeys(system.registry, "room");
  return { ask, keys, [Symbol.asyncDispose]: () => system.shutdown() };
}

/** `fill` copies the only stored entry, with the following IDs. */
async function measure(storage: KeyedStorage, fill: () => unknown): Promise<void> {
  {
    await using first = await start(storage);
    await first.ask("lobby").post();
  }
  await fill();
  await using service = await start(storage);
  await service.ask("other").add();
  const waits: number[] = [];
  let isRunning = true;
  async function keepSaving(): Promise<void> {
    while (isRunning) {
      const began = performance.now();
      await setTimeout(SAVE_INTERVAL_MS);
      await service.ask("other").add();
      waits.push(performance.now() - began - SAVE_INTERVAL_MS);
    }
  }
  async function time(step: string, run: () => Promise<unknown>): Promise<void> {
    const began = performance.now();
    waits.length = 0;
    await run();
    const seconds = (performance.now() - began) / 1_000;
    await setTimeout(100);
    waits.sort((a, b) => a - b);
    const [median, longest] = [waits[waits.length >> 1], waits.at(-1)];
    console.log(
      `${step}: ${seconds.toFixed(1)} s. ` +
        `The other key's saves: median ${median?.toFixed()} ms, longest ${longest?.toFixed()} ms`,
    );
  }
  const saving = keepSaving();
  try {
    await time("delete()", async () => assert.ok(await service.keys.delete("lobby")));
    await time("first read", async () => assert.deepEqual(await service.ask("lobby").read(), []));
    await time("list()", async () => assert.deepEqual(await service.keys.list(), ["other"]));
    await time("second delete()", async () => assert.ok(!await service.keys.delete("lobby")));
  } finally {
    isRunning = false;
    await saving;
  }
}

if (kind === "sqlite") {
  await using folder = await tempFolder();
  const path = join(folder.path, "state.db");
  await measure(sqliteStorage(path), () => {
    const connection = new (loadDriver())(path);
    connection.exec(`
      WITH RECURSIVE ids (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM ids WHERE n + 1 < ${entries})
      INSERT INTO troupe_entries
      SELECT name, key, collection, printf('018%015x', n), size, value FROM troupe_entries, ids`);
    connection.close();
  });
} else {
  await using server = await startDatabase("postgres", { fsync: true });
  const pool = new pg.Pool({ host: "127.0.0.1", port: server.port, user: "postgres" });
  await measure(postgresStorage(pool), async () => {
    await server.run(`INSERT INTO troupe_entries (name, key, digest, collection, id, size, value)
      SELECT name, key, digest, collection, overlay(id PLACING int4send(n) FROM 6), size, value
      FROM troupe_entries, generate_series(1, ${entries} - 1) n`);
    await server.run("CHECKPOINT");
  }).finally(() => pool.end());
}

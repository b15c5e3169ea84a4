import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { readdir, readFile, realpath, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { actor, createSystem, StoreError } from "../../src/actor.ts";
import { STORES_LOCK_FILE } from "../../src/actors/disk.ts";
import { FileLock } from "../../src/actors/runtime/threads/disk/file_lock.ts";
import { eventually } from "../support/eventually.ts";
import { tempDir } from "../support/temp_dir.ts";

const notes = actor(async (ctx, path: string) => {
  const store = await ctx.store<string[]>(path, []);
  return { add: (note: string) => store.set([...store.value, note]), all: () => store.value };
});

test("a store creates its directory, and another system reads the value", async () => {
  await using temp = await tempDir();
  const directory = join(temp.path, "a", "b");
  const path = join(directory, "notes.json");
  for (const note of ["one", "zwei ü"]) {
    await using system = await createSystem();
    await (await system.spawn(notes, path)).with({ timeout: Infinity }).ask.add(note);
  }
  assert.deepEqual(JSON.parse(await readFile(path, "utf8")), ["one", "zwei ü"]);
  assert.deepEqual(await readdir(directory), ["notes.json"]);
});

test("an unreadable file fails the start and is not replaced by the initial value", async () => {
  await using temp = await tempDir();
  await using system = await createSystem({ onCrash: false });
  const path = join(temp.path, "notes.json");
  await writeFile(path, '["one"');
  for (const unreadable of [path, temp.path]) {
    await assert.rejects(
      system.spawn(notes, unreadable),
      ({ cause }: Error) => cause instanceof StoreError && cause.path === unreadable,
    );
  }
  assert.equal(await readFile(path, "utf8"), '["one"');
});

test("an edited file may have a byte order mark and CRLF, but must be UTF-8", async () => {
  await using temp = await tempDir();
  await using system = await createSystem({ onCrash: false });
  const path = join(temp.path, "notes.json");
  const start = () => system.spawn(notes, path, { startTimeout: Infinity });
  await writeFile(path, '\ufeff[\r\n"zwei ü"\r\n]\r\n');
  const { ask } = (await start()).with({ timeout: Infinity });
  await ask.add("drei");
  assert.deepEqual(await ask.all(), ["zwei ü", "drei"]);
  await writeFile(path, '["zwei ü"]', "latin1");
  await assert.rejects(start(), ({ cause }: Error) => cause instanceof StoreError);
});

test("a write does not overwrite what another system has saved since the last write", async () => {
  await using temp = await tempDir();
  await using first = await createSystem({ onCrash: false });
  await using second = await createSystem();
  const path = join(temp.path, "notes.json");
  const options = { startTimeout: Infinity };
  const early = (await first.spawn(notes, path, options)).with({ timeout: Infinity });
  await early.ask.add("one");
  await (await second.spawn(notes, path, options)).with({ timeout: Infinity }).ask.add("two");
  await assert.rejects(early.ask.add("three"), /the file has changed/);
  assert.deepEqual(JSON.parse(await readFile(path, "utf8")), ["one", "two"]);
});

test("of two systems that write at the same time, exactly one succeeds", async () => {
  await using temp = await tempDir();
  await using first = await createSystem({ onCrash: false });
  await using second = await createSystem({ onCrash: false });
  const path = join(temp.path, "notes.json");
  const writers = await Promise.all(
    [first, second].map((system) => system.spawn(notes, path, { startTimeout: Infinity })),
  );
  const names = ["first", "second"];
  const results = await Promise.allSettled(
    writers.map((writer, index) => writer.with({ timeout: Infinity }).ask.add(names[index]!)),
  );
  const saved = names.filter((_, index) => results[index]!.status === "fulfilled");
  assert.equal(saved.length, 1);
  assert.deepEqual(JSON.parse(await readFile(path, "utf8")), saved);
  await Promise.all([first.shutdown(), second.shutdown()]);
  assert.deepEqual(await readdir(temp.path), ["notes.json"]);
});

for (const replaced of ["notes.json", "notes.json.troupe-tmp"]) {
  test(`a write waits for the lock, and fails if its owner has written ${replaced}`, async () => {
    await using temp = await tempDir();
    await using system = await createSystem({ onCrash: false });
    const path = join(temp.path, "notes.json");
    await writeFile(path, "[]");
    const writer = await system.spawn(notes, path, { startTimeout: Infinity });
    const lock = FileLock.take(join(await realpath(temp.path), STORES_LOCK_FILE));
    const failed = assert.rejects(writer.with({ timeout: Infinity }).ask.add("mine"), /changed/);
    await eventually("the write", async () => {
      return await readFile(`${path}.troupe-tmp`, "utf8").catch(() => "") !== "";
    });
    await writeFile(join(temp.path, replaced), '["theirs"]');
    lock[Symbol.dispose]();
    await failed;
    assert.equal(await readFile(join(temp.path, replaced), "utf8"), '["theirs"]');
    await system.shutdown();
    assert.equal((await readdir(temp.path)).length, replaced === "notes.json" ? 1 : 2);
  });
}

test("a killed actor does not finish a write that waits for the lock", async () => {
  await using temp = await tempDir();
  await using system = await createSystem({ onCrash: false });
  const path = join(temp.path, "notes.json");
  const options = { startTimeout: Infinity };
  const killed = await system.spawn(notes, path, options);
  const lock = FileLock.take(join(await realpath(temp.path), STORES_LOCK_FILE));
  killed.tell.add("late");
  await eventually("the write", () => existsSync(`${path}.troupe-tmp`));
  await system.kill(killed);
  const successor = await system.spawn(notes, path, options);
  lock[Symbol.dispose]();
  await successor.with({ timeout: Infinity }).ask.add("next");
  assert.deepEqual(JSON.parse(await readFile(path, "utf8")), ["next"]);
});

test("a write removes what a killed process has left, and keeps the folder's other files", async () => {
  await using temp = await tempDir();
  await using system = await createSystem();
  for (const name of ["notes.json.troupe-tmp", STORES_LOCK_FILE, "lock"]) {
    await temp.write(name, "");
  }
  const writer = await system.spawn(notes, join(temp.path, "notes.json"), {
    startTimeout: Infinity,
  });
  await writer.with({ timeout: Infinity }).ask.add("one");
  await system.shutdown();
  assert.deepEqual((await readdir(temp.path)).sort(), ["lock", "notes.json"]);
});

test("a folder contains only its stores as soon as their writer has stopped", async () => {
  await using temp = await tempDir();
  await using system = await createSystem();
  const writer = await system.spawn(notes, join(temp.path, "notes.json"), {
    startTimeout: Infinity,
  });
  await writer.with({ timeout: Infinity }).ask.add("one");
  await system.stop(writer);
  assert.deepEqual(readdirSync(temp.path), ["notes.json"]);
});

test("stores in many folders keep few files open, and their deletion empties the folders", async () => {
  await using temp = await tempDir();
  await using system = await createSystem();
  const folders = Array.from({ length: 150 }, (_, index) => join(temp.path, `${index}`));
  const countOpen = () => existsSync("/proc/self/fd") ? readdirSync("/proc/self/fd").length : 0;
  const writer = actor((ctx) => ({
    async run() {
      const stores = await Promise.all(folders.map((each) => ctx.store(join(each, "n"), 0)));
      const before = countOpen();
      for (const store of stores) await store.set(1);
      const opened = countOpen() - before;
      for (const store of stores) await store.delete();
      return opened;
    },
  }));
  assert.ok(await (await system.spawn(writer)).with({ timeout: Infinity }).ask.run() < 100);
  assert.deepEqual(folders.flatMap((each) => readdirSync(each)), []);
});

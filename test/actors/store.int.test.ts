import assert from "node:assert/strict";
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { actor, createSystem, StoreError } from "../../src/actor.ts";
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

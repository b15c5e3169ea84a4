import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { pathToFileURL } from "node:url";
import { fromModule } from "../../../../src/mod.ts";
import { simulate } from "../../../../src/testing.ts";
import type { TempDir } from "../../../support/temp_dir.ts";
import { createProject as createFolder, IMPORT_ACTOR } from "./project.ts";

const COUNTER = `${IMPORT_ACTOR}
import { isMainThread } from "node:worker_threads";
import { state } from "./state.mjs";
export default actor(() => ({
  add: () => ++state.count,
  isMainThread: () => isMainThread,
  fail() { throw new Error("on line 7"); },
}));`;

function createProject(files: Record<string, string> = {}): Promise<TempDir> {
  return createFolder({
    "counter.mjs": COUNTER,
    "state.mjs": "export const state = { count: 0 };",
    ...files,
  });
}

const urlOf = (dir: TempDir, name: string): URL => pathToFileURL(join(dir.path, name));

describe("the modules of a simulated thread", () => {
  it("share no state with other threads or worlds", async () => {
    await using dir = await createProject();
    const counts: number[] = [];
    for (const seed of [1, 2]) {
      await using world = await simulate({ seed });
      const first = await world.spawn(fromModule(urlOf(dir, "counter.mjs")));
      const second = await world.spawn(fromModule(urlOf(dir, "counter.mjs")));
      counts.push(await first.ask.add(), await first.ask.add(), await second.ask.add());
      assert.equal(await first.ask.isMainThread(), false);
    }
    assert.deepEqual(counts, [1, 2, 1, 1, 2, 1]);
  });

  it("are the test's modules on the main thread, and with freshModules: false", async () => {
    await using dir = await createProject();
    const counter = fromModule(urlOf(dir, "counter.mjs"));
    await using fresh = await simulate({ seed: 1 });
    await (await fresh.spawn(counter, undefined, { placement: "local" })).ask.add();
    await using shared = await simulate({ seed: 1, freshModules: false });
    await (await shared.spawn(counter)).ask.add();
    assert.equal((await import(urlOf(dir, "state.mjs").href)).state.count, 2);
  });

  it("are shared by everything that one thread loads", async () => {
    await using dir = await createProject({ "other.mjs": 'export { state } from "./state.mjs";' });
    await using world = await simulate({ seed: 1 });
    const first = await world.load(urlOf(dir, "state.mjs"));
    assert.equal((await world.load(urlOf(dir, "other.mjs"))).state, first.state);
  });

  it("load in the same order, whether or not an earlier world has read them", async () => {
    await using dir = await createProject({
      "new.mjs": "",
      "race.mjs": `export const order = [], start = performance.now();
        const load = (name) => import(name).then(() => order.push(name));
        await Promise.all([load("./new.mjs"), load("node:path"), Promise.resolve().then(() => order.push("tick"))]);
        export const took = performance.now() - start;`,
    });
    for (const seed of [1, 2]) {
      await using world = await simulate({ seed });
      const { order, took } = await world.load(urlOf(dir, "race.mjs"));
      assert.deepEqual([order, took], [["tick", "./new.mjs", "node:path"], 0]);
    }
  });

  it("show their source positions in stack traces", async () => {
    await using dir = await createProject();
    await using world = await simulate({ seed: 1 });
    const ref = await world.spawn(fromModule(urlOf(dir, "counter.mjs")));
    await assert.rejects(ref.ask.fail(), { stack: /^Error: on line 7\n.*counter\.mjs:7:18\)/ });
  });

  it("name the place of a syntax error, and a missing file", async () => {
    await using dir = await createProject({ "state.mjs": "import.meta.url;\nconst = 1;" });
    await using world = await simulate({ seed: 1 });
    await assert.rejects(world.spawn(fromModule(urlOf(dir, "counter.mjs"))), {
      code: "start_failed",
      message: /state\.mjs:2:/,
    });
    await assert.rejects(world.spawn(fromModule(urlOf(dir, "absent.mjs"))), {
      code: "start_failed",
      message: /(Cannot find module|Module not found) .*absent\.mjs/,
    });
  });
});

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cp, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import * as own from "../../../src/actor.ts";
import { RUNTIME } from "../../../src/actors/runtime/core/platform.ts";
import { root } from "../../root.ts";
import type { TempDir } from "../../support/temp_dir.ts";
import { tempDir } from "../../support/temp_dir.ts";
import type tasksActor from "./fixtures/tasks.ts";
import { fixture, withSystem } from "./support.ts";

/** Another copy of what this runtime loads of the package. */
async function copyInto(dir: TempDir): Promise<typeof own> {
  const built = RUNTIME === "node";
  const parts = built
    ? ["package.json", "dist/lib", "dist/src/actor.js", "dist/workers"]
    : ["src", "workers"];
  const here = (path: string): string => join(root(), path);
  for (const part of parts) await cp(here(part), join(dir.path, part), { recursive: true });
  if (built) await symlink(here("node_modules"), join(dir.path, "node_modules"), "junction");
  return await import(
    pathToFileURL(join(dir.path, built ? "dist/src/actor.js" : "src/actor.ts")).href
  );
}

test("an actor defined with another copy of troupe supports refuse(), transfer() and ignore", async (t) => {
  await using dir = await tempDir();
  const [other, system] = await Promise.all([copyInto(dir), withSystem(t)]);
  assert.notEqual(other.Refusal, own.Refusal);
  class SoldOut extends other.Refusal {
    readonly code = "sold_out";
  }
  other.reviveError(SoldOut);
  const bytes = new ArrayBuffer(8);
  const shop = await system.spawn(
    other.actor(() => ({
      no: () => other.refuse("closed"),
      buy() {
        throw new SoldOut("none left");
      },
      give: () => other.transfer(bytes),
    })),
    undefined,
  );
  await assert.rejects(shop.ask.no(), (error) => error instanceof own.RefusedError);
  await assert.rejects(
    shop.ask.buy(),
    (error) =>
      error instanceof SoldOut && error instanceof own.Refusal &&
      !(error instanceof own.RefusedError),
  );
  assert.deepEqual([(await shop.ask.give()).byteLength, bytes.byteLength], [8, 0]);
  await assert.rejects(system.spawn(other.actor(() => other.ignore), undefined), {
    code: "ignored",
  });
  await system.stop(shop);
  await assert.rejects(shop.ask.give(), (error) => error instanceof other.NoProcError);
});

test("a supervisor and a pool from another copy of troupe work in this copy's system", async () => {
  await using dir = await tempDir();
  const other = await copyInto(dir);
  await using system = await own.createSystem({ onCrash: false });
  const start = own.actor((ctx) => ({ quit: () => ctx.stop(), hi: () => "hi" }));
  await system.spawn(other.supervisor({}, [other.child({ id: "a", name: "a", start })]), undefined);
  const restarted = new Promise((resolve) => system.on("actor.started", resolve));
  await assert.rejects(system.registry.via<{ quit(): void }>("a").ask.quit());
  await restarted;

  const module = other.fromModule<typeof tasksActor>(fixture("tasks.ts"));
  await using pool = await other.createPool(system, module, new Int32Array(3), { size: 1 });
  assert.equal(await pool.ask.double(2), 4);
  await assert.rejects(pool.ask.boom(), new RangeError("too much"));
  await assert.rejects(pool.ask.no(), { code: "refused" });
  const bytes = new ArrayBuffer(4);
  assert.deepEqual([(await pool.ask.grow(other.transfer(bytes))).size, bytes.byteLength], [4, 0]);
  const [ended, next] = await Promise.allSettled([pool.ask.exit(1), pool.ask.double(3)]);
  assert.deepEqual([ended.status, next], ["rejected", { status: "fulfilled", value: 6 }]);
});

test("the CLI and a simulation run keys from another copy of troupe", async () => {
  await using dir = await tempDir();
  await copyInto(dir);
  const isBuilt = RUNTIME === "node";
  const entry = (name: string): string => isBuilt ? `dist/src/${name}.js` : `src/${name}.ts`;
  const files = {
    "keys.mjs": `import { actor, keyed, supervisor } from "./${entry("actor")}";
      const names = keyed({ name: "names", start: actor(() => ({ greet: () => "hello" })) });
      export const root = supervisor({}, [names]);
      export async function work({ registry }) {
        console.log(await registry.via(names, "a").ask.greet());
      }`,
    "keys.yaml": "scenario: keys\nsystem: ./keys.mjs\nuntil: 1s\n",
    "simulate.mjs": `import { simulate } from "${pathToFileURL(join(root(), entry("testing")))}";
      import { root, work } from "./keys.mjs";
      const world = await simulate({ seed: 1, root });
      await work(world);
      await world.close();`,
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(dir.path, name), text);
  const flags = isBuilt ? [] : ["run", "-A", "--config", join(root(), "deno.json")];
  for (const args of [["simulate.mjs"], [join(root(), entry("cli/main")), "run", "keys.yaml"]]) {
    const { status, stdout, stderr } = spawnSync(process.execPath, [...flags, ...args], {
      cwd: dir.path,
      encoding: "utf8",
    });
    assert.equal(status, 0, stdout + stderr);
    assert.match(stdout, /hello/);
  }
});

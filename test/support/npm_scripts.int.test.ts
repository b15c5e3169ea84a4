import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { describe, it } from "node:test";
import { root } from "../root.ts";
import { type TempDir, tempDir } from "./temp_dir.ts";

/** Creates a clone that has only the scripts. */
async function createClone(): Promise<TempDir> {
  const clone = await tempDir();
  for (const path of ["scripts", "package.json", "bench/package.json"]) {
    cpSync(join(root(), path), join(clone.path, path), { recursive: true });
  }
  return clone;
}

/** npm creates the folder of each package before it unpacks any of them. */
function beginInstall(clone: TempDir, folder = "."): void {
  const { dependencies, devDependencies } = readManifest(folder);
  for (const name of Object.keys({ ...dependencies, ...devDependencies })) {
    mkdirSync(join(clone.path, "node_modules", name), { recursive: true });
  }
}

function readManifest(folder: string) {
  return JSON.parse(readFileSync(join(root(), folder, "package.json"), "utf8"));
}

function run(clone: TempDir, command: string) {
  const env = {
    ...process.env,
    npm_config_cache: join(clone.path, "cache"),
    npm_config_ignore_scripts: "true",
    npm_config_offline: "true",
    npm_config_update_notifier: "false",
  };
  return spawnSync(command, { cwd: clone.path, env, shell: true, encoding: "utf8" });
}

describe("the npm scripts with ignore-scripts=true", { skip: "deno" in process.versions }, () => {
  it("build before they run the demo or the tests, and pass on their arguments", async () => {
    await using clone = await createClone();
    beginInstall(clone);
    await clone.write("scripts/build.mjs", 'console.log("built");');
    for (const path of ["scripts/test.mjs", "dist/src/cli/main.js"]) {
      await clone.write(path, "console.log(...process.argv.slice(2));");
    }
    assert.match(run(clone, "npm start -- --json").stdout, /^built\ndemo --json$/m);
    assert.match(run(clone, "npm test -- jobs/").stdout, /^built\njobs\/$/m);
  });

  it("install the packages of the tests and the benchmarks only when they are needed", async () => {
    await using clone = await createClone();
    await clone.write("scripts/build.mjs", "");
    await clone.write("scripts/test.mjs", "");
    await clone.write("dist/src/cli/main.js", "");
    // An install fails, because npm is offline and its cache is empty.
    const installs = (command: string) => /^Installing/m.test(run(clone, command).stderr);
    beginInstall(clone, "scripts/quick_start");
    assert.deepEqual([installs("npm start"), installs("npm test")], [false, true]);
    beginInstall(clone);
    assert.deepEqual([installs("npm test"), installs("npm run build")], [false, true]);
  });

  it("install again if a package does not have the locked version", async () => {
    await using clone = await createClone();
    beginInstall(clone);
    await clone.write("scripts/build.mjs", "");
    await clone.write("scripts/test.mjs", "");
    const packages = { "node_modules/fast-check": { version: "5.0.1" } };
    await clone.write("package-lock.json", JSON.stringify({ packages }));
    const installsWith = async (version: string) => {
      await clone.write("node_modules/fast-check/package.json", JSON.stringify({ version }));
      return /^Installing/m.test(run(clone, "npm test").stderr);
    };
    assert.deepEqual([await installsWith("5.0.1"), await installsWith("4.0.0")], [false, true]);
  });

  it("have no pre or post hook, which npm would skip", () => {
    const { scripts } = readManifest(".");
    const hooks = Object.keys(scripts).flatMap((name) => [`pre${name}`, `post${name}`]);
    assert.deepEqual(hooks.filter((name) => name in scripts), []);
  });

  it("suggest npm ci after an interrupted install", async () => {
    await using clone = await createClone();
    beginInstall(clone);
    const { status, stderr } = run(clone, "npm test");
    assert.equal(status, 1);
    assert.match(stderr, /The build failed.*run `npm ci`/);
  });

  it("print the error of a failed install", async () => {
    await using clone = await createClone();
    const { status, stderr } = run(clone, "npm test");
    assert.equal(status, 1);
    assert.match(stderr, /package-lock\.json/);
  });
});

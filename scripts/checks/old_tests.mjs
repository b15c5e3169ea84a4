// Runs the examples and the manual's programs of an earlier release against this build:
// `npm run test:old -- RELEASE [FILE...]`. RELEASE is a tag or a commit. FILE selects other test
// files of that release.
import { execFileSync } from "node:child_process";
import {
  cpSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { root } from "../files.mjs";

const TESTS = ["test/docs/programs.e2e.test.ts", "test/examples/examples.e2e.test.ts"];

/** These paths replace those of the release. */
const FROM_BUILD = [
  "src",
  "workers",
  "package.json",
  "bench/package.json",
  "scripts/quick_start",
  "deno.json",
  "dist/lib",
  "dist/src",
  "dist/workers",
];

const ENTRY_POINTS = ["mod", "actor", "lab", "testing"];
/** The folder that keeps the release's own library. */
const RELEASED = "released";

const MISSING_MODULE = /ERR_MODULE_NOT_FOUND.*|does not provide an export named.*/;
const TIMEOUT_MS = Number(process.env.TEST_FILE_TIMEOUT_MS ?? 300_000);

const [release, ...selected] = process.argv.slice(2);
if (release === undefined) {
  console.error("Usage: npm run test:old -- RELEASE [FILE...]");
  process.exit(2);
}

const tree = assembleTree();
const { filesUnder } = await importScript("files.mjs");
const { compile } = await importScript("build/compile.mjs");

await compile(listModules(RELEASED));
for (const entryPoint of ENTRY_POINTS) await lendRemovedExports(entryPoint);
await compile(["test", "bench", "examples"].flatMap(listModules));
if (!await runTests(selected.length > 0 ? selected : TESTS)) process.exitCode = 1;

/** @param {string[]} args */
function git(...args) {
  return execFileSync("git", args, { cwd: root, maxBuffer: 2 ** 30 });
}

/** Returns a temporary folder with the release's tests and this checkout's library. */
function assembleTree() {
  const folder = mkdtempSync(join(tmpdir(), "troupe-old-tests-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  execFileSync("tar", ["x", "-C", folder], { input: git("archive", release) });
  cpSync(join(folder, "src"), join(folder, RELEASED), { recursive: true });
  for (const path of FROM_BUILD) {
    rmSync(join(folder, path), { recursive: true, force: true });
    cpSync(join(root, path), join(folder, path), { recursive: true });
  }
  // Some tests list the project's files with Git.
  git("-C", folder, "init", "--quiet");
  git("-C", folder, "add", "--all");
  symlinkSync(realpathSync(join(root, "node_modules")), join(folder, "node_modules"));
  return folder;
}

/** Imports one of the release's own scripts. @param {string} path */
function importScript(path) {
  return import(pathToFileURL(join(tree, "scripts", path)).href);
}

/** @param {string} folder @returns {string[]} */
function listModules(folder) {
  return filesUnder(folder).filter((/** @type {string} */ path) => path.endsWith(".ts"));
}

/** @param {string} folder @param {string} entryPoint */
async function listExports(folder, entryPoint) {
  const path = join(tree, "dist", folder, `${entryPoint}.js`);
  return Object.keys(await import(pathToFileURL(path).href));
}

/**
 * Prints the exports that this build has removed, and lets the test files import them from the
 * release, so that the tests load. A program or example that imports one still fails.
 *
 * @param {string} entryPoint
 */
async function lendRemovedExports(entryPoint) {
  const current = await listExports("src", entryPoint);
  const released = await listExports(RELEASED, entryPoint);
  const removed = released.filter((name) => !current.includes(name)).join(", ");
  if (removed === "") return;
  console.log(`Removed from ${entryPoint}.ts: ${removed}`);

  const replacement = `test/with_removed_${entryPoint}.ts`;
  const specifier = new RegExp(`(?<=^(?:import .*|\\}) from "[./]+)src/${entryPoint}\\.ts`, "gm");
  for (const path of listModules("test").map((module) => join(tree, module))) {
    writeFileSync(path, readFileSync(path, "utf8").replace(specifier, replacement));
  }
  writeFileSync(
    join(tree, replacement),
    `export * from "../src/${entryPoint}.ts";\n` +
      `export { ${removed} } from "../${RELEASED}/${entryPoint}.ts";\n`,
  );
}

/**
 * Returns whether every file loaded and passed. A file that cannot load needs a verdict too,
 * because the missing export may be a public one.
 *
 * @param {readonly string[]} paths
 */
async function runTests(paths) {
  const { runTestFiles } = await importScript("test/file.mjs");
  let [passed, failedFiles] = [0, 0];
  for (const path of paths) {
    const { ok, output, failures, counts } = await runTestFiles([path], TIMEOUT_MS);
    console.log(`${ok ? "✔" : "✖"} ${path}`);
    passed += counts.pass;
    if (ok) continue;
    failedFiles++;
    const [missing] = counts.pass === 0
      ? MISSING_MODULE.exec(output + failures.join("\n")) ?? []
      : [];
    const details = missing === undefined ? failures.join("\n") : `cannot load: ${missing}`;
    console.log(details.replace(/^/gm, "    "));
  }
  console.log(`${passed} tests passed. ${failedFiles} of ${paths.length} files need a verdict.`);
  return failedFiles === 0;
}

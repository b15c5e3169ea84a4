// Runs the tests, examples and manual of an earlier release against this build:
// `npm run test:old -- RELEASE [--list] [PATH...]`. RELEASE is a tag or a commit.
//
// A test that has only gained lines since that release already runs in CI. This script therefore
// selects the test files that have lost or changed a line, and those that import such a helper.
import { execFileSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { root } from "./files.mjs";

/** The tests that run the manual's programs and the examples. */
const ALWAYS_SELECTED = ["test/docs/programs.e2e.test.ts", "test/examples/examples.e2e.test.ts"];

/** These tests fail by chance, or as soon as their defect is fixed. */
const NEVER_SELECTED = /\.nightly\.test\.ts$|^test\/known_issues\//;

/** These paths replace those of the release. */
const FROM_BUILD = [
  "src",
  "workers",
  "package.json",
  "deno.json",
  "dist/lib",
  "dist/src",
  "dist/workers",
];

const MISSING_MODULE = /ERR_MODULE_NOT_FOUND.*|does not provide an export named.*/;
const TIMEOUT_MS = Number(process.env.TEST_FILE_TIMEOUT_MS ?? 300_000);

const { values, positionals: [release, ...parts] } = parseArgs({
  options: { list: { type: "boolean" } },
  allowPositionals: true,
});
if (release === undefined) {
  console.error("Usage: npm run test:old -- RELEASE [--list] [PATH...]");
  process.exit(2);
}

const tree = assembleTree();
const { filesUnder } = await importScript("files.mjs");
/** @type {string[]} */
const modules = ["test", "bench", "examples"].flatMap((folder) => filesUnder(folder))
  .filter((path) => path.endsWith(".ts"));

const selected = selectTests();
console.log(`${selected.length} test files of ${release}`);
if (values.list) console.log(selected.join("\n"));
else if (selected.length === 0 || !await runTests(selected)) process.exitCode = 1;

/** @param {string[]} args */
function git(...args) {
  return execFileSync("git", args, { cwd: root, maxBuffer: 2 ** 30 });
}

/** Returns a temporary folder with the release's tests and this checkout's library. */
function assembleTree() {
  const folder = mkdtempSync(join(tmpdir(), "troupe-old-tests-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  execFileSync("tar", ["x", "-C", folder], { input: git("archive", release) });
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

function selectTests() {
  const rows = git("diff", "--numstat", "--no-renames", release, "--", "test").toString()
    .split("\n").map((row) => row.split("\t"));
  const edited = new Set(rows.filter(([, lost]) => Number(lost) > 0).map(([, , path]) => path));
  /** @param {string} path */
  const isEdited = (path) => [path, ...findImports(path)].some((file) => edited.has(file));
  return modules
    .filter((path) => path.endsWith(".test.ts") && !NEVER_SELECTED.test(path))
    .filter((path) => ALWAYS_SELECTED.includes(path) || isEdited(path))
    .filter((path) => parts.length === 0 || parts.some((part) => path.includes(part)));
}

/** Returns the paths of the modules that a module imports directly. @param {string} path */
function findImports(path) {
  const matches = readFileSync(join(tree, path), "utf8").matchAll(/ from "(\.[^"]+)"/g);
  return [...matches].map(([, target]) => posix.join(posix.dirname(path), target));
}

/**
 * Returns whether every file loaded and passed. A file that cannot load needs a verdict too,
 * because the missing export may be a public one.
 *
 * @param {readonly string[]} paths
 */
async function runTests(paths) {
  await (await importScript("build/compile.mjs")).compile(modules);
  // Releases up to 0.7.0 have no folder for the runner's modules.
  const runner = existsSync(join(tree, "scripts/test")) ? "test/file.mjs" : "test_file.mjs";
  const { runTestFiles } = await importScript(runner);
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

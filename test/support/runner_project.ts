// Runs the test runner on test files that a test supplies.
import { spawnSync } from "node:child_process";
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { root } from "../root.ts";
import { tempDir } from "./temp_dir.ts";

export const IS_DENO = "deno" in process.versions;
export const IS_BUN = "bun" in process.versions;
export const IS_NODE = !IS_DENO && !IS_BUN;

export const RUNNER = [...IS_DENO ? ["run", "-A"] : [], "scripts/test.mjs"];

const PREAMBLE = `import process from "node:process";
import { after, before, describe, it, test } from "node:test";
const fail = () => { throw new Error("planted"); };
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
`;
export const PASSES = 'test("passes", () => pause(20));';

interface RunOptions {
  /** The arguments of the runtime. */
  readonly args?: readonly string[];
  readonly timeoutMs?: number | undefined;
  readonly variables?: object;
  /** Returns the path of a file below `test/`, without `.test.ts`. */
  readonly pathOf?: (index: number) => string;
}

/** Runs a copy of the runner, on this runtime, in a project whose test files contain `files`. */
export async function run(files: readonly string[], options: RunOptions = {}) {
  const { timeoutMs = 60_000, variables, pathOf = (index) => `sample/${index}` } = options;
  await using project = await tempDir();
  for (const path of ["scripts", "src/cli/runtime_version.ts", "test/support/settled.ts"]) {
    cpSync(join(root(), path), join(project.path, path), { recursive: true });
  }
  await project.write("package.json", '{ "type": "module" }');
  const denoConfig = JSON.parse(readFileSync(join(root(), "deno.json"), "utf8"));
  await project.write("deno.json", JSON.stringify({ test: denoConfig.test }));
  await project.write("src/testing.ts", "");
  for (const [index, code] of files.entries()) {
    await project.write(`test/${pathOf(index)}.test.ts`, PREAMBLE + code);
    await project.write(`dist/test/${pathOf(index)}.test.js`, PREAMBLE + code);
  }
  // With this variable, Node would report to the outer test run.
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  return spawnSync(
    process.execPath,
    options.args ?? [...RUNNER, "test/"],
    {
      cwd: project.path,
      env: { ...env, TEST_COSTLY: "", ...variables, TEST_FILE_TIMEOUT_MS: String(timeoutMs) },
      encoding: "utf8",
    },
  );
}

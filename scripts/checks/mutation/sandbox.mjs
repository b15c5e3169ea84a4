// Runs tests against mutants in a temporary copy of the repository.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { text } from "node:stream/consumers";
import { root } from "../../files.mjs";

const COPIED_PATHS = [
  "bench",
  "docs",
  "examples",
  "scripts",
  "src",
  "test",
  "workers",
  "deno.json",
  "deno.lock",
  "package.json",
  "README.md",
];
/** Detects endless loops. Unlike elapsed time, CPU time hardly depends on the machine's load. */
const CPU_LIMIT_SECONDS = 40;
/** Stops a process that waits forever. Its mutant does not count as detected. */
const TIMEOUT_MS = 240_000;
const FAILED_TEST = /^ *(.*) \.\.\. FAILED/m;

/**
 * `looped`: the tests reached the CPU limit. `inconclusive`: the process timed out, or exited
 * without a failed test, such as after a syntax error.
 *
 * @typedef {"passed" | "failed" | "looped" | "inconclusive"} Outcome
 */

/** @typedef {{ outcome: Outcome, failedTest?: string | undefined }} Result */

export class Sandbox {
  path = mkdtempSync(join(tmpdir(), "troupe-mutation-"));
  /** The groups of test files that have passed without a mutant. @type {Set<string>} */
  #checkedGroups = new Set();

  constructor() {
    for (const name of COPIED_PATHS) {
      cpSync(join(root, name), join(this.path, name), { recursive: true });
    }
  }

  /**
   * Runs the groups of test files in order, until a group does not pass. Throws if that group does
   * not pass without the mutant either.
   *
   * @param {import("./mutants.mjs").Mutant} mutant
   * @param {readonly string[][]} groups
   * @returns {Promise<Result>}
   */
  async test(mutant, groups) {
    for (const files of groups) {
      const { outcome, output } = await this.#runWith(mutant, files);
      if (outcome === "passed") continue;
      await this.#checkBaseline(files);
      return { outcome, failedTest: FAILED_TEST.exec(output)?.[1] };
    }
    return { outcome: "passed" };
  }

  remove() {
    rmSync(this.path, { recursive: true, force: true });
  }

  /** @param {import("./mutants.mjs").Mutant} mutant @param {readonly string[]} files */
  async #runWith({ file, source }, files) {
    const path = join(this.path, file);
    const original = readFileSync(path);
    writeFileSync(path, source);
    try {
      return await this.#run(files, CPU_LIMIT_SECONDS);
    } finally {
      writeFileSync(path, original);
    }
  }

  /**
   * Throws unless the files pass without a mutant, in half of the CPU limit.
   *
   * @param {readonly string[]} files
   */
  async #checkBaseline(files) {
    if (this.#checkedGroups.has(files.join())) return;
    const { outcome, output } = await this.#run(files, CPU_LIMIT_SECONDS / 2);
    if (outcome !== "passed") {
      throw new Error(`The tests do not pass without a mutant (${outcome}):\n${output}`);
    }
    this.#checkedGroups.add(files.join());
  }

  /** @param {readonly string[]} files @param {number} cpuSeconds */
  async #run(files, cpuSeconds) {
    // One module imports all files, so that the library loads once.
    const imports = files.map((file) => `import "./${file}";\n`);
    writeFileSync(join(this.path, "group.ts"), imports.join(""));
    const command = `ulimit -c 0; ulimit -S -t ${cpuSeconds}; ` +
      'exec "$0" test -A --no-check --fail-fast group.ts 2>&1';
    const child = spawn("sh", ["-c", command, process.execPath], {
      cwd: this.path,
      env: { ...process.env, NO_COLOR: "1" },
      stdio: ["ignore", "pipe", "inherit"],
      timeout: TIMEOUT_MS,
    });
    const [output, [code, signal]] = await Promise.all([text(child.stdout), once(child, "close")]);
    return { outcome: toOutcome(code, signal, output), output };
  }
}

/** @param {number | null} code @param {string | null} signal @param {string} output @returns {Outcome} */
function toOutcome(code, signal, output) {
  if (code === 0) return "passed";
  if (FAILED_TEST.test(output)) return "failed";
  if (output.includes("SyntaxError")) return "inconclusive";
  if (/Promise resolution is still pending|\(uncaught error\)/.test(output)) return "failed";
  return signal === "SIGXCPU" ? "looped" : "inconclusive";
}

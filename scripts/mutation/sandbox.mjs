// Runs tests against mutants in a temporary copy of the repository.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { text } from "node:stream/consumers";
import { root } from "../files.mjs";

const COPIED_PATHS = ["src", "test", "workers", "deno.json", "deno.lock", "package.json"];
/** Detects endless loops. Unlike elapsed time, CPU time hardly depends on the machine's load. */
const CPU_LIMIT_SECONDS = 20;
/** Stops a process that waits forever. Its mutant does not count as detected. */
const TIMEOUT_MS = 120_000;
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
   * Throws unless each group of test files passes without a mutant, in half of the CPU limit.
   *
   * @param {readonly string[][]} groups
   */
  async checkBaseline(groups) {
    for (const files of groups.filter((files) => !this.#checkedGroups.has(files.join()))) {
      const { outcome, output } = await this.#run(files, CPU_LIMIT_SECONDS / 2);
      if (outcome !== "passed") {
        throw new Error(`The tests do not pass without a mutant (${outcome}):\n${output}`);
      }
      this.#checkedGroups.add(files.join());
    }
  }

  /**
   * Runs the groups of test files in order, until a group does not pass.
   *
   * @param {import("./mutants.mjs").Mutant} mutant
   * @param {readonly string[][]} groups
   * @returns {Promise<Result>}
   */
  async test({ file, source }, groups) {
    const path = join(this.path, file);
    const original = readFileSync(path);
    writeFileSync(path, source);
    try {
      for (const files of groups) {
        const { outcome, output } = await this.#run(files, CPU_LIMIT_SECONDS);
        if (outcome !== "passed") return { outcome, failedTest: FAILED_TEST.exec(output)?.[1] };
      }
      return { outcome: "passed" };
    } finally {
      writeFileSync(path, original);
    }
  }

  remove() {
    rmSync(this.path, { recursive: true, force: true });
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

// `npm run nightly` or `deno task nightly`: runs the checks that take too long for every commit.
// These are the statistical tests, all other tests with their full search budgets, 200,000 random
// elections, and the model checker with wider bounds. Exits with code 1 if any check fails.
import { spawnSync } from "node:child_process";
import process from "node:process";
import { root } from "../files.mjs";

const DENO = "deno" in process.versions;

/** Returns the path of a module for this runtime. Node runs the build, and Deno runs the source. */
const moduleOf = (name) => DENO ? `${name}.ts` : `dist/${name}.js`;

const TESTS = "scripts/test.mjs";
const CLI = moduleOf("src/cli/main");

/** Exit code of a model check that reached `--max-states` without finding a violation. */
const INCONCLUSIVE = 3;

/** Deadline of a test file that searches with its full budget. */
const FILE_TIMEOUT_MS = 2 * 60 * 60_000;

const STEPS = [
  [TESTS, "--tier", "nightly"],
  [TESTS, "--all"],
  [moduleOf("bench/trials/random_elections"), "--seeds", "200000", "--jobs", "2"],
  [CLI, "verify", "--peers", "3", "--epochs", "3", "--restarts", "1"],
  [CLI, "verify", "--peers", "4", "--epochs", "2", "--restarts", "1"],
  [CLI, "verify", "--peers", "3", "--epochs", "2", "--restarts", "2", "--wipes", "1"],
  [CLI, "verify", "--peers", "3", "--epochs", "2", "--restarts", "1", "--disk-faults", "1"],
  [CLI, "verify", "--singleton", "--peers", "4", "--wipes", "1"],
  [CLI, "verify", "--changes", "2", "--wipes", "1"],
  [CLI, "verify", "--changes", "2", "--restarts", "1"],
  [CLI, "verify", "--changes", "1", "--wipes", "1", "--newcomers", "1"],
  [CLI, "verify", "--changes", "2", "--wipes", "1", "--epochs", "3", "--max-states", "20000000"],
  [CLI, "verify", "--peers", "3", "--epochs", "4", "--restarts", "1", "--max-states", "20000000"],
  [CLI, "verify", "--peers", "5", "--epochs", "2", "--restarts", "1", "--max-states", "20000000"],
];

const failed = STEPS.filter((step) => {
  const startedAt = performance.now();
  console.log(`\n== ${step.join(" ")}`);
  const { status } = spawnSync(process.execPath, DENO ? ["run", "-A", ...step] : step, {
    cwd: root,
    stdio: "inherit",
    env: { ...process.env, TEST_BUDGET: "full", TEST_FILE_TIMEOUT_MS: String(FILE_TIMEOUT_MS) },
  });
  console.log(`-- ${((performance.now() - startedAt) / 1000).toFixed(0)} s`);
  return status !== 0 && !(status === INCONCLUSIVE && step.includes("--max-states"));
});
for (const step of failed) console.log(`FAILED: ${step.join(" ")}`);
process.exitCode = failed.length === 0 ? 0 : 1;

// Measures which lines and branches of src/ the selected tests run. It takes the arguments of
// `npm test`. Deno does the measuring, because it runs the source files, whereas Node runs bundles.
import { spawnSync } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { pathToFileURL } from "node:url";
import { root } from "../files.mjs";

const FOLDER = join(root, "coverage");

/**
 * Returns the exit code of a Deno command.
 *
 * @param {readonly string[]} args
 * @param {Record<string, string>} [variables]
 */
function runDeno(args, variables = {}) {
  const env = { ...process.env, ...variables };
  return spawnSync(process.execPath, args, { cwd: root, env, stdio: "inherit" }).status ?? 1;
}

rmSync(FOLDER, { recursive: true, force: true });
const testArgs = ["run", "-A", "scripts/test.mjs", ...process.argv.slice(2)];
const reportArgs = ["coverage", FOLDER, `--include=${pathToFileURL(join(root, "src"))}/`];
const exitCodes = [
  runDeno(testArgs, { DENO_COVERAGE_DIR: FOLDER }),
  runDeno(reportArgs),
  runDeno([...reportArgs, "--html"]),
];
process.exitCode = Math.max(...exitCodes);

// Reads the runner's arguments and environment variables.
import { existsSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { parseArgs } from "node:util";
import { root } from "../files.mjs";
import { runtime } from "./runtime.mjs";
import { ALL_TIERS, DEFAULT_TIERS, RUNTIME_TESTS, testFiles, tierOf, TIERS } from "./tiers.mjs";

const HELP = `Usage: npm test -- [OPTION...] [PATH...]
       deno task test [OPTION...] [PATH...]

Without arguments, runs the quick suite: ${DEFAULT_TIERS.join(" and ")}, without costly tests.
These selections add up, and include the costly tests:

  PATH              the files whose path contains this text, in any tier
  --tier NAME,...   the named tiers
  --all             every tier except nightly
  --runtime         the files whose result depends on the runtime

These options narrow the selection:

  --quick           only the quick suite, such as in: npm test -- --quick keys/jobs/
  --except-runtime  without the files of --runtime
  -t, --test-name-pattern REGEX
                    only the tests and suites whose title matches

Other options:

  --bail            stop at the first failure (alias: --fail-fast)
  --verbose         list every test, with everything that it prints

TEST_COSTLY=1 includes the costly tests in any run, and TEST_COSTLY=0 omits them.

Tiers:

${Object.entries(TIERS).map(([tier, text]) => `  ${tier.padEnd(18)}${text}`).reverse().join("\n")}`;

/** Returns the settings of the run. Exits after `--help` or an invalid argument. */
export function readSettings() {
  const commandLine = parseCommandLine();
  const { bail, help, verbose, "test-name-pattern": patterns } = commandLine.values;
  if (help) {
    console.log(HELP);
    process.exit(0);
  }
  const files = testFiles();
  const selected = select(files, commandLine);
  return {
    selected,
    unselected: files.filter((path) => !selected.includes(path)),
    omitsCostly: omitsCostly(commandLine),
    pattern: patterns?.map(checkPattern).join("|"),
    timeoutMs: readTimeoutMs(),
    bail: bail || commandLine.values["fail-fast"],
    verbose,
  };
}

/** @typedef {ReturnType<typeof parseCommandLine>} CommandLine */

/** @param {CommandLine} commandLine */
function omitsCostly({ values, positionals }) {
  const override = process.env.TEST_COSTLY;
  if (override === "0" || override === "1") return override === "0";
  if (override) exitWith(`TEST_COSTLY must be 0 or 1: ${override}`);
  const hasSelection = positionals.length > 0 ||
    ["all", "tier", "runtime", "test-name-pattern"].some((option) => option in values);
  return values.quick || !hasSelection;
}

/** @param {string} pattern */
function checkPattern(pattern) {
  try {
    return new RegExp(pattern).source;
  } catch (error) {
    return exitWith(`${error.message}. Put a backslash before a literal character such as "(".`);
  }
}

function readTimeoutMs() {
  const text = process.env.TEST_FILE_TIMEOUT_MS ?? "300000";
  if (!(Number(text) > 0)) exitWith(`TEST_FILE_TIMEOUT_MS must be a positive number: ${text}`);
  return Number(text);
}

/** @param {readonly string[]} paths @param {CommandLine} commandLine */
function select(paths, { values, positionals }) {
  const parts = [...positionals, ...values.runtime ? RUNTIME_TESTS : []];
  const excluded = values["except-runtime"] ? RUNTIME_TESTS : [];
  const fallback = parts.length > 0 ? [] : DEFAULT_TIERS;
  const tiers = [
    ...values.all ? ALL_TIERS : [],
    ...values.tier?.flatMap((list) => list.split(",")) ?? [],
  ];
  if (tiers.length === 0) tiers.push(...fallback);
  for (const tier of tiers.filter((tier) => !Object.hasOwn(TIERS, tier))) {
    exitWith(`Unknown tier "${tier}". The tiers are ${Object.keys(TIERS).join(", ")}.`);
  }
  const matches = parts.flatMap((part) => {
    const found = paths.filter((path) => path.includes(part.replaceAll("\\", "/")));
    return found.length > 0 ? found : exitWith(`No test file matches "${part}".`);
  });
  const chosen = paths.filter((path) => tiers.includes(tierOf(path)) || matches.includes(path))
    .filter((path) => !excluded.some((part) => path.includes(part)))
    .filter((path) => !values.quick || DEFAULT_TIERS.includes(tierOf(path)));
  if (chosen.length === 0 && values.quick) exitWith("No selected test file is in a quick tier.");
  if (chosen.length === 0) exitWith(`No test file is in the tier ${tiers.join(" or ")}.`);
  const missing = chosen.find((path) => !existsSync(join(root, runtime.moduleOf(path))));
  if (missing !== undefined) exitWith(`${missing} is not built. Run \`npm run build\` first.`);
  return chosen;
}

function parseCommandLine() {
  try {
    const options = /** @type {const} */ ({
      all: { type: "boolean" },
      bail: { type: "boolean" },
      "fail-fast": { type: "boolean" },
      "test-name-pattern": { type: "string", short: "t", multiple: true },
      help: { type: "boolean", short: "h" },
      quick: { type: "boolean" },
      tier: { type: "string", multiple: true },
      runtime: { type: "boolean" },
      "except-runtime": { type: "boolean" },
      verbose: { type: "boolean" },
    });
    return parseArgs({ options, allowPositionals: true });
  } catch (error) {
    return exitWith(`${error.message}\n\n${HELP}`);
  }
}

/** @param {string} message @returns {never} */
function exitWith(message) {
  console.error(message);
  process.exit(2);
}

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
Any other selection includes the costly tests, unless it has --quick.

These arguments select files in any tier, and add up:

  PATH              the files whose path contains this text
  --runtime         the files whose result depends on the runtime

These options narrow that selection. Without one, they narrow the list of all files:

  --tier NAME,...   only the named tiers, such as in: npm test -- --tier int lab/sweep/
  --all             only the tiers other than nightly
  --quick           only the quick suite

These options omit files or tests:

  --except PATH     without the files whose path contains this text
  --except-runtime  without the files of --runtime
  -t, --test-name-pattern REGEX
                    only the tests and suites whose title matches

A plus sign joins two selections of files, such as in: npm test -- --tier smoke + lab/sweep/

Other options:

  --bail            stop at the first failure (alias: --fail-fast)
  --list            print the paths of the selected files, and run no test
  --verbose         list every test, with everything that it prints

TEST_COSTLY=1 includes the costly tests in any run, and TEST_COSTLY=0 omits them.

Tiers:

${Object.entries(TIERS).map(([tier, text]) => `  ${tier.padEnd(18)}${text}`).reverse().join("\n")}`;

/** Returns the settings of the run. Exits after `--help`, `--list` or an invalid argument. */
export function readSettings() {
  const args = process.argv.slice(2);
  const commandLine = parseCommandLine(args);
  const { bail, help, list, verbose, "test-name-pattern": patterns } = commandLine.values;
  if (help) {
    console.log(HELP);
    process.exit(0);
  }
  const files = testFiles();
  const chosen = splitSelections(args).flatMap((part) => select(files, parseCommandLine(part)));
  const selected = files.filter((path) => chosen.includes(path));
  if (list) {
    console.log(selected.join("\n"));
    process.exit(0);
  }
  const missing = selected.find((path) => !existsSync(join(root, runtime.moduleOf(path))));
  if (missing !== undefined) exitWith(`${missing} is not built. Run \`npm run build\` first.`);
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

/** Returns the arguments between the plus signs. @param {string[]} args @returns {string[][]} */
function splitSelections(args) {
  const plus = args.indexOf("+");
  return plus < 0 ? [args] : [args.slice(0, plus), ...splitSelections(args.slice(plus + 1))];
}

/** @param {readonly string[]} paths @param {CommandLine} commandLine */
function select(paths, { values, positionals }) {
  const parts = [...positionals, ...values.runtime ? RUNTIME_TESTS : []];
  const excludedParts = [...values.except ?? [], ...values["except-runtime"] ? RUNTIME_TESTS : []];
  const tiers = readTiers(values) ?? (parts.length > 0 ? Object.keys(TIERS) : DEFAULT_TIERS);
  const matches = parts.length > 0 ? findMatches(paths, parts) : paths;
  const inTiers = matches.filter((path) => tiers.includes(tierOf(path)));
  if (inTiers.length === 0) exitWith(`No selected test file is in the tier ${tiers.join(" or ")}.`);
  const allowed = inTiers.filter((path) => !values.quick || DEFAULT_TIERS.includes(tierOf(path)));
  if (allowed.length === 0) exitWith("No selected test file is in a quick tier.");
  const excluded = findMatches(paths, excludedParts);
  const chosen = allowed.filter((path) => !excluded.includes(path));
  return chosen.length > 0 ? chosen : exitWith("Every selected test file is excluded.");
}

/** Returns `undefined` if no option names a tier. @param {CommandLine["values"]} values */
function readTiers({ all, tier: lists = [] }) {
  const tiers = [...all ? ALL_TIERS : [], ...lists.flatMap((list) => list.split(","))];
  for (const tier of tiers.filter((tier) => !Object.hasOwn(TIERS, tier))) {
    exitWith(`Unknown tier "${tier}". The tiers are ${Object.keys(TIERS).join(", ")}.`);
  }
  return tiers.length > 0 ? tiers : undefined;
}

/**
 * Returns the paths that contain one of `parts`. Exits if a part matches no path.
 *
 * @param {readonly string[]} paths
 * @param {readonly string[]} parts
 */
function findMatches(paths, parts) {
  return parts.flatMap((part) => {
    const found = paths.filter((path) => path.includes(part.replaceAll("\\", "/")));
    return found.length > 0 ? found : exitWith(`No test file matches "${part}".`);
  });
}

/** @param {string[]} args */
function parseCommandLine(args) {
  try {
    const options = /** @type {const} */ ({
      all: { type: "boolean" },
      bail: { type: "boolean" },
      "fail-fast": { type: "boolean" },
      "test-name-pattern": { type: "string", short: "t", multiple: true },
      help: { type: "boolean", short: "h" },
      list: { type: "boolean" },
      quick: { type: "boolean" },
      tier: { type: "string", multiple: true },
      runtime: { type: "boolean" },
      except: { type: "string", multiple: true },
      "except-runtime": { type: "boolean" },
      verbose: { type: "boolean" },
    });
    return parseArgs({ args, options, allowPositionals: true });
  } catch (error) {
    return exitWith(`${error.message}\n\n${HELP}`);
  }
}

/** @param {string} message @returns {never} */
function exitWith(message) {
  console.error(message);
  process.exit(2);
}

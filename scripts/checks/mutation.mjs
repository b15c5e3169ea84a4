// Measures how many small changes to the core the quick tests detect. Runs on Deno, which needs no
// build after a change.
import process from "node:process";
import { listChangedTargets } from "./mutation/changes.mjs";
import { listMutants } from "./mutation/mutants.mjs";
import { listTestGroups, PARTS } from "./mutation/parts.mjs";
import { Sandbox } from "./mutation/sandbox.mjs";

const USAGE = `Usage: npm run test:mutation -- FIRST[-LAST] [PART... | --since COMMIT [PATH...]]

Tests the mutants with the given numbers in each part, such as 1-20.
With --since, the only part consists of the source lines that have changed since that commit,
in the given files and folders (default: all).
Parts: ${Object.keys(PARTS).join(", ")} (default: all)`;

const VERDICTS = {
  failed: "detected",
  looped: "detected (endless loop)",
  passed: "SURVIVED",
  inconclusive: "INCONCLUSIVE",
};

const [range = "", ...names] = process.argv.slice(2);
const [first, last = first] = range.split("-").map(Number);
const parts = selectParts(names);
if (!(first >= 1 && last >= first) || parts === undefined) {
  console.error(USAGE);
  process.exit(range === "--help" ? 0 : 2);
}

const sandbox = new Sandbox();
process.on("exit", () => sandbox.remove());
process.on("SIGINT", () => process.exit(130));

let total = 0;
let detected = 0;
for (const [name, targets] of parts) {
  const mutants = await listMutants(sandbox.path, targets);
  for (const [index, mutant] of mutants.slice(first - 1, last).entries()) {
    const groups = listTestGroups(mutant.target);
    const { outcome, failedTest } = await sandbox.test(mutant, groups);
    const { file, line, original, replacement } = mutant;
    const verdict = VERDICTS[outcome] + (failedTest === undefined ? "" : ` by: ${failedTest}`);
    console.log(`${name} ${first + index}/${mutants.length} ${file}:${line} ${verdict}`);
    total++;
    if (outcome === "failed" || outcome === "looped") detected++;
    else console.log(`  - ${original}\n  + ${replacement}`);
  }
}
console.log(`${detected} of ${total} mutants detected`);

/** Returns the name and targets of each part, or undefined if a name is unknown. @param {string[]} names */
function selectParts(names) {
  if (names.length === 0) return Object.entries(PARTS);
  if (names.length >= 2 && names[0] === "--since") {
    return [["changes", listChangedTargets(names[1], names.slice(2))]];
  }
  if (names.some((name) => !Object.hasOwn(PARTS, name))) return undefined;
  return names.map((name) => [name, PARTS[name]]);
}

// Checks the project's rules that the compiler cannot, such as layering and determinism. Run `npm
// run purity`, or `node scripts/purity.mjs FOLDER` to check another tree.
import { readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { checkComments } from "./purity/comments.mjs";
import { checkFacades } from "./purity/facades.mjs";
import { filesUnder, root } from "./files.mjs";
import { checkImportGraph } from "./purity/graph.mjs";
import { checkLayering } from "./purity/layering.mjs";
import { checkRetainedFunctions } from "./purity/retained_functions.mjs";
import { checkDeterminism } from "./purity/determinism.mjs";
import { checkSideEffectImports } from "./purity/side_effects.mjs";
import { parse } from "./purity/source.mjs";
import { checkFileHeader, checkLocalNames, checkVersions } from "./purity/texts.mjs";
import { checkTypeCycles } from "./purity/type_cycles.mjs";

/** The top-level folders to skip. They are listed here because Git may not be installed. */
const IGNORED_FOLDERS = [".git", ".troupe", "coverage", "dist", "node_modules"];

const tree = resolve(process.argv[2] ?? root);
const files = readdirSync(tree, { withFileTypes: true }).flatMap((entry) =>
  IGNORED_FOLDERS.includes(entry.name) || entry.name.endsWith(".tgz")
    ? []
    : entry.isDirectory()
    ? filesUnder(entry.name, tree)
    : [entry.name]
);
/** @param {string} file */
const read = (file) => readFileSync(join(tree, file), "utf8");

/** @type {import("./purity/source.mjs").Violation[]} */
const violations = [...checkVersions(read("package.json"), read("deno.json"))];
/** @type {import("typescript").SourceFile[]} */
const sources = [];
for (const file of files) {
  const text = read(file);
  violations.push(...checkLocalNames(file, text), ...checkFileHeader(file, text));
  if (!/\.(ts|mjs)$/.test(file)) continue;
  const source = parse(file, text);
  sources.push(source);
  for (
    const rule of [
      checkLayering,
      checkDeterminism,
      checkFacades,
      checkSideEffectImports,
      checkComments,
      checkRetainedFunctions,
    ]
  ) {
    violations.push(...rule(source));
  }
}
violations.push(...checkImportGraph(sources), ...checkTypeCycles(sources));

for (const { file, line, message } of violations) console.error(`${file}:${line}: ${message}`);
console.log(`purity: ${files.length} files, ${violations.length} violations`);
process.exitCode = violations.length === 0 ? 0 : 1;

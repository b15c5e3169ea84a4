import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, posix } from "node:path";
import { pathToFileURL } from "node:url";
import ts from "typescript";
import { root } from "../files.mjs";

/** The options from tsconfig.json that affect the emitted JavaScript. */
const compilerOptions = {
  target: ts.ScriptTarget.ES2022,
  module: ts.ModuleKind.ESNext,
  rewriteRelativeImportExtensions: true,
  verbatimModuleSyntax: true,
};

/**
 * Transpiles TypeScript to JavaScript without checking types. Throws on a syntax error.
 *
 * @param {string} file
 * @param {string} source
 */
export function compile(file, source) {
  const { outputText, diagnostics = [] } = ts.transpileModule(source, {
    fileName: file,
    compilerOptions,
    reportDiagnostics: true,
  });
  const [first] = diagnostics;
  if (first === undefined) return outputText;
  throw new SyntaxError(`${file}: ${ts.flattenDiagnosticMessageText(first.messageText, " ")}`);
}

/**
 * Returns `files` and all project files that they import, relative to the repository root.
 *
 * @param {readonly string[]} files
 */
function withImports(files) {
  const found = new Set(files);
  for (const file of found) {
    const { importedFiles } = ts.preProcessFile(readFileSync(join(root, file), "utf8"));
    for (const { fileName } of importedFiles) {
      if (fileName.startsWith(".")) found.add(posix.join(posix.dirname(file), fileName));
    }
  }
  return found;
}

/**
 * Compiles the tests and their imports into `lanes` temporary copies, so that mutants can run in
 * parallel without changing the working tree. Returns the folders of the copies.
 *
 * @param {readonly string[]} tests
 * @param {number} lanes
 */
export function openWorkshop(tests, lanes) {
  const folder = mkdtempSync(join(tmpdir(), "troupe-mutation-"));
  // A signal's default action skips `exit` handlers, so turn the signals into a normal exit.
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
  for (const signal of /** @type {const} */ (["SIGINT", "SIGTERM", "SIGHUP"])) {
    process.once(signal, () => process.exit(130));
  }
  const first = join(folder, "0");
  for (const file of withImports(tests)) {
    const target = join(first, compiledOf(file));
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, compile(file, readFileSync(join(root, file), "utf8")));
  }
  writeFileSync(join(first, "package.json"), `{ "type": "module" }`);
  writeFileSync(join(first, "all_tests.js"), renderTestEntry(tests));
  const copies = Array.from({ length: lanes }, (_, lane) => join(folder, String(lane)));
  for (const copy of copies.slice(1)) cpSync(first, copy, { recursive: true });
  for (const copy of copies) {
    symlinkSync(join(root, "node_modules"), join(copy, "node_modules"), "junction");
  }
  return copies;
}

/** @param {string} file */
export function compiledOf(file) {
  return file.replace(/\.ts$/, ".js");
}

/** Returns a module that imports `tests` in order. @param {readonly string[]} tests */
function renderTestEntry(tests) {
  return tests.map((test) => `await import("./${compiledOf(test)}");\n`).join("");
}

/** The URL of the test reporter that stops at the first failure. */
export const reporter = pathToFileURL(join(root, "scripts/mutation/first_failure.mjs")).href;

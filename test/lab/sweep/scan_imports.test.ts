import assert from "node:assert/strict";
import { test } from "node:test";
import {
  isRelative,
  scanImports,
  type ScannedImports,
} from "../../../src/lab/sweep/scan_imports.ts";

const NOTHING: ScannedImports = {
  staticImports: [],
  dynamicImports: [],
  namedScripts: [],
  hasComputedImport: false,
  hasIndirectRequire: false,
};

function assertScans(texts: readonly string[], expected: Partial<ScannedImports>): void {
  for (const text of texts) assert.deepEqual(scanImports(text), { ...NOTHING, ...expected }, text);
}

test("scanImports() finds an import declaration, whatever surrounds it", () => {
  assertScans([
    'import "./a"',
    "import{a}from'./a'",
    'export * from "./a"; import b from "./a"',
    '/* before */ import "./a"; /* after */',
    '// before\nimport "./a"; // after',
    "f('//'); import './a'; f('')",
    'f("\\"/*"); import "./a"; f("*/")',
    'f(`\\``); import "./a"; f(``)',
    'const quote = /[/"`]/; import "./a"; // `',
    'import type { B } from "b"; import { type A } from "./a"',
  ], { staticImports: ["./a"] });
});

test("scanImports() ignores the imports of types, and those in comments and strings", () => {
  assertScans([
    'import type { A } from "./a"',
    'export type * as A from "./a"',
    '// import "./a"; import "b"',
    '/*\nrequire("./a") */',
    "f('import \"./a\"')",
  ], {});
});

test("scanImports() finds the literal argument of import() and require()", () => {
  assertScans([
    'import("./a")',
    'import(\n  `./a`,\n  { with: { type: "json" } })',
    'import(new URL("./a", import.meta.url))',
    'import(import.meta.resolve("./a"))',
    'import(new URL("a", import.meta.url).href)',
    'f(`\n${import("./a")}`)',
    'function f() { return /"/; } import("./a"); // "',
    "require ('./a')",
    'createRequire(import.meta.url)("./a")',
    'module.createRequire(__filename)("./a")',
    'const require = module.createRequire(import.meta.filename); require("./a")',
  ], { dynamicImports: ["./a"] });
  assertScans(["import(`./${name}`)"], { dynamicImports: ["./${}"] });
});

test("scanImports() finds a script that a string names", () => {
  assertScans(['f("a.mts")', "x = 'a.mts'", "f( `a.mts`)"], { namedScripts: ["a.mts"] });
  assertScans(['f("a.json")', "// see `a.js`"], {});
  assertScans(['import "./a.js"'], { staticImports: ["./a.js"] });
});

test("scanImports() reports a computed argument", () => {
  assertScans([
    "import(name)",
    "f(`${import(name)}`)",
    'import(new URL("./a", base))',
    'require("./" + name)',
    "createRequire(import.meta.url)(name)",
    "module.createRequire(import.meta.url)(name)",
  ], { hasComputedImport: true });
});

test("scanImports() reports a require() that it cannot follow", () => {
  assertScans([
    'const load = createRequire(import.meta.url); load("./a")',
    "const require = createRequire(otherFile)",
    'createRequire(otherFile)("./a")',
    "const { createRequire: create } = module",
    "const load = isOld ? require : other",
    "names.map(require)",
    "require.call(null, name)",
  ], { hasIndirectRequire: true });
  assertScans(
    ['import { createRequire as create } from "m"', 'import { require } from "m"'],
    { staticImports: ["m"], hasIndirectRequire: true },
  );
});

test("scanImports() ignores mentions of import and require that load nothing", () => {
  assertScans([
    "const { createRequire } = module; let require = createRequire(import.meta.url)",
    'if (require.main === module && typeof require === "function") require.resolve(name)',
    "createRequire(import.meta.url).resolve(name)",
    "const rules = { require(quorum) {}, import(file) {} }; rules.require(3); rules.import(f)",
    "const options = { require: true }; f(options.require, required, $require)",
    '// We require a quorum, and import(name)\nf("require")',
  ], {});
});

test("isRelative() accepts only a path that starts at the importer's folder", () => {
  const relative = [".", "..", "./a", "../a"];
  for (const specifier of [...relative, ".a", "...", "/a", "a/./b", "a/.."]) {
    assert.equal(isRelative(specifier), relative.includes(specifier), specifier);
  }
});

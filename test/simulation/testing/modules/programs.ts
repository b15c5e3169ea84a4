// Small programs that must give the same result in a real thread and in a simulated thread.

/** The files of each program. The default export of `main.js` receives the actor's context. */
export const PROGRAMS: Record<string, Record<string, string>> = {
  "a variable that its module changes later": {
    "count.js": "export let count = 0; export const add = () => { [count] = [count + 1]; };",
    "all.js":
      'export * from "./count.js"; import { count } from "./count.js"; export { count as same };',
    "main.js":
      'import { add, count, same } from "./all.js"; export default () => (add(), [count, same]);',
  },
  "a cycle that calls a hoisted function": {
    "b.js": 'import { early } from "./main.js"; export const got = early();',
    "main.js":
      'import { got } from "./b.js"; export function early() { return 7; } export default () => got;',
  },
  "a cycle that reads a constant too early": {
    "b.js":
      'import { late } from "./main.js"; export let got; try { got = late; } catch (e) { got = e.name; }',
    "main.js": 'import { got } from "./b.js"; export const late = 1; export default () => got;',
  },
  "a cycle through export *": {
    "all.js":
      'import "./core.js"; export { client } from "./client.js"; export * from "./core.js";',
    "core.js": "export const create = () => 1;",
    "client.js": 'import { create } from "./all.js"; export const client = create();',
    "main.js":
      'import * as all from "./all.js"; export default () => [Object.keys(all), all.client];',
  },
  "the order of evaluation with top-level await": {
    "log.js": "export default [];",
    "slow.js":
      'import log from "./log.js"; log.push("a"); await new Promise((r) => setTimeout(r, 5)); log.push("c");',
    "fast.js": 'import log from "./log.js"; log.push("b");',
    "main.js":
      'log.push("d"); import log from "./log.js"; import "./slow.js"; import "./fast.js"; export default () => log;',
  },
  "forms of default exports": {
    "a.js": "export default class {}\n(0)",
    "b.js": "export default async function*() {}\n[0]",
    "c.js": "#!/usr/bin/env node\nconst x = 1\nexport default(x, () => {})",
    "d.js":
      'const v = 3; export { v as "a b", v as __proto__ }; export const { p, q: [r = 2] } = { p: 1, q: [] };',
    "main.js":
      `import a from "./a.js"; import b from "./b.js"; import c from "./c.js"; import * as d from "./d.js";
      export default () => [a.name, b.name, c.name, Object.entries(d), typeof this];`,
  },
  "a missing export": {
    "a.js": "export const a = 1;",
    "main.js": 'import { b } from "./a.js"; export default () => b;',
  },
  "a name that the runtime cannot find in a CommonJS file": {
    "a.cjs": 'module.exports["h" + "idden"] = 1;',
    "main.js": 'import { hidden } from "./a.cjs"; export default () => hidden;',
  },
  "an import without its extension": {
    "a.js": "export default 1;",
    "main.js": 'import a from "./a"; export default () => a;',
  },
  "the variables of CommonJS in an ES module": {
    "main.js": "export default () => [typeof require, typeof exports, typeof __dirname];",
  },
  "the default export of compiled CommonJS": {
    "a.cjs": 'exports.__esModule = true; exports.default = "inner"; exports.named = 2;',
    "main.js": 'import a, { named } from "./a.cjs"; export default () => [a, named];',
  },
  "the conditions of a package": {
    "node_modules/p/package.json":
      '{ "name": "p", "module": "m.mjs", "exports": { "module": "./m.mjs", "import": "./i.mjs", "require": "./r.cjs" } }',
    "node_modules/p/m.mjs": 'export default "module";',
    "node_modules/p/i.mjs": 'export default "import";',
    "node_modules/p/r.cjs": 'module.exports = "require";',
    "a.cjs": 'module.exports = require("p");',
    "main.js": 'import p from "p"; import a from "./a.cjs"; export default () => [p, a];',
  },
  "a package that claims to have no side effects": {
    "node_modules/p/package.json":
      '{ "name": "p", "type": "module", "main": "i.js", "sideEffects": false }',
    "node_modules/p/i.js": 'import "./effect.js"; export { list } from "./list.js";',
    "node_modules/p/list.js": "export const list = [];",
    "node_modules/p/effect.js": 'import { list } from "./list.js"; list.push(1);',
    "main.js": 'import { list } from "p"; export default () => list;',
  },
  "createRequire and import share one copy": {
    "a.cjs": "exports.count = 0;",
    "main.js": `import { createRequire } from "node:module"; import a from "./a.cjs";
      export default () => [++a.count, ++createRequire(import.meta.url)("./a.cjs").count];`,
  },
  "require of an ES module": {
    "state.js": "export const state = { count: 0 };",
    "b.js": 'import { state } from "./state.js"; export default () => ++state.count;',
    "a.cjs": 'module.exports = () => require("./b.js").default();',
    "main.js":
      'import add from "./a.cjs"; import { state } from "./state.js"; export default () => [add(), state.count];',
  },
  "an import in a CommonJS file": {
    "b.js": "let count = 0; export const add = () => ++count;",
    "a.cjs": "module.exports = (name) => import(name);",
    "main.js":
      'import load from "./a.cjs"; export default async () => (await load("./b.js")).add();',
  },
  "optional dependencies": {
    "a.cjs": 'try { require("absent"); } catch (e) { module.exports = e.code; }',
    "main.js":
      'import a from "./a.cjs"; export default async () => [a, await import("./absent.js").catch((e) => e.code)];',
  },
  "an optional package": {
    "main.js": 'export default () => import("absent").catch((e) => e.code);',
  },
  "sloppy CommonJS, its cycles and its cache": {
    "b.cjs": 'exports.seen = require("./a.cjs").first; exports.hasParent = Boolean(module.parent);',
    "a.cjs": `implicitGlobal = 1; exports.first = 1; exports.b = require("./b.cjs");
      delete require.cache[require.resolve("./b.cjs")]; exports.isNew = require("./b.cjs") !== exports.b;`,
    "main.js": 'import a from "./a.cjs"; export default () => a;',
  },
  "the file name in a stack frame": {
    "a.cjs":
      `const old = Error.prepareStackTrace; Error.prepareStackTrace = (_, frames) => frames[0]?.getFileName() ?? "";
      module.exports = new Error().stack.slice(-5); Error.prepareStackTrace = old;`,
    "main.js":
      `import a from "./a.cjs";\nexport function f() { return new Error().stack.match(/main.js:\\d+:\\d+/)[0]; }
      export default () => [a, f()];`,
  },
  "JSON": {
    "a.json": '{ "count": 0 }',
    "main.js": `import a from "./a.json" with { type: "json" };
      export default async () => [++a.count, ++(await import("./a.json", { with: { type: "json" } })).default.count];`,
  },
  "a query in an import": {
    "a.js": "export const url = import.meta.url.slice(-8), state = {};",
    "main.js":
      'import * as a from "./a.js?v=1"; import * as b from "./a.js"; export default () => [a.url, a.state === b.state];',
  },
  "import.meta": {
    "main.js":
      'export default () => [import.meta.url, import.meta.dirname, import.meta.resolve("./x.js"), import.meta.resolve("fs")];',
  },
  "the text of a function": {
    "main.js": "const f = (a) => { const g = () => a; return g; }; export default () => String(f);",
  },
  "TypeScript": {
    "a.ts":
      "let count: number = 0;\ntype T = string;\nexport function add(): [number, T] { return [++count, new Error().stack!.match(/a.ts:\\d+:\\d+/)![0]]; }",
    "main.js": 'export { add as default } from "./a.ts";',
  },
  "TypeScript in an .mts file": {
    "a.mts": "let count: number = 0; export const add = (): number => ++count;",
    "main.js": 'export { add as default } from "./a.mts";',
  },
  "TypeScript as CommonJS": {
    "a.cts":
      "let count: number = 0;\ntype T = string;\nmodule.exports = (): [number, T] => [++count, new Error().stack!.match(/a.cts:\\d+:\\d+/)![0]];",
    "main.js": 'export { default } from "./a.cts";',
  },
  "a top-level await of zlib": {
    "main.js": `import { promisify } from "node:util"; import { gzip } from "node:zlib";
      const { length } = await promisify(gzip)("text"); export default () => length;`,
  },
  "a top-level await of fs and crypto": {
    "main.js":
      `import { promisify } from "node:util"; import fs from "node:fs"; import { scrypt } from "node:crypto";
      const text = await promisify(fs.readFile)(new URL("./package.json", import.meta.url), "utf8");
      const missing = await promisify(fs.stat)("absent").catch((error) => error.code);
      const key = await promisify(scrypt)("a", "b", 2, { N: 2 });
      export default () => [text, missing, key.toString("hex")];`,
  },
  "the receiver of an imported function": {
    "b.js": `import { isBare as early } from "./main.js"; export const wasBare = early();
      export let isBare = () => false; export function replace() { isBare = function () { return this === undefined; }; }`,
    "main.js": `import { isBare as changing, replace, wasBare } from "./b.js";
      export function isBare() { return this === undefined; }
      export default () => (replace(), [wasBare, changing()]);`,
  },
  "a cycle that reaches a module before its turn": {
    "b.js": 'import { early } from "./main.js"; export const got = early();',
    "c.js":
      'import { base } from "./d.js"; export function seven() { return 7; } export const sum = base + 1;',
    "d.js": "export const base = 1;",
    "main.js": `import { got } from "./b.js"; import { seven, sum } from "./c.js";
      export function early() { return seven(); } export default () => [got, sum];`,
  },
  "a cycle whose first module calls back while it runs": {
    "b.js": 'import { base } from "./main.js"; export const next = () => base + 1;',
    "main.js":
      'import { next } from "./b.js"; export const base = 1; const got = next(); export default () => got;',
  },
  "an import of a cycle that still awaits": {
    "a.js": 'import "./b.js"; await new Promise((r) => setTimeout(r, 5)); export const late = 1;',
    "b.js": 'export { late } from "./a.js";',
    "c.js": 'import { late } from "./b.js"; export default late;',
    "main.js": 'import "./a.js"; import c from "./c.js"; export default () => c;',
  },
  "a cycle that throws": {
    "a.js": 'import "./b.js"; throw new Error("of a");',
    "b.js": 'import "./a.js";',
    "main.js": `const load = (name) => import(name).then(() => "loaded", (error) => error.message);
      export default async () => [await load("./a.js"), await load("./b.js")];`,
  },
  "a module that imports its own namespace": {
    "main.js":
      `import * as self from "./main.js"; export * as again from "./main.js"; export const a = 1;
      const seen = self.a; export default () => [seen, self.again.a, Object.keys(self)];`,
  },
  "an assignment to an import": {
    "a.js": "export const a = 1;",
    "main.js":
      'import { a } from "./a.js"; export default () => { try { a = 2; } catch (e) { return e.name; } };',
  },
  "a variable that a field's initializer changes": {
    "a.js": 'export let count = 0; export class A { id = ++count; [await "name"]() {} }',
    "main.js": 'import { A, count } from "./a.js"; export default () => [new A().id, count];',
  },
  "comments between the keywords of an export": {
    "a.js": "export /* default */ default // function(\nfunction /* ( */ () { return 1; }",
    "main.js": 'import a from "./a.js"; export default () => [a.name, a()];',
  },
  "the named exports of a CommonJS file": {
    "a.cjs": `Object.defineProperty(exports, "hidden", { value: 1 });
      exports.count = 0; exports.add = () => ++exports.count;`,
    "all.js": 'export * from "./a.cjs";',
    "main.js": `import * as a from "./a.cjs"; import { add, hidden } from "./all.js";
      export default () => [add(), a.count, a.default.count, hidden];`,
  },
  "a script without imports or exports": {
    "a.js": "globalThis.kindOfScript = [typeof module, (function () { return typeof this; })()];",
    "main.js": 'import "./a.js"; export default () => globalThis.kindOfScript;',
  },
  "a file with a byte order mark and CRLF": {
    "a.js": "\ufeffexport {\r\n  a as default,\r\n};\r\nconst a = `\r\n`;\r\n",
    "main.js": 'import a from "./a.js"; export default () => a;',
  },
  "a folder whose name needs escaping": {
    "Zoë's #1/a.cjs": "module.exports = __filename;",
    "Zoë's #1/b.js": 'export { default } from "./a.cjs";',
    "main.js": 'import b from "./Zoë\'s %231/b.js"; export default () => b;',
  },
  "an import that a package hides from its compiler": {
    "a.cjs": 'module.exports = new Function("name", "return import(name)");',
    "main.js":
      'import load from "./a.cjs"; export default (ctx) => ctx.real(async () => (await load("node:path")).sep);',
  },
  "an import that a real call awaits": {
    "a.js": "export default 1;",
    "main.js": `export default (ctx) => {
      const loading = import("./a.js");
      return ctx.real(async () => (await loading).default);
    };`,
  },
  "an import assertion": {
    "a.json": "1",
    "main.js": 'import a from "./a.json" assert { type: "json" }; export default () => a;',
  },
  "a missing JSON file": {
    "main.js":
      'export default () => import("./a.json", { with: { type: "json" } }).catch((e) => e.code);',
  },
  "a missing export below require": {
    "a.js": "export const a = 1;",
    "b.js": 'import { b } from "./a.js"; export default b;',
    "c.cjs": 'try { require("./b.js"); } catch (e) { module.exports = e.name; }',
    "main.js": 'import c from "./c.cjs"; export default () => c;',
  },
};

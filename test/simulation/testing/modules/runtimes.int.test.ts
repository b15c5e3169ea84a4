import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { createProject, IMPORT_ACTOR, IMPORTS, ON_DENO, runMain, runRuntime } from "./project.ts";

/** Prints the result of `run()` in a simulated thread, or the reason why its actor did not start. */
const createMain = (file = "actor.mjs", setup = "") => `${IMPORTS}
${setup}
const world = await simulate({ seed: 1 });
const started = world.spawn(fromModule(new URL("${file}", import.meta.url)));
console.log(await started.then((ref) => ref.ask.run(), (error) => error.message));
await world.close();`;

const createActor = (head: string, result: string) =>
  `${IMPORT_ACTOR}\n${head}\nexport default actor(() => ({ run: () => ${result} }));`;

test("a runtime whose loader works differently fails with the name of freshModules", async () => {
  const changes = [
    // This `require()` runs a file without `_compile`, and that one ignores its format argument.
    "Module.prototype.load = () => {}; Module._extensions['.cjs'] = () => {};",
    "const { _compile } = Module.prototype; Module.prototype._compile = function (text, path) { return _compile.call(this, text, path, 'commonjs'); };",
  ];
  for (const change of changes) {
    await using dir = await createProject({
      "main.mjs": createMain("actor.mjs", `import Module from "node:module"; ${change}`),
      "actor.mjs": createActor("", '"started"'),
    });
    assert.match((await runMain(dir)).stdout, /cannot copy .* set freshModules: false/);
  }
});

test("syntax that only the runtime understands fails with the name of freshModules", async () => {
  await using dir = await createProject({
    "main.mjs": createMain(),
    "actor.mjs": createActor('const load = () => import.source("./a.wasm");', '"started"'),
  });
  assert.match((await runMain(dir)).stdout, /cannot copy .*actor\.mjs .* set freshModules: false/);
});

test("a TypeScript actor names tsx if the runtime cannot load it", {
  skip: ON_DENO && "it knows TypeScript",
}, async () => {
  await using dir = await createProject({
    "main.mjs": createMain("actor.mts"),
    "actor.mts": createActor("const answer: number = 42;", "answer"),
  });
  const flags = ["--no-strip-types"];
  assert.match((await runMain(dir, flags)).stdout, /cannot load this TypeScript .*--import=tsx/);
  flags.push(`--import=${import.meta.resolve("tsx")}`);
  assert.equal((await runMain(dir, flags)).stdout, "42\n");
});

test("a simulated thread gets the export conditions of the process", {
  skip: ON_DENO && "with troupe's configuration, it ignores this package.json",
}, async () => {
  await using dir = await createProject({
    "package.json": '{ "imports": { "#db": { "test": "./test.mjs", "default": "./real.mjs" } } }',
    "test.mjs": 'export default "test";',
    "real.mjs": 'export default "real";',
    "main.mjs": createMain(),
    "actor.mjs": createActor('import name from "#db";', "name"),
  });
  assert.equal((await runMain(dir, ["--conditions=test"])).stdout, "test\n");
});

test("troupe/testing loads although the working directory was deleted", {
  skip: ON_DENO && "it needs a working directory",
}, async () => {
  await using dir = await createProject({
    "main.mjs": `import fs from "node:fs";
process.chdir(fs.mkdtempSync("deleted"));
fs.rmdirSync(fs.realpathSync.native("."));
await import("./imports.mjs");
console.log("loaded");`,
    "imports.mjs": IMPORTS,
  });
  assert.equal((await runMain(dir)).stdout, "loaded\n");
});

test("process.exit() in a callback that ctx.real() left behind works after the world has closed", async () => {
  await using dir = await createProject({
    "main.mjs": `${IMPORTS}
const { promise, resolve } = Promise.withResolvers();
const world = await simulate({ seed: 1 });
const listen = () => void promise.then(() => process.exit(3));
const ref = await world.spawn(actor((ctx) => ({ run: () => ctx.real(listen) })));
await ref.ask.run();
await world.close();
resolve();`,
  });
  await assert.rejects(runMain(dir), { code: 3 });
});

test("a module without a local file is shared, with a warning", async () => {
  await using dir = await createProject({
    "main.mjs": createMain(),
    "actor.mjs": createActor('import one from "data:text/javascript,export default 1";', "one"),
  });
  const { stdout, stderr } = await runMain(dir);
  assert.equal(stdout, "1\n");
  assert.match(stderr, /cannot copy "data:.* All threads share this module/);
});

test("I/O that is not simulated names freshModules only at the top level of a module", async () => {
  await using dir = await createProject({
    "main.mjs": createMain(),
    "actor.mjs": createActor(
      'import fs from "node:fs"; fs.existsSync("a");',
      "fs.readdirSync('.')",
    ),
  });
  const { stderr } = await runMain(dir);
  assert.match(stderr, /uses fs\.existsSync at .* set freshModules: false/);
  assert.match(stderr, /uses fs\.readdirSync at .* ctx\.real\(\(\) => \.\.\.\)\.$/m);
});

const COVERED = createActor('function used() { return "used"; }\nfunction unused() {}', "used()");

test("V8's coverage counts the code of a copy at its place in the file", {
  skip: ON_DENO && "it leaves copies out",
}, async () => {
  await using dir = await createProject({ "main.mjs": createMain(), "actor.mjs": COVERED });
  await runMain(dir, [], { NODE_V8_COVERAGE: "coverage" });
  const [report] = await readdir(join(dir.path, "coverage"));
  const { result } = JSON.parse(await readFile(join(dir.path, "coverage", report), "utf8"));
  const called = result.filter(({ url }) => url.endsWith("/actor.mjs"))
    .flatMap(({ functions }) => functions)
    .filter(({ functionName, ranges }) => functionName.endsWith("used") && ranges[0].count > 0)
    .map(({ ranges: [range] }) => COVERED.slice(range.startOffset, range.endOffset));
  assert.deepEqual(called, ['function used() { return "used"; }']);
});

test("deno coverage reports on a program that has run copies", {
  skip: !ON_DENO && "it needs Deno",
}, async () => {
  await using dir = await createProject({ "main.mjs": createMain(), "actor.mjs": COVERED });
  assert.equal((await runMain(dir, ["--coverage=coverage"])).stdout, "used\n");
  const { stdout } = await runRuntime(dir, ["coverage", "--include=(main|actor).mjs", "coverage"]);
  assert.match(stdout, /main\.mjs/);
});

test("a package reads its own files without a warning, and other reads name its line", async () => {
  await using dir = await createProject({
    "main.mjs": createMain(),
    "actor.mjs": createActor('import engine from "./node_modules/engine/index.cjs";', "engine"),
    "node_modules/engine/engine.bin": "code",
    "node_modules/engine/index.cjs": `const fs = require("node:fs");
      module.exports = fs.readFileSync(__dirname + "/engine.bin").length;
      fs.existsSync("settings.json");`,
  });
  const { stdout, stderr } = await runMain(dir);
  assert.equal(stdout, "4\n");
  assert.deepEqual(stderr.match(/uses \S+|(?<=engine.)index\.cjs:\d+/g), [
    "uses fs.existsSync",
    "index.cjs:3",
  ]);
});

test("a hook of the test causes a warning only if a thread's module depends on it", {
  skip: ON_DENO && "the test uses the hooks of Node.js",
}, async () => {
  const setup = `import { registerHooks } from "node:module";
    registerHooks({ resolve: (name, context, next) => next(name.replace("@/", "./"), context) });`;
  const run = async (folder: string) => {
    await using dir = await createProject({
      "main.mjs": createMain("actor.mjs", setup),
      "actor.mjs": createActor(`import price from "${folder}/price.mjs";`, "price"),
      "price.mjs": "export default 5;",
    });
    return await runMain(dir);
  };
  assert.deepEqual({ ...await run(".") }, { stdout: "5\n", stderr: "" });
  assert.match((await run("@")).stderr, /hook from registerHooks\(\), which a real worker/);
});

test("a new world runs the new text of an edited file", async () => {
  await using dir = await createProject({
    "main.mjs": `${createMain()}
      process.getBuiltinModule("node:fs").writeFileSync("price.mjs", "export default 10;");
      await using next = await simulate({ seed: 1 });
      console.log(await (await next.spawn(fromModule(new URL("actor.mjs", import.meta.url)))).ask.run());`,
    "actor.mjs": createActor('import price from "./price.mjs";', "price"),
    "price.mjs": "export default 5;",
    "preload.mjs": "",
  });
  for (const flags of ON_DENO ? [["-W"]] : [[], ["--import", "./preload.mjs"]]) {
    await dir.write("price.mjs", "export default 5;");
    assert.equal((await runMain(dir, flags)).stdout, "5\n10\n");
  }
});

test("a running thread keeps its modules if a later world finds an edited file", async () => {
  await using dir = await createProject({
    "main.mjs": `${IMPORTS}
      await using world = await simulate({ seed: 1 });
      const ref = await world.spawn(fromModule(new URL("actor.mjs", import.meta.url)));
      process.getBuiltinModule("node:fs").writeFileSync("price.mjs", "const price = 10; export { price as default };");
      await using next = await simulate({ seed: 1 });
      console.log(await ref.ask.run());`,
    "actor.mjs": createActor(
      'import "./price.mjs"; import * as cart from "./cart.mjs";',
      'Promise.all([import("./cart.mjs"), import("./late.mjs")])' +
        ".then(([again, price]) => `${again === cart} ${price.default}`)",
    ),
    "cart.mjs": "export const items = [];",
    "late.mjs": 'export { default } from "./price.mjs";',
    "price.mjs": "export default 5;",
  });
  assert.equal((await runMain(dir, ON_DENO ? ["-W"] : [])).stdout, "true 5\n");
});

test("a thread can add a handler to require.extensions", async () => {
  await using dir = await createProject({
    "main.mjs": createMain(),
    "actor.mjs": createActor('import text from "./text.cjs";', "text"),
    "text.cjs": `require.extensions[".txt"] = (module, path) => {
        module.exports = require("node:fs").readFileSync(path, "utf8");
      };
      module.exports = String(require("./note.txt"));`,
    "note.txt": "a note",
  });
  assert.deepEqual({ ...await runMain(dir) }, { stdout: "a note\n", stderr: "" });
});

test("a module with a changing import looks up Math once, and still sees the change", async () => {
  const setup = `let reads = 0; const { Math } = globalThis;
    Object.defineProperty(globalThis, "Math", { get: () => (reads++, Math) });
    globalThis.countReads = (work) => { const before = reads; work(); return reads - before; };`;
  await using dir = await createProject({
    "main.mjs": createMain("actor.mjs", setup),
    "actor.mjs": createActor(
      'import { level, raise } from "./level.mjs";',
      "[countReads(() => Math.max(raise(), level)), level].join()",
    ),
    "level.mjs": "export let level = 0; export const raise = () => ++level;",
  });
  assert.equal((await runMain(dir)).stdout, "0,1\n");
});

test("a timer function that was saved before troupe/testing loaded causes a warning", async () => {
  await using dir = await createProject({
    "saved.mjs": "const saved = setTimeout;\nexport const later = (fn) => void saved(fn, 1);",
    "main.mjs": `import { later } from "./saved.mjs"; ${IMPORTS}
      await using world = await simulate({ seed: 1 });
      await world.spawn(actor(() => (later(() => {}), {})));`,
  });
  assert.match((await runMain(dir)).stderr, /real timer at .*saved\.mjs:2, .* global setTimeout/);
});

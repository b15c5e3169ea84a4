import assert from "node:assert/strict";
import { symlink } from "node:fs/promises";
import { basename, extname, join } from "node:path";
import { test } from "node:test";
import { type CodeSnapshot, CodeSnapshots } from "../../../src/lab/sweep/code_snapshot.ts";
import { planSweep } from "../../../src/lab/sweep/mod.ts";
import type { SourceFile } from "../../../src/lab/sweep/source_file.ts";
import { type TempDir, tempDir } from "../../support/temp_dir.ts";

const LAB = new URL(`../../../src/lab${extname(import.meta.url)}`, import.meta.url);
const POLICY = "export default () => ({});";

const namesOf = (files: readonly SourceFile[]): string[] => files.map(({ path }) => basename(path));

/** Returns the snapshot of the module `text`, beside the files a.js, b.js and b.ts. */
async function snapshotOf(text: string): Promise<CodeSnapshot> {
  await using dir = await tempDir();
  for (const name of ["a.js", "b.js", "b.ts"]) await dir.write(name, "");
  await dir.write("main.js", text);
  return await new CodeSnapshots().take(join(dir.path, "main.js"), { name: "a" });
}

/** Asserts that both a running sweep and `--reuse` notice an edit of the file `edited`. */
async function assertNoticesEdit(dir: TempDir, scenario: string, edited: string): Promise<void> {
  const options = { cwd: dir.path, axes: [], set: {} };
  const [before] = await planSweep([scenario], options);
  await dir.write(edited, `${POLICY} // edited`);
  const [after] = await planSweep([scenario], options);
  const changed = before!.code!.files.find((file) => file.hasChanged());
  assert.equal(basename(changed?.path ?? ""), basename(edited));
  assert.notEqual(after!.code!.hash, before!.code!.hash);
}

test("a sweep notices an edit of the policy that a scenario program names by its path", async () => {
  await using dir = await tempDir();
  await dir.write("rules.mjs", POLICY);
  await dir.write(
    "scenarios/p.mjs",
    `import { scenario } from "${LAB}";
    export default scenario("p", (c) => c.start({ policy: "rules.mjs" }));`,
  );
  await assertNoticesEdit(dir, "scenarios/p.mjs", "rules.mjs");
});

test("a sweep notices an edit of an actor module, however the system locates it", async () => {
  const locations = [
    'new URL("./worker.js", import.meta.url)',
    'moduleUrl("./worker.js", import.meta.url)',
    "moduleUrl(`./worker.ts`, import.meta.url)",
    'import.meta.resolve("./worker.js")',
    'pathToFileURL(join(import.meta.dirname, "worker.js"))',
  ];
  for (const location of locations) {
    await using dir = await tempDir();
    await dir.write("worker.js", "");
    await dir.write("system.js", `fromModule(${location});`);
    const before = await new CodeSnapshots().take(join(dir.path, "system.js"));
    await dir.write("worker.js", "edited");
    const after = await new CodeSnapshots().take(join(dir.path, "system.js"));
    assert.deepEqual(namesOf(before.files), ["system.js", "worker.js"], location);
    assert.notEqual(after.hash, before.hash, location);
  }
});

test("a sweep notices an edit of a file that a policy in a symlinked folder imports", async () => {
  await using dir = await tempDir();
  const importedBy = { node: "shared/base.mjs", deno: "base.mjs" };
  for (const path of Object.values(importedBy)) await dir.write(path, POLICY);
  await dir.write("shared/policies/rules.mjs", 'export { default } from "../base.mjs";');
  await symlink(join(dir.path, "shared/policies"), join(dir.path, "policies"), "junction");
  await dir.write("s.yaml", "scenario: s\ncluster: { policy: policies/rules.mjs }\nuntil: 1s\n");
  for (const path of Object.values(importedBy)) await assertNoticesEdit(dir, "s.yaml", path);
});

test("a snapshot finds the files to which require() resolves a path", async () => {
  await using dir = await tempDir();
  await dir.write("weights.json", "{}");
  await dir.write("rules/package.json", '{ "main": "start.cjs" }');
  await dir.write("rules/start.cjs", "");
  await dir.write("main.cjs", 'require("./weights"); require("./rules");');
  const code = await new CodeSnapshots().take(join(dir.path, "main.cjs"));
  assert.deepEqual(namesOf(code.files), ["main.cjs", "weights.json", "start.cjs"]);
  assert.equal(code.unknownImport, undefined);
});

test("a snapshot enters an installed package only from a module of that package", async () => {
  await using dir = await tempDir();
  await dir.write("node_modules/rules/base.js", "");
  await dir.write("node_modules/rules/policy.js", 'import "./base.js";');
  await dir.write("main.js", 'import "./node_modules/rules/policy.js";');
  const namesByModule = {
    "main.js": ["main.js"],
    "node_modules/rules/policy.js": ["policy.js", "base.js"],
  };
  for (const [path, names] of Object.entries(namesByModule)) {
    const { files, unknownImport } = await new CodeSnapshots().take(join(dir.path, path));
    assert.deepEqual([namesOf(files), unknownImport], [names, undefined]);
  }
});

test("a snapshot tells apart binary modules that differ only in invalid UTF-8", async () => {
  await using dir = await tempDir();
  await dir.write("main.js", 'import "./a.wasm";');
  const hashes = new Set<string>();
  for (const byte of [0x80, 0x81]) {
    await dir.write("a.wasm", new Uint8Array([0, byte]));
    hashes.add((await new CodeSnapshots().take(join(dir.path, "main.js"))).hash);
  }
  assert.equal(hashes.size, 2);
});

test("a snapshot reports an import whose target it cannot determine", async () => {
  const unknownByText = {
    "import(name)": "a computed path",
    'require("./" + name)': "a computed path",
    "import(`./${name}.mjs`)": '"./${}.mjs"',
    "const load = createRequire(import.meta.url)": "files through an indirect require()",
    'import "./view.js"': '"./view.js"',
    "import(`./${params.name}.js`)": undefined,
    'import(new URL("./a.js", import.meta.url))': undefined,
    'require("./optional.js")': undefined,
    'import "node:fs"; import "fs"; import "troupe/lab"; import "npm:a"': undefined,
    '// import(name), as copied from "elsewhere"': undefined,
    "const rules = { require(quorum) {} }; rules.require(3)": undefined,
  };
  for (const [text, target] of Object.entries(unknownByText)) {
    const { unknownImport } = await snapshotOf(text);
    assert.equal(unknownImport, target && `main.js imports ${target}`, text);
  }
});

test("a sweep notices an update of an imported package", async () => {
  await using dir = await tempDir();
  await dir.write("main.js", 'import "rules";');
  await dir.write("node_modules/rules/index.js", "");
  const hashOf = async (version: string): Promise<string> => {
    await dir.write("node_modules/rules/package.json", JSON.stringify({ name: "rules", version }));
    return (await new CodeSnapshots().take(join(dir.path, "main.js"))).hash;
  };
  assert.notEqual(await hashOf("1.0.0"), await hashOf("1.0.1"));
});

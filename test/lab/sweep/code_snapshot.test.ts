import assert from "node:assert/strict";
import { symlink } from "node:fs/promises";
import { basename, extname, join } from "node:path";
import { test } from "node:test";
import { CodeSnapshots } from "../../../src/lab/sweep/code_snapshot.ts";
import { planSweep } from "../../../src/lab/sweep/mod.ts";
import { type TempDir, tempDir } from "../../support/temp_dir.ts";

const LAB = new URL(`../../../src/lab${extname(import.meta.url)}`, import.meta.url);
const POLICY = "export default () => ({});";

/** Asserts that both a running sweep and `--reuse` notice an edit of the file `edited`. */
async function assertNoticesEdit(dir: TempDir, scenario: string, edited: string): Promise<void> {
  const options = { cwd: dir.path, axes: [], set: {} };
  const [before] = await planSweep([scenario], options);
  await dir.write(edited, `${POLICY} // edited`);
  const [after] = await planSweep([scenario], options);
  assert.equal(basename(before!.code!.findChangedFile() ?? ""), basename(edited));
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
    const before = new CodeSnapshots().take(join(dir.path, "system.js"));
    await dir.write("worker.js", "edited");
    const after = new CodeSnapshots().take(join(dir.path, "system.js"));
    assert.equal(before.findChangedLazyFile(), join(dir.path, "worker.js"), location);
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

test("a static import counts as lazy if the code can also load it later", async () => {
  const lazyUses = ['import("./a.js")', 'require("./a")', 'new URL("b.js")', "freshModules: true"];
  for (const use of ["", ...lazyUses]) {
    await using dir = await tempDir();
    await dir.write("main.js", `import type { A } from "./a.js"; ${use} // See \`b.js\`.`);
    await dir.write("a.js", "");
    await dir.write("b.js", 'import "./a.js";');
    const code = new CodeSnapshots().take(join(dir.path, "main.js"));
    await dir.write("a.js", "edited");
    assert.equal(code.findChangedLazyFile(), use ? join(dir.path, "a.js") : undefined, use);
  }
});

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { symlink } from "node:fs/promises";
import { extname, join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { promisify } from "node:util";
import "js-tokens";
import { ON_DENO } from "../../docs/troupe.ts";
import { type TempDir, tempDir } from "../../support/temp_dir.ts";

const SNAPSHOTS = new URL(
  `../../../src/lab/sweep/code_snapshot${extname(import.meta.url)}`,
  import.meta.url,
);

/** Returns the texts of the files that a new process finds behind the imports of app/main.ts. */
async function listImported(dir: TempDir, flags: readonly string[]): Promise<string[]> {
  await dir.write(
    "list.mjs",
    `import { resolve } from "node:path";
    import { CodeSnapshots } from "${SNAPSHOTS}";
    const { files, unknownImport } = await new CodeSnapshots().take(resolve("app/main.ts"));
    console.log(JSON.stringify([...files.slice(1).map(({ text }) => text), unknownImport]));`,
  );
  const args = [...ON_DENO ? ["run", "-A", "--no-check"] : [], ...flags, "list.mjs"];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: dir.path });
  return JSON.parse(stdout).filter(Boolean);
}

async function createProject(files: Record<string, object | string>): Promise<TempDir> {
  const dir = await tempDir();
  // Deno resolves the package that troupe's source imports with the settings of this project.
  const settings = Object(files["deno.json"]);
  const imports = { ...settings.imports, "js-tokens": import.meta.resolve("js-tokens") };
  const all = ON_DENO ? { ...files, "deno.json": { ...settings, imports } } : files;
  for (const [name, content] of Object.entries(all)) {
    await dir.write(name, typeof content === "string" ? content : JSON.stringify(content));
  }
  return dir;
}

test("a snapshot follows #imports and workspace packages, and an installed package's manifest", async () => {
  await using dir = await createProject({
    "package.json": { type: "module", imports: { "#rule": { import: "./rule.js" } } },
    "rule.js": "// #rule",
    "shop/package.json": { name: "shop", type: "module", exports: { import: "./index.js" } },
    "shop/index.js": "// workspace",
    "node_modules/installed/package.json": { name: "installed", main: "index.js" },
    "node_modules/installed/index.js": "// installed",
    "app/main.ts": 'import "#rule"; import "shop"; import "installed"; import "missing";',
  });
  await symlink(join(dir.path, "shop"), join(dir.path, "node_modules/shop"), "junction");
  assert.deepEqual(await listImported(dir, []), [
    "// #rule",
    "// workspace",
    '{"name":"installed","main":"index.js"}',
    'main.ts imports "missing"',
  ]);
});

test("a snapshot follows the paths of tsconfig.json", {
  skip: ON_DENO && "only tsx reads the paths",
}, async () => {
  await using dir = await createProject({
    "package.json": { type: "module" },
    "tsconfig.json": {
      compilerOptions: { paths: { "@/*": ["./rules/*"], constants: ["./constants.ts"] } },
    },
    "rules/rule.ts": "// paths",
    "constants.ts": "// named like a built-in module",
    "app/late.mts": "// other extension",
    "app/main.ts": 'import "@/rule"; import "constants"; import "fs"; import("./late.mjs");',
  });
  for (const loader of ["tsx", "tsx/esm"]) {
    assert.deepEqual(
      await listImported(dir, ["--import", import.meta.resolve(loader)]),
      ["// paths", "// named like a built-in module", "// other extension"],
      loader,
    );
  }
});

test("a snapshot follows Deno's import map, including its scopes", {
  skip: !ON_DENO && "only Deno reads an import map",
}, async () => {
  await using dir = await createProject({
    "deno.json": {
      imports: { plain: "./plain.ts", scoped: "./plain.ts" },
      scopes: { "./app/": { scoped: "./scoped.ts" } },
    },
    "plain.ts": "// plain",
    "scoped.ts": "// scoped",
    "app/main.ts": 'import "plain"; import "scoped";',
  });
  assert.deepEqual(await listImported(dir, []), ["// plain", "// scoped"]);
});

test("a snapshot follows every kind of specifier that Deno redirects to a project file", {
  skip: !ON_DENO && "only Deno reads an import map",
}, async () => {
  const keys = ["https://example.invalid/a.js", "app:x", "util", "node:punycode"];
  const specifiers = ["jsr:@acme/member@^1", "jsr:@acme/linked", "@/own.js", "./old.js", ...keys];
  await using dir = await createProject({
    "deno.json": {
      workspace: ["./app", "./member"],
      links: ["./linked"],
      imports: { "./app/old.js": "./new.js" },
    },
    "new.js": "// ./old.js",
    "member/deno.json": { name: "@acme/member", version: "1.0.0", exports: "./mod.js" },
    "member/mod.js": "// jsr:@acme/member@^1",
    "linked/deno.json": { name: "@acme/linked", version: "1.0.0", exports: "./mod.js" },
    "linked/mod.js": "// jsr:@acme/linked",
    "app/deno.json": {
      imports: { "@/": "./", ...Object.fromEntries(keys.map((key, i) => [key, `./${i}.js`])) },
    },
    "app/own.js": "// @/own.js",
    ...Object.fromEntries(keys.map((key, i) => [`app/${i}.js`, `// ${key}`])),
    "app/main.ts": [...specifiers, "node:fs", "path"].map((name) => `import "${name}";`).join(""),
  });
  // Resolving these specifiers needs no `deno info`.
  const imported = await listImported(dir, ["--deny-run"]);
  assert.deepEqual(imported, specifiers.map((name) => `// ${name}`));
});

test("a snapshot treats a name for an npm package that Deno has not loaded as a package", {
  skip: !ON_DENO && "only Deno reads an import map",
}, async () => {
  await using dir = await createProject({
    "deno.json": { imports: { settings: "npm:yaml", parser: "npm:yaml" }, lock: false },
    "app/settings/default.json": {},
    "app/main.ts": 'import "settings"; import "parser";',
  });
  assert.deepEqual(await listImported(dir, ["--cached-only", "--deny-run"]), []);
});

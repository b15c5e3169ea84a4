import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import ts from "typescript";
import { root } from "../root.ts";

interface Export {
  readonly name: string;
  readonly path: string;
  readonly deprecated: boolean;
  readonly description: string;
}

const importScript = (path: string) => import(pathToFileURL(join(root(), "scripts", path)).href);
const { ENTRY_MODULES, listExports } = await importScript("site/api_exports.mjs");
const { findGroup } = await importScript("site/api_groups.mjs");
const entries: Record<string, Export[]> = listExports();
const supported = (specifier: string) => entries[specifier]!.filter((each) => !each.deprecated);
const deprecatedNames = (specifier: string) =>
  entries[specifier]!.filter((each) => each.deprecated).map(({ name }) => name);

/** For each entry point, a module that imports every export. These modules are not on disk. */
const probes = new Map(
  Object.entries(entries).map(([specifier, exports]) => {
    // Node resolves the specifier to the published declarations. Deno has no build.
    const from = "deno" in process.versions ? `./src/${ENTRY_MODULES[specifier]}.js` : specifier;
    const names = exports.map(({ name }) => name).join(", ");
    return [probePath(specifier), `import { ${names} } from "${from}";`];
  }),
);
const readFile = (path: string) => probes.get(path) ?? ts.sys.readFile(path);
const editor = ts.createLanguageService({
  getCompilationSettings: () => ({ module: ts.ModuleKind.NodeNext, noLib: true, types: [] }),
  getScriptFileNames: () => [...probes.keys()],
  getScriptVersion: () => "1",
  getScriptSnapshot: (path) => ts.ScriptSnapshot.fromString(readFile(path) ?? ""),
  getCurrentDirectory: root,
  getDefaultLibFileName: ts.getDefaultLibFilePath,
  fileExists: ts.sys.fileExists,
  readFile,
});

function probePath(specifier: string): string {
  return join(root(), `probe_${ENTRY_MODULES[specifier]}.ts`).replaceAll("\\", "/");
}

function findSpecifier(from: string): string | undefined {
  return Object.keys(entries).find((specifier) =>
    from === specifier || from.endsWith(`../src/${ENTRY_MODULES[specifier]}.ts`)
  );
}

test("troupe/actor has every supported export of troupe that src/actors/ defines", () => {
  const names = supported("troupe/actor").map(({ name }) => name);
  const missing = supported("troupe").filter(({ name, path }) =>
    path.startsWith("src/actors/") && !names.includes(name)
  );
  // These are the results of functions in src/distributed/.
  assert.deepEqual(missing.map(({ name }) => name).sort(), ["KeyedStatus", "SingletonLeader"]);
});

for (const specifier of Object.keys(entries)) {
  // `npm run check:site` compares the built reference with the same list.
  test(`each supported export of ${specifier} has a description and a group in the reference`, () => {
    const lacking = supported(specifier).filter(({ name, path, description }) =>
      description === "" || findGroup(name, path) === "Other"
    );
    assert.deepEqual(lacking, []);
  });

  test(`editors mark exactly the deprecated exports of ${specifier}`, () => {
    const path = probePath(specifier);
    assert.deepEqual(editor.getSemanticDiagnostics(path).map((each) => each.messageText), []);
    const struck = editor.getSuggestionDiagnostics(path).filter((each) => each.reportsDeprecated)
      .map(({ start, length }) => probes.get(path)!.slice(start, start + length));
    assert.deepEqual(struck.sort(), deprecatedNames(specifier).sort());
  });
}

test("the manual, the examples and the doc comments import only supported exports", () => {
  const files = ["docs", "examples", "site", "src"].flatMap((folder) =>
    readdirSync(join(root(), folder), { recursive: true, encoding: "utf8" })
      .filter((name) => /\.(md|ts|mjs|js)$/.test(name) && !/^api\b|node_modules/.test(name))
      .map((name) => join(folder, name))
  );
  const imports = ["README.md", ...files].flatMap((file) =>
    [
      ...readFileSync(join(root(), file), "utf8")
        .matchAll(/import (?:type )?\{([^}]*)\} from "([^"]+)"/g),
    ].flatMap(([, list = "", from = ""]) => {
      const specifier = findSpecifier(from);
      if (specifier === undefined) return [];
      return (list.match(/\w+/g) ?? []).map((name) => ({ file, specifier, name }));
    })
  );
  assert.ok(imports.length > 100, `${imports.length} imports`);
  assert.deepEqual(
    imports.filter(({ specifier, name }) => deprecatedNames(specifier).includes(name)),
    [],
  );
});

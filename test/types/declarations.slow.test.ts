// Compiles users' programs with `declaration`, which fails if an inferred type has no public name.

import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import ts from "typescript";
import { root } from "../root.ts";
import { tempDir } from "../support/temp_dir.ts";

const FIXTURES = join(root(), "test", "types", "fixtures");
const skip = "deno" in process.versions && "Deno has no build";

/** Parsing the libraries takes most of a compilation, so all compilations share the parsed files. */
const parsedFiles = new Map<string, ts.SourceFile | undefined>();

/** Returns the errors of a project that consists of `source` and has troupe as a dependency. */
async function compile(source: string): Promise<string> {
  await using project = await tempDir();
  const main = await project.write("main.mts", source);
  mkdirSync(join(project.path, "node_modules"));
  symlinkSync(root(), join(project.path, "node_modules", "troupe"), "junction");
  const options = {
    declaration: true,
    strict: true,
    skipLibCheck: true,
    target: ts.ScriptTarget.ES2022,
    module: ts.ModuleKind.NodeNext,
    types: ["node"],
    typeRoots: [join(root(), "node_modules", "@types")],
  };
  const host = ts.createCompilerHost(options);
  const parse = host.getSourceFile;
  host.getSourceFile = (path, ...rest) => {
    if (!parsedFiles.has(path)) parsedFiles.set(path, parse(path, ...rest));
    return parsedFiles.get(path);
  };
  const program = ts.createProgram([main], options, host);
  return ts.formatDiagnostics(ts.getPreEmitDiagnostics(program), host);
}

for (const file of readdirSync(FIXTURES)) {
  test(`${file} compiles with declarations`, { skip }, async () => {
    assert.equal(await compile(readFileSync(join(FIXTURES, file), "utf8")), "");
  });
}

const WAITS = [
  { entry: "troupe/lab", type: "Controls", method: "until.event" },
  { entry: "troupe/testing", type: "TestWorld", method: "event" },
];

for (const { entry, type, method } of WAITS) {
  test(`a program that imports only ${entry} can export every event`, { skip }, async () => {
    const page = readFileSync(join(root(), "docs", "reference", "events.md"), "utf8");
    const rows = [...page.slice(page.indexOf("\n## Runtime")).matchAll(/^\| `(\S+)`/gm)];
    assert.ok(rows.length > 150);
    const helpers = rows.map((
      [, kind],
      i,
    ) => `export const event${i} = (source: ${type}) => source.${method}("${kind}");
      export const fields${i} = async (source: ${type}) => ({ ...(await event${i}(source)).data });`);
    const source = [`import type { ${type} } from "${entry}";`, ...helpers].join("\n");
    assert.equal(await compile(source), "");
  });
}

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import ts from "typescript";
import { root } from "../root.ts";

const read = (path: string): string => readFileSync(join(root(), path), "utf8");

/** Files, and folders with a slash at their end. */
function below(folder: string): string[] {
  return readdirSync(join(root(), folder), { withFileTypes: true }).flatMap((entry) => {
    if ([".git", ".troupe", "dist", "node_modules"].includes(entry.name)) return [];
    const path = folder + entry.name;
    return entry.isDirectory() ? [`${path}/`, ...below(`${path}/`)] : [path];
  });
}

const ALL = below("");
const SOURCES = ALL.filter((path) => /^src\/.*\.tsx?$/.test(path));
const TEXTS = new Map(SOURCES.map((path) => [path, read(path)]));

/** What `text` sets as code. */
const spansOf = (text: string): string[] =>
  [...text.matchAll(/`([^`\n]+)`/g)].map(([, one]) => one!);

/** Those that name a source file or a folder, by the end of its path. */
const pathsOf = (text: string): string[] =>
  spansOf(text).filter((span) => /^\w[\w./-]*(\/|\.tsx?|\.mjs|\.md)$/.test(span));

const isCalled = (path: string, name: string): boolean => `/${path}`.endsWith(`/${name}`);

/** What a build makes, what is in a user's folders, and the programs that a reader saves. */
const MADE = /^(_site|dist|node_modules|troupe)\/|^\w+\.mjs$/;

test("every file and folder that the docs mention exists", () => {
  const pages = ALL.filter((path) => /^(docs\/.*|README|CHANGELOG|CONTRIBUTING)\.md$/.test(path));
  const missing = pages.flatMap((page) => {
    const text = read(page);
    // A reader makes those that a page's commands or programs use.
    const blocks = text.match(/^```[^]*?^```/gm)?.join("\n") ?? "";
    return pathsOf(text)
      .filter((name) => !MADE.test(name) && !ALL.some((path) => isCalled(path, name)))
      .filter((name) => !blocks.includes(name))
      .map((name) => `${page}: ${name}`);
  });
  assert.deepEqual(missing, []);
});

/** The rows of the table below `heading` in `page`. */
function rowsOf(page: string, heading: string): string[][] {
  const [, rest = ""] = read(page).split(`\n## ${heading}\n`);
  const rows = rest.split("\n## ")[0]!.split("\n").filter((line) => line.startsWith("|")).slice(2);
  assert.ok(rows.length > 5, heading);
  return rows.map((row) => row.split("|").slice(1, -1));
}

/**
 * Whether the code of a file has `word` as a name or as a whole text; comments and sentences do not
 * count.
 */
function spells(path: string, word: string): boolean {
  const text = TEXTS.get(path) ?? "";
  const has = (node: ts.Node): boolean | undefined =>
    ((ts.isMemberName(node) || ts.isStringLiteral(node)) && node.text === word) ||
    ts.forEachChild(node, has);
  return text.includes(word) &&
    has(ts.createSourceFile(path, text, ts.ScriptTarget.Latest)) === true;
}

test("each symbol in the architecture page is in the file that the page names", () => {
  const place = /`([\w#.]+)`\s+in\s+`(\w[\w/]*\.tsx?)`/g;
  for (const [what, where = ""] of rowsOf("docs/internals/architecture.md", "Where to find it")) {
    assert.ok(where.match(place), what);
  }
  const wrong = [...read("docs/internals/architecture.md").matchAll(place)].filter((
    [, symbol = "", path],
  ) => !symbol.split(".").every((name) => spells(`src/${path}`, name)));
  assert.deepEqual(wrong.map(([all]) => all), []);
});

/** The entries of docs/internals/extending.md, each with its example and the text that names its files. */
function listExtensions() {
  const entries = read("docs/internals/extending.md").split("\n- ").slice(1);
  assert.ok(entries.length > 5);
  return entries.map((entry) => {
    const [, example = "", where] = /^\*\*.+?\*\*(?: \((`.+?`)\))?:([^]*)/.exec(entry)!;
    return { example, where };
  });
}

test("docs/internals/extending.md lists every file that contains one of its examples", () => {
  const wrong = listExtensions().flatMap(({ example, where }) =>
    spansOf(example).flatMap((word) => {
      const named = pathsOf(where);
      const files = SOURCES.filter((path) => spells(path, word));
      if (files.length === 0) return [`${word} is not in the source`];
      return files.filter((path) =>
        !named.some((name) =>
          name.endsWith("/") ? path.startsWith(`src/${name}`) : isCalled(path, name)
        )
      ).map((path) => `${word} is also in ${path}`);
    })
  );
  assert.deepEqual(wrong, []);
});

test("docs/internals/extending.md lists every table module", () => {
  const named = listExtensions().flatMap(({ where }) => pathsOf(where));
  const tables = SOURCES.filter((path) => /^\/\/ The table of (?!a )/.test(read(path)));
  assert.ok(tables.length > 5);
  assert.deepEqual(tables.filter((path) => !named.some((name) => isCalled(path, name))), []);
});

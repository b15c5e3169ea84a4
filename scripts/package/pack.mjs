// Creates troupe-<version>.tgz and prints its path: `npm run pack [-- folder]`. Every package
// manager can install this tarball without a build or an install script.
import { execSync } from "node:child_process";
import {
  copyFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, posix, resolve } from "node:path";
import process from "node:process";
import { root } from "../files.mjs";

/**
 * The package.json fields that are removed from the tarball. With `scripts.prepare`, npm would warn
 * and pnpm would reject the package.
 */
const DEVELOPMENT_FIELDS = [
  "scripts",
  "workspaces",
  "allowScripts",
  "overrides",
  "devDependencies",
];

/** Screenshots, the charts of experiments, and the source maps of threads without a user's code. */
const OMITTED_FILES = /^docs\/.*(\.png|\/experiment_\w+\.svg)$|^dist\/workers\/.*\.cjs\.map$/;
const OMITTED_REFERENCES =
  /^!\[.*(\.png|\/experiment_\w+\.svg)\)\n\n|^\/\/# sourceMappingURL=.*\n/gm;
const WIDE_TABLE_ROW = /^\| .{150,} \|$/gm;

/**
 * Runs `npm pack` in `cwd`, and returns its JSON description of the tarball.
 *
 * @param {string} cwd
 * @param {string} [flags]
 * @returns {{ filename: string, files: { path: string }[] }}
 */
function pack(cwd, flags = "") {
  const output = execSync(`npm pack --json --ignore-scripts --loglevel=error ${flags}`, {
    cwd,
    encoding: "utf8",
    maxBuffer: 2 ** 26,
  });
  // npm 11 and earlier print an array. npm 12 prints an object keyed by package name.
  return Object.values(JSON.parse(output))[0];
}

const readText = (/** @type {string} */ path) => readFileSync(join(root, path), "utf8");

/** Returns the type declarations that the entry points import, directly or indirectly. */
function findPublicDeclarations() {
  const { exports } = JSON.parse(readText("package.json"));
  const files = new Set(JSON.stringify(exports).match(/dist\/[^"]+\.d\.ts/g));
  for (const file of files) {
    for (const [, path] of readText(file).matchAll(/^(?!\s*\*).*?["'](\.\.?\/[^"']+)\.ts["']/gm)) {
      files.add(posix.join(posix.dirname(file), `${path}.d.ts`));
    }
  }
  return files;
}

/**
 * Returns whether users can load the built file `path`. The other files exist so that tests can
 * import any module.
 *
 * @param {string} path
 * @param {ReadonlySet<string>} declarations
 */
function isReachable(path, declarations) {
  const file = path.replace(/\.map$/, "");
  if (file.endsWith(".d.ts")) return declarations.has(file);
  if (/^dist\/src\/.*\.js$/.test(file)) return !readText(file).includes("/lib/part-");
  return !file.startsWith("dist/lib/part-");
}

/** Returns the sources that the source maps among `paths` name. @param {readonly string[]} paths */
function findMappedSources(paths) {
  return new Set(
    paths.filter((path) => path.endsWith(".map")).flatMap((map) => {
      /** @type {{ sources: string[] }} */
      const { sources } = JSON.parse(readText(map));
      return sources.map((source) => posix.join(posix.dirname(map), source));
    }),
  );
}

/** Returns the files of the tarball. The web UI's sources are needed only to build it. */
function selectFiles() {
  const declarations = findPublicDeclarations();
  const paths = pack(root, "--dry-run").files.map(({ path }) => path)
    .filter((path) => isReachable(path, declarations) && !OMITTED_FILES.test(path));
  const mapped = findMappedSources(paths);
  return paths.filter((path) => !path.startsWith("src/web/") || mapped.has(path));
}

/** Removes the padding of a table's row, which aligns nothing once the row wraps. @param {string} row */
function unpad(row) {
  return row.replace(/ +\|/g, " |").replace(/(?<=\| )-{4,}(?= \|)/g, "---");
}

/** Copies a file without its references to omitted files. @param {string} path */
function stageFile(path) {
  cpSync(join(root, path), join(stage, path));
  if (!/\.(md|cjs)$/.test(path)) return;
  const text = readText(path).replace(OMITTED_REFERENCES, "");
  const isMarkdown = path.endsWith(".md");
  writeFileSync(join(stage, path), isMarkdown ? text.replace(WIDE_TABLE_ROW, unpad) : text);
}

const into = resolve(process.argv[2] ?? ".");
const stage = mkdtempSync(join(tmpdir(), "troupe-pack-"));
try {
  for (const path of selectFiles()) stageFile(path);
  const fields = Object.entries(JSON.parse(readText("package.json")));
  const kept = Object.fromEntries(fields.filter(([name]) => !DEVELOPMENT_FIELDS.includes(name)));
  writeFileSync(join(stage, "package.json"), `${JSON.stringify(kept, null, 2)}\n`);
  const { filename } = pack(stage);
  mkdirSync(into, { recursive: true });
  copyFileSync(join(stage, filename), join(into, filename));
  console.log(join(into, filename));
} finally {
  rmSync(stage, { recursive: true, force: true });
}

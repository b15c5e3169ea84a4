// Hashes a user's module and the local files that it imports, and detects later changes.

import { createHash } from "node:crypto";
import { readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";

/** A relative path in an `import` or `export` declaration. */
const STATIC_IMPORT = /\b(?:from|import)\s*["'](\.\.?\/[^"'`\n]+)["']/g;
/** A relative path in `import()` or `require()`. */
const DYNAMIC_IMPORT = /\b(?:import|require)\s*\(\s*["'`](\.\.?\/[^"'`\n]+)["'`]/g;
/**
 * A script in a string, such as an argument of `moduleUrl()`. A file of another type may be a run's
 * output. A template literal counts only as an argument, because comments use backticks too.
 */
const SCRIPT_PATH = /(?:["']|\(\s*`)([^"'`\n]+\.[cm]?[jt]s)["'`]/g;
const PLACEHOLDER = /\$\{[^}]*\}/g;

interface SourceFile {
  readonly path: string;
  /** The path without symlinks. */
  readonly realPath: string;
  readonly text: string;
  readonly hash: string;
  readonly staticSpecifiers: readonly string[];
  /** The modules that can be loaded at any time after this file. */
  readonly lazySpecifiers: readonly string[];
  /** The file's size and times when it was last seen with this content. */
  stamp: string;
}

type ListPaths = (file: SourceFile) => string[];

/** A module and its local imports, as they were when the sweep was planned. */
export interface CodeSnapshot {
  readonly path: string;
  /** The code of the module itself. */
  readonly text: string | undefined;
  /** Covers the contents of the files, but not their location. */
  readonly hash: string;
  /** Returns the path of a file that has since been edited or removed. */
  findChangedFile(): string | undefined;
  /** Like `findChangedFile`, but only for files that a thread may load later than the module. */
  findChangedLazyFile(): string | undefined;
}

/** Reads each file once, as the module cache does. */
export class CodeSnapshots {
  readonly #files = new Map<string, SourceFile | undefined>();

  /** @param params values for the placeholder in a path such as `./${params.algorithm}.js` */
  take(path: string, params: Readonly<Record<string, unknown>> = {}): CodeSnapshot {
    return this.#take(path, (file) => listLazyImports(file, Object.values(params)));
  }

  /** A scenario program can also name its policy relative to the working directory `cwd`. */
  takeProgram(path: string, cwd: string): CodeSnapshot {
    return this.#take(path, (file) => [
      ...listLazyImports(file, []),
      ...file.lazySpecifiers.map((name) => resolve(cwd, name)),
    ]);
  }

  #take(path: string, listLazy: ListPaths): CodeSnapshot {
    const listAll: ListPaths = (file) => [
      ...listPossibleFiles(file, file.staticSpecifiers),
      ...listLazy(file),
    ];
    const files = this.#collect([path], listAll);
    // This option of a system bypasses the module cache.
    const mayReloadAll = files.some(({ text }) => text.includes("freshModules"));
    const lazyFiles = mayReloadAll ? files : this.#collect(files.flatMap(listLazy), listAll);
    return {
      path,
      text: files[0]?.text,
      hash: hashText(files.map(({ hash }) => hash).join()),
      findChangedFile: () => files.find(hasChanged)?.path,
      findChangedLazyFile: () => lazyFiles.find(hasChanged)?.path,
    };
  }

  #collect(roots: readonly string[], listDependencies: ListPaths): SourceFile[] {
    const files: SourceFile[] = [];
    const paths = new Set(roots);
    for (const candidate of paths) {
      if (!this.#files.has(candidate)) this.#files.set(candidate, readSourceFile(candidate));
      const file = this.#files.get(candidate);
      if (file === undefined || files.some(({ realPath }) => realPath === file.realPath)) continue;
      files.push(file);
      for (const dependency of listDependencies(file)) paths.add(dependency);
    }
    return files;
  }
}

export function hashText(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

function listLazyImports(file: SourceFile, values: readonly unknown[]): string[] {
  const names = file.lazySpecifiers.flatMap((specifier) =>
    specifier.includes("${")
      ? values.map((value) => specifier.replace(PLACEHOLDER, () => String(value)))
      : [specifier]
  );
  return listPossibleFiles(file, names);
}

/** Includes the files to which TypeScript, `moduleUrl()` and CommonJS resolve a specifier. */
function listPossibleFiles(file: SourceFile, names: readonly string[]): string[] {
  return names.flatMap((name) => [
    name,
    name.replace(/js$/, "ts"),
    name.replace(/ts$/, "js"),
    ...[".js", ".ts", "/index.js", "/index.ts"].map((ending) => name + ending),
  ]).flatMap((name) => resolveFrom(file, name));
}

function matchPaths(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map((match) => match[1]!);
}

/** Deno resolves an import from the location of a symlink, and Node from its target. */
function resolveFrom({ path, realPath }: SourceFile, name: string): string[] {
  return [resolve(dirname(path), name), resolve(dirname(realPath), name)];
}

/** Returns undefined unless `path` is a readable file. */
function readSourceFile(path: string): SourceFile | undefined {
  const stamp = readStamp(path);
  if (stamp === undefined) return undefined;
  try {
    // Git may check out the same file with other line endings on Windows.
    const text = readFileSync(path, "utf8").replaceAll("\r\n", "\n");
    return {
      path,
      realPath: realpathSync(path),
      text,
      hash: hashText(text),
      staticSpecifiers: matchPaths(text, STATIC_IMPORT),
      lazySpecifiers: [
        ...matchPaths(text, DYNAMIC_IMPORT),
        ...matchPaths(text.replace(STATIC_IMPORT, ""), SCRIPT_PATH),
      ],
      stamp,
    };
  } catch {
    return undefined;
  }
}

function readStamp(path: string): string | undefined {
  try {
    const stats = statSync(path, { throwIfNoEntry: false });
    return stats?.isFile() ? `${stats.size} ${stats.mtimeMs} ${stats.ctimeMs}` : undefined;
  } catch {
    return undefined;
  }
}

/** Saving a file with the same content is no change. */
function hasChanged(file: SourceFile): boolean {
  if (readStamp(file.path) === file.stamp) return false;
  const current = readSourceFile(file.path);
  if (current?.hash !== file.hash) return true;
  file.stamp = current.stamp;
  return false;
}

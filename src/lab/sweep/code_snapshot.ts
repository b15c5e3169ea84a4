// Hashes a user's module and the local files that it imports, and detects later changes.

import { createHash } from "node:crypto";
import { readFileSync, realpathSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";

/** A relative path in `import`, `export from` or `require()`. */
const IMPORTED_PATH = /\b(?:from|import|require)[\s(]*["'`](\.\.?\/[^"'`\n]+)["'`]/g;
/** A script in `new URL()`, as `fromModule()` takes it. Other files there may be a run's output. */
const SCRIPT_URL = /\bURL\(\s*["'`]([^"'`\n]+\.[cm]?[jt]s)["'`]/g;
/** A script in a string, such as the `policy` of a scenario program. */
const SCRIPT_PATH = /["']([^"'`\n]+\.[cm]?[jt]s)["']/g;
const PLACEHOLDER = /\$\{[^}]*\}/g;

interface SourceFile {
  readonly path: string;
  /** The path without symlinks. */
  readonly realPath: string;
  readonly text: string;
  readonly hash: string;
  readonly specifiers: readonly string[];
  /** The file's size and times when it was last seen with this content. */
  stamp: string;
}

/** A module and its local imports, as they were when the sweep was planned. */
export interface CodeSnapshot {
  readonly path: string;
  /** The code of the module itself. */
  readonly text: string | undefined;
  /** Covers the contents of the files, but not their location. */
  readonly hash: string;
  /** Returns the path of a file that has since been edited or removed. */
  findChangedFile(): string | undefined;
}

/** Reads each file once, as the module cache does. */
export class CodeSnapshots {
  readonly #files = new Map<string, SourceFile | undefined>();

  /** @param params values for the placeholder in a path such as `./${params.algorithm}.js` */
  take(path: string, params: Readonly<Record<string, unknown>> = {}): CodeSnapshot {
    return this.#collect(path, (file) => listPossibleImports(file, Object.values(params)));
  }

  /** A scenario program names its policy only at run time, so any script that it names counts. */
  takeProgram(path: string, cwd: string): CodeSnapshot {
    return this.#collect(path, (file) => [
      ...listPossibleImports(file, []),
      ...listNamedScripts(file, cwd),
    ]);
  }

  #collect(path: string, listDependencies: (file: SourceFile) => string[]): CodeSnapshot {
    const files: SourceFile[] = [];
    const paths = new Set([path]);
    for (const candidate of paths) {
      if (!this.#files.has(candidate)) this.#files.set(candidate, readSourceFile(candidate));
      const file = this.#files.get(candidate);
      if (file === undefined || files.some(({ realPath }) => realPath === file.realPath)) continue;
      files.push(file);
      for (const dependency of listDependencies(file)) paths.add(dependency);
    }
    return {
      path,
      text: files[0]?.text,
      hash: hashText(files.map(({ hash }) => hash).join()),
      findChangedFile: () => files.find(hasChanged)?.path,
    };
  }
}

export function hashText(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

/** Includes the files to which TypeScript and CommonJS resolve a specifier. */
function listPossibleImports(
  file: SourceFile,
  values: readonly unknown[],
): string[] {
  const names = file.specifiers.flatMap((specifier) =>
    specifier.includes("${")
      ? values.map((value) => specifier.replace(PLACEHOLDER, () => String(value)))
      : [specifier]
  );
  return names.flatMap((name) => [
    name,
    name.replace(/js$/, "ts"),
    ...[".js", ".ts", "/index.js", "/index.ts"].map((ending) => name + ending),
  ]).flatMap((name) => resolveFrom(file, name));
}

function listNamedScripts(file: SourceFile, cwd: string): string[] {
  const names = [...file.text.replace(IMPORTED_PATH, "").matchAll(SCRIPT_PATH)].map((match) =>
    match[1]!
  );
  return names.flatMap((name) => [...resolveFrom(file, name), resolve(cwd, name)]);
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
    const matches = [...text.matchAll(IMPORTED_PATH), ...text.matchAll(SCRIPT_URL)];
    return {
      path,
      realPath: realpathSync(path),
      text,
      hash: hashText(text),
      specifiers: matches.map((match) => match[1]!),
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

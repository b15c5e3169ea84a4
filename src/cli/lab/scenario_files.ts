// Expands the file and folder arguments of a command to scenario files.

import { readdir, readFile, stat } from "node:fs/promises";
import { basename, dirname, join, relative, resolve } from "node:path";
import { isCode, loadScenario, loadsTypeScript } from "../../lab/programs/load_scenario.ts";
import type { MatrixSettings } from "../../lab/run_folder/layout.ts";
import type { ReadScenario } from "../../lab/scenario/mod.ts";
import { parseYamlDocument, toData } from "../../lab/scenario/yaml_values.ts";
import { combineOverrides } from "../../lab/sweep/overrides.ts";
import { UsageError } from "../errors.ts";
import { nearest, printable } from "../../actors/util/text.ts";
import { resolveUserPath } from "../paths.ts";
import { codeOf } from "../../actors/util/is_error.ts";

/** Applies only to a folder search. A file that is passed explicitly may have any name. */
const SCENARIO_FILE_NAME = /(\.ya?ml|\.scenario\.(json|[cm]?[jt]s))$/;

function isSkippedFolder(folder: string): boolean {
  return folder.startsWith(".") || folder === "node_modules";
}

/** Returns whether this runtime can load `path`. Type stripping may be disabled. */
function canLoad(path: string): boolean {
  return !/ts$/.test(path) || loadsTypeScript();
}

/**
 * Returns the scenario files for `args`, relative to `cwd`. Folders are searched recursively in
 * name order.
 *
 * @throws UsageError if a path does not exist or a folder contains no scenarios
 */
export async function findScenarioFiles(args: readonly string[], cwd: string): Promise<string[]> {
  const files: string[] = [];
  for (const arg of args) {
    const path = resolveUserPath(cwd, arg);
    const found = (await isFolder(arg, path))
      ? await withoutSystems(await searchFolder(path))
      : [path];
    if (found.length === 0) {
      throw new UsageError(
        `"${printable(arg)}" contains no scenario files (*.yaml, *.scenario.ts)`,
      );
    }
    files.push(...found.map((file) => relative(cwd, file)));
  }
  return files;
}

/**
 * Reads a scenario file that tests the user's own code. Such a file names the module under test in
 * its `system` key.
 *
 * @param set the values of `--set`, which override those of the file
 * @throws UsageError if the file has no `system` key, or ScenarioError if the file is invalid
 */
export async function readSystemScenario(
  file: string,
  cwd: string,
  set: MatrixSettings,
): Promise<ReadScenario> {
  const path = resolveUserPath(cwd, file);
  const loaded = await isFolder(file, path) || isCode(path)
    ? undefined
    : await loadScenario(path, { name: file, set: await combineOverrides(set, {}) });
  if (loaded?.kind === "file" && loaded.schedule.system !== undefined) return loaded;
  throw new UsageError(`${printable(file)} is not a scenario file with a "system" key`, {
    hint: "To fuzz the built-in cluster, omit the file.",
  });
}

/**
 * Removes from `paths` the modules that a scenario file names in its `system` key. Such a module is
 * the code under test, even if a name such as `store.scenario.js` makes it look like a scenario.
 */
async function withoutSystems(paths: readonly string[]): Promise<string[]> {
  if (!paths.some(isCode)) return [...paths];
  const yaml = await import("yaml");
  const systems = new Set<string>();
  for (const path of paths.filter((path) => !isCode(path))) {
    // A file that cannot be read is reported when it is loaded.
    const system: unknown = await readFile(path, "utf8")
      .then((text) => Object(toData(parseYamlDocument(yaml, text))).system).catch(() => undefined);
    if (typeof system === "string") systems.add(resolve(dirname(path), system));
  }
  return paths.filter((path) => !systems.has(path));
}

async function searchFolder(folder: string): Promise<string[]> {
  const entries = await readdir(folder, { withFileTypes: true });
  const found: string[] = [];
  for (const entry of entries.sort((a, b) => a.name < b.name ? -1 : 1)) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) {
      if (!isSkippedFolder(entry.name)) {
        found.push(...await searchFolder(path).catch(ignoreMissingFolder));
      }
    } else if (SCENARIO_FILE_NAME.test(entry.name) && canLoad(path)) found.push(path);
  }
  return found;
}

/** Returns no files for a folder that was deleted during the search, and rethrows other errors. */
function ignoreMissingFolder(error: unknown): string[] {
  if (codeOf(error) === "ENOENT") return [];
  throw error;
}

/** If `path` does not exist, throws an error that quotes `arg` and suggests a similar name. */
async function isFolder(arg: string, path: string): Promise<boolean> {
  try {
    return (await stat(path)).isDirectory();
  } catch (error) {
    if (codeOf(error) === "ENOENT") {
      const near = nearest(basename(path), await readdir(dirname(path)).catch(() => []));
      const suggestion = near === undefined ? "" : `; did you mean "${join(dirname(arg), near)}"?`;
      throw new UsageError(`File or folder "${printable(arg)}" not found${printable(suggestion)}`, {
        cause: error,
      });
    }
    throw error;
  }
}

// The part of a folder that a scan covers.

import { IGNORE_FILE, parentFoldersOf } from "../../../sharing/mod.ts";
import type { FileIndex } from "../file_index.ts";
import type { IndexedPath } from "../indexed_path.ts";
import { DOWNLOAD_FOLDER_NUMBER, type SharedFolders } from "../shared_folders.ts";

/**
 * The relative names that a scan covers in one folder, each including its descendants. The empty
 * name selects the whole folder.
 */
export type Scope = ReadonlySet<string>;

export const WHOLE_FOLDER: Scope = new Set([""]);

/** Converts absolute paths to relative names, and omits names that an ancestor covers. */
export function toScope(folders: SharedFolders, folder: number, paths: ReadonlySet<string>): Scope {
  const divided = folders.dividedParentOf(folder);
  if (divided !== undefined && paths.has(divided.rulesFile)) return WHOLE_FOLDER;
  const scope = new Set<string>();
  for (const path of paths) {
    const name = path === folders.root(folder) ? "" : folders.nameIn(folder, path);
    if (name === undefined) continue;
    // A changed ignore file affects its whole folder.
    const isRules = folder !== DOWNLOAD_FOLDER_NUMBER &&
      `/${name}`.toLowerCase().endsWith(`/${IGNORE_FILE}`);
    scope.add(isRules ? parentFoldersOf(name).at(-1) ?? "" : name);
  }
  if (scope.has("")) return WHOLE_FOLDER;
  for (const name of scope) if (isBelow(name, scope)) scope.delete(name);
  return scope;
}

/** May include paths outside `scope`. Filter the result with {@linkcode isInScope}. */
export function listCandidates(
  index: FileIndex,
  folders: SharedFolders,
  folder: number,
  scope: Scope,
): Iterable<IndexedPath> {
  if (scope === WHOLE_FOLDER) return index.values();
  const found: IndexedPath[] = [];
  let mayHaveMore = false;
  for (const name of scope) {
    const indexed = index.get(folders.pathIn(folder, name));
    // In the download folder, a parent folder may have no index entry of its own. Use the separate
    // record of which folders contain downloads.
    mayHaveMore ||= folder === DOWNLOAD_FOLDER_NUMBER
      ? index.mayContainDownloads(name)
      : indexed?.wasFolder === true;
    if (indexed !== undefined) found.push(indexed);
  }
  return mayHaveMore ? index.values() : found;
}

export function isInScope(name: string, scope: Scope): boolean {
  return scope === WHOLE_FOLDER || scope.has(name) || isBelow(name, scope);
}

/** Replaces the entries of `byName` that `scope` covers with the entries that a scan has `found`. */
export function replaceInScope<T>(
  byName: Map<string, T>,
  scope: Scope,
  found: ReadonlyMap<string, T>,
): void {
  for (const name of byName.keys()) if (isInScope(name, scope)) byName.delete(name);
  for (const [name, value] of found) byName.set(name, value);
}

/** Like {@linkcode replaceInScope}, for a set of names. */
export function replaceNamesInScope(
  names: Set<string>,
  scope: Scope,
  found: readonly string[],
): void {
  for (const name of names) if (isInScope(name, scope)) names.delete(name);
  for (const name of found) names.add(name);
}

function isBelow(name: string, scope: Scope): boolean {
  for (let end = name.indexOf("/"); end >= 0; end = name.indexOf("/", end + 1)) {
    if (scope.has(name.slice(0, end))) return true;
  }
  return false;
}

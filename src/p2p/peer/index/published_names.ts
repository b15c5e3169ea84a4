// Remembers the names under which other peers have seen a path. Only those names get a tombstone,
// because the deletion of any other name would reveal an ignored file.

import type { IndexedPath } from "./indexed_path.ts";
import type { SharedFolders } from "./shared_folders.ts";

/** Returns a copy of {@linkcode IndexedPath.published}, with its default filled in. */
export function copyPublished(indexed: IndexedPath): Map<string, string | null> {
  const name = defaultNameOf(indexed);
  return new Map(indexed.published ?? (name === undefined ? [] : [[name, null]]));
}

export function wasPublishedAs(indexed: IndexedPath, name: string): boolean {
  return indexed.published?.has(name) ?? name === defaultNameOf(indexed);
}

/** Returns the name under which a shared folder offers the path, or has offered it undeleted. */
export function findNameIn(
  folders: SharedFolders,
  folder: number,
  indexed: IndexedPath,
): string | undefined {
  if (indexed.names[folder] !== undefined) return indexed.names[folder];
  const name = folders.nameIn(folder, indexed.entry.file.path);
  return name !== undefined && wasPublishedAs(indexed, name) ? name : undefined;
}

function defaultNameOf({ entry: { content, file, source } }: IndexedPath): string | undefined {
  return source === undefined ? (content?.file ?? file).name : undefined;
}

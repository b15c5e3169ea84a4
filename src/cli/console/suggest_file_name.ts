// Suggests a similar name for a file that was not found.

import { nearest } from "../../actors/util/text.ts";

/** Fuzzy matching is skipped above this many names, because it would cause a noticeable delay. */
const MAX_FUZZY_CANDIDATES = 5_000;

/**
 * Suggests an existing file or `folder/` from `names` for a name that was not found. Returns
 * `undefined` if no name is similar.
 *
 * @example
 * ```ts
 * suggestFileName("music", ["music/a.mp3"]); // "music/"
 * suggestFileName("a.mp3", ["music/a.mp3"]); // "music/a.mp3"
 * ```
 */
export function suggestFileName(typed: string, names: readonly string[]): string | undefined {
  const wanted = typed.toLowerCase().replace(/\/$/, "");
  const folders = [...new Set(names.flatMap(listAncestorFolders))];
  const all = typed.endsWith("/") ? folders : [...folders, ...names];
  const bySuffix = all.find((name) =>
    `/${name.toLowerCase()}`.replace(/\/$/, "").endsWith(`/${wanted}`)
  );
  if (bySuffix !== undefined || all.length > MAX_FUZZY_CANDIDATES) return bySuffix;
  // Compare without extensions, so that a shared extension does not make names similar.
  const near = nearest(stripExtension(typed), all.map(stripExtension));
  return all.find((name) => stripExtension(name) === near);
}

function stripExtension(name: string): string {
  return name.replace(/(\.\w+|\/)$/, "");
}

/** Returns the ancestor folders of a file, such as `a/` and `a/b/` for `a/b/c.txt`. */
function listAncestorFolders(name: string): string[] {
  const parts = name.split("/").slice(0, -1);
  return parts.map((_, index) => `${parts.slice(0, index + 1).join("/")}/`);
}

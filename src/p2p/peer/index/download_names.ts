// Lookup tables for downloads that were saved under a name such as `a (2).txt`, and for the folders
// that contain downloads.

const NO_PATHS: ReadonlySet<string> = new Set();

/**
 * Lookup tables that complement the path-based file index. They find downloads by their original
 * name, and record which folders contain downloads.
 */
export class DownloadNames {
  /** The paths of downloads that were saved under a numbered name, keyed by the original name. */
  readonly #numbered = new Map<string, Set<string>>();
  /** The names of all folders that contain, or have contained, a download at any depth. */
  readonly #parents = new Set<string>();

  /** Returns the paths of the numbered copies, such as `a (2).txt`, of the original name `name`. */
  numberedPaths(name: string): ReadonlySet<string> {
    return this.#numbered.get(name) ?? NO_PATHS;
  }

  /** Records that the download with the original name `name` was saved under another name. */
  addNumbered(name: string, path: string): void {
    this.#numbered.set(name, (this.#numbered.get(name) ?? new Set<string>()).add(path));
  }

  deleteNumbered(name: string, path: string): void {
    const paths = this.#numbered.get(name);
    if (paths?.delete(path) === true && paths.size === 0) this.#numbered.delete(name);
  }

  /** Includes subfolders. A result of `false` is certain, but `true` may be outdated. */
  mayContainDownloads(folder: string): boolean {
    return this.#parents.has(folder);
  }

  addParents(name: string): void {
    for (let end = name.lastIndexOf("/"); end > 0; end = name.lastIndexOf("/", end - 1)) {
      const parent = name.slice(0, end);
      if (this.#parents.has(parent)) return;
      this.#parents.add(parent);
    }
  }
}

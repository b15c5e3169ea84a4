// Maps a file ID (content hash) to the names of all shared files with that content.

import { LargeMap } from "../../../actors/util/large_collections.ts";
import { HASH_BYTES } from "../limits.ts";

/**
 * Maps each file ID to its names. Most IDs have one name, which is stored as a plain string,
 * because 100,000 sets would use more memory than the rest of the catalogue. Some IDs, such as that
 * of the empty file, have very many names.
 */
export class NamesById {
  readonly #names = new LargeMap<string | Set<string>>();

  add(fileId: string, name: string): void {
    const known = this.#names.get(fileId);
    if (known === undefined) this.#names.set(fileId, name);
    else if (typeof known !== "string") known.add(name);
    else if (known !== name) this.#names.set(fileId, new Set([known, name]));
  }

  delete(fileId: string, name: string): void {
    const known = this.#names.get(fileId);
    if (known === name) this.#names.delete(fileId);
    else if (known instanceof Set && known.delete(name) && known.size === 0) {
      this.#names.delete(fileId);
    }
  }

  of(fileId: string): Iterable<string> {
    return toNameList(this.#names.get(fileId));
  }

  startingWith(prefix: string): Set<string> {
    // Fast path: a folder download looks up every large file by its full ID.
    if (prefix.length === 2 * HASH_BYTES) return new Set(this.of(prefix));
    const found = new Set<string>();
    for (const fileId of this.#names.keys()) {
      if (!fileId.startsWith(prefix)) continue;
      for (const name of this.of(fileId)) found.add(name);
    }
    return found;
  }
}

function toNameList(names: string | Set<string> | undefined): Iterable<string> {
  return typeof names === "string" ? [names] : names ?? [];
}

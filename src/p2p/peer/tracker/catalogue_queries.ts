// Answers peers' queries from the tracker's catalogue, which is the index of all shared files.

import {
  BadMessageError,
  type Catalogue,
  type CatalogueEntry,
  changesSince,
  MAX_RESULTS,
  search,
} from "../../sharing/mod.ts";
import type { ChangePage, Completeness, FindAnswer, Found, PageAnswer } from "../protocol.ts";

/** The read-only queries on a catalogue. Each answer states how complete the catalogue is. */
export class CatalogueQueries {
  readonly #catalogue: Catalogue;
  readonly #id: string;
  readonly #runningPeers: () => readonly string[];

  /**
   * @param id distinguishes the cursors of this catalogue from those of all other catalogues
   * @param runningPeers returns the IDs of the running peers
   */
  constructor(catalogue: Catalogue, id: string, runningPeers: () => readonly string[]) {
    this.#catalogue = catalogue;
    this.#id = id;
    this.#runningPeers = runningPeers;
  }

  /** Searches by name, file ID, substring or glob. @throws BadMessageError */
  find(query: unknown): FindAnswer {
    const { by, entries, more } = search(this.#catalogue, query);
    const answer = { by, found: flatten(entries), ...this.#completeness() };
    return more && entries.length < MAX_RESULTS ? { ...answer, complete: false } : answer;
  }

  /**
   * Returns one page of files in name order. The page starts after the file name `after`.
   *
   * @throws BadMessageError
   */
  page(after: string): PageAnswer {
    const { entries, more } = this.#catalogue.list(validString(after, "after"));
    const last = entries.at(-1)?.name ?? after;
    return { found: flatten(entries), more, last, ...this.#completeness() };
  }

  /** Returns the changes in the folder `prefix` after `cursor`. @throws BadMessageError */
  changesSince(prefix: string, cursor: string): ChangePage {
    const changes = changesSince(
      this.#catalogue,
      this.#id,
      validString(prefix, "prefix"),
      validString(cursor, "cursor"),
    );
    return { ...changes, ...this.#completeness() };
  }

  /** Returns the IDs of the peers that have the file or a part of it. */
  holders(fileId: string): string[] {
    return this.#catalogue.holders(fileId);
  }

  /** Returns whether all running peers have announced their files, and which peers have not. */
  #completeness(): Completeness {
    const runningPeers = this.#runningPeers();
    const { missing } = this.#catalogue.completeness(runningPeers);
    return {
      complete: missing.length === 0,
      listed: this.#catalogue.hasAllNames(runningPeers),
      missing,
    };
  }
}

function validString(value: unknown, where: string): string {
  if (typeof value === "string") return value;
  throw new BadMessageError(where, value, "a string");
}

function flatten(entries: readonly CatalogueEntry[]): Found[] {
  return entries.flatMap(({ versions }) => versions);
}

// Records in each peer's download folder which network its files and sync jobs belong to.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { PRIVATE_FOLDER } from "../../../actors/disk.ts";
import { FNV_BASIS, hash } from "../../../actors/random.ts";
import { makePrivateFolder } from "../../../actors/runtime/threads/disk/make_folder.ts";
import { NETWORKS, writePrivateLine } from "../folders/private_folder.ts";

/** Selects and marks one network's download folder. */
export class DownloadClaim {
  readonly #peerPattern: RegExp;
  /** The IDs and passphrase fingerprints that the network has had. Any of them identifies it. */
  readonly #marks: Set<string>;
  /** The parent of the peers' download folders. */
  readonly path: string;

  /**
   * Selects `root`, or a subfolder if `root` belongs to another network. An unmarked folder dates
   * from an earlier release, and counts as this network's unless `isListedByOther`.
   *
   * @param subfolder the preferred subfolder, relative to `root`
   * @throws the file system's error if a mark exists but cannot be read
   */
  constructor(
    { root, subfolder, machine }: Record<"root" | "subfolder" | "machine", string>,
    marks: readonly string[],
    isListedByOther: boolean,
  ) {
    this.#peerPattern = new RegExp(`^${machine}-\\d+$`);
    this.#marks = new Set(marks);
    const [networks, usual] = [join(root, NETWORKS), join(root, subfolder)];
    const existing = [root, ...listNames(networks).map((name) => join(networks, name))];
    this.path = existing.find((path) => this.ownerOf(path) === "this") ??
      [...isListedByOther ? [] : [root], usual].find((path) => this.ownerOf(path) === "unmarked") ??
      [root, usual].find((path) => this.ownerOf(path) === "unused") ??
      join(networks, hash(marks.join(), FNV_BASIS).toString(36));
  }

  /** Returns which network the download folders of this machine's peers in `path` belong to. */
  ownerOf(path: string): "this" | "other" | "unmarked" | "unused" {
    const found = this.#markFiles(path).map(readMarks);
    if (found.length === 0) return "unused";
    if (found.some((marks) => this.#isForeign(marks))) return "other";
    return found.flat().length > 0 ? "this" : "unmarked";
  }

  /**
   * Writes the network's current ID and fingerprint to the peers' existing download folders.
   *
   * @throws the file system's error
   */
  mark(marks: readonly string[]): void {
    for (const mark of marks) this.#marks.add(mark);
    for (const file of this.#markFiles(this.path)) {
      const found = readMarks(file);
      if (this.#isForeign(found) || found.join() === marks.join()) continue;
      makePrivateFolder(dirname(file));
      writePrivateLine(file, marks.join("\t"));
    }
  }

  #isForeign(marks: readonly string[]): boolean {
    return marks.length > 0 && !marks.some((mark) => this.#marks.has(mark));
  }

  /** The marks are stored with the sync jobs in `.troupe`, which is never shared. */
  #markFiles(path: string): string[] {
    return listNames(path).filter((name) => this.#peerPattern.test(name))
      .map((name) => join(path, name, PRIVATE_FOLDER, "network"));
  }
}

function listNames(folder: string): string[] {
  return existsSync(`${folder}/`) ? readdirSync(folder).sort() : [];
}

function readMarks(file: string): string[] {
  return existsSync(file) ? readFileSync(file, "utf8").split(/[\t\r\n]/).filter(Boolean) : [];
}

// Where downloads wait for a month that were replaced, or that their owners removed.

import type { Clock, Disk } from "../actor/mod.ts";
import { DiskError } from "../actor/mod.ts";
import { ExistsError } from "./errors.ts";
import { DAY_MS, PRIVATE_FOLDER } from "./limits.ts";
import { joinName } from "./safe_name.ts";
import { pathBelow } from "./scan.ts";
import { makeFolders } from "./target.ts";
import { Turns } from "./turns.ts";

/** Days for which they are kept. */
const DAYS = 30;

/** Versions of one name that are kept of one day: the first, and the last ones. */
const VERSIONS = 10;

/** The folder for deleted files in that for downloads. */
export const DELETED_FOLDER: string = `${PRIVATE_FOLDER}/deleted`;

/**
 * Has a folder for each day (UTC), as `2026-03-14`, in which files lie under their names; and
 * `2026-03-14 (2)` for the second version of that day.
 *
 * @example
 * ```ts
 * await new DeletedFiles(ctx).put(downloads, "docs/plan.txt"); // ".../.troupe/deleted/2026-03-14/docs/plan.txt"
 * ```
 */
export class DeletedFiles {
  readonly #disk: Disk;
  readonly #clock: Clock;
  /** The day since 1970 on which those were removed last that are too old. */
  #expiredOn: number | undefined;

  constructor({ disk, clock }: { readonly disk: Disk; readonly clock: Clock }) {
    this.#disk = disk;
    this.#clock = clock;
  }

  /**
   * Moves the file `name` there; gives where it lies now.
   *
   * @param root the folder for downloads, absolute and without links
   * @throws DiskError, ExistsError
   */
  async put(root: string, name: string): Promise<string> {
    const disk = this.#disk;
    const top = pathBelow(root, DELETED_FOLDER);
    if (await disk.stat(top) === undefined) {
      await disk.makeDirectory(top);
      // Some of them lay in private folders.
      await disk.setMode?.(top, 0o700).catch(() => {});
    }
    await this.expire(root);
    const today = dayOf(this.#clock.wall());
    const keptAs = (version: number): string =>
      `${version === 1 ? today : `${today} (${version})`}/${name}`;
    for (let version = 1;; version++) {
      const kept = keptAs(version);
      const path = joinName(top, kept);
      try {
        await makeFolders(disk, top, kept);
        if (version === VERSIONS && (await disk.stat(path))?.kind === "file") {
          await this.#dropSecond((version) => joinName(top, keptAs(version)));
        }
        await disk.renameNew(joinName(root, name), path);
        return path;
      } catch (error) {
        const isTaken = error instanceof ExistsError ||
          error instanceof DiskError && ["EEXIST", "EISDIR"].includes(error.code);
        if (!isTaken || version === 2 * VERSIONS) throw error;
      }
    }
  }

  /** Frees the last place of a name: each version from the third on takes that of the one before. */
  async #dropSecond(pathOf: (version: number) => string): Promise<void> {
    const disk = this.#disk;
    const paths: string[] = [];
    for (let version = 2; version <= VERSIONS; version++) {
      // A folder of that name may have the place.
      if ((await disk.stat(pathOf(version)))?.kind === "file") paths.push(pathOf(version));
    }
    await disk.remove(paths[0]!);
    for (let i = 1; i < paths.length; i++) await disk.renameNew(paths[i]!, paths[i - 1]!);
  }

  /**
   * Removes the days that are too old, once a day; what cannot be removed takes room, nothing else.
   */
  async expire(root: string): Promise<void> {
    const now = this.#clock.wall();
    const today = Math.floor(now / DAY_MS);
    if (this.#expiredOn === today) return;
    this.#expiredOn = today;
    const top = pathBelow(root, DELETED_FOLDER);
    try {
      for (const { name, kind } of await this.#disk.list(top)) {
        const day = /^\d{4}-\d\d-\d\d(?=(?: \(\d+\))?$)/.exec(name)?.[0];
        if (kind !== "directory" || day === undefined || day >= dayOf(now - DAYS * DAY_MS)) {
          continue;
        }
        await this.#removeAll(pathBelow(top, name), new Turns(this.#clock));
      }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }

  async #removeAll(folder: string, turns: Turns): Promise<void> {
    for (const { name, kind } of await this.#disk.list(folder)) {
      const path = pathBelow(folder, name);
      await (kind === "directory" ? this.#removeAll(path, turns) : this.#disk.remove(path));
      await turns.pass();
    }
    await this.#disk.removeDirectory?.(folder);
  }
}

/** Made when it is needed: that takes some milliseconds. */
let calendar: Intl.DateTimeFormat | undefined;

function dayOf(time: number): string {
  const digits = { year: "numeric", month: "2-digit", day: "2-digit" } as const;
  calendar ??= new Intl.DateTimeFormat("en-US", { ...digits, timeZone: "UTC" });
  return calendar.format(time).replace(/(\d+)\/(\d+)\/(\d+)/, "$3-$1-$2");
}

// The folders that the simulated disks have in common.

import { temporaryFolder } from "../../actors/runtime/core/platform.ts";
import { type DiskFormat, DiskModel } from "./disk_model.ts";

/**
 * The folders that all actors of a simulation share, as they would on real threads. Outside these
 * folders, each actor has its own disk.
 */
export class CommonFolders {
  readonly model: DiskModel;
  readonly #folders: readonly string[];

  /** @param wall returns the wall clock time in milliseconds since 1970 */
  constructor(folders: readonly string[], wall: () => number, format?: DiskFormat) {
    this.#folders = folders.map((folder) => folder.length > 1 ? folder.replace(/\/+$/, "") : "");
    this.model = new DiskModel(wall, format);
    for (const folder of TEMPORARY_FOLDERS) {
      if (this.holds(folder)) this.model.makeDirectory(folder);
    }
    this.model.syncAll();
  }

  holds(path: string): boolean {
    return this.#folders.some((folder) => path === folder || path.startsWith(`${folder}/`));
  }
}

/** The temporary folders, which all actors share by default so that they can exchange files. */
export const TEMPORARY_FOLDERS: readonly string[] = [...new Set(["/tmp", temporaryFolder()])];

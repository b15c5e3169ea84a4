// Scans a file that is shared by itself, without the folder that contains it.

import { ignoreDiskError } from "../../../../actors/disk.ts";
import {
  escapeName,
  type FileVersion,
  scanBelow,
  type ScanOptions,
  type ScanResult,
  splitPath,
} from "../../../sharing/mod.ts";
import type { ScanContext } from "./scan_recorder.ts";

/** Refuses a folder that has taken the file's place. Omits the target of a removed symlink. */
export async function scanSingleFile(
  { ctx, folders }: ScanContext,
  folder: number,
  options: ScanOptions,
): Promise<ScanResult> {
  const name = folders.only(folder)!;
  const path = folders.pathIn(folder, name);
  let directory: FileVersion | undefined;
  const scan = await scanBelow(ctx, folders.root(folder), splitPath(path).name, {
    ...options,
    takeContents: undefined,
    skips: (found) => {
      directory = found;
      return Promise.resolve(true);
    },
  });
  if (directory !== undefined) {
    const why = "a folder has replaced the shared file. Unshare it, and then share the folder";
    const refused = [{ name: escapeName(name), why }];
    return { ...scan, others: [{ file: directory, why }], refused };
  }
  const isSymlinkRemoved = folders.path(folder) !== path &&
    await ctx.disk.stat(folders.path(folder)).then((stat) => stat === undefined, ignoreDiskError);
  return isSymlinkRemoved ? { ...scan, files: [] } : scan;
}

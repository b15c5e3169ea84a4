// Repairs small files from the write-ahead log after a crash.

import type { FileStat } from "../../../actors/mod.ts";
import { sameBytes } from "../encodings.ts";
import { PRIVATE_FOLDER } from "../limits.ts";
import { type HashingPorts, isSameVersion, toFileVersion } from "../manifest/build_manifest.ts";
import { joinName } from "../safe_name.ts";
import { TimeSlicer } from "../time_slicer.ts";
import { type LoggedFile, readLoggedFiles } from "./log_record.ts";
import { isFileError, setAttributes } from "./save_small.ts";
import { checkParentFolders, folderOf } from "./target.ts";
import { hasModificationTime, LOG_NAME, MAX_LOG_BYTES, syncFiles } from "./write_ahead_log.ts";

/**
 * Replays the write-ahead logs that a crash left in the download folder `root`, and repairs files
 * whose data was lost. Files that the user has since edited, moved or removed are left alone.
 *
 * @throws DiskError if the disk fails. The logs are then kept for the next attempt.
 */
export async function restoreFromLogs(ports: HashingPorts, root: string): Promise<void> {
  const { disk, hashing, clock } = ports;
  const folder = `${root}/${PRIVATE_FOLDER}`;
  if ((await disk.stat(folder))?.kind !== "directory") return;
  const slicer = new TimeSlicer(clock);
  for (const { name, kind } of await disk.list(folder)) {
    if (kind !== "file" || !LOG_NAME.test(name)) continue;
    const path = `${folder}/${name}`;
    const intact: string[] = [];
    for (const file of readLoggedFiles(hashing, await disk.readFile(path, MAX_LOG_BYTES))) {
      const isIntact = await restoreLoggedFile(ports, root, file).catch((error: unknown) => {
        // A file that is unreadable or now lies below a symlink was changed by the user.
        if (!isFileError(error)) throw error;
        return false;
      });
      if (isIntact) intact.push(file.name);
      await slicer.yieldIfDue();
    }
    await syncFiles(disk, root, intact);
    await disk.remove(path);
  }
}

/** Returns `true` if the file was already intact, in which case it may still need a sync. */
async function restoreLoggedFile(
  ports: HashingPorts,
  root: string,
  file: LoggedFile,
): Promise<boolean> {
  const { disk } = ports;
  const path = joinName(root, file.name);
  await checkParentFolders(disk, root, file.name);
  const stat = await disk.stat(path);
  // Do not restore a missing file. Its directory entry was synced before the download completed, so
  // a crash cannot have removed it. The user must have done so.
  if (stat?.kind !== "file") return false;
  if (!hasModificationTime(stat, file.mtime) || stat.size > file.bytes.length) return false;
  const content = await disk.readFile(path);
  if (sameBytes(content, file.bytes)) return true;
  // A crash leaves zeros or a truncated file. Any other difference is an edit, which must be kept.
  const isTorn = content.every((byte, i) => byte === 0 || byte === file.bytes[i]);
  if (isTorn) await replaceDamagedFile(ports, root, file, stat);
  return false;
}

/** Replaces the file atomically. Does nothing if the file has changed since `seen`. */
async function replaceDamagedFile(
  { disk }: HashingPorts,
  root: string,
  { name, bytes, mtime, executable }: LoggedFile,
  seen: FileStat,
): Promise<void> {
  const path = joinName(root, name);
  const copy = `${root}/${PRIVATE_FOLDER}/restored.small`;
  await disk.remove(copy);
  {
    await using file = await disk.open(copy, "create");
    await setAttributes(file, { mode: seen.mode });
    await file.write(bytes, 0);
    await setAttributes(file, { mtime, executable, mode: seen.mode });
    await file.sync();
  }
  const now = await disk.stat(path);
  if (now === undefined || !isSameVersion(toFileVersion(name, path, seen), now)) {
    return await disk.remove(copy);
  }
  await disk.rename(copy, path);
  await disk.syncDirectory(folderOf(root, name));
}

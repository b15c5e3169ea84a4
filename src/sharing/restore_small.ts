import type { FileStat } from "../actor/mod.ts";
import { DiskError, Refusal } from "../actor/mod.ts";
import type { HashingPorts } from "./build_manifest.ts";
import { isSameVersion, versionOf } from "./build_manifest.ts";
import { sameBytes } from "./bytes.ts";
import { PRIVATE_FOLDER } from "./limits.ts";
import { joinName } from "./safe_name.ts";
import { FOR_ALL, setAttributes } from "./save_small.ts";
import type { LoggedFile } from "./small_log.ts";
import { filesIn, hasDate, LOG_NAME, MAX_LOG_BYTES, syncFiles } from "./small_log.ts";
import { checkFolders, folderOf } from "./target.ts";
import { Turns } from "./turns.ts";

/**
 * Reads the logs that a crash left in the download folder `root`, see `SmallLog`, and puts back what is missing in the files that they name. A file that
 * somebody has written, moved or removed since stays as it is.
 *
 * @throws DiskError where the disk fails; the logs stay for another time
 */
export async function restoreSmall(ports: HashingPorts, root: string): Promise<void> {
  const { disk, hashing, clock } = ports;
  const folder = `${root}/${PRIVATE_FOLDER}`;
  if ((await disk.stat(folder))?.kind !== "directory") return;
  const turns = new Turns(clock);
  for (const { name, kind } of await disk.list(folder)) {
    if (kind !== "file" || !LOG_NAME.test(name)) continue;
    const path = `${folder}/${name}`;
    const whole: string[] = [];
    for (const file of filesIn(hashing, await disk.readFile(path, MAX_LOG_BYTES))) {
      const isWhole = await restore(ports, root, file).catch((error: unknown) => {
        // One that cannot be read, or has a link above it by now, is somebody's.
        const isOwn = error instanceof Refusal &&
          !(error instanceof DiskError && FOR_ALL.includes(error.code));
        if (!isOwn) throw error;
        return false;
      });
      if (isWhole) whole.push(file.name);
      await turns.pass();
    }
    await syncFiles(disk, root, whole);
    await disk.remove(path);
  }
}

/** Gives whether the file was whole, and may still have to be synced. */
async function restore(ports: HashingPorts, root: string, file: LoggedFile): Promise<boolean> {
  const { disk } = ports;
  const path = joinName(root, file.name);
  await checkFolders(disk, root, file.name);
  const there = await disk.stat(path);
  // Its name was on the disk before anybody was told that it is complete: whoever took it away meant to.
  if (there?.kind !== "file") return false;
  if (!hasDate(there, file.mtime) || there.size > file.bytes.length) return false;
  const now = await disk.readFile(path);
  if (sameBytes(now, file.bytes)) return true;
  // A crash leaves zeros, or nothing.
  const isTorn = now.every((byte, i) => byte === 0 || byte === file.bytes[i]);
  if (isTorn) await replace(ports, root, file, there);
  return false;
}

async function replace(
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
  if (now === undefined || !isSameVersion(versionOf(name, path, seen), now)) {
    return await disk.remove(copy);
  }
  await disk.rename(copy, path);
  await disk.syncDirectory(folderOf(root, name));
}

// Finds the folder in which a machine keeps its key, votes and downloads between runs.

import { statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { PRIVATE_FOLDER } from "../../../actors/disk.ts";
import { InvalidOptionError } from "../../../actors/mod.ts";
import { MACHINE_NAME_PATTERN } from "../../../distributed/net/network_args.ts";
import { lockRun } from "../../../actors/runtime/threads/disk/folder_lock.ts";
import { MACHINES } from "../folders/private_folder.ts";
import { moveEarlyFolder } from "./early_folder.ts";

/**
 * How long to wait for a killed process to exit and release its folder lock. Exiting can be slow on
 * a busy system.
 */
const EXIT_TIMEOUT_MS = 10_000;
const POLL_INTERVAL_MS = 100;

/**
 * Waits for the previous owner of `folder` to exit, in case it was killed a moment ago. Returns as
 * soon as the owner renews its lock, because the owner is then alive.
 */
export async function waitForPreviousOwner(folder: string): Promise<void> {
  const renewedAt = () => statSync(join(folder, "lock"), { throwIfNoEntry: false })?.mtimeMs;
  const last = renewedAt();
  if (last === undefined) return;
  for (let waited = 0; waited < EXIT_TIMEOUT_MS; waited += POLL_INTERVAL_MS) {
    if (canLock(folder) || renewedAt() !== last) return;
    await setTimeout(POLL_INTERVAL_MS);
  }
}

/** Returns whether `folder` can be locked, by taking the lock and releasing it at once. */
function canLock(folder: string): boolean {
  try {
    lockRun(folder)[Symbol.dispose]();
    return true;
  } catch {
    return false;
  }
}

/**
 * Returns the folder of the machine `name`, which is `.troupe/machines/<name>` below `cwd`.
 * The files that an early release kept elsewhere are moved there.
 *
 * @throws InvalidOptionError if `name` is invalid, or if that release is still running
 */
export function openMachineFolder(cwd: string, name: string): string {
  if (!MACHINE_NAME_PATTERN.test(name)) {
    throw new InvalidOptionError("machine", name, "lowercase letters, digits and hyphens");
  }
  const folder = join(cwd, PRIVATE_FOLDER, MACHINES, name);
  moveEarlyFolder(cwd, name, folder);
  return folder;
}

// Recognizes the logs, votes and keys that troupe keeps in a run folder. They are never shared.

import { DOWNLOADS_LOCK_FILE, STORES_LOCK_FILE } from "../../../actors/disk.ts";

/** Reading a lock file would release the lock, if this process holds it. */
const LOCK_FILE = new RegExp(
  `[/\\\\](?:${[DOWNLOADS_LOCK_FILE, STORES_LOCK_FILE].map(RegExp.escape).join("|")})$`,
);

/** troupe's entries in a run folder. A final `~` marks a file that is being replaced. */
const OWN_ENTRY = /^(?:logs|state|networks|machine|network|network\.alone|refused|lock)~?(?:\/|$)/;

/** The default download folder of a network, which the user may share explicitly. */
const NETWORK_DOWNLOADS = /^networks\/[^/]+\/downloads(?:\/|$)/;

/** Captures the part of a path after the default folder of any run or machine. */
const IN_DEFAULT_RUN_FOLDER = /[/\\]\.troupe[/\\](?:runs|machines)[/\\][^/\\]+[/\\](.+)/s;

/**
 * Returns whether the real path `path` is a lock, or belongs to the state of this run or of another run.
 *
 * @param nameInRun the path relative to the folder of this run, if the path is inside that folder
 */
export function isRunFile(path: string, nameInRun: string | undefined): boolean {
  if (LOCK_FILE.test(path)) return true;
  const name = nameInRun ?? IN_DEFAULT_RUN_FOLDER.exec(path)?.[1]?.replaceAll("\\", "/");
  return name !== undefined && OWN_ENTRY.test(name) && !NETWORK_DOWNLOADS.test(name);
}

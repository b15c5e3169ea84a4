// Helpers for the `.troupe` folder: locating it, finding the latest logs, and writing private
// files.

import { createHash } from "node:crypto";
import { existsSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { join, resolve, sep } from "node:path";
import { PRIVATE_FOLDER } from "../../../actors/disk.ts";
import { replaceFileSync } from "../../../actors/runtime/threads/disk/replace_file_sync.ts";
import { attempt } from "../../../actors/util/attempt.ts";

/** Returns the `.troupe` folder that contains `path`, or undefined if there is none. */
export function privateFolderOf(path: string): string | undefined {
  const end = path.lastIndexOf(`${sep}${PRIVATE_FOLDER}${sep}`);
  return end < 0 ? undefined : join(path.slice(0, end), PRIVATE_FOLDER);
}

/**
 * Adds a `.gitignore` to the `.troupe` folder that contains `path`, so that runs are not committed.
 * An existing `.gitignore` is kept.
 */
export function hideFromGit(path: string): void {
  const folder = privateFolderOf(path);
  if (folder === undefined) return;
  // The `.gitignore` is optional. It may already exist, or the folder may be read-only.
  attempt(() => writeFileSync(join(folder, ".gitignore"), "*\n", { flag: "wx" }));
}

/** Atomically replaces `file` with `value` as JSON. Only the current user can read the file. */
export function writePrivate(file: string, value: unknown): void {
  writePrivateLine(file, JSON.stringify(value));
}

/**
 * Atomically replaces `file` with one line that only the current user can read. After a power
 * failure, the file has either the old or the new content.
 */
export function writePrivateLine(file: string, line: string): void {
  replaceFileSync({ path: file, temporary: `${file}~` }, `${line}\n`, { mode: 0o600, flush: true });
}

/** Returns the folder below `cwd` that keeps the file hashes of the folder `shared` between runs. */
export function hashCacheOf(shared: string, cwd: string = "."): string {
  const name = createHash("sha256").update(resolve(shared)).digest("hex").slice(0, 16);
  return resolve(cwd, PRIVATE_FOLDER, HASH_CACHES, name);
}

export const LOGS = "logs";

/** The subfolder of `.troupe` that holds one hash cache for each shared folder. */
export const HASH_CACHES = "hashed";

/** The subfolder of a machine's folder that holds one folder for each network after the first. */
export const NETWORKS = "networks";

/** The subfolder of `.troupe` that holds one folder for each machine of a network. */
export const MACHINES = "machines";

/**
 * Returns the run or machine folder below `root` with the most recent logs. Simulated runs have no
 * logs.
 */
export function latestLogs(root: string): string | undefined {
  return ["runs", MACHINES]
    .map((name) => join(root, PRIVATE_FOLDER, name))
    .filter((parent) => existsSync(parent))
    .flatMap((parent) => readdirSync(parent).map((name) => join(parent, name)))
    .filter((path) => existsSync(join(path, LOGS)))
    .map((path) => ({ path, at: lastWritten(join(path, LOGS)) }))
    .sort((a, b) => b.at - a.at)[0]?.path;
}

/** Uses modification times, because not every file system records creation times. */
function lastWritten(folder: string): number {
  const files = readdirSync(folder).map((file) => statSync(join(folder, file)).mtimeMs);
  return Math.max(0, ...files);
}

// Finds the folder in which a machine keeps its key, votes and downloads between runs.

import { existsSync, readdirSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { PRIVATE_FOLDER } from "../../../actors/disk.ts";
import { InvalidOptionError } from "../../../actors/mod.ts";
import { MACHINE_NAME_PATTERN } from "../../../distributed/net/network_args.ts";
import { makeFolder } from "../../../actors/runtime/threads/disk/make_folder.ts";
import { lockRun } from "../../../actors/runtime/threads/disk/folder_lock.ts";
import { MACHINES } from "../folders/private_folder.ts";
import { machineNameOf } from "../targets.ts";
import { hasIdentity, identityPath } from "./identity.ts";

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
 *
 * Also migrates the layout of earlier troupe versions: the machine's key, and the latest run folder
 * that holds its votes, are moved to the returned path.
 *
 * @throws InvalidOptionError if `name` is invalid, or if the earlier version is still running.
 */
export function openMachineFolder(cwd: string, name: string): string {
  if (!MACHINE_NAME_PATTERN.test(name)) {
    throw new InvalidOptionError("machine", name, "lowercase letters, digits and hyphens");
  }
  const machines = join(cwd, PRIVATE_FOLDER, MACHINES);
  const folder = join(machines, name);
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory()) return adoptKeyFile(folder);
  const run = lastRunWithVotes(cwd, name);
  if (run !== undefined) lockRun(run)[Symbol.dispose]();
  // If `folder` exists here, it is a key file from an earlier version of troupe. Move it aside to
  // make room for the folder.
  if (existsSync(folder)) renameSync(folder, keyFileOf(folder));
  if (run !== undefined) {
    makeFolder(machines);
    renameSync(run, folder);
  }
  return adoptKeyFile(folder);
}

/** The temporary path of a key file during the migration from an earlier layout. */
function keyFileOf(folder: string): string {
  return `${folder}.key`;
}

/**
 * Finishes a migration from an earlier version of troupe, by moving the machine's old key file into
 * `folder`. If the folder already has a valid key, deletes the old key file instead. Returns
 * `folder`.
 */
function adoptKeyFile(folder: string): string {
  const keyFile = keyFileOf(folder);
  if (!existsSync(keyFile)) return folder;
  makeFolder(folder);
  if (hasIdentity(folder)) rmSync(keyFile);
  else renameSync(keyFile, identityPath(folder));
  return folder;
}

/**
 * Returns the most recent run folder in which an earlier version of troupe left vote records of
 * `machine`. Those versions marked such a folder with a file named `network`.
 */
function lastRunWithVotes(cwd: string, machine: string): string | undefined {
  const runs = join(cwd, PRIVATE_FOLDER, "runs");
  return namesIn(runs)
    .filter((name) => name !== "latest")
    .map((name) => join(runs, name))
    .filter((run) => existsSync(join(run, "network")) && hasPeersOf(run, machine))
    .map((run) => ({ run, at: statSync(join(run, "network")).mtimeMs }))
    .sort((a, b) => b.at - a.at)[0]?.run;
}

/**
 * Returns whether the folder `run`, from an earlier run, has state or logs of any peer of
 * `machine`. Logs are checked too, because the peer's state may have been lost.
 */
function hasPeersOf(run: string, machine: string): boolean {
  return [...namesIn(join(run, "state")), ...namesIn(join(run, "logs"))]
    .some((name) => machineNameOf(name.replace(/\.log$/, "")) === machine);
}

function namesIn(folder: string): string[] {
  return existsSync(folder) ? readdirSync(folder) : [];
}

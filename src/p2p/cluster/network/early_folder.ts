// Converts what early releases stored about a machine, so that no other code reads those formats.
// Every step can be repeated, so a process that is killed between two steps loses nothing.

import { existsSync, readdirSync, renameSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod";
import { PRIVATE_FOLDER } from "../../../actors/disk.ts";
import { InvalidOptionError } from "../../../actors/mod.ts";
import { threadDisk } from "../../../actors/runtime/threads/disk/disk.ts";
import { lockRun } from "../../../actors/runtime/threads/disk/folder_lock.ts";
import { makeFolder } from "../../../actors/runtime/threads/disk/make_folder.ts";
import { EMPTY_MEMBER_LIST, Roster } from "../../../distributed/net/membership/roster.ts";
import { VoteStore } from "../../../distributed/voter/mod.ts";
import { MACHINES, NETWORKS, privateFolderOf } from "../folders/private_folder.ts";
import { machineNameOf } from "../targets.ts";
import {
  generateKey,
  hasIdentity,
  identityPath,
  parseMembership,
  readLine,
  readSaved,
  writeIdentity,
} from "./identity.ts";
import type { SavedNetwork } from "./saved_networks.ts";
import { TIME_DIGITS } from "./vote_records.ts";

/** The files in which early releases stored the ID of the machine's network. */
const NETWORK_ID_FILES = ["network", "network.alone"] as const;

/** The former fields of the file `machine`. The first releases also put a membership there. */
interface EarlyFields {
  readonly founder?: unknown;
  readonly networks?: readonly { readonly legacy?: unknown }[];
}

/** `legacy` means that the network's votes name no generation. */
type EarlyNetwork = SavedNetwork & { readonly legacy?: boolean | undefined };

/**
 * Moves the key file of the machine `name`, and the latest run folder with its votes, to `folder`.
 *
 * @throws InvalidOptionError if the early release is still running
 */
export function moveEarlyFolder(cwd: string, name: string, folder: string): void {
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory()) {
    const run = lastRunWithVotes(cwd, name);
    if (run !== undefined) lockRun(run)[Symbol.dispose]();
    // If `folder` exists here, it is the key file. Move it aside to make room for the folder.
    if (existsSync(folder)) renameSync(folder, keyFileOf(folder));
    if (run !== undefined) {
      makeFolder(dirname(folder));
      renameSync(run, folder);
    }
  }
  adoptKeyFile(folder);
}

/**
 * Rewrites the votes, the membership and the bans in the existing machine folder `folder` in the
 * current format. Call this function before the machine's identity is read.
 *
 * @throws InvalidOptionError if the folder is in use or the ban list is damaged, or the file
 * system's error
 */
export async function convertEarlyFolder(folder: string): Promise<void> {
  const saved = readSaved(folder);
  const fields: EarlyFields | undefined = saved && JSON.parse(readLine(identityPath(folder))!);
  const early = saved?.networks === undefined ? readSoleNetwork(folder, fields) : undefined;
  const networks: readonly EarlyNetwork[] = early ? [early] : (saved?.networks ?? []).map(
    (network, i) => ({ ...network, legacy: fields?.networks?.[i]?.legacy === true }),
  );
  if (early !== undefined || networks.some(({ legacy }) => legacy)) {
    using _lock = lockRun(folder);
    for (const { legacy, known, folder: subfolder } of networks) {
      if (legacy && known?.network !== undefined) {
        await addGeneration(join(folder, subfolder, "state"), known.network);
      }
    }
    const converted = networks.map(({ legacy: _legacy, ...network }) => network);
    writeIdentity(folder, saved?.key ?? generateKey(), converted);
  }
  if (networks.length === 0) return;
  for (const name of NETWORK_ID_FILES) rmSync(join(folder, name), { force: true });
  const bans = banListPath(folder);
  if (existsSync(bans) && !hasOldMachine(dirname(bans))) rmSync(bans, { force: true });
}

/** Returns the network of a release that knew only one network, with the shared bans. */
function readSoleNetwork(
  folder: string,
  saved: EarlyFields | undefined,
): EarlyNetwork | undefined {
  // A later release has lost its file `machine`.
  if (saved === undefined && existsSync(join(folder, NETWORKS))) return undefined;
  const bans = readBanList(folder);
  if (saved === undefined && bans.length === 0) return undefined;
  const { known = EMPTY_MEMBER_LIST, ...options } = parseMembership(saved ?? {});
  const network = known.network ?? (saved && readLine(join(folder, NETWORK_ID_FILES[0])));
  const roster = new Roster("", { ...known, network });
  roster.setBans([...roster.refused, ...bans]);
  const legacy = known.network === undefined;
  const isCreator = legacy && saved?.founder === true;
  return { ...options, folder: "", known: roster.all, legacy, ...(isCreator && { creates: true }) };
}

/** Gives the votes in `state` a generation whose name sorts before those that begin with a time. */
async function addGeneration(state: string, network: string): Promise<void> {
  const generation = `${"0".repeat(TIME_DIGITS)}-${network}`;
  for (const peer of namesIn(state)) {
    const store = new VoteStore(threadDisk(), join(state, peer));
    const { voter, disk } = await store.read(peer);
    if (disk.kind !== "ok" || disk.record.config.generation !== undefined) continue;
    await store.create({ ...disk.record, config: { ...disk.record.config, generation } }, voter);
  }
}

/**
 * Reads the ban list that earlier releases shared among all machines below one `.troupe` folder.
 *
 * @throws InvalidOptionError if the file is damaged, because ignoring it could lift a ban
 */
function readBanList(folder: string): { name: string; key?: string | undefined }[] {
  const file = banListPath(folder);
  const text = readLine(file) ?? "[]";
  try {
    return z.array(z.object({ name: z.string(), key: z.string().optional() })).parse(
      JSON.parse(text),
    );
  } catch {
    throw new InvalidOptionError(file, text, "a JSON array of banned machines; delete the file");
  }
}

/** Returns whether a machine below the folder `.troupe` has yet to import the shared ban list. */
function hasOldMachine(troupe: string): boolean {
  const machines = join(troupe, MACHINES);
  return existsSync(machines) &&
    readdirSync(machines).some((name) => readSaved(join(machines, name))?.networks === undefined);
}

function banListPath(folder: string): string {
  return join(privateFolderOf(folder) ?? folder, "refused");
}

/** The temporary path of a key file during the migration from an earlier layout. */
function keyFileOf(folder: string): string {
  return `${folder}.key`;
}

/** Moves the key file into `folder`, or deletes it if the folder already has a valid key. */
function adoptKeyFile(folder: string): void {
  const keyFile = keyFileOf(folder);
  if (!existsSync(keyFile)) return;
  makeFolder(folder);
  if (hasIdentity(folder)) rmSync(keyFile);
  else renameSync(keyFile, identityPath(folder));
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

import { readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { lockRun } from "../../cluster/folder_lock.ts";
import { machineCalled } from "../../cluster/targets.ts";
import type { UpOptions } from "./options.ts";
import { joinsOthers, machineOf } from "./network.ts";

/** Milliseconds in which somebody elsewhere who uses a folder shows that. */
const PATIENCE = 2_500;
/** Milliseconds that a process may take to end that was killed: on a busy machine the system has much to clear away. */
const DYING = 10_000;
/** Milliseconds between two looks whether it has ended. */
const LOOK = 100;

/**
 * The folder of this machine's last run below `cwd`, if that ended without leaving its network, as by a power cut: the others still count on the
 * votes in it. Undefined if there is none, or somebody uses it.
 */
export async function votesLeft(options: UpOptions, cwd: string): Promise<string | undefined> {
  if (options.new) return undefined;
  for (const { folder, peers } of await runsLeft(options, cwd)) {
    // A network that is founded with fewer voters than it had would have no tracker.
    const enough = joinsOthers(options) || options.peers >= peers;
    if (enough && await isFree(folder)) return folder;
  }
  return undefined;
}

/** This machine has begun anew, in the folder `present`: no later start goes on with the votes of a run before, unless that still runs. */
export async function giveUpVotes(
  options: UpOptions,
  cwd: string,
  present: string,
): Promise<void> {
  for (const { folder, network } of await runsLeft(options, cwd)) {
    if (folder !== present && await isFree(folder)) await rm(network, { force: true });
  }
}

/** A run that has not left its network. */
interface LeftRun {
  readonly folder: string;
  /** The file that says so. */
  readonly network: string;
  /** How many peers it had. */
  readonly peers: number;
}

/** Those of this machine below `cwd`, the latest first. */
async function runsLeft(options: UpOptions, cwd: string): Promise<readonly LeftRun[]> {
  const machine = machineOf(options);
  if (machine === undefined) return [];
  const runs = join(cwd, ".troupe", "runs");
  const found: (LeftRun & { readonly at: number })[] = [];
  for (const { name } of (await entriesOf(runs)).filter((entry) => entry.isDirectory())) {
    const folder = join(runs, name);
    const network = join(folder, "network");
    const left = await stat(network).catch(() => undefined);
    if (left === undefined) continue;
    // Logs tell of peers whose state is lost with its folder.
    const traces = await Promise.all(["state", "logs"].map((sub) => entriesOf(join(folder, sub))));
    const ids = new Set(traces.flat().map(({ name }) => name.replace(/\.log$/, "")));
    const peers = [...ids].filter((id) => machineCalled(id) === machine).length;
    if (peers > 0) found.push({ folder, network, peers, at: left.mtimeMs });
  }
  return found.sort((a, b) => b.at - a.at);
}

const entriesOf = (folder: string) => readdir(folder, { withFileTypes: true }).catch(() => []);

/** Whether nobody uses the folder, or soon will not: whoever lives touches its lock every second. */
async function isFree(folder: string): Promise<boolean> {
  const touched = () => stat(join(folder, "lock")).then(({ mtimeMs }) => mtimeMs, () => undefined);
  const last = await touched();
  for (let waited = 0; waited < DYING; waited += LOOK) {
    if (canLock(folder)) return true;
    if (await touched() !== last) return false;
    await setTimeout(LOOK);
  }
  return false;
}

function canLock(folder: string): boolean {
  try {
    lockRun(folder, PATIENCE)[Symbol.dispose]();
    return true;
  } catch {
    return false;
  }
}

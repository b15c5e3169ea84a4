// Resolves the `--share` options to the folders that each peer shares.

import { existsSync, mkdirSync } from "node:fs";
import { readdir, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { PRIVATE_FOLDER } from "../../actors/disk.ts";
import { hashCacheOf, writePrivateLine } from "../../p2p/cluster/folders/private_folder.ts";
import type { Cluster, ClusterOptions } from "../../p2p/cluster/api.ts";
import { peerName } from "../../p2p/peer/directory.ts";
import type { PeerProtocol } from "../../p2p/peer/mod.ts";
import { UsageError } from "../errors.ts";
import { resolveExistingPath, resolveUserPath } from "../paths.ts";
import { formatHiddenNote } from "../text/files.ts";
import { printable } from "../../actors/util/text.ts";

/** Matches a `--share` value such as `peer-2=<dir>` or `<machine>-2=<dir>`. */
const peerSharePattern = (machine: string): RegExp =>
  new RegExp(`^(?:peer|${machine})-([1-9]\\d*)=(.+)$`, "s");

/** Returns a pattern for the name of a per-peer subfolder, such as `peer-2`. */
const peerFolderPattern = (machine: string): RegExp => new RegExp(`^${machine}-[1-9]\\d*$`);

type SharedFolderOptions = Pick<ClusterOptions, "shared" | "sharedBy">;

/** The lower-case names of metadata files that operating systems create automatically. */
export const OS_METADATA_FILES: readonly string[] = [".ds_store", "desktop.ini", "thumbs.db"];

/** A path that a peer starts to share once it is running. */
export interface ExtraShare {
  readonly peer: string;
  readonly path: string;
}

/** Each peer starts with one shared folder. The paths in `extra` are shared after startup. */
interface Shares extends SharedFolderOptions {
  readonly extra: readonly ExtraShare[];
}

/**
 * Resolves the `--share` options to each peer's shared paths. A value such as `peer-2=~/Music`
 * assigns the path to that peer. A folder that has subfolders named after peers is divided among
 * those peers. Any other path goes to the first peer.
 *
 * @param peers number of peers
 * @param member the machine's name, if it is part of a network
 * @throws UsageError
 */
export async function resolveShares(
  share: readonly string[],
  cwd: string,
  peers: number,
  member?: string,
): Promise<Shares> {
  const machine = member ?? "peer";
  const owned = share.map((text) => peerSharePattern(machine).exec(text)).filter((match) =>
    match !== null
  );
  if (owned.length > 0 && owned.length < share.length) {
    throw new UsageError("Only some --share options name a peer", {
      hint: "Name the peer in every --share option, such as --share peer-1=<dir>.",
    });
  }
  if (owned.length === 0) {
    return await resolveUnnamedShares(share, cwd, machine, member !== undefined);
  }
  const shares: ExtraShare[] = [];
  for (const [, number = "", path = ""] of owned) {
    const peer = `${machine}-${number}`;
    if (Number(number) > peers) {
      const expected = peers === 1 ? `${machine}-1` : `${machine}-1 to ${machine}-${peers}`;
      throw new UsageError(`--share names ${peer}, expected ${expected}`);
    }
    shares.push({ peer, path: await resolveExistingPath("--share", path, cwd) });
  }
  return splitFirstAndExtraShares(shares);
}

/**
 * Resolves `--share` paths that name no peer. A folder with per-peer subfolders is divided among
 * the peers, and every other path goes to the first peer.
 */
async function resolveUnnamedShares(
  share: readonly string[],
  cwd: string,
  machine: string,
  inNetwork: boolean,
): Promise<Shares> {
  const paths = new Set<string>();
  for (const text of share) paths.add(await resolveExistingPath("--share", text, cwd));
  const roots: string[] = [];
  const own: ExtraShare[] = [];
  for (const path of paths) {
    const content = (await stat(path)).isDirectory()
      ? await countFolderEntries(path, machine)
      : undefined;
    const was = (layout: Layout): boolean => existsSync(layoutFile(cwd, machine, path, layout));
    // An empty folder may be an unused mount point if it was shared before or is in a network.
    const dividesEmpty = paths.size === 1 && !inNetwork && !existsSync(hashCacheOf(path, cwd));
    const isRoot = content !== undefined && !was("whole") &&
      (was("divided") || content.peers > 0 || (content.files === 0 && dividesEmpty));
    if (isRoot) roots.push(path);
    else own.push({ peer: `${machine}-1`, path });
  }
  const [shared, second] = roots;
  if (shared === undefined) return splitFirstAndExtraShares(own);
  if (second === undefined) return { shared, extra: own };
  throw new UsageError(
    `--share accepts only one folder with a subfolder per peer, but got ${printable(shared)} and ${
      printable(second)
    }`,
    { hint: `Name the peer of each subfolder, such as --share ${machine}-1=<dir>.` },
  );
}

/** Whether one peer shares a folder, or each peer shares its own subfolder. */
type Layout = "whole" | "divided";

/** Returns the file whose existence records that `path` was shared with `layout`. */
function layoutFile(cwd: string, machine: string, path: string, layout: Layout): string {
  return join(cwd, PRIVATE_FOLDER, "shares", `${machine}.${basename(hashCacheOf(path))}.${layout}`);
}

/** Records the layout of each `--share` folder, so that later starts use the same layout. */
export function saveShareLayouts(
  share: readonly string[],
  cwd: string,
  { shared, machine = "peer" }: Pick<ClusterOptions, "shared" | "machine">,
): void {
  for (const text of share.filter((text) => !peerSharePattern(machine).test(text))) {
    const path = resolveUserPath(cwd, text);
    const file = layoutFile(cwd, machine, path, path === shared ? "divided" : "whole");
    mkdirSync(dirname(file), { recursive: true });
    if (!existsSync(file)) writePrivateLine(file, path);
  }
}

/** Each peer's first path is its initial folder. The others are shared after startup. */
function splitFirstAndExtraShares(shares: readonly ExtraShare[]): Shares {
  const sharedBy: Record<string, string> = {};
  const extra: ExtraShare[] = [];
  for (const { peer, path } of shares) {
    sharedBy[peer] ??= path;
    if (sharedBy[peer] !== path) extra.push({ peer, path });
  }
  return { sharedBy, extra };
}

/** `peers` counts the per-peer subfolders, and `files` all other visible entries. */
async function countFolderEntries(
  folder: string,
  machine: string,
): Promise<{ peers: number; files: number }> {
  const entries = await readdir(folder, { withFileTypes: true });
  const peers =
    entries.filter((entry) => peerFolderPattern(machine).test(entry.name) && entry.isDirectory())
      .length;
  const visible = entries.filter(({ name }) =>
    !name.startsWith(".") && !OS_METADATA_FILES.includes(name.toLowerCase())
  );
  return { peers, files: visible.length - peers };
}

/**
 * Waits for the first scan of each share, to count its hidden entries. Also warns if files outside
 * the per-peer subfolders are not shared.
 */
export async function describeShared(
  cluster: Cluster,
  { shared, sharedBy = {}, machine = "peer" }:
    & SharedFolderOptions
    & Pick<ClusterOptions, "machine">,
  extra: readonly ExtraShare[],
): Promise<string[]> {
  // A peer that is down has no count.
  const countHidden = ({ peer, path }: ExtraShare): Promise<number> =>
    cluster.registry.via<PeerProtocol>(peerName(peer)).with({ timeout: Infinity }).ask
      .countHidden(path).catch(() => 0);
  const first = Object.entries(sharedBy).map(([peer, path]) => ({ peer, path }));
  const lines: string[] = [];
  for (const { peer, path } of [...first, ...extra]) {
    const isEmpty = await readdir(path).then(({ length }) => length === 0, () => false);
    const note = isEmpty
      ? " (empty, so it is offline until you mount its disk or add files)"
      : formatHiddenNote(await countHidden({ peer, path }));
    lines.push(`shares  ${printable(path)}, by ${peer}${note}`);
  }
  if (shared === undefined) return lines;
  const { files } = await countFolderEntries(shared, machine);
  const path = printable(shared);
  const counts = await Promise.all(
    cluster.peers.map((peer) => countHidden({ peer, path: join(shared, peer) })),
  );
  lines.push(
    `shares  ${path}, divided: each peer shares its subfolder, such as ${machine}-1` +
      formatHiddenNote(counts.reduce((sum, count) => sum + count, 0)),
  );
  if (files === 0) return lines;
  return [
    ...lines,
    `files in ${path} outside the peer subfolders are not shared; to share everything, use --share ${machine}-1=${path}`,
  ];
}

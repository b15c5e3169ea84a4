// Chooses which version of a file to download if the tracker knows several with the same name.

import {
  type FoundBy,
  isOffline,
  isSameShare,
  NO_CONTENT,
  withoutNumber,
} from "../../sharing/mod.ts";
import type { DownloadContext } from "./download_context.ts";
import { AmbiguousError, NotAHolderError, NotFoundError, UnavailableError } from "../errors.ts";
import { OWNER_ANNOUNCE_TIMEOUT_MS } from "./holder_client.ts";
import type { DownloadRequest, FindAnswer, Found } from "../protocol.ts";
import type { FoundFile } from "../reports.ts";

/** The version that was selected for download from all versions of a name. */
export interface ResolvedVersion extends Found {
  /**
   * The file IDs of other files that different peers share under the same name. If this peer has
   * downloaded one of those files, the new download must not replace it.
   */
  readonly rivals?: readonly string[];
}

/** The result of resolving a name: the version to download, or the reason why there is none. */
type NameResolution =
  | { readonly is: "wanted"; readonly found: ResolvedVersion }
  /**
   * `looking`: the owner is still hashing the file. `refused`: the owner cannot share the file.
   * `gone`: the owner deleted the file, and only copies remain.
   */
  | { readonly is: "looking" | "refused" | "gone"; readonly found: Found }
  | { readonly is: "ambiguous"; readonly found: Found; readonly fileIds: readonly string[] };

/**
 * Chooses which version to download for a file name. Prefers the version in an owner's shared
 * folder. If no owner is available, uses the newest copy that another peer has downloaded. If
 * several versions qualify, skips any that this peer already has.
 *
 * @param versions all versions of one name; must not be empty
 * @param isHere returns whether this peer already has a version under that name
 */
export function resolveName(
  versions: readonly Found[],
  isHere: (file: Found) => boolean,
): NameResolution {
  const own = versions.filter(({ copy }) => copy !== true);
  const scanning = own.find(({ kind }) => kind === "looking");
  if (scanning !== undefined) return { is: "looking", found: scanning };
  const refused = own.find(({ kind }) => kind === "refused");
  const had = own.filter(({ kind }) => kind !== "refused");
  const all = had.length > 0 ? had : selectNewestCopies(versions, refused);
  // If a folder and a file have the same name, ignore the folder. It is created anyway when the
  // files inside it are downloaded.
  const candidates = all.length > 1 ? all.filter(({ kind }) => kind !== "folder") : all;
  if (candidates.length === 0) {
    return refused === undefined
      ? { is: "gone", found: versions[0]! }
      : { is: "refused", found: refused };
  }
  if (candidates.length === 1) return { is: "wanted", found: candidates[0]! };
  const absent = candidates.filter((file) => !isHere(file));
  const [found = candidates[0]!, second] = absent;
  if (second !== undefined) {
    return {
      is: "ambiguous",
      found,
      fileIds: absent.map(({ fileId }) => fileId),
    };
  }
  const rivals = candidates.filter((other) => other !== found).map(({ fileId }) => fileId);
  return { is: "wanted", found: { ...found, rivals } };
}

/**
 * Groups other peers' downloaded copies by the shared folder that they came from, and returns the
 * newest copy in each group. If the owner has the file but cannot share it (`refused`), only copies
 * with the same content are considered.
 */
function selectNewestCopies(versions: readonly Found[], refused: Found | undefined): Found[] {
  const copies = versions.filter(({ copy, gone, fileId }) =>
    copy === true && gone !== true && fileId === (refused?.fileId ?? fileId)
  );
  const traced = copies.filter(({ origin }) => origin !== undefined);
  if (traced.length === 0) return copies;
  return traced.filter(({ origin }) =>
    !traced.some((other) => isSameShare(other.origin, origin) && other.origin!.n > origin!.n)
  );
}

/**
 * Restricts `found` to the versions that the peer `holder` has in whole or in part, and makes that
 * peer their only source. Includes versions that the original owner has deleted. Returns `found`
 * unchanged if `holder` is `undefined`.
 *
 * @param keepsOthers whether the other holders of those versions remain listed
 */
export function filterByHolder(
  holder: string | undefined,
  found: readonly Found[],
  keepsOthers: boolean = false,
): readonly Found[] {
  if (holder === undefined) return found;
  return found.filter((file) => holds(holder, file))
    .map(({ gone: _gone, ...file }) => keepsOthers ? file : { ...file, holders: [holder] });
}

/** Returns whether the peer `holder` has all or part of the file. */
function holds(holder: string, { holders, partial }: Found): boolean {
  return holders.includes(holder) || partial?.[holder] !== undefined;
}

/** Returns whether only `peer` owns the file, so that it is no part of another owner's folder. */
export function isOwnedOnlyBy(peer: string, { owners = [], holders }: Found): boolean {
  return owners.length === 1 && owners[0] === peer && holders.includes(peer);
}

/**
 * Returns those of the `restoring` peers whose restored folder may have a current version of a
 * name. If the tracker does not know the name, it may be new in any of those folders.
 *
 * @param holder the only peer to download from, if any
 */
export function selectAwaitedOwners(
  restoring: readonly string[],
  versions: readonly Found[],
  holder: string | undefined,
): string[] {
  const owners = versions.filter(isOffline).flatMap(({ owners = [] }) => owners);
  return restoring.filter((id) =>
    id === (holder ?? id) && (versions.length === 0 || owners.includes(id))
  );
}

/** Returns the status text for a download that waits for other peers to scan these files. */
export function describeWait(scanning: readonly Found[]): string {
  const [{ name, owners = [] }] = scanning as readonly [Found];
  const more = scanning.length > 1 ? ` and ${scanning.length - 1} more` : "";
  return `waiting for ${name}${more}, which ${owners.join(", ")} is still scanning`;
}

/** Returns a phrase for an error message. */
export function describeUnavailable({ is, found }: NameResolution): string {
  const owner = found.owners?.join(", ");
  if (is === "looking") {
    return `${owner} is still hashing the file, or the file is still being written`;
  }
  if (is === "refused") return `${owner} cannot share it: ${found.text}`;
  if (is === "gone") {
    return "the owner removed or renamed it; a copy is still available under the file ID " +
      `${found.fileId.slice(0, 12)}`;
  }
  return `it is a symlink to ${found.text}; download its folder instead`;
}

/**
 * Converts the tracker's entries into the files shown to users. A modified file stays listed while
 * its owner hashes it again. A copy such as `a (2).txt` is not marked as deleted (`gone`) while the
 * owner shares the same content as `a.txt`.
 */
export function toListedFiles(found: readonly Found[]): FoundFile[] {
  const owned = new Set(
    found.some(({ gone }) => gone === true)
      ? found.filter(({ copy }) => copy !== true).map(({ name, fileId }) => `${fileId} ${name}`)
      : [],
  );
  return found.flatMap(({ name, size, fileId, holders, partial, copy, gone, kind, mtime }) => {
    if (kind !== undefined && (kind !== "looking" || fileId === NO_CONTENT)) return [];
    return {
      name,
      size,
      fileId,
      holders,
      ...(mtime !== undefined && { mtime }),
      ...(partial !== undefined && { partial }),
      ...(copy === true && { copy }),
      ...(gone === true && !owned.has(`${fileId} ${withoutNumber(name)}`) && { gone }),
      ...(kind === "looking" && { changing: true as const }),
    };
  });
}

/**
 * The file version chosen for a download request, and how the request matched it, such as by name
 * or by file ID. The file's owner may still be hashing it, or restoring its folder.
 */
export interface ChosenVersion {
  readonly found: ResolvedVersion;
  readonly by: FoundBy;
  /** See `Downloaded.unconfirmedBy`. */
  readonly unconfirmedBy?: readonly string[];
}

/**
 * Resolves a download request to one version and its holders. If the tracker knows no version or
 * only copies, and an owner has just started, waits for that owner's announcement.
 *
 * @param onWait receives a note for the user if an owner is busy
 * @throws NotFoundError, NotAHolderError, UnavailableError; AmbiguousError if the request matches
 * several versions
 */
export async function chooseVersion(
  { ctx: { clock }, finder, holders, sharedFiles }: DownloadContext,
  { file, holder, name, switchHolders }: DownloadRequest,
  signal: AbortSignal,
  onWait: (note: string) => void,
): Promise<ChosenVersion> {
  const candidates = ({ by, found }: FindAnswer): readonly Found[] =>
    by === "name" || by === "id"
      ? filterByHolder(holder, found, switchHolders).filter(({ kind }) => kind !== "folder")
      : [];
  // While some peers have not announced their files, a downloaded copy in the results may be
  // outdated. Keep waiting unless the query matches by file ID or finds an owner's original.
  const ask = (): Promise<FindAnswer> =>
    finder.find(
      file,
      (given) =>
        given.listed || candidates(given).some(({ copy }) => given.by === "id" || copy !== true),
    );
  const end = clock.now() + OWNER_ANNOUNCE_TIMEOUT_MS;
  let answer = await ask();
  while (holder === undefined && !answer.listed && answer.by !== "id") {
    const known = candidates(answer);
    if (known.some(({ copy }) => copy !== true)) break;
    if (signal.aborted) break;
    // No peer owns an empty name, but `ownersOf()` would return all peers for it.
    if (file === "") break;
    const owners = await holders.ownersOf(known[0]?.name ?? file, undefined, signal);
    if (owners.length === 0) break;
    if (clock.now() >= end) throw new NotFoundError(file, false);
    answer = await ask();
  }
  const delayed = answer.by === "id" ? undefined : await holders.catchUp(
    candidates(answer)[0]?.name ?? file,
    candidates(answer),
    holder,
    signal,
    onWait,
  );
  signal.throwIfAborted();
  if (delayed !== undefined) answer = await ask();
  const { by, found } = answer;
  const all = candidates(answer);
  const hasOriginal = all.some(({ copy, kind }) => copy !== true && kind !== "refused");
  const { scan = [], restore = [], offline = [], busy = [], silent = [] } = delayed ?? {};
  const owners = [
    ...scan.filter((id) => id === (holder ?? id)),
    ...hasOriginal ? [] : selectAwaitedOwners(restore, all, holder),
  ].sort();
  if (owners.length > 0) {
    const unknown = { name: file, size: 0, fileId: NO_CONTENT, holders: owners, owners };
    return { found: { ...unknown, kind: "looking" }, by: "name" };
  }
  if (all.length === 0) {
    if (holder === undefined || by !== "name" && by !== "id") {
      throw new NotFoundError(file, answer.listed);
    }
    throw new NotAHolderError(
      holder,
      file,
      [...new Set(found.flatMap(({ holders }) => holders))].sort(),
    );
  }
  if (by === "id") {
    const ids = [...new Set(all.map(({ fileId }) => fileId))];
    if (ids.length > 1) throw new AmbiguousError(file, ids);
    // Several names can have the same content. Prefer the name that was requested.
    const present = all.filter(({ gone, kind }) => gone !== true && kind !== "refused");
    const chosen = present.find((version) => version.name === name) ?? present[0] ?? all[0]!;
    // A file that was requested by ID may be an old version. Mark it with `copy`, because a version
    // with that flag never replaces a newer local file of the same name.
    return { found: { ...chosen, copy: true }, by };
  }
  const meaning = resolveName(
    all,
    ({ fileId, name }) => sharedFiles.holder.find(fileId, name) !== undefined,
  );
  if (meaning.is === "ambiguous") throw new AmbiguousError(file, meaning.fileIds);
  const replaced = hasOriginal || offline.length === 0 ? undefined : all.find(isOffline);
  if (replaced !== undefined && meaning.is === "wanted") {
    const why = describeUnavailable({ is: "refused", found: replaced });
    const id = meaning.found.fileId.slice(0, 12);
    throw new UnavailableError(file, `${why}. A possibly outdated copy has the file ID ${id}`);
  }
  const isFile = meaning.is === "wanted" && meaning.found.kind === undefined;
  if (!isFile && meaning.is !== "looking") {
    throw new UnavailableError(file, describeUnavailable(meaning));
  }
  return { found: meaning.found, by, unconfirmedBy: [...busy, ...silent].sort() };
}

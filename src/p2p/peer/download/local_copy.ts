// Describes a downloaded file for planning a folder sync, and compares it with the versions that
// other peers offer.

import {
  type FileVersion,
  type IndexEntry,
  isSameShare,
  type Origin,
  type Provenance,
  wasModified,
} from "../../sharing/mod.ts";
import type { Found } from "../protocol.ts";
import type { ResolvedVersion } from "./resolve_version.ts";

/** A file, folder or symlink that this peer has downloaded. */
export interface LocalCopy {
  /** The name in the download folder, such as `a (2).txt` if `source.name` was taken. */
  readonly name: string;
  /** The version that was downloaded. */
  readonly source: Provenance;
  /** `unverified` means that the file is unreadable or has yet to be hashed again. */
  readonly state: "unmodified" | "edited" | "missing" | "unverified";
  /** The ID of the current content, if it is known. */
  readonly fileId: string | undefined;
  /** The entry's kind, or `undefined` for a regular file. */
  readonly kind: "folder" | "link" | undefined;
  /** The modification time in milliseconds since the Unix epoch. */
  readonly mtime: number;
  /** The permission bits. Undefined if the disk has none. */
  readonly mode: number | undefined;
}

/**
 * Converts the index entry of the downloaded file `name` to a {@linkcode LocalCopy}. If the disk
 * rounded the file's time or permissions, the result has the originally requested values.
 * Otherwise, every sync would try to set them again.
 */
export function toLocalCopy(name: string, entry: IndexEntry): LocalCopy {
  const { file } = entry;
  const source = entry.source!;
  const { requested, stored } = source.rounded ?? {};
  const isAsStored = stored?.mtime === file.mtime && stored.mode === file.mode;
  const { mtime, mode } = isAsStored ? requested! : file;
  const fileId = entry.state === "known" ? entry.content!.manifest.fileId : undefined;
  return { name, source, state: stateOf(entry), fileId, kind: file.kind, mtime, mode };
}

function stateOf({ state, file, content, source: provenance }: IndexEntry): LocalCopy["state"] {
  if (state === "gone") return "missing";
  if (state === "refused") return "unverified";
  if (content?.manifest.fileId !== provenance!.fileId) return "edited";
  if (state === "known") return "unmodified";
  return wasModified(content.file, file) ? "edited" : "unverified";
}

/** Returns the record that the index keeps about a downloaded version. */
export function provenanceOf({ name, fileId, origin, mode, owners }: Found): Provenance {
  return { name, fileId, origin, mode, owner: owners?.[0] };
}

/**
 * Checks whether the disk stored the modification time and permissions of `version` exactly. File
 * systems such as FAT round times and ignore permissions. Returns the requested and the stored
 * values if they differ, and otherwise `undefined`.
 */
export function findRounding(version: Found, { mtime, mode }: FileVersion): Provenance["rounded"] {
  const requested = { mtime: version.mtime ?? mtime, mode: localModeOf(version) ?? mode };
  const isExact = Math.abs(requested.mtime - mtime) < 1 && requested.mode === mode;
  return isExact ? undefined : { requested, stored: { mtime, mode } };
}

/** Returns whether `copy` has the modification time and the permissions of `version`. */
export function hasMetadataOf(version: Found, copy: LocalCopy): boolean {
  const mode = localModeOf(version);
  return (version.mtime === undefined || Math.abs(copy.mtime - version.mtime) < 1) &&
    (mode === undefined || copy.mode === undefined || copy.mode === mode);
}

/** The remote bits, plus the bits that let the user read a file or fully access a folder. */
export function localModeOf({ kind, mode }: Found): number | undefined {
  if (mode === undefined || kind === "link") return undefined;
  return mode | (kind === "folder" ? 0o700 : 0o400);
}

/**
 * Returns the previously downloaded file that a download of `version` should replace, if any. Only
 * the shared folder that supplied a file may replace it, and only if no other owner still shares it.
 * If `version` is itself only a downloaded copy, it must also be newer.
 */
export function findPredecessor(
  version: ResolvedVersion,
  copies: readonly LocalCopy[],
): LocalCopy | undefined {
  const rank = ({ source, state, kind }: LocalCopy): number =>
    (isOfferedBy(version, source.origin) ? 8 : 0) + (state === "unmodified" ? 4 : 0) +
    (state === "missing" ? 0 : 2) + (kind === version.kind ? 1 : 0);
  // Early releases did not record the origin of a download.
  const isReplaceable = ({ source: { origin }, state }: LocalCopy): boolean =>
    origin === undefined || state === "missing" || isOfferedBy(version, origin);
  // An edited or unverified copy of this very content needs no second download from a moved folder.
  const cameFromVersion = ({ source, state }: LocalCopy): boolean =>
    state !== "unmodified" && source.fileId === version.fileId;
  return copies
    .filter((copy) => isReplaceable(copy) || cameFromVersion(copy))
    .filter(({ source }) => version.rivals?.includes(source.fileId) !== true)
    .filter(({ source }) => version.copy !== true || isLater(version.origin, source.origin))
    .sort((a, b) => rank(b) - rank(a))[0];
}

/** Returns whether `version` comes from the shared folder of `origin`, possibly among others. */
export function isOfferedBy(version: Found, origin: Origin | undefined): boolean {
  return (version.origins ?? [version.origin]).some((each) => isSameShare(each, origin));
}

/** Returns whether `a` is a later version than `b` from the same shared folder. */
export function isLater(a: Origin | undefined, b: Origin | undefined): boolean {
  return isSameShare(a, b) && a!.n > b!.n;
}

// Scans a folder for files that can be shared, and reports why other entries cannot.

import type { Clock, DirectoryEntry, Disk, EntryKind, FileStat } from "../../../actors/mod.ts";
import { describeDiskCode } from "../../../actors/disk.ts";
import { DiskError } from "../../../actors/mod.ts";
import type { FileVersion } from "../manifest/build_manifest.ts";
import { isSameVersion, readFileStart, toFileVersion } from "../manifest/build_manifest.ts";
import { BadNameError, escapeName, MissingFolderError } from "../errors.ts";
import type { IgnoreRules, IsIgnored } from "./ignore_rules.ts";
import { UnreadableRulesError } from "./ignore_rules.ts";
import { MAX_FILES_PER_PEER, PRIVATE_FOLDER } from "../limits.ts";
import {
  BatchReader,
  type FileLocation,
  type KnownFile,
  READ_BATCH_FILES,
  type TakeContents,
} from "./batch_reader.ts";
import { NameCaseChecker } from "./name_case.ts";
import { TimeSlicer } from "../time_slicer.ts";
import { joinName, whyUnsafeSymlink, whyUnstorable } from "../safe_name.ts";

const NO_BYTES = new Uint8Array();

/** The error codes that prove that a path does not exist. */
const MISSING_CODES: readonly string[] = ["ENOENT", "ENOTDIR", "ELOOP", "ENAMETOOLONG"];

/** An entry in a shared folder that cannot be shared. */
export interface RefusedEntry {
  /** The path relative to the shared folder, escaped so that it is safe to print. */
  readonly name: string;
  /** The reason that the entry is not shared, such as "permission denied". */
  readonly why: string;
}

/** A scanned entry other than a shareable file: a folder, a symlink or a rejected entry. */
export interface NonFileEntry {
  /** For a rejected entry, the name may be unsafe and the other fields may be placeholders. */
  readonly file: FileVersion;
  /** Why the entry is rejected. Undefined for a folder or a symlink that stays inside the share. */
  readonly why?: string;
}

export interface ScanResult {
  /** The absolute path of the scanned folder, without symlinks. */
  readonly root: string;
  /**
   * The files that were found, except those that the `takeContents` callback has already handled.
   * Without that callback, they are ordered by folder, and then by name in code-unit order.
   */
  readonly files: readonly FileVersion[];
  /** The number of small files that `takeContents` has indexed. They are not in `files`. */
  readonly taken: number;
  readonly refused: readonly RefusedEntry[];
  /** The folders, symlinks and rejected entries. */
  readonly others: readonly NonFileEntry[];
  /** Whether files were omitted because the scan reached `maxFiles`. */
  readonly truncated: boolean;
  /** The absolute paths of previously indexed files that were left out because of `maxFiles`. */
  readonly omitted: readonly string[];
  /**
   * The entry that {@linkcode scanBelow} was asked to scan, if a read error left it unknown whether
   * the entry exists or is ignored. An ignored name must stay private, so this entry is not listed
   * in `others` or `refused`.
   */
  readonly unreadable?: NonFileEntry;
  /** The absolute paths of the `.troupe` folders, which hold partial downloads. */
  readonly privateFolders: readonly string[];
  /** The relative names of the hidden files and folders that only the default rule leaves out. */
  readonly hidden: readonly string[];
}

export interface ScanOptions {
  readonly signal?: AbortSignal | undefined;
  /** Further files are reported as one rejected entry. Default: 100,000. */
  readonly maxFiles?: number | undefined;
  /** The rules for entries to skip without reporting them. Default: no entry is ignored. */
  readonly rules?: IgnoreRules | undefined;
  /** Returns whether to skip the entry at `path` without reporting it. */
  readonly excludes?: ((path: string) => boolean) | undefined;
  /** Like `excludes`, but called with a subfolder's metadata just before it is listed. */
  readonly skips?: ((folder: FileVersion) => Promise<boolean>) | undefined;
  /** Returns the version from an earlier scan, so that an unchanged file is not opened again. */
  readonly known?: ((path: string) => FileVersion | undefined) | undefined;
  /**
   * A cache of folder listings for checking the letter case of names. Pass one instance to several
   * {@linkcode scanBelow} calls to list each folder only once.
   */
  readonly spellings?: NameCaseChecker | undefined;
  /** Lets the caller hash new small files during the scan, if the disk can read them in batches. */
  readonly takeContents?: TakeContents | undefined;
}

interface ScanState extends Pick<ScanOptions, "signal" | "rules" | "excludes" | "skips"> {
  readonly disk: Disk;
  readonly root: string;
  readonly maxFiles: number;
  readonly known: (path: string) => FileVersion | undefined;
  readonly files: FileVersion[];
  readonly others: NonFileEntry[];
  readonly privateFolders: string[];
  readonly hidden: string[];
  readonly slicer: TimeSlicer;
  /** Reads small files in batches. Undefined if the files must be read one by one. */
  readonly reader: BatchReader | undefined;
  readonly omitted: string[];
  /** The number of files beyond `maxFiles`. */
  excess: number;
}

/**
 * Scans `folder` recursively without following symlinks, and skips `.troupe` folders. Symlinks that
 * point outside the folder, special files, unsafe names and unreadable entries are reported as
 * rejected, and the scan continues.
 *
 * @throws MissingFolderError if `folder` does not exist, is not a folder or cannot be read
 *
 * @example
 * ```ts
 * const { files, refused } = await scanFolder(ctx, "/home/ada/shared");
 * ```
 */
export async function scanFolder(
  ports: { readonly disk: Disk; readonly clock: Clock },
  folder: string,
  options: ScanOptions = {},
): Promise<ScanResult> {
  const { root, entries } = await openRoot(ports.disk, folder);
  const walk = newWalk(ports, root, options);
  await visitEntries(walk, "", entries, true).catch((error: unknown) => {
    if (!(error instanceof UnreadableRulesError)) throw error;
    throw new MissingFolderError(folder, error.message, { cause: error });
  });
  return resultOf(walk);
}

/**
 * Rescans the entry `name` of a shared folder, recursively. The result is empty if the entry does
 * not exist.
 *
 * @param root the shared folder, absolute and without symlinks
 */
export async function scanBelow(
  ports: { readonly disk: Disk; readonly clock: Clock },
  root: string,
  name: string,
  options: ScanOptions = {},
): Promise<ScanResult> {
  const walk = newWalk(ports, root, options);
  const separator = name.lastIndexOf("/");
  const folder = name.slice(0, Math.max(0, separator));
  try {
    const kind = await findEntryKind(ports.disk, root, folder, name, options.spellings);
    if (kind === undefined) return resultOf(walk);
    await visitEntries(walk, folder, [{ name: name.slice(separator + 1), kind }], false);
    return resultOf(walk);
  } catch (error) {
    const isMissing = error instanceof BadNameError ||
      error instanceof DiskError && MISSING_CODES.includes(error.code);
    if (isMissing) return resultOf(walk);
    return { ...resultOf(walk), unreadable: toRefusedEntry(root, name, describeReadError(error)) };
  }
}

/**
 * Returns the kind of the entry `name`. Returns undefined if the entry is missing, lies in a
 * `.troupe` folder or below a symlink, or exists only with different letter case.
 */
async function findEntryKind(
  disk: Disk,
  root: string,
  folder: string,
  name: string,
  spellings: NameCaseChecker = new NameCaseChecker(disk),
): Promise<EntryKind | undefined> {
  if (name.split("/").includes(PRIVATE_FOLDER)) return undefined;
  const above = folder === "" ? root : joinName(root, folder);
  if (await disk.realPath(above) !== above) return undefined;
  const kind = (await disk.stat(pathBelow(root, name)))?.kind;
  // A name that is not valid UTF-8 is listed with replacement characters, and `stat` misses it.
  if (kind === undefined && name.includes("\ufffd")) {
    return await spellings.listedKind(above, name.slice(name.lastIndexOf("/") + 1));
  }
  if (kind === undefined || disk.ignoresCase === undefined) return kind;
  let parent = root;
  for (const part of name.split("/")) {
    if (await spellings.isMisspelled(parent, part)) return undefined;
    parent = pathBelow(parent, part);
  }
  return kind;
}

function newWalk(
  { disk, clock }: { readonly disk: Disk; readonly clock: Clock },
  root: string,
  options: ScanOptions,
): ScanState {
  const { maxFiles = MAX_FILES_PER_PEER, known = () => undefined, takeContents } = options;
  const slicer = new TimeSlicer(clock);
  const reader = takeContents && disk.readMany &&
    new BatchReader(disk, clock, slicer, takeContents);
  const found = { files: [], others: [], privateFolders: [], hidden: [], omitted: [], excess: 0 };
  return { ...options, disk, root, maxFiles, known, slicer, reader, ...found };
}

/** Returns the number of shareable files that the scan has found so far. */
function countFiles({ files, reader }: ScanState): number {
  return files.length + (reader?.taken ?? 0);
}

/** Files beyond the limit are reported as one rejected entry. */
function resultOf(
  { root, files, reader, others, privateFolders, hidden, omitted, excess, maxFiles }: ScanState,
): ScanResult {
  const refused = others.flatMap(({ file, why }) =>
    why === undefined ? [] : [{ name: escapeName(file.name), why }]
  );
  if (excess > 0) {
    refused.push({ name: escapeName(`${excess} more`), why: `the limit is ${maxFiles} files` });
  }
  const taken = reader?.taken ?? 0;
  const truncated = excess > 0;
  return { root, files, taken, refused, others, truncated, omitted, privateFolders, hidden };
}

/**
 * Checks that `folder` is a readable folder, and returns its path with symlinks resolved.
 *
 * @throws MissingFolderError if `folder` does not exist, is not a folder or cannot be read
 */
export async function checkFolder(disk: Disk, folder: string): Promise<string> {
  return (await openRoot(disk, folder)).root;
}

/** @throws MissingFolderError if the folder cannot be resolved or listed */
async function openRoot(
  disk: Disk,
  folder: string,
): Promise<{ root: string; entries: DirectoryEntry[] }> {
  try {
    const root = await disk.realPath(folder);
    return { root, entries: await disk.list(root) };
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    throw new MissingFolderError(folder, whyUnreadable(error), { cause: error });
  }
}

/**
 * Scans the `entries` of `folder` that are not ignored, and adds the results to `walk`.
 *
 * @param isAll whether `entries` is the folder's complete listing
 */
async function visitEntries(
  walk: ScanState,
  folder: string,
  entries: readonly DirectoryEntry[],
  isAll: boolean,
): Promise<void> {
  const names = isAll ? entries.map(({ name }) => name) : undefined;
  const isIgnored = await walk.rules?.forFolder(walk.root, folder, names);
  const prefix = folder === "" ? "" : `${folder}/`;
  for (let start = 0; start < entries.length; start += READ_BATCH_FILES) {
    const slice = entries.slice(start, start + READ_BATCH_FILES);
    const { newFiles, knownFiles, rest, hidden } = groupEntries(walk, prefix, slice, isIgnored);
    for (const entry of hidden) {
      const [name, isFolder] = [prefix + entry.name, entry.kind === "directory"];
      if (!await walk.rules!.isIgnoredByDefault(walk.root, name, isFolder)) continue;
      // A name such as `...` is invalid. Refusing it keeps a rename to it from deleting copies.
      if (/^[. ]+$/.test(entry.name)) rest.push(entry);
      else walk.hidden.push(name);
    }
    if (walk.slicer.isDue(slice.length - rest.length)) await walk.slicer.next();
    walk.signal?.throwIfAborted();
    if (newFiles.length + knownFiles.length > 0) {
      const failed = [
        ...await walk.reader!.readNew(newFiles, walk.files),
        ...await walk.reader!.checkKnown(knownFiles, walk.files),
      ];
      for (const name of failed) rest.push({ name: name.slice(prefix.length), kind: "file" });
    }
    for (const entry of rest) {
      if (walk.slicer.isDue()) await walk.slicer.next();
      walk.signal?.throwIfAborted();
      const name = prefix + entry.name;
      const why = await scanEntry(walk, name, entry);
      if (why !== undefined) walk.others.push(toRefusedEntry(walk.root, name, why, entry.kind));
    }
  }
}

/** The entries of a folder, grouped by how the scan reads them. */
interface EntryGroups {
  /** The regular files that no earlier scan has hashed. They are read in a batch. */
  readonly newFiles: FileLocation[];
  /** The regular files that were hashed before. Their metadata is checked in a batch. */
  readonly knownFiles: KnownFile[];
  /** The entries that are scanned one by one. */
  readonly rest: DirectoryEntry[];
  /** The ignored entries whose names start with a dot. */
  readonly hidden: DirectoryEntry[];
}

/**
 * Drops the ignored entries of a folder, and groups the other entries by how the scan reads them. A
 * file is read together with others in one disk call if it has a safe name and is within the file
 * limit.
 *
 * @param prefix the folder's relative path with a trailing slash, or an empty string for the root
 */
function groupEntries(
  walk: ScanState,
  prefix: string,
  entries: readonly DirectoryEntry[],
  isIgnored: IsIgnored | undefined,
): EntryGroups {
  const groups: EntryGroups = { newFiles: [], knownFiles: [], rest: [], hidden: [] };
  const folderPath = pathBelow(walk.root, prefix);
  let room = walk.reader === undefined ? 0 : walk.maxFiles - countFiles(walk);
  for (const entry of entries) {
    const name = prefix + entry.name;
    if (entry.name === PRIVATE_FOLDER) walk.privateFolders.push(pathBelow(walk.root, name));
    else if (walk.excludes?.(folderPath + entry.name)) continue;
    else if (isIgnored?.(entry.kind === "directory" ? `${name}/` : name) === true) {
      if (entry.name.startsWith(".")) groups.hidden.push(entry);
    } else if (room > 0 && entry.kind === "file" && whyUnstorable(walk.root, name) === undefined) {
      room--;
      const path = folderPath + entry.name;
      const known = walk.known(path);
      if (known === undefined) groups.newFiles.push({ name, path });
      else groups.knownFiles.push({ name, path, known });
    } else groups.rest.push(entry);
  }
  return groups;
}

/** Describes an entry that cannot be shared. Its metadata fields are placeholders. */
function toRefusedEntry(root: string, name: string, why: string, kind?: EntryKind): NonFileEntry {
  const file = { name, path: pathBelow(root, name), size: 0, mtime: 0, inode: "" };
  return { file: kind === "directory" ? { ...file, kind: "folder" } : file, why };
}

/** Returns the reason for a disk error or an unreadable rules file. Rethrows any other error. */
function describeReadError(error: unknown): string {
  if (error instanceof DiskError) return whyUnreadable(error);
  if (error instanceof UnreadableRulesError) return error.message;
  throw error;
}

/**
 * Joins `root` and the relative path `name` without checking that `name` is safe. Use only for
 * trusted names, such as names found on the disk.
 */
export function pathBelow(root: string, name: string): string {
  if (root.startsWith("/")) return root === "/" ? `/${name}` : `${root}/${name}`;
  return `${root.replace(/\\$/, "")}\\${name.replaceAll("/", "\\")}`;
}

/**
 * Splits an absolute path into its folder and its last name. The root of a disk keeps its
 * separator, as in `/` and `E:\`.
 */
export function splitPath(path: string): { readonly folder: string; readonly name: string } {
  // A backslash is an ordinary character in a POSIX name.
  const end = Math.max(path.lastIndexOf("/"), path.startsWith("/") ? 0 : path.lastIndexOf("\\"));
  const isRoot = /^(?:[A-Za-z]:|\\\\[^\\]+\\[^\\]+)?$/.test(path.slice(0, end));
  return { folder: path.slice(0, isRoot ? end + 1 : end), name: path.slice(end + 1) };
}

/** Recurses into a folder. Returns why the entry is rejected, or undefined. */
async function scanEntry(
  walk: ScanState,
  name: string,
  entry: DirectoryEntry,
): Promise<string | undefined> {
  // A slash inside a directory entry's name would be mistaken for a path separator.
  const unsafe = entry.name.includes("/")
    ? "a path segment contains a slash"
    : whyUnstorable(walk.root, name);
  if (unsafe !== undefined) return unsafe;
  try {
    if (entry.kind === "file") return await addFile(walk, name);
    const path = joinName(walk.root, name);
    const stat = await walk.disk.stat(path);
    if (stat === undefined) throw new DiskError("ENOENT", "stat", path);
    const other = await describeNonFile(walk.disk, name, path, stat);
    if (entry.kind === "directory") return await scanSubfolder(walk, other);
    walk.others.push(other);
    return undefined;
  } catch (error) {
    return describeReadError(error);
  }
}

/**
 * Describes the folder, symlink or special file at `path`, including the reason if it cannot be
 * shared.
 *
 * @throws DiskError
 */
export async function describeNonFile(
  disk: Disk,
  name: string,
  path: string,
  stat: FileStat,
): Promise<NonFileEntry> {
  const file = { ...toFileVersion(name, path, stat), size: 0 };
  if (stat.kind === "directory") {
    const { device } = stat;
    const above = await disk.stat(splitPath(path).folder);
    const mounted = above !== undefined && above.device !== device;
    // Zero a folder's timestamps, because they change whenever an entry in the folder changes.
    return {
      file: { ...file, mtime: 0, ctime: 0, kind: "folder", device, ...(mounted && { mounted }) },
    };
  }
  if (stat.kind !== "symlink") return { file, why: "it is not a regular file" };
  const target = await disk.readLink?.(path) ?? "";
  const why = whyUnsafeSymlink(name, target);
  return why === undefined ? { file: { ...file, kind: "link", target } } : { file, why };
}

/** Records the folder after its contents. Returns why the folder is rejected, or undefined. */
async function scanSubfolder(walk: ScanState, folder: NonFileEntry): Promise<string | undefined> {
  const { name, path } = folder.file;
  // The folder may have been replaced by a symlink since it was listed.
  if (await walk.disk.realPath(path) !== path) return "it points outside the shared folder";
  if (await walk.skips?.(folder.file)) return undefined;
  await visitEntries(walk, name, await walk.disk.list(path), true);
  walk.others.push(folder);
  return undefined;
}

/** Only counts a file beyond the limit. Returns why the file is rejected, or undefined. */
async function addFile(walk: ScanState, name: string): Promise<string | undefined> {
  const path = joinName(walk.root, name);
  const known = walk.known(path);
  if (countFiles(walk) >= walk.maxFiles) {
    walk.excess++;
    if (known !== undefined) walk.omitted.push(path);
    return undefined;
  }
  const now = known && await walk.disk.stat(path);
  if (now?.kind === "file" && isSameVersion(known!, now)) {
    walk.files.push(toFileVersion(name, path, now));
    return undefined;
  }
  // Open the file, so that an unreadable file is rejected now and not when a peer requests it.
  const { stat } = await readFileStart(walk.disk, path, NO_BYTES);
  if (stat.kind !== "file") return "it is not a regular file";
  walk.files.push(toFileVersion(name, path, stat));
  return undefined;
}

/** Returns a short reason for a disk error, such as "permission denied", without the path. */
export function whyUnreadable(error: DiskError): string {
  switch (error.code) {
    case "ENOENT":
      return "it does not exist, or its name is not valid UTF-8";
    case "EACCES":
    case "EPERM":
      return "permission denied";
    case "ENOTDIR":
      return "it is not a folder";
    case "ELOOP":
      return "it is a symlink";
    default:
      return describeDiskCode(error.code);
  }
}

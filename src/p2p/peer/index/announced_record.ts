// Converts index entries to the records that a peer announces to the tracker.

import {
  escapeName,
  type FileRecord,
  type HeldFile,
  type IndexEntry,
  isUnmodified,
  isValidTime,
  NO_CONTENT,
  type Origin,
  wasModified,
  whyUnsafe,
} from "../../sharing/mod.ts";
import type { IndexedPath } from "./indexed_path.ts";
import type { Origins } from "./origins.ts";
import { DOWNLOAD_FOLDER_NUMBER, type SharedFolders } from "./shared_folders.ts";

/** `name` is the name under which other peers see the file. */
export function toAnnouncedRecord(
  name: string,
  indexed: IndexedPath,
  folders: SharedFolders,
  origins: Origins,
): FileRecord {
  const { entry, names } = indexed;
  const { state, content, source } = entry;
  if (state !== "known") return toUnavailableRecord(name, entry);
  const folder = folders.numbers.find((each) => isOfferedAs(indexed, each, name)) ??
    DOWNLOAD_FOLDER_NUMBER;
  // The user may share a part of the download folder. A downloaded file then has two names. It is
  // announced as a copy under its download name, and as an original under its name in the shared
  // folder.
  const isCopy = source !== undefined &&
    (folder === DOWNLOAD_FOLDER_NUMBER || name === names[DOWNLOAD_FOLDER_NUMBER] ||
      names[folder] === names[DOWNLOAD_FOLDER_NUMBER]);
  let origin: Origin | undefined;
  if (!isCopy) origin = origins.originOf(folder, content!.n);
  else if (isUnmodified(entry)) origin = source.origin;

  const record = toHashedRecord(name, content!, origin, isCopy);
  const isNumbered = isCopy && record.kind === undefined && source.name.normalize("NFC") !== name;
  return isNumbered ? { ...record, text: source.name } : record;
}

/** Returns whether other peers see the path as `name` because it is in the shared folder `folder`. */
export function isOfferedAs(
  { names, published }: IndexedPath,
  folder: number,
  name: string,
): boolean {
  const spelling = names[folder];
  return spelling !== undefined &&
    (spelling === name || spelling.normalize("NFC") === name || published?.get(spelling) === name);
}

/** Returns the record of a hashed file, a folder or a symlink. */
export function toHashedRecord(
  name: string,
  { file, manifest }: HeldFile,
  origin: Origin | undefined,
  isCopy: boolean,
): FileRecord {
  return {
    name,
    size: manifest.size,
    fileId: manifest.fileId,
    kind: file.kind,
    mtime: file.kind === undefined ? announcedTime(file.mtime) : undefined,
    mode: file.mode,
    origin,
    copy: isCopy || undefined,
    have: undefined,
    text: file.target,
    shown: undefined,
  };
}

/** Returns the record of a file that is being hashed or cannot be shared. */
function toUnavailableRecord(name: string, { state, file, content, why }: IndexEntry): FileRecord {
  const size = content?.manifest.size ?? 0;
  const fileId = content?.manifest.fileId ?? NO_CONTENT;
  if (state === "looking") {
    const wasFile = content !== undefined && content.file.kind === undefined;
    const mtime = announcedTime(file.mtime);
    return { name, size, fileId: wasFile ? fileId : NO_CONTENT, kind: state, mtime };
  }
  // If the file looks unmodified since it was last hashed, announce its last known file ID. This
  // peer cannot serve the file, but the ID lets a download fetch the same content from another
  // peer. A folder gets no ID, because a copy of it may be incomplete.
  const isUnmodifiedSinceHashing = content !== undefined && file.kind !== "folder" &&
    !wasModified(content.file, file);
  return {
    ...(isUnmodifiedSinceHashing ? { name, size, fileId } : { name, size: 0, fileId: NO_CONTENT }),
    kind: "refused",
    text: why,
    ...(file.kind === "folder" && { mode: 0 }),
    ...(whyUnsafe(file.name) !== undefined && { shown: escapeName(file.name).slice(1, -1) }),
  };
}

/** An invalid time would make the tracker reject the whole announcement page. */
function announcedTime(mtime: number): number | undefined {
  return isValidTime(mtime) ? mtime : undefined;
}

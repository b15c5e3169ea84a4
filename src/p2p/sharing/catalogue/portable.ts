// Releases up to 0.4.0 reject a whole message that contains a name that Windows cannot store. This
// module decides what they receive instead.

import { isPortable, whyNotPortable, whyUnsafe } from "../safe_name.ts";
import type { Announcement } from "./announcement.ts";
import { type FileRecord, isOwned, NO_CONTENT, type Tombstone } from "./record.ts";

/** Returns `false` if an older machine would reject the tombstone, or lose a file because of it. */
export function isPortableTombstone({ name, isUnportableMove }: Tombstone): boolean {
  return isUnportableMove !== true && isPortable(name);
}

/**
 * Returns the name of the placeholder for an unportable name. The entries inside an unportable
 * folder have none, because the folder's placeholder stands for them.
 */
export function placeholderNameOf(name: string): string | undefined {
  const folder = name.slice(0, name.lastIndexOf("/") + 1);
  if (folder !== "" && !isPortable(folder.slice(0, -1))) return undefined;
  const placeholder = `refused-${fingerprintOf(name)}`;
  return whyUnsafe(folder + placeholder) === undefined ? folder + placeholder : placeholder;
}

/** A 64-bit FNV-1a hash. A tracker rejects an announcement in which a name occurs twice. */
function fingerprintOf(name: string): string {
  let hash = 0xcbf29ce484222325n;
  for (const character of name) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(character.codePointAt(0)!)) * 0x100000001b3n);
  }
  return hash.toString(16);
}

/** Returns the record that makes an older machine list an unportable original as unavailable. */
export function toPlaceholder(record: FileRecord): FileRecord | undefined {
  const name = isOwned(record) ? placeholderNameOf(record.name) : undefined;
  if (name === undefined) return undefined;
  return {
    name,
    size: 0,
    fileId: NO_CONTENT,
    kind: "refused",
    text: `${whyNotPortable(record.name)}, which requires troupe 0.5.0 on the tracker and receiver`,
    shown: record.name,
    ...(record.kind === "folder" && { mode: 0 }),
  };
}

/** Returns the announcement for a tracker that accepts only portable names. */
export function toPortableAnnouncement(announcement: Announcement): Announcement {
  const add: FileRecord[] = [];
  const removed = [...announcement.remove];
  for (const record of announcement.add) {
    const portable = isPortable(record.name) ? record : toPlaceholder(record);
    if (portable === undefined) removed.push(record.name);
    else add.push(portable);
  }
  return {
    ...announcement,
    add,
    remove: removed.flatMap((name) => isPortable(name) ? name : placeholderNameOf(name) ?? []),
    tombstones: announcement.tombstones?.filter(isPortableTombstone) ?? [],
  };
}

// The message in which a peer announces its files to the tracker, and its wire format.

import {
  type FileRecord,
  MAX_SHARE_ID_LENGTH,
  type Origin,
  parseRows,
  readRecord,
  readTombstone,
  type Tombstone,
  tombstoneToRow,
  toRow,
  validText,
} from "./record.ts";
import { BadMessageError } from "../errors.ts";
import { MAX_ANNOUNCEMENT_ENTRIES, MAX_SHARED_FOLDERS } from "../limits.ts";
import { validFields, validInteger, validList, validName, validPeerId } from "../validate.ts";

/**
 * A message in which a peer reports its shared files to the tracker. It normally contains only the
 * changes since the previous message. If `full` is set, it is the first page of the peer's whole
 * file list.
 */
export interface Announcement {
  readonly peerId: string;
  /** The peer's start count, which increases with every restart. */
  readonly incarnation: number;
  /** Normally the previous number plus one. An announcement with `full` set may skip numbers. */
  readonly version: number;
  /** Whether the tracker must discard the peer's earlier records. */
  readonly full?: boolean;
  /** Whether further announcements follow, so that the peer's list is still incomplete. */
  readonly more?: boolean;
  /**
   * The IDs (`Origin.by` and `Origin.dir`) of the peer's available shared folders. Set only once
   * the peer has announced every file name, including files that it is still hashing. From then on,
   * copies of a file that is not announced for one of these folders are listed as `gone`.
   */
  readonly listedShares?: readonly string[] | undefined;
  /** New and changed records. */
  readonly add: readonly FileRecord[];
  /** Names that the peer no longer has. They are applied before `add`. */
  readonly remove: readonly string[];
  /** Deletions in the peer's own shared folders and in the remote folders that it keeps in sync. */
  readonly tombstones?: readonly Tombstone[];
}

/** The wire format. `add` and `tombstones` are JSON strings with one array (row) per file. */
export interface AnnouncementMessage extends Omit<Announcement, "add" | "tombstones"> {
  readonly add: string;
  readonly tombstones: string;
}

const FIELDS = [
  "peerId",
  "incarnation",
  "version",
  "full",
  "more",
  "listedShares",
  "add",
  "remove",
  "tombstones",
] as const;

export function writeAnnouncement(announcement: Announcement): AnnouncementMessage {
  const { add, tombstones = [] } = announcement;
  return {
    ...announcement,
    add: JSON.stringify(add.map(toRow)),
    tombstones: JSON.stringify(tombstones.map(tombstoneToRow)),
  };
}

/**
 * Validates a whole message from the peer `from`, and returns its announcement.
 *
 * @throws BadMessageError if a field is invalid, a name occurs twice, or the peer ID is not `from`
 * @throws TooManyError above {@linkcode MAX_ANNOUNCEMENT_ENTRIES} entries
 */
export function readAnnouncement(value: unknown, from: string): Announcement {
  const fields = validFields(value, "announcement", FIELDS);
  const peerId = validPeerId(fields["peerId"], "announcement.peerId");
  if (peerId !== from) throw new BadMessageError("announcement.peerId", peerId, `"${from}"`);
  const add = parseRows(fields["add"], "announcement.add", MAX_ANNOUNCEMENT_ENTRIES);
  const remove = validList(
    fields["remove"],
    "announcement.remove",
    MAX_ANNOUNCEMENT_ENTRIES - add.length,
  );
  const room = MAX_ANNOUNCEMENT_ENTRIES - add.length - remove.length;
  const tombstones = parseRows(fields["tombstones"], "announcement.tombstones", room);
  return {
    peerId,
    incarnation: validInteger(
      fields["incarnation"],
      "announcement.incarnation",
      0,
      Number.MAX_SAFE_INTEGER,
    ),
    version: validInteger(fields["version"], "announcement.version", 0, Number.MAX_SAFE_INTEGER),
    full: readFlag(fields["full"], "announcement.full"),
    more: readFlag(fields["more"], "announcement.more"),
    ...(fields["listedShares"] !== undefined && {
      listedShares: Array.from(
        // The limit is doubled because each shared folder has up to two IDs.
        validList(fields["listedShares"], "announcement.listedShares", 2 * MAX_SHARED_FOLDERS),
        (id, i) => validText(id, `announcement.listedShares[${i}]`, MAX_SHARE_ID_LENGTH),
      ),
    }),
    add: readUniqueRecords(add),
    // `map` would skip the holes of a sparse array without validating them.
    remove: Array.from(remove, (name, i) => validName(name, `announcement.remove[${i}]`)),
    tombstones: tombstones.map(readTombstone),
  };
}

/** @throws BadMessageError if a row is invalid or a name occurs twice */
function readUniqueRecords(rows: readonly unknown[]): FileRecord[] {
  const names = new Set<string>();
  let origin: Origin | undefined;
  return rows.map((row) => {
    const record = readRecord(row, origin);
    origin = record.origin;
    if (names.has(record.name)) throw new BadMessageError("row.name", record.name, "a unique name");
    names.add(record.name);
    return record;
  });
}

/** A missing value counts as `false`. */
function readFlag(value: unknown, where: string): boolean {
  if (value === undefined || typeof value === "boolean") return value === true;
  throw new BadMessageError(where, value, "true or false");
}

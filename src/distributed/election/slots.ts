// A file format that keeps a record intact if a write is interrupted.
//
// The file has two slots that are written alternately, so a write never touches the previous
// record. A slot consists of sectors, which a disk writes atomically. Each sector carries its
// write's sequence number and a checksum. This distinguishes an interrupted write (all sectors are
// valid, but some are old) from damage (a sector is invalid). Only after an interrupted write is it
// safe to use the previous record, because no message that depended on the new record was sent.

import { crc32 } from "./record.ts";

/** The unit that a disk writes atomically. */
const SECTOR_BYTES = 512;
/** A sector's header holds the write's sequence number (8 bytes) and a checksum (4 bytes). */
const HEADER_BYTES = 12;
const BODY_BYTES = SECTOR_BYTES - HEADER_BYTES;
/** The record's length is stored at the start of a slot's first sector body. */
const LENGTH_PREFIX_BYTES = 4;
/** Enough for a record with the largest voter set. */
const SECTORS_PER_SLOT = 64;
const SLOT_BYTES = SECTORS_PER_SLOT * SECTOR_BYTES;

export const SLOT_FILE_BYTES: number = 2 * SLOT_BYTES;

/** The maximum size of a record, in bytes. */
export const MAX_SLOT_RECORD_BYTES: number = SECTORS_PER_SLOT * BODY_BYTES - LENGTH_PREFIX_BYTES;

interface SlotWrite {
  readonly bytes: Uint8Array;
  readonly position: number;
}

type SlotsRead =
  | {
    readonly kind: "ok";
    readonly record: Uint8Array;
    /** The sequence number of the write that stored the record. */
    readonly write: number;
    /** The slot that holds the record, 0 or 1. The next write goes to the other slot. */
    readonly slot: number;
  }
  | { readonly kind: "damaged"; readonly why: string };

/**
 * Encodes `record` as checksummed sectors for `slot`. `write` is a sequence number that starts at 1
 * and must increase with every write.
 *
 * @throws RangeError if `record` is longer than {@linkcode MAX_SLOT_RECORD_BYTES}
 */
export function encodeSlot(record: Uint8Array, write: number, slot: number): SlotWrite {
  if (record.length > MAX_SLOT_RECORD_BYTES) {
    throw new RangeError(
      `record has ${record.length} bytes, expected at most ${MAX_SLOT_RECORD_BYTES}`,
    );
  }
  const content = new Uint8Array(LENGTH_PREFIX_BYTES + record.length);
  new DataView(content.buffer).setUint32(0, record.length);
  content.set(record, LENGTH_PREFIX_BYTES);
  const sectors = Math.ceil(content.length / BODY_BYTES);
  const bytes = new Uint8Array(sectors * SECTOR_BYTES);
  for (let i = 0; i < sectors; i++) {
    const sector = bytes.subarray(i * SECTOR_BYTES, (i + 1) * SECTOR_BYTES);
    const view = viewOf(sector);
    view.setFloat64(0, write);
    sector.set(content.subarray(i * BODY_BYTES, (i + 1) * BODY_BYTES), HEADER_BYTES);
    view.setUint32(8, checksum(sector));
  }
  return { bytes, position: slot * SLOT_BYTES };
}

/**
 * Returns a write that corrupts half a sector of the latest record, for fault injection. Disks
 * write sectors atomically, so the result reads as damage and not as an interrupted write. Returns
 * undefined if `file` has no intact record.
 */
export function createTornWrite(file: Uint8Array): SlotWrite | undefined {
  const slots = readSlots(file);
  if (slots.kind !== "ok") return undefined;
  const position = slots.slot * SLOT_BYTES + SECTOR_BYTES / 2;
  return {
    bytes: file.slice(position, position + SECTOR_BYTES / 2).map((byte) => byte ^ 0xff),
    position,
  };
}

/**
 * Returns the latest complete record in a slot file. Reports damage unless each slot is empty,
 * complete or provably the result of an interrupted write.
 */
export function readSlots(file: Uint8Array): SlotsRead {
  if (file.length !== SLOT_FILE_BYTES) {
    return damaged(`the file has ${file.length} bytes instead of ${SLOT_FILE_BYTES}`);
  }
  const slots = [
    readSlot(file.subarray(0, SLOT_BYTES)),
    readSlot(file.subarray(SLOT_BYTES)),
  ] as const;
  const slot = completeWriteNumber(slots[0]) >= completeWriteNumber(slots[1]) ? 0 : 1;
  const [latest, other] = [slots[slot]!, slots[1 - slot]!];
  if (latest.kind !== "whole") {
    return damaged(latest.kind === "bad" ? latest.why : "the file contains no record");
  }
  if (other.kind === "bad") return damaged(other.why);
  if (other.kind === "cut" && other.newest < latest.write) {
    return damaged("a previously complete record is damaged");
  }
  return { kind: "ok", record: latest.record, write: latest.write, slot };
}

type Slot =
  | { readonly kind: "empty" }
  | { readonly kind: "whole"; readonly write: number; readonly record: Uint8Array }
  /** An interrupted write: valid sectors from different writes. `newest` is the highest. */
  | { readonly kind: "cut"; readonly newest: number }
  | { readonly kind: "bad"; readonly why: string };

/** Returns the sequence number of the complete record in `slot`, or 0 if there is none. */
function completeWriteNumber(slot: Slot): number {
  return slot.kind === "whole" ? slot.write : 0;
}

function readSlot(bytes: Uint8Array): Slot {
  const view = viewOf(bytes);
  const writes: number[] = [];
  for (let at = 0; at < SLOT_BYTES; at += SECTOR_BYTES) {
    if (isBlankSector(view, at)) writes.push(0);
    else if (view.getUint32(at + 8) === checksum(bytes.subarray(at, at + SECTOR_BYTES))) {
      writes.push(view.getFloat64(at));
    } else return { kind: "bad", why: `the sector at byte ${at} does not match its checksum` };
  }
  const [first = 0] = writes;
  const length = view.getUint32(HEADER_BYTES);
  const sectors = Math.ceil((LENGTH_PREFIX_BYTES + length) / BODY_BYTES);
  const highest = Math.max(...writes);
  if (highest === 0) return { kind: "empty" };
  if (first !== highest || writes.slice(0, sectors).some((write) => write !== first)) {
    return { kind: "cut", newest: highest };
  }
  return { kind: "whole", write: first, record: joinSectorBodies(bytes, length, sectors) };
}

function isBlankSector(slot: DataView, start: number): boolean {
  for (let at = start; at < start + SECTOR_BYTES; at += 4) {
    if (slot.getInt32(at) !== 0) return false;
  }
  return true;
}

function joinSectorBodies(bytes: Uint8Array, length: number, sectors: number): Uint8Array {
  const content = new Uint8Array(sectors * BODY_BYTES);
  for (let i = 0; i < sectors; i++) {
    content.set(
      bytes.subarray(i * SECTOR_BYTES + HEADER_BYTES, (i + 1) * SECTOR_BYTES),
      i * BODY_BYTES,
    );
  }
  return content.slice(LENGTH_PREFIX_BYTES, LENGTH_PREFIX_BYTES + length);
}

/** Returns the CRC-32 of `sector`, excluding the checksum field itself. */
function checksum(sector: Uint8Array): number {
  const rest = new Uint8Array(SECTOR_BYTES - 4);
  rest.set(sector.subarray(0, 8));
  rest.set(sector.subarray(HEADER_BYTES), 8);
  return crc32(rest);
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

function damaged(why: string): SlotsRead {
  return { kind: "damaged", why };
}

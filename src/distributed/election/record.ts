// Encodes and decodes a peer's vote record as one line of text with a checksum.

import { type Config, firstConfig, type PeerId } from "./config.ts";

/**
 * A peer's vote record: the election state that it stores on disk. Each write replaces the whole
 * record.
 */
export interface DurableRecord {
  /** The highest epoch that the peer has seen, or 0 initially. It never decreases. */
  readonly epoch: number;
  /** The candidate that the peer voted for in `epoch`. */
  readonly votedFor: PeerId | undefined;
  /** The voter set that the peer currently uses. */
  readonly config: Config;
  /** The number of times that the peer has started. */
  readonly incarnation: number;
}

/**
 * The record must be written before a new peer first starts, because a peer that starts without a
 * record treats it as lost and cannot vote (see row 2 in docs/internals/election.md).
 */
export function firstRecord(electorate: readonly PeerId[]): DurableRecord {
  return { epoch: 0, votedFor: undefined, config: firstConfig([...electorate]), incarnation: 0 };
}

/** The result of reading the vote record from disk. A peer can vote only if the result is `ok`. */
export type RecordRead =
  | { readonly kind: "ok"; readonly record: DurableRecord }
  | { readonly kind: "missing" }
  /** The record is incomplete, corrupted or not a record at all. */
  | { readonly kind: "torn"; readonly why: string }
  /** The record is intact but belongs to another peer. */
  | { readonly kind: "foreign"; readonly owner: PeerId }
  /** The record is intact but was written by a newer version of troupe. */
  | { readonly kind: "newer"; readonly version: number };

const RECORD_VERSION = 1;

// Matches the version, checksum and body of a record. Future versions must keep this framing, so
// that an older program can distinguish a newer record from a damaged one.
const RECORD_PATTERN = /^troupe-election ([1-9]\d{0,8}) ([0-9a-f]{8}) (.*)\n$/s;

/** Encodes the vote record of `owner` as one line of text with a format version and a checksum. */
export function encodeRecord(record: DurableRecord, owner: PeerId): Uint8Array {
  const { epoch, votedFor, config, incarnation } = record;
  const { epoch: configEpoch, version, voters, generation } = config;
  const body = JSON.stringify({
    owner,
    epoch,
    votedFor: votedFor ?? null,
    incarnation,
    config: { epoch: configEpoch, version, voters, generation },
  });
  return new TextEncoder().encode(frame(RECORD_VERSION, body));
}

/** `bytes` is undefined if the file does not exist. Invalid data is reported, never thrown. */
export function decodeRecord(bytes: Uint8Array | undefined, owner: PeerId): RecordRead {
  if (bytes === undefined) return { kind: "missing" };
  const parts = RECORD_PATTERN.exec(decodeText(bytes) ?? "");
  if (parts === null) return torn("the record is incomplete or malformed");
  const [, version, sum, body] = parts as unknown as [string, string, string, string];
  if (checksum(version, body) !== sum) return torn("the record's checksum does not match");
  if (Number(version) > RECORD_VERSION) return { kind: "newer", version: Number(version) };
  return readBody(body, owner);
}

function readBody(body: string, owner: PeerId): RecordRead {
  const value = parse(body);
  if (!isObject(value)) return torn("the record is not a JSON object");
  const { owner: writer, epoch, votedFor, incarnation, config } = value;
  if (!isText(writer)) return torn("owner is missing");
  if (writer !== owner) return { kind: "foreign", owner: writer };
  if (!isCount(epoch)) return torn("epoch is not an integer");
  if (!isCount(incarnation)) return torn("incarnation is not an integer");
  if (votedFor !== null && !isText(votedFor)) return torn("votedFor is not a peer ID");
  if (!isConfig(config)) return torn("config is not a valid voter set");
  const record = { epoch, votedFor: votedFor ?? undefined, incarnation, config };
  return { kind: "ok", record };
}

function frame(version: number, body: string): string {
  return `troupe-election ${version} ${checksum(String(version), body)} ${body}\n`;
}

function checksum(version: string, body: string): string {
  return crc32(new TextEncoder().encode(`${version} ${body}`)).toString(16).padStart(8, "0");
}

function decodeText(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** Returns undefined if `text` is not valid JSON. */
function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function torn(why: string): RecordRead {
  return { kind: "torn", why };
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isText(value: unknown): value is string {
  return typeof value === "string" && value !== "";
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

function isConfig(value: unknown): value is Config {
  if (!isObject(value)) return false;
  const { epoch, version, voters, generation } = value;
  if (generation !== undefined && !isText(generation)) return false;
  return isCount(epoch) && isCount(version) && Array.isArray(voters) && voters.length > 0 &&
    voters.every(isText) && new Set(voters).size === voters.length;
}

const CRC_TABLE = Uint32Array.from({ length: 256 }, (_, byte) => {
  let value = byte;
  for (let bit = 0; bit < 8; bit++) value = value & 1 ? 0xedb88320 ^ (value >>> 1) : value >>> 1;
  return value;
});

/** The CRC-32 of zip and PNG. It detects corruption, but not tampering. */
export function crc32(bytes: Uint8Array): number {
  let value = 0xffffffff;
  for (let i = 0; i < bytes.length; i++) {
    value = CRC_TABLE[(value ^ bytes[i]!) & 0xff]! ^ (value >>> 8);
  }
  return (value ^ 0xffffffff) >>> 0;
}

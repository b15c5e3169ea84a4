// The format of the write-ahead log for small files. Each record consists of a checksummed line
// that lists the files, followed by their concatenated bytes.

import type { Hashing } from "../../../actors/mod.ts";
import { decodeChecksummedLine, encodeChecksummedLine, hexHashOf } from "../encodings.ts";
import { manifestOfSmall } from "../manifest/manifest.ts";
import type { SmallFile } from "./save_small.ts";

/**
 * The current version of the log record format. In format 2, a record's digest is a hash of its
 * files' IDs, which the download has already computed. In format 1, it was a hash of the files'
 * bytes.
 */
const FORMAT = 2;

const LINE_END = "\n".charCodeAt(0);

/** The copy of a small file that a write-ahead log contains. */
export interface LoggedFile {
  readonly name: string;
  readonly bytes: Uint8Array;
  /** The modification time in milliseconds since the Unix epoch. */
  readonly mtime: number;
  readonly executable: boolean;
}

type FileRow = readonly [name: string, length: number, mtime: number, executable: boolean];

/** The JSON payload of a record's first line. Format 1 has no version number. */
type RecordHeader = readonly [digest: string, files: readonly FileRow[], format?: number];

/**
 * Returns the two parts of a record: the line that describes the files, and their bytes. Every file
 * must have a modification time and the manifest that `manifestOfSmall` returns for its bytes.
 */
export function encodeLogRecord(
  hashing: Hashing,
  files: readonly SmallFile[],
): [line: Uint8Array, bytes: Uint8Array] {
  const rows: FileRow[] = [];
  let fileIds = "";
  for (const { name, manifest: { fileId, size, mtime, executable } } of files) {
    rows.push([name, size, mtime!, executable === true]);
    fileIds += fileId;
  }
  const header: RecordHeader = [hexHashOf(hashing, fileIds), rows, FORMAT];
  const line = encodeChecksummedLine(hashing, JSON.stringify(header));
  return [new TextEncoder().encode(line), concatenate(files)];
}

/** Files that arrived in the same reply are already adjacent in memory, and are not copied. */
function concatenate(files: readonly SmallFile[]): Uint8Array {
  const { buffer, byteOffset } = files[0]?.bytes ?? new Uint8Array();
  let length = 0;
  let isAdjacent = true;
  for (const { bytes } of files) {
    isAdjacent &&= bytes.buffer === buffer && bytes.byteOffset === byteOffset + length;
    length += bytes.length;
  }
  if (isAdjacent) return new Uint8Array(buffer, byteOffset, length);
  const all = new Uint8Array(length);
  let offset = 0;
  for (const { bytes } of files) {
    all.set(bytes, offset);
    offset += bytes.length;
  }
  return all;
}

/**
 * Yields the files in a write-ahead log, up to the first incomplete record. The files in that
 * record were never reported as saved, so they can be ignored.
 */
export function* readLoggedFiles(hashing: Hashing, log: Uint8Array): Generator<LoggedFile> {
  for (let offset = 0; offset < log.length;) {
    const end = log.indexOf(LINE_END, offset);
    const line = new TextDecoder().decode(log.subarray(offset, Math.max(offset, end)));
    const payload = decodeChecksummedLine(hashing, line);
    if (payload === undefined) return;
    const [digest, rows, format = 1] = JSON.parse(payload) as RecordHeader;
    offset = end + 1;
    const files: LoggedFile[] = [];
    for (const [name, length, mtime, executable] of rows) {
      files.push({ name, bytes: log.subarray(offset, offset + length), mtime, executable });
      offset += length;
    }
    const digested = format === 1
      ? log.subarray(end + 1, offset)
      : files.map(({ bytes }) => manifestOfSmall(hashing, bytes).fileId).join("");
    if (hexHashOf(hashing, digested) !== digest) return;
    yield* files;
  }
}

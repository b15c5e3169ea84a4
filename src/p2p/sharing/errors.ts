// The errors of file sharing, and escaping of untrusted file names for their messages.

import { Refusal, show } from "../../actors/mod.ts";
import { pluralize } from "../../actors/util/text.ts";
import { errorMessage } from "../../actors/util/is_error.ts";

/**
 * The base class of file sharing errors. These errors reject a request without crashing the actor.
 */
export abstract class SharingError extends Refusal {}

/**
 * A peer received a malformed message or argument and ignored it. The error message names the
 * invalid field and the expected value.
 */
export class BadMessageError extends SharingError {
  readonly code = "bad_message";
  /** The path of the invalid field, such as `announcement.add[3].size`. */
  readonly field: string;

  constructor(field: string, value: unknown, expected: string) {
    super(`${field} is ${show(value)}, expected ${expected}`);
    this.field = field;
  }
}

/**
 * A file name is unsafe or invalid on this system, such as a name that contains `..`, or `aux.c` on
 * Windows. Rename the file.
 */
export class BadNameError extends SharingError {
  readonly code = "bad_name";
  /** Why the name is invalid. */
  readonly why: string;

  constructor(name: unknown, why: string) {
    super(`Invalid file name ${escapeName(name)}: ${why}`);
    this.why = why;
  }
}

/**
 * A peer sent a file manifest (a list of chunk hashes) that is inconsistent, exceeds the limits or
 * does not match the file ID. Download the file from another peer.
 */
export class BadManifestError extends SharingError {
  readonly code = "bad_manifest";

  constructor(why: string) {
    super(`Invalid manifest: ${why}`);
  }
}

/**
 * A count exceeds a fixed limit, such as the number of files per peer or chunks per file. The error
 * message names the limit.
 */
export class TooManyError extends SharingError {
  readonly code = "too_many";
  /** The limit that was exceeded. */
  readonly limit: number;

  constructor(what: string, count: number, limit: number) {
    super(`${what}: ${count} exceeds the limit of ${limit}`);
    this.limit = limit;
  }
}

/**
 * A peer was asked for a file that it does not share, or no longer shares. Search again to find the
 * current holders.
 */
export class NotSharedError extends SharingError {
  readonly code = "not_shared";
  /** The ID of the requested file. */
  readonly fileId: string;

  constructor(fileId: string) {
    super(`This peer shares no file with the ID ${shortId(fileId)}`);
    this.fileId = fileId;
  }
}

/**
 * A peer has not downloaded the requested chunk yet, or saves its limited upload rate for rarer
 * chunks. The downloading peer chooses another holder or another chunk.
 */
export class NoChunkError extends SharingError {
  readonly code = "no_chunk";
  /** The index of the requested chunk. */
  readonly index: number;

  constructor(fileId: string, index: number) {
    super(`This peer cannot send chunk ${index} of ${shortId(fileId)} now`);
    this.index = index;
  }
}

/** A shared file changed after it was hashed. Download the file again to get the new version. */
export class FileChangedError extends SharingError {
  readonly code = "changed";

  constructor(name: string, what: string) {
    super(`${escapeName(name)} changed: ${what}`);
  }
}

/**
 * A shared file can no longer be read because it was removed or replaced, or its permissions
 * changed. Restore the file, or download it from another peer.
 */
export class FileGoneError extends SharingError {
  readonly code = "gone";

  constructor(name: string, why: string, options?: ErrorOptions) {
    super(`${escapeName(name)} is gone: ${why}`, options);
  }
}

/**
 * A peer rejected a download request because the requesting peer already has too many requests in
 * the queue. Retry the request later.
 */
export class BusyError extends SharingError {
  readonly code = "busy";

  constructor(asker: string, limit: number) {
    super(`${escapeName(asker)} has reached the limit of ${limit} queued requests at this peer`);
  }
}

/**
 * A peer sent too many requests, or too many invalid requests, so the receiving peer blocks it
 * temporarily. The error message says how long the block lasts.
 */
export class MutedError extends SharingError {
  readonly code = "muted";

  constructor(asker: string, ms: number) {
    super(`${escapeName(asker)} sent too many invalid requests and is blocked for ${ms} ms`);
  }
}

/** A peer was asked for a chunk index that is outside the file. */
export class BadRangeError extends SharingError {
  readonly code = "bad_range";

  constructor(index: unknown, chunks: number) {
    super(`Chunk ${show(index)} is out of range: the file has ${pluralize(chunks, "chunk")}`);
  }
}

/**
 * A peer sent a chunk with the wrong length or hash. The chunk is discarded and requested from
 * another peer, if one has it.
 */
export class BadChunkError extends SharingError {
  readonly code = "bad_chunk";
  /** The ID of the peer that sent the chunk. */
  readonly holder: string;
  /** The index of the chunk. */
  readonly index: number;

  constructor(holder: string, index: number, why: string) {
    super(`${holder} sent an invalid chunk ${index}: ${why}`);
    this.holder = holder;
    this.index = index;
  }
}

/**
 * A source peer did not send the requested data in time. The download continues from other peers,
 * if any have the file.
 */
export class HolderStalledError extends SharingError {
  readonly code = "stalled";
  /** The ID of the peer that timed out. */
  readonly holder: string;

  /** @param advice a sentence about the probable cause */
  constructor(holder: string, what: string, ms: number, advice?: string) {
    const message = `${holder} did not send ${what} within ${Math.round(ms)} ms`;
    super(advice === undefined ? message : `${message}. ${advice}`);
    this.holder = holder;
  }
}

/**
 * A download could not start because no peer provided the file's manifest. Make sure that a running
 * peer has the file, then download the file again.
 */
export class NoHolderError extends SharingError {
  readonly code = "no_holder";

  constructor(name: string, tried: number, options?: ErrorOptions) {
    const cause = options?.cause;
    const why = cause instanceof HolderStalledError ? `. ${cause.message}` : "";
    super(
      `No peer could provide ${escapeName(name)}: tried ${pluralize(tried, "holder")}${why}`,
      options,
    );
  }
}

/**
 * A download stopped because no running peer has the remaining chunks. The verified chunks are
 * kept. Restart a peer that has the file, then download the file again.
 */
export class IncompleteError extends SharingError {
  readonly code = "incomplete";
  /** The indexes of the missing chunks, as ranges such as `0-3,7`. */
  readonly missing: string;
  /** The number of missing chunks. */
  readonly count: number;

  constructor(
    name: string,
    missing: string,
    count: number,
    chunks: number,
    options?: ErrorOptions,
  ) {
    const listed = missing.length > 200 ? `${missing.slice(0, 199)}…` : missing;
    const cause = options?.cause;
    const why = cause instanceof HolderStalledError
      ? `did not arrive. ${cause.message}`
      : "could not be found on any peer";
    super(
      `${escapeName(name)} is incomplete: ${count} of its ${pluralize(chunks, "chunk")} ` +
        `(${listed}) ${why}`,
      options,
    );
    this.missing = missing;
    this.count = count;
  }
}

/**
 * A download cannot be saved because its path is taken by a file or folder that troupe does not
 * overwrite. Move or rename that file or folder.
 */
export class ExistsError extends SharingError {
  readonly code = "exists";

  constructor(name: string, why: string) {
    super(`${escapeName(name)} cannot be saved: ${why}`);
  }
}

/**
 * A download did not start because the disk has too little free space for it and the other active
 * downloads. Free some disk space, then download the file again.
 */
export class NoSpaceError extends SharingError {
  readonly code = "no_space";
  /** The number of bytes that the download needs. */
  readonly needed: number;
  /** The free disk space in bytes, including the bytes in {@linkcode taken}. */
  readonly free: number;
  /** The number of bytes that other active downloads have reserved. */
  readonly taken: number;

  constructor(name: string, needed: number, free: number, taken: number = 0) {
    const [others, advice] = taken === 0 ? ["", "Free some disk space"] : [
      `, of which other downloads have reserved ${taken}`,
      "Free some disk space, or wait for those downloads,",
    ];
    super(
      `${escapeName(name)} needs ${needed} bytes, but the disk has ${free} free${others}. ` +
        `${advice} and download again`,
    );
    this.needed = needed;
    this.free = free;
    this.taken = taken;
  }
}

/**
 * A disk error stopped a download. The verified chunks are kept. Fix the disk problem, then
 * download the file again to resume.
 */
export class DownloadDiskError extends SharingError {
  readonly code = "disk_failed";
  /** The operating system's error code, such as `ENOSPC`. */
  readonly systemCode: string;

  constructor(name: string, systemCode: string, why: string, options?: ErrorOptions) {
    super(
      `The download of ${escapeName(name)} stopped: ${why}. The verified chunks are kept. ` +
        `To resume, ${ADVICE_BY_ERROR_CODE[systemCode] ?? "check the disk"}, then download again`,
      options,
    );
    this.systemCode = systemCode;
  }
}

const ADVICE_BY_ERROR_CODE: Readonly<Record<string, string>> = {
  ENOSPC: "free some disk space",
  EDQUOT: "free some space within the disk quota",
  EACCES: "grant write permission for the folder",
  EPERM: "grant write permission for the folder",
  EROFS: "make the disk writable or choose another folder",
  EMFILE: "close some files or raise the open file limit",
  EIO: "check the disk",
  ENAMETOOLONG: "choose a folder with a shorter path",
  EINVAL: "choose a folder on another disk",
  EILSEQ: "choose a folder on another disk",
};

/**
 * A download was cancelled, or its peer was stopped. The verified chunks are kept. Download the
 * file again to resume.
 */
export class DownloadAbortedError extends SharingError {
  readonly code = "aborted";

  constructor(name: string, why: unknown) {
    super(
      `The download of ${escapeName(name)} was aborted: ${errorMessage(why)}`,
    );
  }
}

/**
 * A folder cannot be shared because it does not exist or cannot be read. Check the path and its
 * permissions.
 */
export class MissingFolderError extends SharingError {
  readonly code = "missing_folder";

  constructor(path: string, why: string, options?: ErrorOptions) {
    super(`The folder ${escapeName(path)} cannot be shared: ${why}`, options);
  }
}

/** Returns the first 12 digits of a file ID, quoted for use in a message. */
export function shortId(fileId: string): string {
  return escapeName(typeof fileId === "string" ? fileId.slice(0, 12) : fileId);
}

/**
 * Matches characters that must be escaped in output: control and format characters, lone
 * surrogates, line separators, unassigned code points, quotes and backslashes.
 */
const UNPRINTABLE = /[\p{Cc}\p{Cf}\p{Cs}\p{Co}\p{Cn}\p{Zl}\p{Zp}"\\]/gu;

const MAX_SHOWN_NAME_LENGTH = 200;

/**
 * Makes an untrusted name safe to print: quotes it, escapes invisible characters and line breaks,
 * and truncates it to 200 characters.
 *
 * @example
 * ```ts
 * escapeName("a\u001b[31m"); // '"a\\u{1b}[31m"'
 * ```
 */
export function escapeName(name: unknown): string {
  if (typeof name !== "string") return `(${name === null ? "null" : typeof name})`;
  const cut = name.length > MAX_SHOWN_NAME_LENGTH
    ? `${name.slice(0, MAX_SHOWN_NAME_LENGTH - 1)}…`
    : name;
  return `"${cut.replace(UNPRINTABLE, (found) => `\\u{${found.codePointAt(0)!.toString(16)}}`)}"`;
}

// Validates untrusted file names, and builds paths and numbered names from them.

import { BadNameError } from "./errors.ts";
import { MAX_NAME_BYTES, MAX_PATH_SEGMENT_BYTES, PRIVATE_FOLDER } from "./limits.ts";

/** Matches the device names that Windows reserves, with any file extension. */
const WINDOWS_RESERVED_NAME =
  /^(?:con|prn|aux|nul|conin\$|conout\$|com[0-9\u00b9\u00b2\u00b3]|lpt[0-9\u00b9\u00b2\u00b3])$/i;

/**
 * A fast path that matches most portable names: every segment consists of common ASCII characters, does
 * not start with a dot or a reserved word, and does not end in a dot or a space.
 */
const PLAIN_SAFE_NAME = /^(?:(?!con|prn|aux|nul|com|lpt)[\w-](?:[\w .-]*[\w-])?(?:\/(?!$)|$))+$/i;

const CONTROL = /\p{Cc}/u;
const LONE_SURROGATE = /\p{Cs}/u;
const DRIVE = /^[A-Za-z]:/;
const WINDOWS_ROOT = /^(?:[A-Za-z]:|\\\\)/;
const NOT_ON_WINDOWS = /[<>:"|?*]/;

const encoder = new TextEncoder();

/**
 * Returns why `name` is not a safe relative path, or undefined if it is safe. Segments are
 * separated by `/`. Scans, announcements, search results and downloads all use this check.
 *
 * @example
 * ```ts
 * whyUnsafe("music/a.flac"); // undefined
 * whyUnsafe("../etc/passwd"); // 'a path segment is ".."'
 * ```
 */
export function whyUnsafe(name: unknown): string | undefined {
  if (typeof name !== "string") return "it is not a string";
  if (isPlainName(name)) return undefined;
  if (name === "") return "it is empty";
  if (exceedsByteLength(name, MAX_NAME_BYTES)) {
    return `it is longer than ${MAX_NAME_BYTES} bytes`;
  }
  if (name.includes("\0")) return "it contains a NUL character";
  if (CONTROL.test(name)) return "it contains a control character";
  if (LONE_SURROGATE.test(name)) return "it is not well-formed Unicode";
  if (name.includes("\\")) return "it contains a backslash";
  if (name.startsWith("/")) return "it is an absolute path";
  for (const part of name.split("/")) {
    const why = whyUnsafeSegment(part);
    if (why !== undefined) return why;
  }
  return undefined;
}

/** Returns whether `name` is a safe relative path in the Unicode normalization form NFC. */
export function isSafeAndNormalized(name: string): boolean {
  return isPlainName(name) || whyUnsafe(name) === undefined && name.normalize("NFC") === name;
}

function isPlainName(name: string): boolean {
  return name.length <= MAX_PATH_SEGMENT_BYTES && PLAIN_SAFE_NAME.test(name);
}

/** Returns `undefined` for a safe segment. */
function whyUnsafeSegment(part: string): string | undefined {
  if (part === "") return "a path segment is empty";
  if (part === "." || part === "..") return `a path segment is "${part}"`;
  if (exceedsByteLength(part, MAX_PATH_SEGMENT_BYTES)) {
    return `a path segment is longer than ${MAX_PATH_SEGMENT_BYTES} bytes`;
  }
  // FAT disks and network drives may drop final dots and spaces, on any system.
  const stored = part.replace(/[. ]+$/, "").toLowerCase();
  if (stored === "") return "a path segment has only dots or spaces";
  if (stored === PRIVATE_FOLDER) return `a path segment is "${PRIVATE_FOLDER}"`;
  return undefined;
}

/**
 * Returns why the safe name `name` has a special meaning on Windows, such as `aux.c` or `R.E.M.`, or
 * undefined if it is portable.
 */
export function whyNotPortable(name: string): string | undefined {
  if (isPlainName(name)) return undefined;
  for (const part of name.split("/")) {
    if (part.endsWith(".") || part.endsWith(" ")) return "a path segment ends in a dot or a space";
    if (DRIVE.test(part)) return "a path segment begins with a drive letter";
    if (WINDOWS_RESERVED_NAME.test(part.split(".", 1)[0]!.trimEnd())) {
      return "a path segment is a reserved name on Windows";
    }
  }
  return undefined;
}

/** See {@linkcode whyNotPortable}. */
export function isPortable(name: string): boolean {
  return whyNotPortable(name) === undefined;
}

export function isWindowsPath(path: string): boolean {
  return WINDOWS_ROOT.test(path);
}

/** Returns why `name` is unsafe, or is invalid on the system of the folder `root`. */
export function whyUnstorable(root: string, name: string): string | undefined {
  const why = whyUnsafe(name);
  if (why !== undefined || !isWindowsPath(root)) return why;
  // Besides being invalid, a colon would open an alternate data stream on Windows.
  return NOT_ON_WINDOWS.test(name)
    ? "it contains a character that Windows does not allow"
    : whyNotPortable(name);
}

/** @throws BadNameError unless `name` is a safe relative path */
export function checkSafeName(name: unknown): string {
  const why = whyUnsafe(name);
  if (why !== undefined) throw new BadNameError(name, why);
  return name as string;
}

/**
 * Returns the absolute path of `name` in the folder `root`, using the path separator of `root`.
 *
 * @throws BadNameError if `name` is unsafe, or is invalid under a Windows `root`
 */
export function joinName(root: string, name: string): string {
  const why = whyUnstorable(root, name);
  if (why !== undefined) throw new BadNameError(name, why);
  const windows = isWindowsPath(root);
  const separator = windows ? "\\" : "/";
  const relative = windows ? name.replaceAll("/", "\\") : name;
  return root.endsWith(separator) ? root + relative : root + separator + relative;
}

/** Returns whether `path` is an absolute POSIX or Windows path. */
export function isAbsolute(path: unknown): path is string {
  return typeof path === "string" && (path.startsWith("/") || WINDOWS_ROOT.test(path));
}

/** Returns the parent folders of `name`, outermost first: `a` and `a/b` for `a/b/c.txt`. */
export function parentFoldersOf(name: string): string[] {
  const parts = name.split("/");
  return parts.slice(0, -1).map((_, i) => parts.slice(0, i + 1).join("/"));
}

/**
 * Inserts a number before the extension, such as `a/b (2).txt` for `a/b.txt`. Shortens the name if
 * it would become too long.
 *
 * @param n the number. For 1, `name` is returned unchanged.
 */
export function numberedName(name: string, n: number): string {
  return n === 1 ? name : suffixedName(name, ` (${n})`);
}

/** Undoes {@linkcode numberedName}: `a/b (2).txt` becomes `a/b.txt`. */
export function withoutNumber(name: string): string {
  return name.replace(/ \(\d+\)(?=(\.[^./]*)?$)/, "");
}

/** Inserts `suffix` before the extension. Shortens the name if it would become too long. */
export function suffixedName(name: string, suffix: string): string {
  const start = name.lastIndexOf("/") + 1;
  const dot = name.lastIndexOf(".");
  const end = dot > start ? dot : name.length;
  const extension = name.slice(end);
  let stem = [...name.slice(start, end)];
  const maxBytes = MAX_PATH_SEGMENT_BYTES - byteLength(suffix) - byteLength(extension);
  if (maxBytes < 1) return appendSuffixTruncated(name, start, suffix);
  while (byteLength(stem.join("")) > maxBytes) stem = stem.slice(0, -1);
  return name.slice(0, start) + stem.join("") + suffix + extension;
}

/** Used if the extension is too long to keep. */
function appendSuffixTruncated(name: string, start: number, suffix: string): string {
  let part = [...name.slice(start)];
  while (byteLength(part.join("")) > MAX_PATH_SEGMENT_BYTES - suffix.length) {
    part = part.slice(0, -1);
  }
  return name.slice(0, start) + part.join("") + suffix;
}

function exceedsByteLength(text: string, bytes: number): boolean {
  // A code unit needs at most three bytes in UTF-8, so most names need no encoding.
  return text.length > bytes || (text.length * 3 > bytes && byteLength(text) > bytes);
}

function byteLength(text: string): number {
  return encoder.encode(text).length;
}

/**
 * Returns why the symlink `name` with `target` may point outside the shared folder, or undefined if
 * it cannot. `..` is allowed only at the start of the target, because any folder before a later
 * `..` could itself be a symlink.
 *
 * @example
 * ```ts
 * whyUnsafeSymlink("bin/tsc", "../typescript/tsc.js"); // undefined
 * whyUnsafeSymlink("key", "../.ssh/id"); // "it is a symlink that points outside the folder"
 * ```
 */
export function whyUnsafeSymlink(name: string, target: string): string | undefined {
  if (target.startsWith("/") || WINDOWS_ROOT.test(target)) {
    return "it is a symlink to an absolute path";
  }
  const parts = target.split("/").filter((part) => part !== "." && part !== "");
  const rest = parts.slice(parts.lastIndexOf("..") + 1);
  const climbs = parts.length - rest.length;
  if (climbs > parentFoldersOf(name).length) {
    return "it is a symlink that points outside the folder";
  }
  const isPlain = target !== "" && parts.slice(0, climbs).every((part) => part === "..") &&
    (rest.length === 0 || whyUnsafe(rest.join("/")) === undefined && isPortable(rest.join("/")));
  return isPlain ? undefined : "it is a symlink that may point outside the folder";
}

// Resolves and validates the paths that users type, and shortens paths for output.

import { stat } from "node:fs/promises";
import { homedir } from "node:os";
import { isAbsolute, join, relative, resolve } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { printable } from "../actors/util/text.ts";
import { UsageError } from "./errors.ts";
import { codeOf } from "../actors/util/is_error.ts";

/**
 * Resolves a path that the user typed against `cwd`, and expands a leading `~`. Shells leave the `~`
 * in `--out=~/x` unexpanded, and cmd.exe never expands it.
 *
 * @throws UsageError if the path is empty, which usually comes from an unset shell variable
 */
export function resolveUserPath(
  cwd: string,
  path: string,
  platform: string = process.platform,
): string {
  if (path.trim() === "") {
    throw new UsageError(`The path "${path}" is empty. Specify a file or a folder.`);
  }
  const home = platform === "win32" ? /^~([/\\]|$)/ : /^~(\/|$)/;
  return home.test(path) ? join(homedir(), path.slice(2)) : resolve(cwd, path);
}

/** Returns an absolute `path` relative to `cwd` if that is shorter. */
export function shortenPath(path: string, cwd: string): string {
  const near = isAbsolute(path) ? relative(cwd, path) : path;
  return near.length < path.length ? near : path;
}

/** @throws UsageError that names `option` if the path is not an existing folder */
export async function resolveExistingFolder(
  option: string,
  path: string,
  cwd: string,
): Promise<string> {
  const full = resolveUserPath(cwd, path);
  const is = await statKind(option, path, full);
  if (is === "folder") return full;
  const what = is === "nothing" ? "there is no such folder" : "it is a file";
  throw new UsageError(`${option} is "${printable(path)}", expected a folder: ${what}`);
}

/** @throws UsageError that names `option` if the path does not exist */
export async function resolveExistingPath(
  option: string,
  path: string,
  cwd: string,
): Promise<string> {
  const full = resolveUserPath(cwd, path);
  if (await statKind(option, path, full) !== "nothing") return full;
  throw new UsageError(
    `${option} is "${printable(path)}", expected a folder or a file: the path does not exist`,
  );
}

/** @throws UsageError that names `option` if the path is a file. It need not exist yet. */
export async function resolveOutputFolder(
  option: string,
  path: string,
  cwd: string,
): Promise<string> {
  const full = resolveUserPath(cwd, path);
  if (await statKind(option, path, full) !== "file") return full;
  throw new UsageError(`${option} is "${printable(path)}", expected a folder: it is a file`);
}

/** `full` is the absolute path. A usage error quotes `option` and the typed `path`. */
async function statKind(
  option: string,
  path: string,
  full: string,
): Promise<"folder" | "file" | "nothing"> {
  try {
    return (await stat(full)).isDirectory() ? "folder" : "file";
  } catch (error) {
    if (codeOf(error) === "ENOENT") return "nothing";
    throw new UsageError(
      `${option} is "${printable(path)}", expected a readable folder: ${codeOf(error) ?? error}`,
      { cause: error },
    );
  }
}

/**
 * Returns the location of a manual page, relative to `cwd` if that is shorter. The published
 * package includes the manual.
 *
 * @example
 * ```ts
 * manualPage("reference/scenarios.md", "/home/ana/app"); // node_modules/troupe/docs/reference/scenarios.md
 * ```
 */
export function manualPage(name: string, cwd: string): string {
  // Compiled files are one level deeper, under dist/.
  const root = import.meta.url.endsWith(".ts") ? "../../" : "../../../";
  const { protocol, href } = new URL(`${root}docs/${name}`, import.meta.url);
  return protocol === "file:" ? shortenPath(fileURLToPath(href), cwd) : href;
}

// Checks the file that `--out` names, before a command does its work.

import { createReadStream, existsSync, statSync } from "node:fs";
import { access, constants } from "node:fs/promises";
import { dirname } from "node:path";
import { text } from "node:stream/consumers";
import { errorText, UsageError } from "../../errors.ts";

/**
 * @param content what the file will hold, such as `report`
 * @throws UsageError if the file cannot be written
 */
export async function checkWritable(path: string, content: string): Promise<void> {
  try {
    const folder = dirname(path);
    if (!existsSync(folder)) throw new Error(`the folder ${folder} does not exist`);
    const existing = statSync(path, { throwIfNoEntry: false });
    if (existing?.isDirectory()) throw new Error(`${path} is a folder`);
    await access(existing === undefined ? folder : path, constants.W_OK);
  } catch (error) {
    throw new UsageError(`Cannot write the ${content}: ${errorText(error)}`, {
      hint: "Choose another file with --out.",
      cause: error,
    });
  }
}

/**
 * Like {@linkcode checkWritable}, for an HTML page.
 *
 * @throws UsageError also if the page would replace a file of another kind, such as a scenario
 */
export async function checkPageFile(path: string, content: string): Promise<void> {
  await checkWritable(path, content);
  const existing = statSync(path, { throwIfNoEntry: false });
  if (/\.html?$/i.test(path) || !existing?.isFile() || existing.size === 0) return;
  // An earlier page may have any name.
  const beginning = await text(createReadStream(path, { end: 99 })).catch(() => "");
  if (/^\s*<!doctype html/i.test(beginning)) return;
  throw new UsageError(`Cannot write the ${content}: ${path} exists, and is not an .html file`, {
    hint: "Choose a name that ends in .html with --out, or delete the file first.",
  });
}

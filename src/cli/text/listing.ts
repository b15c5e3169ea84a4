import type { FoundFile, SharedFile } from "../../cluster/api.ts";
import { formatBytes } from "./units.ts";
import { printable } from "../../actor/printable.ts";
import { formatTable } from "./format_table.ts";
import { uriOf } from "../../peer/args.ts";

/** Digits of a file id that are shown: enough to tell files apart, and to name one. */
const ID_DIGITS = 8;

/** The first digits of a file id. */
export function shortId(fileId: string): string {
  return fileId.slice(0, ID_DIGITS);
}

/** When a file was written, in local time as `2026-03-14 09:26`; or what else there is to say of it. */
export function dateOf(
  { mtime, changing, gone }: Pick<FoundFile, "mtime" | "changing" | "gone">,
): string {
  if (changing === true) return "just changed";
  if (mtime === undefined) return "-";
  const date = new Date(mtime);
  const two = (n: number): string => String(n).padStart(2, "0");
  const day = `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
  return `${day} ${gone === true ? "(gone)" : `${two(date.getHours())}:${two(date.getMinutes())}`}`;
}

/** Files of one peer as a table. */
export function listShared(files: readonly SharedFile[]): string {
  return formatTable(
    ["name", { title: "size", align: "right" }, "file id", "written"],
    byName(files).map((file) => [
      printable(file.name),
      formatBytes(file.size),
      shortId(file.fileId),
      dateOf(file),
    ]),
  );
}

/** Files of the network as a table; the same name twice is two contents. */
export function listNetwork(files: readonly FoundFile[]): string {
  return formatTable(
    ["name", { title: "size", align: "right" }, "file id", "holders", "written"],
    byName(files).map((file) => [
      printable(file.name),
      formatBytes(file.size),
      shortId(file.fileId),
      file.holders.join(", "),
      dateOf(file),
    ]),
  );
}

function byName<F extends SharedFile>(files: readonly F[]): F[] {
  return [...files].sort((a, b) => compare(a.name, b.name) || compare(a.fileId, b.fileId));
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Files for a program, each holder with its address. */
export function withAddresses(files: readonly FoundFile[]): object[] {
  return files.map((file) => ({
    ...file,
    holders: file.holders.map((peer) => ({ peer, uri: uriOf(peer) })),
  }));
}

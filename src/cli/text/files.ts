// Formats file listings and download progress.

import { pluralize, printable } from "../../actors/util/text.ts";
import type {
  Downloaded,
  FoundFile,
  PeerStatus,
  SharedFile,
  TransferStatus,
} from "../../p2p/cluster/api.ts";
import { uriOf } from "../../p2p/peer/args.ts";
import type { LiveRegion } from "../terminal/live_region.ts";
import { formatTable, padEnd, padStart, truncateToWidth } from "./columns.ts";
import { formatBytes, formatDuration, formatPercent } from "../../actors/util/units.ts";

/** The length of an abbreviated file ID, which is enough to identify a file in commands. */
const ID_DIGITS = 8;

export function shortId(fileId: string): string {
  return fileId.slice(0, ID_DIGITS);
}

/** Formats local time, such as `2026-03-14 09:26`, or a note for a changing or gone file. */
export function formatModifiedTime(
  { mtime, changing, gone }: Pick<FoundFile, "mtime" | "changing" | "gone">,
): string {
  if (changing === true) return "just changed";
  if (mtime === undefined) return "-";
  const date = new Date(mtime);
  const two = (n: number): string => String(n).padStart(2, "0");
  const day = `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
  return `${day} ${gone === true ? "(gone)" : `${two(date.getHours())}:${two(date.getMinutes())}`}`;
}

export function formatSharedFiles(files: readonly SharedFile[]): string {
  return formatTable(
    ["name", { title: "size", align: "right" }, "file id", "written"],
    sortByName(files).map((file) => [
      printable(file.name),
      formatBytes(file.size),
      shortId(file.fileId),
      formatModifiedTime(file),
    ]),
  );
}

/** Formats the files of the network as a table. A name appears once for each distinct content. */
export function formatNetworkFiles(files: readonly FoundFile[]): string {
  return formatTable(
    ["name", { title: "size", align: "right" }, "file id", "holders", "written"],
    sortByName(files).map((file) => [
      printable(file.name),
      formatBytes(file.size),
      shortId(file.fileId),
      file.holders.join(", "),
      formatModifiedTime(file),
    ]),
  );
}

export function sortByName<F extends SharedFile>(files: readonly F[]): F[] {
  return [...files].sort((a, b) => compare(a.name, b.name) || compare(a.fileId, b.fileId));
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** Returns `files` for JSON output, with each holder expanded to its ID and URI. */
export function withAddresses(files: readonly FoundFile[]): object[] {
  return files.map((file) => ({
    ...file,
    holders: file.holders.map((peer) => ({ peer, uri: uriOf(peer) })),
  }));
}

const BAR_WIDTH = 20;
/** Smaller files download too quickly to report progress lines or a transfer rate. */
export const MIN_PROGRESS_BYTES: number = 1024 * 1024;

/**
 * Formats a progress bar, such as `report.pdf #############....... 64% 912 KiB 4.1 MiB/s eta 1s
 * from peer-2`.
 */
export function progressBar(transfer: TransferStatus, nameWidth = 16): string {
  const share = completedFraction(transfer);
  const filled = Math.floor(share * BAR_WIDTH);
  const bar = "#".repeat(filled) + ".".repeat(BAR_WIDTH - filled);
  const name = padEnd(truncateToWidth(formatTransferName(transfer), nameWidth), nameWidth);
  return [name, bar, padStart(formatPercent(share), 4), ...formatTransferStats(transfer)].join(
    "  ",
  );
}

/**
 * Formats progress for output that cannot be redrawn, such as `report.pdf 64% 912 KiB of 1.4 MiB
 * 4.1 MiB/s from peer-2`.
 */
export function progressLine(transfer: TransferStatus): string {
  const { done, size, rate, holders } = transfer;
  const amount = `${formatBytes(done)} of ${formatBytes(size)}`;
  return [
    formatTransferName(transfer),
    formatPercent(completedFraction(transfer)),
    amount,
    ...(rate > 0 ? [`${formatBytes(rate)}/s`] : []),
    ...formatHolders(holders),
  ].join("  ");
}

/** Returns text such as `96.0 MiB in 210 ms (457 MiB/s)`. Omits the rate for small files. */
export function formatTransferSpeed({ size, ms }: Pick<Downloaded, "size" | "ms">): string {
  const rate = ms > 0 && size >= MIN_PROGRESS_BYTES
    ? ` (${formatBytes(size / (ms / 1_000))}/s)`
    : "";
  return `${formatBytes(size)} in ${formatDuration(ms)}${rate}`;
}

/** From 0 to 1. An empty file is complete, and a folder of unknown size has not started. */
export function completedFraction({ done, size, fileId }: TransferStatus): number {
  if (size === 0) return fileId === "" ? 0 : 1;
  return Math.min(1, done / size);
}

/** Returns the printable name of a transfer. The name of a folder ends with a slash. */
export function formatTransferName({ name, fileId }: TransferStatus): string {
  return printable(fileId === "" ? `${name.replace(/\/+$/, "")}/` : name);
}

function formatTransferStats({ done, size, rate, holders }: TransferStatus): string[] {
  const left = size - done;
  return [
    padStart(formatBytes(done), 8),
    ...(rate > 0 ? [`${formatBytes(rate)}/s`] : []),
    ...(rate > 0 && left > 0 ? [`eta ${etaText(left / rate)}`] : []),
    ...formatHolders(holders),
  ];
}

/** Formats the remaining time in whole seconds, because finer values would flicker. */
function etaText(seconds: number): string {
  const whole = Math.ceil(seconds);
  return whole < 60 ? `${whole}s` : formatDuration(whole * 1_000);
}

function formatHolders(holders: readonly string[]): string[] {
  return holders.length === 0 ? [] : [`from ${holders.join(", ")}`];
}

/** Shows one download as a bar, or as a line per quarter if the output cannot be redrawn. */
export class DownloadProgress {
  readonly #region: LiveRegion;
  readonly #id: string;
  #quarters = 0;
  /** The latest note on why the download is waiting, kept to avoid printing it twice. */
  #note: string | undefined;

  constructor(region: LiveRegion, id: string) {
    this.#region = region;
    this.#id = id;
  }

  update(transfer: TransferStatus): void {
    if (transfer.note !== undefined) {
      const line = `  ${printable(transfer.note)}`;
      if (this.#region.live) this.#region.set(this.#id, line);
      else if (transfer.note !== this.#note) this.#region.log(line);
      this.#note = transfer.note;
      return;
    }
    if (this.#region.live) return this.#region.set(this.#id, `  ${progressBar(transfer)}`);
    if (transfer.size < MIN_PROGRESS_BYTES) return;
    const quarters = Math.floor(completedFraction(transfer) * 4);
    // Skip 100%, because the caller prints the result.
    if (quarters <= this.#quarters || quarters === 4) return;
    this.#quarters = quarters;
    this.#region.log(`  ${progressLine(transfer)}`);
  }

  end(): void {
    this.#region.remove(this.#id);
  }
}

/** Returns a line for each file or folder that a peer cannot share. */
export function formatRefused({ refused }: Pick<PeerStatus, "refused">): string[] {
  if (refused === undefined) return [];
  const lines = refused.entries.map(({ name, why }) => printable(`not shared: ${name}: ${why}`));
  const rest = refused.count - lines.length;
  return rest === 0 ? lines : [...lines, `not shared: ${rest} more, which "refresh" lists`];
}

/** Returns the end of a line that reports a share from which `count` hidden entries are left out. */
export function formatHiddenNote(count: number): string {
  if (count === 0) return "";
  const entries = pluralize(count, "hidden entry", "hidden entries");
  return ` (${entries} left out; to include one, add a rule such as !.git/ to .troupeignore)`;
}

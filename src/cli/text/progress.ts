import type { Downloaded, TransferStatus } from "../../cluster/api.ts";
import { formatBytes, formatDuration } from "./units.ts";
import { printable } from "../../actor/printable.ts";
import { fit, padEnd, padStart } from "./width.ts";
import type { LiveRegion } from "../live_region.ts";

const BAR_WIDTH = 20;
/** Bytes of a file whose download takes long enough to be watched. */
export const WORTH_WATCHING: number = 1024 * 1024;

/** `report.pdf  #############.......  64%  912 KiB  4.1 MiB/s  eta 1s  from peer-2` */
export function progressBar(transfer: TransferStatus, nameWidth = 16): string {
  const share = shareOf(transfer);
  const filled = Math.floor(share * BAR_WIDTH);
  const bar = "#".repeat(filled) + ".".repeat(BAR_WIDTH - filled);
  const name = padEnd(fit(nameOf(transfer), nameWidth), nameWidth);
  return [name, bar, padStart(percent(share), 4), ...figures(transfer)].join("  ");
}

/** The same for a pipe, where it stays: `report.pdf  64%  912 KiB of 1.4 MiB  4.1 MiB/s  from peer-2` */
export function progressLine(transfer: TransferStatus): string {
  const { done, size, rate, holders } = transfer;
  const amount = `${formatBytes(done)} of ${formatBytes(size)}`;
  return [
    nameOf(transfer),
    percent(shareOf(transfer)),
    amount,
    ...(rate > 0 ? [`${formatBytes(rate)}/s`] : []),
    ...from(holders),
  ].join("  ");
}

/** `96.0 MiB in 210 ms (457 MiB/s)`; no rate for what is too small to have one. */
export function speedText({ size, ms }: Pick<Downloaded, "size" | "ms">): string {
  const rate = ms > 0 && size >= WORTH_WATCHING ? ` (${formatBytes(size / (ms / 1_000))}/s)` : "";
  return `${formatBytes(size)} in ${formatDuration(ms)}${rate}`;
}

/** How much is done, from 0 to 1; an empty file is done, a folder of which nothing is known yet is not. */
export function shareOf({ done, size, fileId }: TransferStatus): number {
  if (size === 0) return fileId === "" ? 0 : 1;
  return Math.min(1, done / size);
}

/** The name of what is downloaded, for people: that of a folder ends in a slash. */
export function nameOf({ name, fileId }: TransferStatus): string {
  return printable(fileId === "" ? `${name.replace(/\/+$/, "")}/` : name);
}

function figures({ done, size, rate, holders }: TransferStatus): string[] {
  const left = size - done;
  return [
    padStart(formatBytes(done), 8),
    ...(rate > 0 ? [`${formatBytes(rate)}/s`] : []),
    ...(rate > 0 && left > 0 ? [`eta ${etaText(left / rate)}`] : []),
    ...from(holders),
  ];
}

/** Whole seconds: anything finer flickers. */
function etaText(seconds: number): string {
  const whole = Math.ceil(seconds);
  return whole < 60 ? `${whole}s` : formatDuration(whole * 1_000);
}

function from(holders: readonly string[]): string[] {
  return holders.length === 0 ? [] : [`from ${holders.join(", ")}`];
}

/** 100% only when all is done. */
export function percent(share: number): string {
  return `${Math.floor(share * 100)}%`;
}

/** Shows one download: a bar that is redrawn, or a line per quarter where nothing can be redrawn. */
export class Progress {
  readonly #region: LiveRegion;
  readonly #id: string;
  #quarters = 0;
  /** What it was last said to wait for. */
  #note: string | undefined;

  constructor(region: LiveRegion, id: string) {
    this.#region = region;
    this.#id = id;
  }

  /** The download has come this far. */
  update(transfer: TransferStatus): void {
    if (transfer.note !== undefined) {
      const line = `  ${printable(transfer.note)}`;
      if (this.#region.live) this.#region.set(this.#id, line);
      else if (transfer.note !== this.#note) this.#region.log(line);
      this.#note = transfer.note;
      return;
    }
    if (this.#region.live) return this.#region.set(this.#id, `  ${progressBar(transfer)}`);
    if (transfer.size < WORTH_WATCHING) return;
    const quarters = Math.floor(shareOf(transfer) * 4);
    // The last quarter is told by the result itself.
    if (quarters <= this.#quarters || quarters === 4) return;
    this.#quarters = quarters;
    this.#region.log(`  ${progressLine(transfer)}`);
  }

  /** The download is over. */
  end(): void {
    this.#region.remove(this.#id);
  }
}

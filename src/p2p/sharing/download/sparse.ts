// Writes only the nonzero parts of a buffer, so that runs of zeros stay holes in a sparse file.

import type { DiskFile } from "../../../actors/mod.ts";
import { isZero } from "../encodings.ts";

/** The block size of most file systems. */
const BLOCK_BYTES = 4_096;

/** Shorter runs of zeros are written, because each hole costs an extra write call. */
const MIN_HOLE_BYTES = 4 * BLOCK_BYTES;

type Range = [start: number, end: number];

/** Returns block-aligned ranges that together contain all nonzero bytes of `bytes`. */
export function findData(bytes: Uint8Array): Range[] {
  const ranges: Range[] = [];
  for (let start = 0; start < bytes.length; start += BLOCK_BYTES) {
    const end = Math.min(start + BLOCK_BYTES, bytes.length);
    if (bytes[start] === 0 && isZero(bytes.subarray(start, end))) continue;
    const last = ranges.at(-1);
    if (last !== undefined && start - last[1] < MIN_HOLE_BYTES) last[1] = end;
    else ranges.push([start, end]);
  }
  return ranges;
}

/** `position` is the file offset that corresponds to `bytes[0]`. */
export async function writeRanges(
  file: DiskFile,
  bytes: Uint8Array,
  ranges: readonly Range[],
  position: number,
): Promise<void> {
  for (const [start, end] of ranges) await file.write(bytes.subarray(start, end), position + start);
}

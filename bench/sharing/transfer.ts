import { join } from "node:path";
import process from "node:process";
import { runSelectedParts } from "../harness/parts.ts";
import type { Section } from "../harness/section.ts";
import { tempFolder } from "../support/temp_folder.ts";
import { measureLargeFile, measureLargeFileBriefly } from "./transfer/big.ts";
import { measureOneChangedFile } from "./transfer/follow.ts";
import { hasRsync } from "./transfer/tools.ts";
import { measureScaling, measureTimeUntilIndexed } from "./transfer/growth.ts";
import { measureSmallFiles } from "./transfer/small.ts";
import { measureFileIndex } from "./transfer/catalogue.ts";
import { MIB } from "./transfer/test_files.ts";

/** The number of small files, and the size of the large file beside them. `--size` can lower both. */
const SMALL_FILES = 5_000;
const LARGE_FILE_MIB = 512;

/** Benchmarks the verified download of one large file to disk, against copy and hash tools. */
export const transfer: Section = {
  name: "transfer",
  title: "a large file from peer to peer, verified, to disk (--size MIB for less than 1024)",
  async run() {
    await using folder = await tempFolder();
    return {
      rows: await measureLargeFile(folder.path, sizeFromEnvironment() * MIB),
      notes: [
        "The contestants, all with the files in the page cache:",
        "  peer: requests, reads, transfers, hashes, writes, syncs to the disk, renames",
        "  plain loop: two workers that read, transfer, hash and write 1 MiB at a time, and nothing else; no sync",
        "  the disk alone: writes and syncs the same bytes from memory, which is the limit for a durable download",
        "  cp + openssl: copies without a sync, then hashes the copy; `cp, sync + openssl` syncs it as a peer does",
      ],
    };
  },
};

/** Benchmarks the download of a folder with many small files. */
export const smallFilesSection: Section = {
  name: "small-files",
  title: "many files of 4 KiB from peer to peer, verified, to disk (--part NAME for one part)",
  async run(report) {
    await using folder = await tempFolder();
    const mib = Math.min(LARGE_FILE_MIB, sizeFromEnvironment());
    const count = Math.max(100, Math.round(SMALL_FILES * mib / LARGE_FILE_MIB));
    return {
      rows: await runSelectedParts(report, {
        download: () => measureSmallFiles(folder.path, count),
        index: () => measureTimeUntilIndexed(join(folder.path, "known"), 5 * count),
        follow: async () => [await measureOneChangedFile(join(folder.path, "follow"), count)],
        large: async () => [await measureLargeFileBriefly(join(folder.path, "large"), mib * MIB)],
      }),
      notes: [
        "A peer syncs a journal of the files immediately, and each file 30 s later. `cp` and `rsync` are followed by one `sync`.",
        "CPU times are those of the whole process, with all peers. The time until files are visible includes the cluster's start.",
        ...await hasRsync() ? [] : ["rsync is not installed, so its row is missing."],
      ],
    };
  },
};

/** Measures how time and memory scale with the number of files and with the file size. */
export const growthSection: Section = {
  name: "growth",
  title: "sharing 1,000 to 100,000 files, and sparse files of 100 MiB to 10 GiB",
  async run() {
    await using folder = await tempFolder();
    return {
      rows: await measureScaling(folder.path, sizeFromEnvironment() / 1_024),
      notes: [
        "Linear extrapolation: ten times the result for a tenth of the size. The longest wait is for a reply from any of the three voters while they hash, announce and index; the idle actor shows the delay from CPU contention alone.",
      ],
    };
  },
};

/** Benchmarks building and searching the tracker's file index. */
export const indexSection: Section = {
  name: "index",
  title: "the tracker's file index",
  run: () => Promise.resolve({ rows: measureFileIndex() }),
};

function sizeFromEnvironment(): number {
  const text = process.env["BENCH_MIB"] ?? "1024";
  const size = Number(text);
  if (!Number.isInteger(size) || size < 1) {
    throw new RangeError(`--size must be a positive integer, got ${text}`);
  }
  return size;
}

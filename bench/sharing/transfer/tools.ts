import { execFile } from "node:child_process";
import { rm } from "node:fs/promises";
import { promisify } from "node:util";
import type { Row } from "../../harness/section.ts";
import { median } from "../../../test/support/statistics.ts";
import { MIB } from "./test_files.ts";

const run = promisify(execFile);

const HASHES: readonly Command[] = [["openssl", "dgst", "-sha256"], ["sha256sum"]];

type Command = readonly [tool: string, ...args: string[]];

/** Returns the fastest installed SHA-256 command, or undefined if there is none. */
export async function findHashTool(): Promise<Command | undefined> {
  for (const hash of HASHES) if (await isInstalled(hash[0])) return hash;
  return undefined;
}

async function isInstalled(tool: string): Promise<boolean> {
  return await run(tool, [tool === "openssl" ? "version" : "--version"]).then(
    () => true,
    () => false,
  );
}

/** Runs `cp`, and then each of `commands` on the copy. Returns the bytes per second. */
export async function measureCpRate(
  size: number,
  from: string,
  to: string,
  commands: readonly Command[] = [],
): Promise<number> {
  const rate = await measureRate(size, async () => {
    await run("cp", [from, to]);
    for (const [tool, ...args] of commands) await run(tool, [...args, to]);
  });
  await rm(to);
  return rate;
}

/** Whether rsync is installed. */
export function hasRsync(): Promise<boolean> {
  return isInstalled("rsync");
}

/** Runs `rsync -a` and syncs the disk. Returns `size` (bytes or files) per second. */
export function measureRsyncRate(size: number, from: string, to: string): Promise<number> {
  return measureRate(size, async () => {
    await run("rsync", ["-a", from, to]);
    await run("sync", ["-f", to]);
  });
}

/** Flushes the file at `path` to disk. */
export async function syncFile(path: string): Promise<void> {
  await run("sync", [path]);
}

/**
 * Runs `work` and returns `size` divided by the elapsed seconds.
 *
 * @param before extra milliseconds to add to the elapsed time
 */
export async function measureRate(
  size: number,
  work: () => Promise<void>,
  before: number = 0,
): Promise<number> {
  const startedAt = performance.now();
  await work();
  return size / (before + performance.now() - startedAt) * 1e3;
}

/** The resources that this process, with all its threads, used for an operation. */
export interface ResourceCost {
  /** The CPU time in seconds. */
  readonly cpu: number;
  /** The peak growth of the RSS in bytes. */
  readonly memory: number;
}

/** The time between two RSS samples. */
const MEMORY_SAMPLE_INTERVAL_MS = 20;

/**
 * Runs `work` and returns its CPU time and peak memory growth.
 *
 * @param samplesMemory `false` avoids the CPU cost of sampling, and `memory` is then 0
 */
export async function measureCost(
  work: () => Promise<void>,
  samplesMemory = true,
): Promise<ResourceCost> {
  const idle = process.memoryUsage.rss();
  let peak = idle;
  const sample = (): void => void (peak = Math.max(peak, process.memoryUsage.rss()));
  const timer = samplesMemory ? setInterval(sample, MEMORY_SAMPLE_INTERVAL_MS) : undefined;
  const before = process.cpuUsage();
  try {
    await work();
  } finally {
    clearInterval(timer);
  }
  const { user, system } = process.cpuUsage(before);
  return { cpu: (user + system) / 1e6, memory: peak - idle };
}

/** Returns the row for the CPU time per file, from the CPU seconds of each round. */
export function cpuPerFile(seconds: readonly number[], files: number): Row {
  const samples = seconds.map((cpu) => cpu * 1e6 / files);
  return { name: "the same, CPU time per file", unit: "µs", value: median(samples), samples };
}

/** Converts the CPU seconds spent on `size` bytes to CPU seconds per GiB. */
export function perGiB(cpu: number, size: number): number {
  return cpu / (size / (1_024 * MIB));
}

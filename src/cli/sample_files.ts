// Creates the sample files that peers share if the user specifies no folder.

import { open, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { randomFillSync } from "node:crypto";
import { makeFolder } from "../actors/runtime/threads/disk/make_folder.ts";
import { BIG_SAMPLE_NAME } from "../web/live/protocol.ts";

/** Each peer gets a unique file, a file common to all, and files that only some peers have. */
export async function makeSampleFiles(
  shared: string,
  peers: number,
  machine: string = "peer",
): Promise<void> {
  await Promise.all(Array.from({ length: peers }, async (_, index) => {
    const number = index + 1;
    const folder = join(shared, `${machine}-${number}`);
    makeFolder(folder);
    const files = sampleFilesOf(number, peers, machine);
    await Promise.all(files.map(([name, text]) => writeFile(join(folder, name), text)));
  }));
}

/** `machine` is the prefix of the peer IDs. */
export function sampleFilesOf(
  number: number,
  peers: number,
  machine: string = "peer",
): [name: string, text: string][] {
  const peer = `${machine}-${number}`;
  const files: [string, string][] = [
    [
      `unique_to_${machine === "peer" ? `peer${number}` : peer}.txt`,
      `Only ${peer} has this file.\n`,
    ],
    ["common.txt", "Every peer has this file.\n"],
    number % 2 === 0
      ? ["fileA.txt", "Peers with an even number have this file.\n"]
      : ["fileB.txt", "Peers with an odd number have this file.\n"],
  ];
  if (number === 1 || number === peers) {
    files.push(["fileC.txt", "The first and the last peer have this file.\n"]);
  }
  return files;
}

const BIG_SAMPLE_BYTES = 8 * 1024 * 1024;
/** No sample file other than the big sample is larger than this. */
const MAX_SMALL_SAMPLE_BYTES = 100;

/** Adds a file to the samples of peer `number` that is big enough to show a download's progress. */
export async function makeBigSample(
  shared: string,
  number: number,
  machine: string = "peer",
): Promise<void> {
  await writeFile(join(shared, `${machine}-${number}`, BIG_SAMPLE_NAME), createBigSampleText());
}

function createBigSampleText(): string {
  return "".padEnd(
    BIG_SAMPLE_BYTES,
    "This file is big enough to show the progress of a download.\n",
  );
}

/** Returns whether the file at `path` is an unchanged sample file of any peer. */
export async function isSampleFile(path: string): Promise<boolean> {
  const { size } = await stat(path).catch(() => ({ size: 0 }));
  const read = (): Promise<string> => readFile(path, "utf8").catch(() => "");
  if (size === BIG_SAMPLE_BYTES) return await read() === createBigSampleText();
  return size <= MAX_SMALL_SAMPLE_BYTES && isSmallSample(await read());
}

function isSmallSample(text: string): boolean {
  const named = Number(/peer-(\d+)/.exec(text)?.[1] ?? 1);
  return [named, 1, 2].some((peer) => sampleFilesOf(peer, 2).some(([, sample]) => sample === text));
}

const RANDOM_BLOCK_BYTES = 4 * 1024 * 1024;

/**
 * Creates a file of `size` random bytes, so that compression cannot shorten its transfer.
 *
 * @throws EEXIST if the file exists, or the reason of `signal` if it is aborted
 */
export async function writeRandomFile(
  path: string,
  size: number,
  signal: AbortSignal,
): Promise<void> {
  const file = await open(path, "wx");
  const block = new Uint8Array(RANDOM_BLOCK_BYTES);
  try {
    for (let written = 0; written < size; written += block.length) {
      signal.throwIfAborted();
      randomFillSync(block);
      await file.writeFile(block.subarray(0, Math.min(block.length, size - written)));
    }
  } finally {
    await file.close();
  }
}

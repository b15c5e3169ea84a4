// Creates the sample files that peers share if the user specifies no folder.

import { open, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { randomFillSync } from "node:crypto";
import { makeFolder } from "../actors/runtime/threads/disk/make_folder.ts";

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

/** Returns whether `text` is the content of a sample file of any peer. */
export function isSample(text: string): boolean {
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

import { randomFillSync } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import { mkdir, open } from "node:fs/promises";
import { dirname, join } from "node:path";
import { setImmediate, setTimeout } from "node:timers/promises";
import type { Cluster } from "../../../src/p2p/cluster/mod.ts";

export const MIB: number = 2 ** 20;

/** The time limit for files to be hashed and announced. */
const ANNOUNCE_TIMEOUT_MS = 120_000;

/** Writes a file of `size` random bytes in which every 1 MiB block is unique. */
export async function writeLargeFile(path: string, size: number): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await using file = await open(path, "w");
  const block = randomFillSync(new Uint32Array(MIB / 4));
  for (let done = 0; done < size; done += MIB) {
    block[0] = done / MIB;
    await file.write(new Uint8Array(block.buffer));
  }
}

/** Writes `count` unique files of `size` bytes each, with 100 files per subfolder. */
export async function writeSmallFiles(folder: string, count: number, size: number): Promise<void> {
  const bytes = randomFillSync(new Uint32Array(size / 4));
  for (let i = 0; i < count; i++) {
    const path = join(folder, String(Math.floor(i / 100)), `${i}.bin`);
    if (i % 100 === 0) {
      await setImmediate();
      mkdirSync(dirname(path), { recursive: true });
    }
    bytes[0] = i;
    // A synchronous write of a small file is several times faster than an asynchronous write.
    writeFileSync(path, new Uint8Array(bytes.buffer));
  }
}

/** Waits until a search from peer 1 finds the file `name` on exactly `holders` peers. */
export async function waitForHolders(
  cluster: Cluster,
  name: string,
  holders: number,
): Promise<void> {
  await cluster.tracker();
  const limit = performance.now() + ANNOUNCE_TIMEOUT_MS;
  while (performance.now() < limit) {
    const [found] = await cluster.peer(1).search(name).catch(() => []);
    if (found?.holders.length === holders) return;
    await setTimeout(20);
  }
  throw new Error(
    `${holders} holders of ${name} were not announced within ${ANNOUNCE_TIMEOUT_MS} ms`,
  );
}

import { open, rm } from "node:fs/promises";
import { setTimeout } from "node:timers/promises";
import { MIB } from "./test_files.ts";

const BLOCK_BYTES = 4 * MIB;
/**
 * A virtual machine returns freed memory to its host within two seconds, so wait slightly longer.
 */
const HOST_RECLAIM_MS = 2_200;

/**
 * Ensures that `bytes` of free memory are backed by the host, so that measurements in a virtual
 * machine are repeatable.
 *
 * The first access to memory that the host has reclaimed is slow: 1.4 s per GiB, compared with 0.9
 * s for the whole baseline copy loop. This function therefore holds a file in the page cache until
 * the host has finished reclaiming, and deletes it just before the measurement. It writes large
 * blocks, because small blocks would fragment the memory.
 */
export async function warmMemory(path: string, bytes: number): Promise<void> {
  const file = await open(path, "w");
  try {
    const block = new Uint8Array(BLOCK_BYTES).fill(1);
    for (let done = 0; done < bytes; done += BLOCK_BYTES) await file.write(block);
    await setTimeout(HOST_RECLAIM_MS);
  } finally {
    await file.close();
    await rm(path);
  }
}

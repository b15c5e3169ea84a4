import { open, rm } from "node:fs/promises";
import { measureRate } from "./tools.ts";
import { MIB } from "./test_files.ts";

const BLOCK_BYTES = 2 * MIB;
/** The amount written after which another background sync starts. */
const SYNC_INTERVAL_BYTES = 32 * MIB;

/**
 * Writes `size` bytes from memory to `path` durably, and returns the bytes per second. This is the
 * upper limit for a durable download. Like a peer, it syncs during the writes, which is faster than
 * one sync at the end.
 */
export async function measureDiskWriteRate(size: number, path: string): Promise<number> {
  const block = new Uint8Array(BLOCK_BYTES).fill(1);
  const rate = await measureRate(size, async () => {
    await using file = await open(path, "w");
    let syncing: Promise<void> | undefined;
    let unsynced = 0;
    for (let done = 0; done < size; done += BLOCK_BYTES) {
      await file.write(block, 0, Math.min(BLOCK_BYTES, size - done), done);
      unsynced += BLOCK_BYTES;
      if (syncing !== undefined || unsynced < SYNC_INTERVAL_BYTES) continue;
      unsynced = 0;
      syncing = file.sync().finally(() => (syncing = undefined));
    }
    await syncing;
    await file.sync();
  });
  await rm(path);
  return rate;
}

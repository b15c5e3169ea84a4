// Downloads the damaged or missing chunks of local files from other peers.

import { download, type HeldFile, type Provenance } from "../../sharing/mod.ts";
import type { DownloadContext } from "./download_context.ts";

/** Repairs local files by downloading their damaged chunks from other peers. */
export class Repairs {
  readonly #context: DownloadContext;
  readonly #waitForDownload: (fileId: string) => Promise<void>;
  /** The running repairs, by file ID. The promises never reject. */
  readonly #running = new Map<string, Promise<void>>();

  /** @param waitForDownload resolves when no download writes to the partial file of `fileId` */
  constructor(context: DownloadContext, waitForDownload: (fileId: string) => Promise<void>) {
    this.#context = context;
    this.#waitForDownload = waitForDownload;
  }

  /** Returns `undefined` if no repair of `fileId` is running. The promise never rejects. */
  getRunning(fileId: string): Promise<void> | undefined {
    return this.#running.get(fileId);
  }

  async ended(): Promise<void> {
    await Promise.all(this.#running.values());
  }

  /**
   * Downloads the damaged or missing chunks of a local file, shares the result and returns its
   * path.
   *
   * @param placement where to save the result. `"in place"` replaces the file and keeps the old one
   * under a name such as `name (2)`. `"longer"` replaces the file with a version that has more data
   * appended. `"beside"` leaves the file unchanged and saves a separate copy.
   * @param source the remote version to record as the file's source if `placement` is `"longer"`
   * @throws NoHolderError, IncompleteError, or any other download error
   */
  run(
    { file, manifest }: HeldFile,
    placement: "in place" | "longer" | "beside",
    signal: AbortSignal,
    source?: Provenance,
  ): Promise<string> {
    const { ctx, holders, sharedFiles, slots, limit } = this.#context;
    const { clock, disk, hashing, random } = ctx;
    const { fileId } = manifest;
    return this.#runExclusively(fileId, async () => {
      using _slot = await slots.acquire(0, signal);
      const { folder, name } = sharedFiles.folders.splitAtRoot(file.path);
      const run = download({
        clock,
        disk,
        hashing,
        random: random.stream(`repair ${fileId}`),
        fileId,
        name,
        folder,
        ...(placement !== "beside" && { repair: file }),
        keepReplaced: placement === "in place",
        manifest,
        holders: [],
        signal: AbortSignal.any([signal, ctx.signal]),
        ...holders.ports(fileId, undefined),
        throttle: limit.throttle,
        onSaved: (saved) => sharedFiles.add(saved.path, saved.name, manifest, source),
      });
      return (await run.done).path;
    });
  }

  /** Registers `repair` at once, and starts it when no download of `fileId` is running. */
  async #runExclusively(fileId: string, repair: () => Promise<string>): Promise<string> {
    const repaired = this.#waitForDownload(fileId).then(repair);
    this.#running.set(fileId, repaired.then(() => {}, () => {}));
    return await repaired.finally(() => this.#running.delete(fileId));
  }
}

import type { ActorContext } from "../actor/mod.ts";
import type { Came, DownloadOptions, SharedFile, Slots } from "../sharing/mod.ts";
import { download } from "../sharing/mod.ts";
import type { Holders } from "./holders.ts";
import type { SharedFiles } from "./shared_files.ts";

/** The parts of a peer that repairs use. */
export interface RepairPorts {
  readonly ctx: ActorContext;
  readonly holders: Holders;
  readonly shelf: SharedFiles;
  /** Each repair takes one, as downloads do. */
  readonly slots: Slots;
  readonly throttle: DownloadOptions["throttle"];
  /** Settles when `fileId` is not downloaded any more, however that ended. */
  readonly downloaded: (fileId: string) => Promise<void>;
}

/** Gets from others what is damaged of files that lie here. */
export class Repairs {
  readonly #ports: RepairPorts;
  /** By file id; each settles when it is over, and never rejects. */
  readonly #running = new Map<string, Promise<void>>();

  constructor(ports: RepairPorts) {
    this.#ports = ports;
  }

  /** Settles when the repair of `fileId` that is under way is over, and never rejects; undefined if there is none. */
  of(fileId: string): Promise<void> | undefined {
    return this.#running.get(fileId);
  }

  /** Settles when those that are under way are over. */
  async ended(): Promise<void> {
    await Promise.all(this.#running.values());
  }

  /**
   * Gets what is damaged of a file that lies here from others, and shares it again: in its place, where what was there is kept under a number unless
   * all of it is in the new one, or beside it.
   * Gives the path where it is now.
   *
   * @param came as what a longer one comes
   * @throws NoHolderError, IncompleteError, and what else a download may end with
   */
  async run(
    damaged: SharedFile,
    where: "in place" | "longer" | "beside",
    signal: AbortSignal,
    came?: Came,
  ): Promise<string> {
    const { fileId } = damaged.manifest;
    const mended = this.#ports.downloaded(fileId).then(() =>
      this.#run(damaged, where, signal, came)
    );
    this.#running.set(fileId, mended.then(() => {}, () => {}));
    return await mended.finally(() => this.#running.delete(fileId));
  }

  async #run(
    { file, manifest }: SharedFile,
    where: "in place" | "longer" | "beside",
    signal: AbortSignal,
    came: Came | undefined,
  ): Promise<string> {
    const { ctx, holders, shelf, slots, throttle } = this.#ports;
    const { clock, disk, hashing, random } = ctx;
    const { fileId } = manifest;
    using _slot = await slots.take(0, signal);
    const { folder, name } = shelf.placeOf(file.path);
    const run = download({
      clock,
      disk,
      hashing,
      random: random.stream(`repair ${fileId}`),
      fileId,
      name,
      folder,
      ...(where !== "beside" && { repair: file }),
      keepReplaced: where === "in place",
      manifest,
      holders: [],
      signal: AbortSignal.any([signal, ctx.signal]),
      ...holders.ports(fileId, undefined),
      throttle,
      onSaved: (saved) => shelf.add(saved.path, saved.name, manifest, came),
    });
    return (await run.done).path;
  }
}

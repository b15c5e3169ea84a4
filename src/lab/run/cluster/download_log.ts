// Records the downloads that a run requests, through its workload or directly on the cluster.

import { toError } from "../../../actors/mod.ts";
import type { Cluster, DownloadOptions, PeerHandle } from "../../../p2p/cluster/mod.ts";
import type { SeenDownload } from "../../results/observations.ts";
import type { Writable } from "../faults/fired_faults.ts";

/** The options of a download whose caller records it, so that an observed peer does not. */
export const ALREADY_RECORDED: DownloadOptions = {};

/** The requested downloads of a run, and their outcomes so far. */
export class DownloadLog {
  readonly #now: () => number;
  readonly #all: Writable<SeenDownload>[] = [];
  readonly #running = new Set<SeenDownload>();

  /** @param now returns the milliseconds since the start of the run */
  constructor(now: () => number) {
    this.#now = now;
  }

  get all(): readonly SeenDownload[] {
    return this.#all;
  }

  isDownloading(peer: string): boolean {
    return [...this.#running].some((one) => one.peer === peer);
  }

  /**
   * Records a request, and calls `download`, which fills in the outcome. A request that joins the
   * peer's running download of the same file fetches nothing, so it is marked as `already`, unless
   * it completes the file after the earlier request has failed.
   */
  async record<T>(
    peer: string,
    name: string,
    download: (seen: Writable<SeenDownload>) => Promise<T>,
  ): Promise<T> {
    const seen: Writable<SeenDownload> = { peer, name, asked: this.#now(), attempts: 0 };
    const joined = [...this.#running].find((one) => one.peer === peer && one.name === name);
    if (joined !== undefined) seen.already = true;
    this.#all.push(seen);
    this.#running.add(seen);
    try {
      return await download(seen);
    } finally {
      this.#running.delete(seen);
      const hasTakenOver = joined?.failed !== undefined && !this.#running.has(joined);
      if (hasTakenOver && seen.done !== undefined) delete seen.already;
    }
  }

  /**
   * Makes the peers of `cluster` record their downloads here. The methods are replaced in place,
   * because a program's own spies and stubs would not work on a proxy.
   */
  observe(cluster: Cluster): void {
    const peer = cluster.peer.bind(cluster);
    cluster.peer = (target) => this.#observePeer(peer(target));
  }

  #observePeer(handle: PeerHandle): PeerHandle {
    const attempt = <T>(
      name: string,
      call: () => Promise<T>,
      describe: (result: T) => Partial<SeenDownload>,
    ): Promise<T> =>
      this.record(handle.id, name, async (seen) => {
        seen.attempts++;
        try {
          const result = await call();
          Object.assign(seen, describe(result));
          if (seen.failed === undefined) seen.done = this.#now();
          return result;
        } catch (error) {
          seen.failed = toError(error).message;
          throw error;
        }
      });
    const download = handle.download.bind(handle);
    const downloadFolder = handle.downloadFolder.bind(handle);
    handle.download = (file, options) => {
      if (options === ALREADY_RECORDED) return download(file);
      return attempt(
        file,
        () => download(file, options),
        ({ size, already }) => ({ bytes: size, ...(already && { already }) }),
      );
    };
    handle.downloadFolder = (folder, options) =>
      attempt(folder, () => downloadFolder(folder, options), (result) => {
        const { files, bytes, failed: [failure] } = result;
        if (failure !== undefined) return { failed: failure.why };
        return { folder: true, bytes, ...(files === 0 && { already: true }) };
      });
    return handle;
  }
}

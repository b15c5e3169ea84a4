// Records the downloads that a run requests, through its workload or directly on the cluster.

import { toError } from "../../actors/mod.ts";
import type { Cluster, PeerHandle } from "../../p2p/cluster/mod.ts";
import type { SeenDownload } from "./checks/observations.ts";
import type { Writable } from "../core/faults/fired_faults.ts";
import type { FileCheck } from "./stage.ts";

/** Who has requested a download: a workload action, or a scenario program through `c.cluster`. */
type Origin = "workload" | "program";

/** The requested downloads of a run, and their outcomes so far. */
export class DownloadLog {
  /** Whether a program has requested a folder, whose small files travel in bundles. */
  hasRequestedFolder = false;
  readonly #now: () => number;
  readonly #all: Writable<SeenDownload>[] = [];
  readonly #running = new Map<SeenDownload, Origin>();
  /** The latest request that fetched each file, by peer ID and path. */
  readonly #counted = new Map<string, Writable<SeenDownload>>();
  readonly #checks = new Map<SeenDownload, FileCheck>();

  /** @param now returns the milliseconds since the start of the run */
  constructor(now: () => number) {
    this.#now = now;
  }

  get all(): readonly SeenDownload[] {
    return this.#all;
  }

  /** The entries of {@linkcode all} that have no outcome yet. */
  get running(): ReadonlySet<SeenDownload> {
    return new Set(this.#running.keys());
  }

  /** Sets the check of a completed download's content, which {@linkcode verify} runs. */
  addCheck(seen: SeenDownload, check: FileCheck): void {
    this.#checks.set(seen, check);
  }

  /** Returns the downloads as they are now, with the results of their checks. */
  async verify(): Promise<readonly SeenDownload[]> {
    const downloads = this.#all.map((seen) => ({ ...seen }));
    const checks = this.#all.map((seen) => this.#checks.get(seen));
    for (const [i, check] of checks.entries()) {
      if (check !== undefined) downloads[i]!.intact = await check();
    }
    return downloads;
  }

  /** Returns whether `peer` has finished a download of the file `name`, or of a folder with it. */
  hasDownloaded(peer: string, name: string): boolean {
    return this.#all.some((one) =>
      one.peer === peer && one.done !== undefined &&
      (one.folder ? name.startsWith(one.name) : one.name === name)
    );
  }

  isDownloading(peer: string): boolean {
    return [...this.#running.keys()].some((one) => one.peer === peer);
  }

  /**
   * Records a request, and calls `download`, which fills in the outcome. A request that joins the
   * peer's running download of the same file fetches nothing, so it is marked as `already`, unless
   * it completes the file after the earlier request has failed.
   */
  async record<T>(
    origin: Origin,
    peer: string,
    name: string,
    download: (seen: Writable<SeenDownload>) => Promise<T>,
  ): Promise<T> {
    const seen: Writable<SeenDownload> = { peer, name, asked: this.#now(), attempts: 0 };
    const joined = [...this.#running.keys()].find((one) => one.peer === peer && one.name === name);
    if (joined !== undefined) seen.already = true;
    this.#all.push(seen);
    this.#running.set(seen, origin);
    try {
      return await download(seen);
    } finally {
      this.#running.delete(seen);
      const hasTakenOver = joined?.failed !== undefined && !this.#running.has(joined);
      if (hasTakenOver && seen.done !== undefined) delete seen.already;
      this.#countOnce(seen);
    }
  }

  /** Concurrent requests by name and by ID share a download, which only their results reveal. */
  #countOnce(seen: Writable<SeenDownload>): void {
    if (seen.path === undefined || seen.already) return;
    const key = `${seen.peer} ${seen.path}`;
    const other = this.#counted.get(key);
    if (other !== undefined && seen.asked < other.done!) {
      (seen.asked < other.asked ? other : seen).already = true;
    }
    if (!seen.already) this.#counted.set(key, seen);
  }

  /**
   * Makes the peers of `cluster` record their downloads here. The methods are replaced in place,
   * because a program's own spies and stubs would not work on a proxy.
   */
  observe(cluster: Cluster): void {
    const peer = cluster.peer.bind(cluster);
    cluster.peer = (target) => this.#observePeer(peer(target));
  }

  #hasRunningAction(peer: string, name: string): boolean {
    return [...this.#running].some(([seen, origin]) =>
      origin === "workload" && seen.peer === peer && seen.name === name
    );
  }

  #observePeer(handle: PeerHandle): PeerHandle {
    const attempt = <T>(
      name: string,
      call: () => Promise<T>,
      describe: (result: T) => Partial<SeenDownload>,
    ): Promise<T> =>
      this.record("program", handle.id, name, async (seen) => {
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
      // An action's attempts also call this method, and the action records their outcome.
      if (this.#hasRunningAction(handle.id, file)) return download(file, options);
      return attempt(
        file,
        () => download(file, options),
        ({ size, path, already }) => ({ bytes: size, path, ...(already && { already }) }),
      );
    };
    handle.downloadFolder = (folder, options) => {
      this.hasRequestedFolder = true;
      return attempt(folder, () => downloadFolder(folder, options), (result) => {
        const { files, bytes, failed: [failure] } = result;
        if (failure !== undefined) return { failed: failure.why };
        return { folder: true, bytes, ...(files === 0 && { already: true }) };
      });
    };
    return handle;
  }
}

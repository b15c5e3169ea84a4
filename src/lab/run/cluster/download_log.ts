// Records the downloads that a run requests, through its workload or directly on the cluster.

import { toError } from "../../../actors/mod.ts";
import { STOP_SIGNALS } from "../../../p2p/cluster/events/next_event.ts";
import type { Cluster, PeerHandle } from "../../../p2p/cluster/mod.ts";
import type { SeenDownload } from "../../results/observations.ts";
import type { Writable } from "../faults/fired_faults.ts";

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

  /** Returns a view of `cluster` whose peers record their downloads here. */
  observe(cluster: Cluster): Cluster {
    const view = withMethods(cluster, {
      peer: (target) => this.#observePeer(cluster.peer(target)),
    });
    STOP_SIGNALS.set(view, STOP_SIGNALS.get(cluster)!);
    return view;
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
    return withMethods(handle, {
      download: (file, options) =>
        attempt(
          file,
          () => handle.download(file, options),
          ({ size, already }) => ({ bytes: size, ...(already && { already }) }),
        ),
      downloadFolder: (folder, options) =>
        attempt(folder, () => handle.downloadFolder(folder, options), (result) => {
          const { files, bytes, failed: [failure] } = result;
          if (failure !== undefined) return { failed: failure.why };
          return { folder: true, bytes, ...(files === 0 && { already: true }) };
        }),
    });
  }
}

/** Returns a view of `target` in which `methods` replace its own. */
function withMethods<T extends object>(target: T, methods: Partial<T>): T {
  return new Proxy(target, {
    get(_target, key) {
      const value: unknown = Reflect.get(Object.hasOwn(methods, key) ? methods : target, key);
      // A class's methods need the instance itself, because a proxy has no private fields.
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

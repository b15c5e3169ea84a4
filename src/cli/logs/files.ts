// Finds the log files of a cluster's peers, follows them as they grow, and merges their lines by
// time.

import { closeSync, existsSync, fstatSync, openSync, readdirSync, readSync, watch } from "node:fs";
import { basename, join } from "node:path";
import { StringDecoder } from "node:string_decoder";
import { PRIVATE_FOLDER } from "../../actors/disk.ts";
import { realPathSync } from "../../actors/runtime/threads/disk/fs_adapters.ts";
import { compareNatural } from "../../actors/util/text.ts";
import { openIfRotated } from "../../p2p/cluster/folders/log_rotation.ts";
import { latestLogs, LOGS } from "../../p2p/cluster/folders/private_folder.ts";
import { resolvePeerArgument } from "../faults/arguments.ts";
import { NoClusterError, UsageError } from "../errors.ts";
import type { RemoteCluster } from "../control/remote_cluster.ts";
import {
  connectToCluster,
  formatClusterOption,
  getDefaultClusterName,
} from "../control/discovery.ts";
import type { Io } from "../io.ts";
import { resolveExistingFolder } from "../paths.ts";
import { type LogLine, readLogLine } from "./log_line.ts";
import { codeOf } from "../../actors/util/is_error.ts";

/** A folder of peer logs, which belongs to a running cluster or to a saved run. */
interface LogSource extends AsyncDisposable {
  readonly folder: string;
  /** A saved run lists the peers that have a log now, which a rotation can change. */
  readonly peers: readonly string[];
  /** The running cluster that writes the logs, or `undefined` for a saved run. */
  readonly cluster?: RemoteCluster;
  /** Aborted when no more lines can arrive. */
  readonly ended: AbortSignal;
  resolvePeer(word: string): string;
}

/**
 * Opens the logs of the saved run `run`, or else of a running cluster. If no cluster is running or
 * named, opens the latest saved run in `cwd`.
 *
 * @throws UsageError if the run has no logs, or NoClusterError if there is neither a cluster nor a
 * run
 */
export async function openLogSource(
  { run, cluster }: { readonly run?: string; readonly cluster?: string },
  { env, cwd }: Pick<Io, "env" | "cwd">,
): Promise<LogSource> {
  if (run === "latest") return folderSource(latestLogs(cwd) ?? join(cwd, PRIVATE_FOLDER, "runs"));
  if (run !== undefined) return folderSource(await resolveExistingFolder("--run", run, cwd));
  try {
    return clusterSource(await connectToCluster(env, cluster, formatClusterOption));
  } catch (error) {
    const latest = latestLogs(cwd);
    const named = cluster ?? getDefaultClusterName(env);
    if (!(error instanceof NoClusterError) || named !== undefined || latest === undefined) {
      throw error;
    }
    return folderSource(latest);
  }
}

/** Returns the logs in the saved run folder `run`. Throws if the folder has no logs. */
function folderSource(run: string): LogSource {
  const folder = join(run, LOGS);
  if (!existsSync(folder)) throw new UsageError(`There are no logs in ${run}`);
  return {
    folder,
    get peers() {
      return listLoggedPeers(folder);
    },
    ended: new AbortController().signal,
    resolvePeer: (word) =>
      /^\d+$/.test(word)
        ? listLoggedPeers(folder).find((peer) => peer.endsWith(`-${Number(word)}`)) ??
          `peer-${Number(word)}`
        : word,
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}

function listLoggedPeers(folder: string): string[] {
  try {
    return readdirSync(folder).filter((file) => file.endsWith(".log"))
      .map((file) => basename(file, ".log"))
      .sort(compareNatural);
  } catch (error) {
    if (codeOf(error) === "ENOENT") return [];
    throw error;
  }
}

/** Disposing of the result closes the connection to the cluster. */
function clusterSource(cluster: RemoteCluster): LogSource {
  return {
    cluster,
    folder: join(cluster.folder, LOGS),
    peers: cluster.peers,
    ended: cluster.gone,
    resolvePeer: (word) => resolvePeerArgument(word, cluster.view()),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}

const READ_BUFFER_BYTES = 256 * 1024;
/** This much of a log includes the time of its first line. */
const HEAD_BYTES = 128;

/** Reads the new lines of a growing file, which may be rotated or missing, like `tail -F`. */
export class Tail implements Disposable {
  readonly #path: string;
  readonly #decoder = new StringDecoder("utf8");
  readonly #buffer = Buffer.alloc(READ_BUFFER_BYTES);
  #file: number | undefined;
  #position = 0;
  #rest = "";
  /** The beginning of the file at the last read. */
  #head = "";

  constructor(path: string) {
    this.#path = path;
  }

  /** Yields the complete lines that have been written since the previous call. */
  *lines(): Generator<string> {
    if (this.#file === undefined && !existsSync(this.#path)) return;
    const file = this.#file ??= openSync(this.#path, "r");
    // Check before reading, because the old file can grow until the new file exists.
    const next = openIfRotated(file, this.#path, "r");
    yield* this.#read(file);
    if (next === undefined) return;
    closeSync(file);
    this.#file = next;
    this.#rewind();
    yield* this.#read(next);
  }

  #rewind(): void {
    this.#position = 0;
    this.#rest = "";
    this.#decoder.end();
  }

  *#read(file: number): Generator<string> {
    // A log only grows, so a file that is shorter or begins differently has been truncated.
    const head = this.#buffer.toString("latin1", 0, readSync(file, this.#buffer, 0, HEAD_BYTES, 0));
    if (fstatSync(file).size < this.#position || !head.startsWith(this.#head)) this.#rewind();
    this.#head = head;
    for (;;) {
      const size = readSync(file, this.#buffer, 0, READ_BUFFER_BYTES, this.#position);
      if (size === 0) return;
      this.#position += size;
      const parts = (this.#rest + this.#decoder.write(this.#buffer.subarray(0, size))).split("\n");
      this.#rest = parts.pop() ?? "";
      yield* parts;
    }
  }

  [Symbol.dispose](): void {
    if (this.#file !== undefined) closeSync(this.#file);
  }
}

/** Milliseconds between two checks for new lines. */
const POLL_MS = 250;

/**
 * Calls `changed` whenever files in `folder` may have grown, until `signal` is aborted. It polls as
 * well as watching the folder, because macOS and Windows may not report a write until the file is
 * closed.
 */
export function watchFolder(folder: string, signal: AbortSignal, changed: () => void): void {
  if (signal.aborted) return;
  const poll = setInterval(changed, POLL_MS);
  signal.addEventListener("abort", () => clearInterval(poll), { once: true });
  try {
    // On Windows, some versions of Node abort if a watched path has a short name such as RUNNER~1.
    const watcher = watch(realPathSync(folder), { signal }, changed);
    watcher.on("error", () => watcher.close());
  } catch {
    // Ignore the error, which occurs if the system has run out of file watchers. Polling still
    // detects new lines.
  }
}

/** The number of lines that are read from one log before the logs are merged. */
const LINES_PER_BATCH = 10_000;
/**
 * How far out of time order the lines of a log can be. Events from other threads are appended to
 * the log with a delay. Merging several logs by time assumes that the delay never exceeds this
 * limit.
 */
const MAX_LOG_DELAY_MS = 2_000;

export interface PeerLog {
  readonly peer: string;
  readonly tail: Tail;
}

/** Yields the unread lines in time order, and buffers only as many as the merge requires. */
export function* mergeLogs(logs: readonly PeerLog[]): Generator<LogLine> {
  const unread = new Set(
    logs.map(({ peer, tail }) => ({ peer, lines: tail.lines(), until: -Infinity })),
  );
  let held: LogLine[] = [];
  while (unread.size > 0) {
    const [first] = [...unread].sort((a, b) => a.until - b.until);
    for (let i = 0; i < LINES_PER_BATCH; i++) {
      const { done, value } = first!.lines.next();
      if (done) {
        unread.delete(first!);
        break;
      }
      const line = readLogLine(value, first!.peer);
      if (line === undefined) continue;
      held.push(line);
      first!.until = Date.parse(line.time);
    }
    held.sort(byTime);
    // `until` is the earliest timestamp that a line not yet read could have. Buffered lines up to
    // that time are in their final order and can be yielded.
    const until = Math.min(...[...unread].map((log) => log.until)) - MAX_LOG_DELAY_MS;
    const end = held.findIndex(({ time }) => Date.parse(time) > until);
    const ready = end < 0 ? held : held.slice(0, end);
    held = end < 0 ? [] : held.slice(end);
    yield* ready;
  }
}

/**
 * Compares by wall-clock time first, because the event clock restarts with each cluster that reuses
 * the folder.
 */
function byTime(a: LogLine, b: LogLine): number {
  if (a.time === b.time) return a.at - b.at;
  return a.time < b.time ? -1 : 1;
}

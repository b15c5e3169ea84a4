// The public types that identify a peer, show its state and send requests to it.

import type { TransferLimits } from "../../peer/args.ts";
import type { DownloadRequest } from "../../peer/protocol.ts";
import type {
  Downloaded,
  FolderDownloaded,
  FoundFile,
  NetworkListing,
  PeerStatus,
  RefreshResult,
  SharedFile,
  TransferStatus,
  VerifyReport,
} from "../../peer/reports.ts";

/**
 * Identifies a peer by ID (`"peer-3"`), by number (`3`), or as `"tracker"` for the current tracker.
 */
export type Target = string | number;

/** Options for {@linkcode PeerHandle.election}. */
export interface PeerElectionOptions {
  /**
   * Whether this peer must become the tracker. The voters of this machine then veto the other
   * candidates for the length of one election. Default: `false`, which lets any voter win.
   */
  readonly win?: boolean | undefined;
  /**
   * With `win`, the time limit in milliseconds, or `Infinity`. Default: 10,000, or three times the
   * sum of `timeoutMin` and `timeoutMax` if that is longer.
   */
  readonly timeout?: number | undefined;
  /**
   * With `win`, lifts the vetoes and rejects the call with the signal's reason. An election that
   * has started continues.
   */
  readonly signal?: AbortSignal | undefined;
}

/** Options for {@linkcode PeerHandle.download}. */
export interface DownloadOptions extends Omit<DownloadRequest, "file" | "transfer"> {
  /** Cancels the download when aborted. Verified chunks are kept for a later attempt. */
  readonly signal?: AbortSignal;
  /** Called with the download's progress, at most every 100 ms. */
  readonly onProgress?: (progress: TransferStatus) => void;
}

/** Options for {@linkcode PeerHandle.downloadFolder}. */
export interface FolderOptions extends DownloadOptions {
  /**
   * Downloads only files whose names match this glob pattern. The pattern can use `*` and `?`.
   * Without a slash, it matches file names in every folder.
   */
  readonly matching?: string;
  /** Patterns of files to skip. They work like a `.troupeignore` file in the downloaded folder. */
  readonly ignore?: readonly string[];
  /**
   * Whether to keep the folder in sync, even across restarts, until you call
   * {@linkcode PeerHandle.unfollow}. When the peer that shares the folder changes a file, the local
   * copy is replaced. When that peer removes a file, the local copy is moved to `.troupe/deleted`.
   * Files that you edited locally are left unchanged. Default: `false`.
   *
   * @example
   * ```ts
   * await cluster.peer(2).downloadFolder("docs", { follow: true, ignore: ["*.iso"] });
   * ```
   */
  readonly follow?: boolean;
  /**
   * Whether the current owners take over the copies from shared folders that no running peer
   * shares, such as after a move to another machine. Unedited copies that differ are replaced, and
   * move to `.troupe/deleted`. Applies once, even with `follow`, and implies `replace`.
   * Default: `false`.
   */
  readonly takeOver?: boolean;
}

/**
 * Controls one peer: searches, downloads and shares files. The handle remains valid when the peer
 * restarts.
 */
export interface PeerHandle {
  /** The peer's ID, such as `peer-3`. */
  readonly id: string;
  /**
   * Searches the tracker's file index. The query can be an exact name, a file ID prefix, a
   * substring, a glob pattern (`*`, `?`) or words without accents and punctuation. The files are
   * listed in that order, so an exact match is first.
   * Returns an empty array if nothing matches.
   *
   * Rejects with the code `no_tracker` if no tracker responds.
   */
  search(query: string): Promise<FoundFile[]>;
  /**
   * Downloads a file into this peer's downloads folder and verifies it.
   *
   * Rejects with the code `not_found` if no peer shares the file, `ambiguous` if the name matches
   * several different files, or `no_tracker` if no tracker responds.
   *
   * If the peer exits, the call rejects with `noproc` or `aborted`. With `resume`, the download
   * continues after the restart, and a second call returns its result.
   *
   * @param file The exact file name, or at least the first 8 digits of the file ID.
   */
  download(file: string, options?: DownloadOptions): Promise<Downloaded>;
  /**
   * Downloads all files in `folder` and its subfolders. Pass `""` to download every shared file.
   * Files that cannot be downloaded are listed in the result's `failed` field.
   */
  downloadFolder(folder: string, options?: FolderOptions): Promise<FolderDownloaded>;
  /**
   * Stops keeping `folder` in sync, which `downloadFolder` starts with the option `follow`.
   * `folder` can also be the `matching` pattern of such a download. Downloaded files stay in place.
   * Returns `false` if no such folder or pattern was being synced.
   */
  unfollow(folder: string): Promise<boolean>;
  /**
   * Changes the peer's transfer limits, including for active transfers. Omitted limits keep their
   * current values.
   */
  limit(limits: TransferLimits): Promise<void>;
  /** Returns the peer's role, epoch, tracker, votes and transfers. */
  status(): Promise<PeerStatus>;
  /** Returns the files that this peer shares. The console command `list my` shows the same list. */
  files(): Promise<SharedFile[]>;
  /**
   * Returns all files in the tracker's index. The list can be incomplete shortly after a start or
   * during a network partition. Use {@linkcode listNetwork} to detect that.
   */
  network(): Promise<FoundFile[]>;
  /**
   * Returns all files in the tracker's index, and the peers whose files it does not know yet. The
   * console command `list net` shows the same result. With `query`, lists only the results of
   * {@linkcode search}.
   */
  listNetwork(query?: string): Promise<NetworkListing>;
  /** Rescans the peer's shared folders and announces the changes to the tracker. */
  refresh(): Promise<RefreshResult>;
  /**
   * Shares an additional folder or a single file. The peer keeps sharing it after a restart. The
   * files in a folder are named relative to that folder. A single file is shared under its base
   * name.
   *
   * @param folder The absolute path of the folder or file.
   * @param options With `confirmDeletions`, followers delete an offline folder's missing files.
   * A disk inside a shared folder needs its own confirmation, with the path of its mount point.
   */
  share(folder: string, options?: { readonly confirmDeletions?: boolean }): Promise<RefreshResult>;
  /**
   * Stops sharing a folder or file, without deleting it. Rejects with the code
   * `not_a_shared_folder` if the path is not shared.
   */
  unshare(folder: string): Promise<RefreshResult>;
  /**
   * Checks all of the peer's shared files against their hashes. Damaged chunks are downloaded again
   * from other peers, unless `repair` is `false`.
   */
  verify(options?: { readonly repair?: boolean }): Promise<VerifyReport>;
  /**
   * Starts an election, like the call without options.
   *
   * With `win`, resolves when the peers follow this peer as their tracker, without an election if
   * they already do. Concurrent calls run in order. Rejects with the code `not_elected` if the peer
   * is down, exits or cannot win.
   */
  election(options: PeerElectionOptions | undefined): Promise<void>;
  /**
   * Asks the tracker to resign and makes this peer start an election. Resolves when the election
   * has started. Rejects with the code `not_a_voter` if this peer cannot vote.
   */
  election(): Promise<void>;
  /**
   * Cancels the download with the given transfer ID and keeps its verified chunks. Returns `false`
   * if there is no such download.
   */
  cancel(transfer: string): Promise<boolean>;
}

/** The tracker (leader) and epoch (term) that the peers agree on. */
export interface Agreement {
  /** The tracker's peer ID. */
  readonly tracker: string;
  /** The epoch in which the tracker was elected. */
  readonly epoch: number;
}

/** A peer's state as last reported to the cluster. */
export interface PeerView {
  /** The peer's ID, such as `peer-3`. */
  readonly id: string;
  /** Whether the peer is running. */
  readonly up: boolean;
  /** The peer's election role, or `"down"` if the peer is not running. */
  readonly role: PeerStatus["role"] | "down";
  /** The peer's current epoch (election term). */
  readonly epoch: number;
  /**
   * The ID of the tracker that the peer follows, or its own ID if it is the tracker. `undefined` if
   * the peer knows of no tracker.
   */
  readonly tracker: string | undefined;
  /** The name of the peer's machine. Absent for peers on this machine. */
  readonly machine?: string;
  /**
   * The peer's progress as a candidate: the votes that it has received and the number that it needs
   * to win. Absent until the peer has counted its first vote.
   */
  readonly candidacy?: PeerStatus["candidacy"];
}

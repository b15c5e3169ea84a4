// The table of `PeerHandle` methods. It is the source for option checks, timeouts, both ends of the
// control socket, and the table in docs/reference/cli.md.

import type { ParamType, ParamTypes } from "../../../actors/control/params.ts";
import type { FolderOptions, PeerHandle } from "../api.ts";

export interface Signature {
  /** The description of the method in the documentation. */
  readonly description: string;
  /** The positional parameters. */
  readonly args?: ParamTypes;
  /** The fields of the options object that follows the positional parameters. */
  readonly options?: ParamTypes;
  /** The default values of omitted options. */
  readonly defaults?: Readonly<Record<string, unknown>>;
  /** Whether the method also accepts the options `signal` and `onProgress`. */
  readonly reportsProgress?: true;
}

interface PeerRequest extends Signature {
  /** Whether the request has no timeout, because its duration depends on the amount of data. */
  readonly isLong?: true;
}

export type PeerRequestName = Exclude<keyof PeerHandle, "id">;

/**
 * The types of the download options, except `signal` and `onProgress`, which cannot be serialized.
 */
type Options<Without extends keyof FolderOptions = never> = Readonly<
  Record<Exclude<keyof FolderOptions, "signal" | "onProgress" | Without>, ParamType>
>;

const DOWNLOAD: Options<"matching" | "ignore" | "follow" | "takeOver"> = {
  holder: "text?",
  switchHolders: "flag",
  name: "text?",
  priority: "number?",
  replace: "flag",
  resume: "flag",
};

const FOLDER: Options = {
  ...DOWNLOAD,
  matching: "text?",
  ignore: "texts",
  follow: "flag",
  takeOver: "flag",
};

/**
 * The requests that programs, consoles and the web UI can send to a peer. Requests between peers
 * are defined in peer/protocol.ts.
 */
export const PEER_REQUESTS: Readonly<Record<PeerRequestName, PeerRequest>> = {
  status: { description: "returns the peer's role, epoch, tracker, votes and transfers" },
  files: { description: "lists the files that the peer shares", isLong: true },
  network: { description: "lists all files in the tracker's index" },
  listNetwork: {
    description: "lists all files in the tracker's index, and the peers that it still lacks",
    args: { query: "text?" },
  },
  search: {
    description: "finds files by name, substring, glob pattern or ID",
    args: { query: "text" },
  },
  refresh: { description: "rescans the peer's shared folders", isLong: true },
  share: {
    description: "shares an additional folder or file",
    args: { folder: "text" },
    options: { confirmDeletions: "flag" },
    isLong: true,
  },
  unshare: {
    description: "stops sharing a folder or file",
    args: { folder: "text" },
    isLong: true,
  },
  verify: {
    description: "checks the peer's shared files against their hashes",
    options: { repair: "flag" },
    defaults: { repair: true },
    isLong: true,
  },
  download: {
    description: "downloads a file by name or ID",
    args: { file: "text" },
    options: DOWNLOAD,
    reportsProgress: true,
    isLong: true,
  },
  downloadFolder: {
    description: "downloads all files in a folder and its subfolders",
    args: { folder: "text" },
    options: FOLDER,
    reportsProgress: true,
    isLong: true,
  },
  unfollow: { description: "stops syncing a folder", args: { folder: "text" } },
  cancel: { description: "cancels a download", args: { transfer: "text" } },
  limit: {
    description: "changes the peer's upload and download limits",
    args: { limits: "object" },
  },
  election: {
    description: "starts an election. With `win`, makes the peer the tracker",
    options: { win: "flag" },
  },
};

export function optionsOf({ options = {}, reportsProgress }: Signature): string[] {
  return [...Object.keys(options), ...reportsProgress ? ["signal", "onProgress"] : []];
}

// Runs one download for the console, and shows its progress and its result.

import { join } from "node:path";
import { pluralize, printable } from "../../actors/util/text.ts";
import { formatBytes } from "../../actors/util/units.ts";
import type { Downloaded, DownloadOptions, FolderDownloaded } from "../../p2p/cluster/api.ts";
import { TRASH_FOLDER } from "../../p2p/sharing/download/trash.ts";
import { ConsoleError } from "../errors.ts";
import { DownloadProgress, formatTransferSpeed } from "../text/files.ts";
import type { ConsoleSession } from "./session.ts";
import { codeOf } from "../../actors/util/is_error.ts";

export interface FileRequest {
  /** The name to show in messages. */
  readonly name: string;
  /** The file name or file ID to request from the peer. */
  readonly file: string;
  /**
   * The name under which to save the file. Set only when downloading a search result. Such a file
   * is requested by its content ID, which does not identify a name, because several files can have
   * the same content.
   */
  readonly as?: string;
  readonly holder: string | undefined;
  /** Whether `holder` only comes from a search result, so that other holders may replace it. */
  readonly switchHolders?: boolean;
  /**
   * Set if the user typed a number that matches no result of the last search. The number is then
   * tried as a file name. If no such file exists either, this error message is shown.
   */
  readonly numberError?: string;
}

export interface FolderSelection {
  /** The folder without a trailing slash, or an empty string for all files. */
  readonly folder: string;
  readonly matching?: string;
  readonly holder: string | undefined;
  readonly follow: boolean;
  readonly takeOver?: boolean;
  readonly ignore: readonly string[];
}

/**
 * Records a download as running until the returned object is disposed of. If the same download is
 * already running, prints a note and returns `undefined`, so that the user does not get two
 * progress bars.
 *
 * A request for the same file from a different source peer (`holder`) is allowed, because the first
 * download may fail.
 *
 * @param key the file or folder name by which duplicate downloads are recognized
 */
function registerDownload(
  session: ConsoleSession,
  name: string,
  key: string,
  holder: string | undefined,
  fileId?: string,
): Disposable | undefined {
  const { peer, activeDownloads: running } = session;
  const isDuplicate = [...running].some((first) =>
    first.peer === peer && first.key === key && (holder ?? first.holder) === first.holder &&
    (fileId ?? first.fileId) === (first.fileId ?? fileId)
  );
  if (isDuplicate) return void session.print(`${name} is already being downloaded`);
  const registration = { peer, key, holder, fileId };
  running.add(registration);
  return { [Symbol.dispose]: () => void running.delete(registration) };
}

let downloadCount = 0;

export async function downloadWithProgress(
  session: ConsoleSession,
  wanted: FileRequest,
  signal: AbortSignal,
): Promise<void> {
  // Duplicate downloads are recognized by this name. For a search result, the file ID is compared
  // too, because files with different contents can have the same name.
  const key = wanted.as ?? wanted.file;
  using registration = registerDownload(
    session,
    printable(wanted.name),
    key,
    wanted.holder,
    wanted.as && wanted.file,
  );
  if (registration === undefined) return;
  const progress = new DownloadProgress(session.region, `get ${++downloadCount}`);
  const { handle } = session;
  try {
    const options: DownloadOptions = {
      signal,
      replace: true,
      resume: true,
      onProgress: (transfer) => progress.update(transfer),
      ...(wanted.holder === undefined ? {} : { holder: wanted.holder }),
      ...(wanted.switchHolders && { switchHolders: true }),
      ...(wanted.as === undefined ? {} : { name: wanted.as }),
    };
    const done = await handle.download(wanted.file, options);
    progress.end();
    session.print(formatDownloadResult(done, session));
    printUnconfirmed(session, printable(done.name), done);
  } catch (error) {
    // A `noproc` (no such actor) error means that the downloading peer went down. Name that peer in
    // the message, because the user may have switched the console to another peer in the meantime.
    if (codeOf(error) !== "noproc") throw error;
    throw new ConsoleError(
      `${handle.id} went down while downloading ${printable(wanted.name)}. The verified ` +
        "chunks are kept",
      { cause: error },
    );
  } finally {
    progress.end();
  }
}

function printUnconfirmed(
  session: ConsoleSession,
  name: string,
  { unconfirmedBy }: Downloaded | FolderDownloaded,
): void {
  if (unconfirmedBy === undefined) return;
  session.print(
    `${name} may be outdated, because ${printable(unconfirmedBy.join(", "))} did not reply in time`,
  );
}

function formatDownloadResult(done: Downloaded, { style }: ConsoleSession): string {
  const name = printable(done.name);
  if (done.already) return `${name} is already downloaded: ${printable(done.path)}`;
  const from = Object.keys(done.from);
  const source = from.length > 2 ? pluralize(from.length, "holder") : from.join(" and ");
  const reused = done.reused === undefined
    ? ""
    : `, ${formatBytes(done.reused)} reused from local files`;
  const replaced = done.replaced === undefined
    ? ""
    : `\nthe previous version was moved to ${printable(done.replaced)}`;
  return `${style.green("downloaded")} ${name}: ${formatTransferSpeed(done)}` +
    `${source === "" ? "" : ` from ${source}`}${reused} -> ${printable(done.path)}${replaced}`;
}

/** @throws ConsoleError if a file failed, or if the tracker's list may be incomplete */
export async function getFolder(
  session: ConsoleSession,
  { folder, holder, ...options }: FolderSelection,
  signal: AbortSignal,
): Promise<void> {
  const typed = options.matching ?? `${folder}/`;
  const name = printable(typed);
  using registration = registerDownload(
    session,
    name,
    `${folder}/ ${JSON.stringify(options)}`,
    holder,
  );
  if (registration === undefined) return;
  const progress = new DownloadProgress(session.region, `get ${typed}`);
  const { downloads } = session.cluster.folders(session.peer);
  const done = await session.handle.downloadFolder(folder, {
    ...options,
    signal,
    replace: true,
    resume: true,
    onProgress: (transfer) => progress.update(transfer),
    ...(holder !== undefined && { holder }),
  }).finally(() => progress.end());
  session.print(
    `${formatFolderResult(name, done, session)} -> ${printable(join(downloads, done.folder))}`,
  );
  printUnconfirmed(session, name, done);
  if (done.noOwner) {
    session.print(`${name} may be outdated, because no peer that shares the folder is available`);
  }
  if (done.deleted !== undefined) {
    session.print(
      `${pluralize(done.deleted, "previous version")} moved to ` +
        `${printable(join(downloads, TRASH_FOLDER))}`,
    );
  }
  for (const name of done.kept ?? []) {
    session.print(
      `kept: ${printable(name)} was edited locally; any newer version from its owner is ` +
        "saved under a numbered name",
    );
  }
  for (const { name, as } of done.beside ?? []) {
    session.print(`${printable(name)} was saved as ${printable(as)} because the name was taken`);
  }
  for (const { name, why } of done.failed) {
    session.printError(`not downloaded: ${printable(name)}: ${printable(why)}`);
  }
  if (options.follow) {
    session.print(`syncing ${name} until you run "unfollow ${name}"`);
  }
  if (done.failed.length > 0) {
    const all = done.files + done.already + done.failed.length;
    if (done.partial === true) session.printError(UNANNOUNCED_WARNING);
    throw new ConsoleError(
      `${name} is incomplete: ${done.failed.length} of ${pluralize(all, "file")} could not ` +
        "be downloaded",
    );
  }
  if (done.partial === true) {
    throw new ConsoleError(`${UNANNOUNCED_WARNING}: run "get ${name}" again to download the rest`);
  }
}

const UNANNOUNCED_WARNING = "some peers have not announced their files yet";

function formatFolderResult(
  name: string,
  { files, already, bytes }: FolderDownloaded,
  { style }: ConsoleSession,
): string {
  const before = already === 0 ? "" : `, ${pluralize(already, "file")} already present`;
  return `${style.green("downloaded")} ${name}: ${pluralize(files, "file")}, ${
    formatBytes(bytes)
  }${before}`;
}

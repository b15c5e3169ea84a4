import { join } from "node:path";
import type { FolderDownloaded } from "../../../cluster/api.ts";
import { ConsoleError } from "../../errors.ts";
import { Progress } from "../../text/progress.ts";
import { formatBytes } from "../../text/units.ts";
import { counted } from "../../../actor/counted.ts";
import { printable } from "../../../actor/printable.ts";
import { DELETED_FOLDER } from "../../../sharing/deleted_files.ts";
import type { Session } from "../session.ts";

/** Which files are meant, and how. */
export interface Several {
  /** Without the slash at its end; empty for everything. */
  readonly folder: string;
  readonly matching?: string;
  readonly holder: string | undefined;
  readonly follow: boolean;
  readonly ignore: readonly string[];
}

/** The folder that is meant by a name that ends in a slash, the empty one by the words for everything; else undefined. */
export function folderMeant(typed: string): string | undefined {
  if (typed === "." || typed === "*") return "";
  return typed.endsWith("/") ? typed.replace(/^\.\/|\/+$/g, "") : undefined;
}

/** Downloads all that is in a folder, and tells what came. @throws ConsoleError if not all of it did, or nobody knows */
export async function getFolder(
  session: Session,
  { folder, holder, ...options }: Several,
  signal: AbortSignal,
): Promise<void> {
  const typed = options.matching ?? `${folder}/`;
  const name = printable(typed);
  const progress = new Progress(session.region, `get ${typed}`);
  const { downloads } = session.cluster.folders(session.peer);
  const done = await session.handle.downloadFolder(folder, {
    ...options,
    signal,
    replace: true,
    resume: true,
    onProgress: (transfer) => progress.update(transfer),
    ...(holder !== undefined && { holder }),
  }).finally(() => progress.end());
  session.print(`${resultOf(name, done, session)} -> ${printable(join(downloads, done.folder))}`);
  if (done.deleted !== undefined) {
    session.print(
      `${counted(done.deleted, "earlier version")} kept in ${
        printable(join(downloads, DELETED_FOLDER))
      }`,
    );
  }
  for (const name of done.kept ?? []) {
    session.print(
      `kept: ${
        printable(name)
      } was edited here; if its owner has a newer one, that lies beside it under a number`,
    );
  }
  for (const { name, why } of done.failed) {
    session.complain(`not downloaded: ${printable(name)}: ${printable(why)}`);
  }
  if (options.follow) session.print(`following ${name} until "unfollow ${printable(folder)}/"`);
  if (done.failed.length > 0) {
    const all = done.files + done.already + done.failed.length;
    if (done.partial === true) session.complain(UNTOLD);
    throw new ConsoleError(
      `${name} is incomplete: ${done.failed.length} of ${counted(all, "file")} did not come`,
    );
  }
  if (done.partial === true) throw new ConsoleError(`${UNTOLD}: get ${name} again for the rest`);
}

const UNTOLD = "not all peers have told what they share yet";

function resultOf(
  name: string,
  { files, already, bytes }: FolderDownloaded,
  { style }: Session,
): string {
  const before = already === 0 ? "" : `, ${counted(already, "file")} there already`;
  return `${style.green("downloaded")} ${name}: ${counted(files, "file")}, ${
    formatBytes(bytes)
  }${before}`;
}

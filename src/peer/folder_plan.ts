// What a download does with what came before it. Pure: it decides, and changes nothing.
import type { Entry, Origin } from "../sharing/mod.ts";
import { foldersOf, isAsItCame, isWritten } from "../sharing/mod.ts";
import type { Found } from "./protocol.ts";
import type { Wanted } from "./version_meant.ts";

/** A new version is saved beside the earlier one, or replaces it; who follows a folder also respects what was edited or removed here. */
export type Manner = "keep both" | "replace" | "follow";

/** It is here; it is fetched; or what is here, or was, stays so. */
export type Action = "have" | "fetch" | "leave";

/**
 * What to do about `wanted`.
 *
 * @param here the downloads that came under its name
 */
export function actionFor(wanted: Wanted, here: readonly Entry[], manner: Manner): Action {
  if (manner === "keep both") return "fetch";
  if (here.some((entry) => has(entry, wanted))) return "have";
  const earlier = earlierOf(wanted, here);
  if (earlier === undefined) {
    // A copy that is not known to be newer is no reason to change anything.
    const had = here.some(({ state }) => state !== "gone" || manner === "follow");
    return wanted.copy === true && had ? "leave" : "fetch";
  }
  if (isAsItCame(earlier)) return "fetch";
  const isNew = earlier.came!.fileId !== wanted.fileId;
  if (earlier.state === "gone") {
    return manner === "replace" || isNew || isLater(wanted.origin, earlier.came!.origin)
      ? "fetch"
      : "leave";
  }
  return manner === "replace" && isNew ? "fetch" : "leave";
}

/** Whether it has the content of `found`. */
export function has({ state, content }: Entry, { fileId }: Found): boolean {
  return state === "known" && content!.manifest.fileId === fileId;
}

/** Of the downloads that came under its name, the one that `wanted` is the successor of: not what another owner still has, nor what is newer. */
export function earlierOf(wanted: Wanted, here: readonly Entry[]): Entry | undefined {
  const rank = (entry: Entry): number =>
    (entry.came!.origin?.by === wanted.origin?.by ? 4 : 0) + (isAsItCame(entry) ? 2 : 0) +
    (entry.state === "gone" ? 0 : 1);
  return here
    .filter(({ came }) => wanted.rivals?.includes(came!.fileId) !== true)
    .filter(({ came }) => wanted.copy !== true || isLater(wanted.origin, came!.origin))
    .sort((a, b) => rank(b) - rank(a))[0];
}

function isLater(one: Origin | undefined, other: Origin | undefined): boolean {
  return one !== undefined && one.by === other?.by && one.n > other.n;
}

/** Whether somebody here has changed what came. */
export function isEdited(entry: Entry): boolean {
  const { state, file, content, came } = entry;
  if (state === "looking") {
    return content?.manifest.fileId !== came!.fileId || isWritten(content.file, file);
  }
  return state === "known" && !isAsItCame(entry);
}

/**
 * Of the names that their owners have no more, those that go here as well, each before the folder that it lies in. Who follows a folder loses them
 * all; who only gets it again, those that come under a new name or are in the way of what comes, and folders if that leaves them empty.
 */
export function goingOf(
  gone: readonly Found[],
  fetched: readonly Wanted[],
  manner: Manner,
): Found[] {
  if (manner === "keep both" || gone.length === 0) return [];
  const ids = new Set(fetched.map(({ fileId }) => fileId));
  const files = new Set(fetched.filter(({ kind }) => kind !== "folder").map(({ name }) => name));
  return gone
    .filter(({ name, fileId, kind }) =>
      manner === "follow" || kind === "folder" || ids.has(fileId) ||
      foldersOf(name).some((above) => files.has(above))
    )
    .sort((a, b) => a.name < b.name ? 1 : -1);
}

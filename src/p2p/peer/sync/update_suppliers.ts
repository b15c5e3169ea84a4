// Records the new suppliers of copies before a sync round plans what to do with them.

import type { TimeSlicer } from "../../sharing/mod.ts";
import type { SharedFiles } from "../index/shared_files.ts";
import { type LocalCopy, toLocalCopy } from "../download/local_copy.ts";
import {
  followMove,
  planRestOfMoves,
  planTakeOver,
  type Reassignment,
  type Suppliers,
} from "./suppliers.ts";

/** @param request the request that the user has just made for all of `names`, if any */
export async function updateSuppliers(
  sharedFiles: SharedFiles,
  suppliers: Suppliers & { contains(name: string): boolean },
  names: ReadonlySet<string>,
  request: { readonly takeOver?: boolean } | undefined,
  slicer: TimeSlicer,
): Promise<void> {
  const { index } = sharedFiles;
  let hasChanged = false;
  const apply = async (reassign: Reassignment): Promise<LocalCopy[]> => {
    const copies: LocalCopy[] = [];
    for (const name of names) {
      for (const indexed of suppliers.contains(name) ? index.findDownloads(name) : []) {
        const copy = toLocalCopy(name, indexed.entry);
        const source = reassign(copy);
        if (source !== undefined) index.setSource(indexed, source);
        hasChanged ||= source !== undefined;
        const { formerSuppliers = [], origin } = source ?? copy.source;
        for (const former of origin ? formerSuppliers : []) {
          suppliers.noteSuccessor(former, origin!);
        }
        copies.push(source === undefined ? copy : { ...copy, source });
      }
      if (slicer.isDue()) await slicer.next();
    }
    return copies;
  };
  const copies = await apply((copy) => followMove(suppliers, copy));
  if (request !== undefined && copies.length > 0) {
    await apply(request.takeOver ? planTakeOver(suppliers) : planRestOfMoves(suppliers, copies));
  }
  if (hasChanged) await sharedFiles.flush();
}

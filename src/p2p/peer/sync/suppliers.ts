// Decides when another shared folder becomes the supplier of a copy, which lets that folder replace
// and delete the copy. Pure: no disk, clock or messages.

import { type Origin, parentFoldersOf, type Provenance } from "../../sharing/mod.ts";
import type { Found } from "../protocol.ts";
import type { LocalCopy } from "../download/local_copy.ts";

/** The sequence number of a copy that was taken over. Every version of its supplier is later. */
export const TAKEN_OVER = 0;

/** The tracker's view of the shared folders that offer a synced folder. */
export interface Suppliers {
  /** Returns the selected versions of `name` that are in an owner's shared folder. */
  originals(name: string): readonly Found[];
  /** Returns the origin of any such version in the synced folder. */
  findAnyOrigin(): Origin | undefined;
  /** Returns the ID of the peer that shares the folder, if the folder is online. */
  ownerOf(origin: Origin): string | undefined;
  /** Returns whether no running peer shares the folder, not even as an offline folder. */
  isWithdrawn(origin: Origin): boolean;
  /** Lets the deletions of `successor` apply to other peers' copies from the folder `former`. */
  noteSuccessor(former: string, successor: Origin): void;
}

/** Returns the new record of a copy, or `undefined` if its record stays. */
export type Reassignment = (copy: LocalCopy) => Provenance | undefined;

/** Lets an equal copy follow a folder that the same peer now shares from another directory. */
export function followMove(suppliers: Suppliers, copy: LocalCopy): Provenance | undefined {
  const { source, mtime, kind } = copy;
  if (source.origin === undefined || kind === "folder") return undefined;
  if (source.owner === undefined) {
    const owner = suppliers.ownerOf(source.origin);
    return owner === undefined ? undefined : { ...source, owner };
  }
  if (!suppliers.isWithdrawn(source.origin)) return undefined;
  const origin = suppliers.originals(source.name)
    .filter((version) =>
      version.fileId === source.fileId && Math.abs((version.mtime ?? mtime) - mtime) < 1
    )
    .flatMap((version) => version.origins ?? version.origin ?? [])
    .find((each) => suppliers.ownerOf(each) === source.owner);
  return origin && { ...withSupplier(source, origin), movedFrom: source.origin.by };
}

/**
 * Lets the remaining copies of a moved folder follow too, if at least half of its files have.
 * A few common files, such as a license, do not show that two folders are the same.
 */
export function planRestOfMoves(suppliers: Suppliers, copies: readonly LocalCopy[]): Reassignment {
  const successors = new Map<string, Origin>();
  /** The number of moved files minus the number of remaining files, by former shared folder. */
  const balances = new Map<string, number>();
  for (const { kind, source: { origin, movedFrom } } of copies) {
    if (origin === undefined || kind === "folder") continue;
    balances.set(origin.by, (balances.get(origin.by) ?? 0) - 1);
    if (movedFrom === undefined) continue;
    balances.set(movedFrom, (balances.get(movedFrom) ?? 0) + 1);
    successors.set(movedFrom, origin);
  }
  return ({ source }) => {
    const by = source.origin?.by;
    if (by === undefined || (balances.get(by) ?? 0) < 0) return undefined;
    return handOver(suppliers, source, successors.get(by));
  };
}

/** Gives each copy without a supplier to the folder that offers its name, or its nearest parent. */
export function planTakeOver(suppliers: Suppliers): Reassignment {
  const fallback = suppliers.findAnyOrigin();
  return ({ source }) => {
    const offered = [source.name, ...parentFoldersOf(source.name).toReversed()]
      .flatMap((name) => suppliers.originals(name));
    const nearest = offered.find(({ fileId }) => fileId === source.fileId) ?? offered[0];
    return handOver(suppliers, source, nearest?.origin ?? fallback);
  };
}

function handOver(
  suppliers: Suppliers,
  source: Provenance,
  successor: Origin | undefined,
): Provenance | undefined {
  if (!source.origin || !successor || !suppliers.isWithdrawn(source.origin)) return undefined;
  const owner = suppliers.ownerOf(successor);
  if (owner === undefined) return undefined;
  return { ...withSupplier(source, { ...successor, n: TAKEN_OVER }), owner };
}

function withSupplier(source: Provenance, origin: Origin): Provenance {
  const formerSuppliers = [...new Set(source.formerSuppliers).add(source.origin!.by)];
  return { ...source, origin, formerSuppliers };
}

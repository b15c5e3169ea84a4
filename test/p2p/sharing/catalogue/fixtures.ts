// Builds file records and announcements for the tests of the catalogue.
import type { Announcement, Catalogue, FileRecord } from "../../../../src/p2p/sharing/mod.ts";

export const ID_A = "a".repeat(64);
export const ID_B = "b".repeat(64);

export function head(version: number) {
  return { peerId: "p1", incarnation: 1, version };
}

export function full(
  peerId: string,
  add: FileRecord[],
  version = 1,
  incarnation = 1,
): Announcement {
  return { peerId, incarnation, version, full: true, add, remove: [] };
}

export function many(count: number, folder = ""): FileRecord[] {
  return Array.from({ length: count }, (_, i) => ({
    name: `${folder}file-${i}.bin`,
    size: i,
    fileId: i.toString(16).padStart(64, "0"),
  }));
}

export function names(catalogue: Catalogue): string[] {
  return catalogue.list().entries.map((entry) => entry.name);
}

import {
  Catalogue,
  MAX_ANNOUNCEMENT_ENTRIES,
  readAnnouncement,
  search,
  writeAnnouncement,
} from "../../../src/p2p/sharing/mod.ts";
import type { Row } from "../../harness/section.ts";
import { median } from "../../../test/support/statistics.ts";

const PEERS = 20;
const FILES = 10_000;
const QUERIES = ["file-77.bin", "le-777", "*7?7*", "ab0000"];
const SEARCHES = 5;

/** Measures how long the tracker's file index takes to apply all announcements, and to search. */
export function measureFileIndex(): Row[] {
  const announcements = Array.from({ length: PEERS }, (_, peer) => ({
    peerId: `peer-${peer}`,
    incarnation: 1,
    version: 1,
    full: true,
    add: Array.from({ length: Math.min(FILES, MAX_ANNOUNCEMENT_ENTRIES) }, (_, i) => ({
      // Half of the files are on every peer, and the other half are unique to one peer.
      name: i % 2 === 0 ? `file-${i}.bin` : `of-${peer}/file-${i}.bin`,
      size: i,
      fileId: (i % 2 === 0 ? i : i * PEERS + peer).toString(16).padStart(64, "ab0"),
    })),
    remove: [],
  })).map(writeAnnouncement);
  const startedAt = performance.now();
  const catalogue = new Catalogue();
  for (const each of announcements) catalogue.apply(readAnnouncement(each, each.peerId));
  const index = performance.now() - startedAt;
  const times = QUERIES.flatMap((query) =>
    Array.from({ length: SEARCHES }, () => {
      const at = performance.now();
      search(catalogue, query);
      return performance.now() - at;
    })
  );
  return [
    { name: `index ${PEERS} x ${FILES} files`, unit: "ms", value: index, aim: "< 2000 ms" },
    { name: "search in them", unit: "ms", value: median(times), samples: times, aim: "< 20 ms" },
  ];
}

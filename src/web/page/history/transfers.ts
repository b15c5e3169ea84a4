// Indexes the file transfers of a run: which holders serve each download at any time.

import type { TraceLine } from "../../../lab/run/mod.ts";
import type { TransferStatus } from "../../../p2p/peer/reports.ts";
import { indexAfter } from "./by_time.ts";

/** A running download of one file. Peers are identified by their indexes. */
export interface RunningTransfer {
  readonly receiver: number;
  readonly name: string;
  /** The fraction of the file that has arrived, from 0 to 1. */
  readonly fraction: number;
  /** The peers that are sending data, fastest first. */
  readonly holders: readonly number[];
}

/** A `download.progress` event. */
interface Report extends Pick<TransferStatus, "done"> {
  readonly t: number;
  readonly sources: NonNullable<TransferStatus["sources"]>;
}

interface Transfer extends Pick<TransferStatus, "name" | "size"> {
  readonly receiver: number;
  readonly reports: Report[];
  /** The holders that deliver data at any time. Other holders only leave requests unanswered. */
  readonly contributors: Set<string>;
  /** `Infinity` while the download runs. */
  to: number;
}

/** Collects the progress of downloads. Times are in milliseconds of run time. */
export class TransferIndex {
  readonly #peerIndexes: ReadonlyMap<string, number>;
  readonly #all: Transfer[] = [];
  /**
   * Each peer's running downloads, by file ID. Requests for the same file have different transfer
   * IDs, but share one download and one final event.
   */
  readonly #running: readonly Map<unknown, Transfer>[];

  /** @param peerIndexes the index of each peer, by peer ID */
  constructor(peerIndexes: ReadonlyMap<string, number>) {
    this.#peerIndexes = peerIndexes;
    this.#running = Array.from(peerIndexes, () => new Map());
  }

  at(t: number): RunningTransfer[] {
    return this.#all.filter(({ reports, to }) => reports[0]!.t <= t && t < to).map((transfer) => {
      const { receiver, name, size, reports } = transfer;
      const index = indexAfter(reports, t, (report) => report.t) - 1;
      return {
        receiver,
        name,
        fraction: reports[index]!.done / Math.max(size, 1),
        holders: listSenders(transfer, index).flatMap((id) => this.#peerIndexes.get(id) ?? []),
      };
    });
  }

  /** Call this method with every event of the peer with the index `peer`. */
  add({ kind, t, data = {} }: TraceLine, peer: number): void {
    switch (kind) {
      case "download.progress":
        return this.#recordProgress(peer, t, data);
      case "download.done":
        // No report includes a holder that delivered only one of the last chunks.
        for (const holder of Object.keys(data["from"] ?? {})) {
          this.#running[peer]!.get(data["fileId"])?.contributors.add(holder);
        }
        return this.#recordEnd(peer, t, data["fileId"]);
      case "download.failed":
        return this.#recordEnd(peer, t, data["fileId"]);
      case "peer.down":
        for (const fileId of this.#running[peer]!.keys()) this.#recordEnd(peer, t, fileId);
    }
  }

  #recordProgress(receiver: number, t: number, status: Partial<TransferStatus>): void {
    const { fileId, name = "", size = 0, done = 0, sources = [] } = status;
    const running = this.#running[receiver]!;
    let transfer = running.get(fileId);
    if (transfer === undefined) {
      // A folder's total and a wait for a file have no sources, and no event reports their end.
      if (sources.length === 0) return;
      transfer = { receiver, name, size, reports: [], contributors: new Set(), to: Infinity };
      running.set(fileId, transfer);
      this.#all.push(transfer);
    }
    transfer.reports.push({ t, done, sources });
    for (const { holder, bytes } of sources) if (bytes > 0) transfer.contributors.add(holder);
  }

  #recordEnd(peer: number, t: number, fileId: unknown): void {
    const transfer = this.#running[peer]!.get(fileId);
    if (transfer !== undefined) transfer.to = t;
    this.#running[peer]!.delete(fileId);
  }
}

/**
 * Returns the holders that send data after the report `index`, fastest first. A report can fall
 * between two requests to a holder, so a holder also counts if its total grows.
 */
function listSenders({ reports, contributors }: Transfer, index: number): string[] {
  const next = Math.min(index + 1, reports.length - 1);
  const bytesIn = (report: Report | undefined, id: string): number =>
    report?.sources.find(({ holder }) => holder === id)?.bytes ?? 0;
  return reports[index]!.sources
    .filter(({ holder }) => contributors.has(holder))
    .filter(({ holder, inFlight }) =>
      inFlight > 0 || bytesIn(reports[next], holder) > bytesIn(reports[next - 1], holder)
    )
    .sort((a, b) => b.rate - a.rate)
    .map(({ holder }) => holder);
}

// Decides which requests a limited upload rate is spent on. Uses no clock and no I/O.
//
// A downloader chooses a chunk long before a limited holder sends it, and cannot see the other
// peers' requests. Only the holder can therefore avoid sending one chunk twice while another chunk
// has never been sent.

import { LRUCache } from "lru-cache";
import { MAX_NO_CHUNK_REPLIES } from "../limits.ts";

/** Downloaders have learned of older uploads from the receivers, or the receivers have left. */
const REMEMBERED_UPLOADS = 128;

/** How often the first request in line may be overtaken. Its sender may have no other source. */
const MAX_OVERTAKES = 8;

/** Leaves a margin, because a downloader also counts the refusals of chunks that a holder lacks. */
const MAX_CHUNK_RETURNS = MAX_NO_CHUNK_REPLIES - 8;

/** Releases up to 0.5.0 request a bundle twice, and then download its files one by one. */
const MAX_BUNDLE_RETURNS = 1;

/** The number of downloads whose returned requests are counted. */
const MAX_COUNTED_DOWNLOADS = 8_192;

/** The data that a request asks for. */
export interface UploadContent {
  /** The chunk's file, or the first file of a bundle. */
  readonly fileId: string;
  readonly index: number;
  /** A key for each chunk. Peers can group the same small files into different bundles. */
  readonly chunks: readonly string[];
  /** How many of a peer's requests for `fileId` may be returned before that peer is served. */
  readonly maxReturns: number;
}

export interface UploadRequest {
  readonly requester: string;
  /** `undefined` if the holder does not have the data. */
  readonly content?: UploadContent | undefined;
}

export function describeChunk(fileId: string, index: number): UploadContent {
  return { fileId, index, chunks: [chunkKey(fileId, index)], maxReturns: MAX_CHUNK_RETURNS };
}

/** @param fileIds at least one ID */
export function describeBundle(fileIds: readonly string[]): UploadContent {
  const chunks = fileIds.map((fileId) => chunkKey(fileId, 0));
  return { fileId: fileIds[0]!, index: 0, chunks, maxReturns: MAX_BUNDLE_RETURNS };
}

function chunkKey(fileId: string, index: number): string {
  return `${fileId} ${index}`;
}

function downloadKey(requester: string, { fileId }: UploadContent): string {
  return `${requester} ${fileId}`;
}

/** Prefers the data that a holder has sent least often. */
export class UploadPriority {
  /** The latest uploads, oldest first. */
  readonly #uploads: UploadContent[] = [];
  /** The peers that received each chunk in those uploads, in the same order. */
  readonly #receivers = new Map<string, string[]>();
  /** The number of returned requests of each download since that download was last served. */
  readonly #returns = new LRUCache<string, number>({
    maxSize: MAX_COUNTED_DOWNLOADS,
    sizeCalculation: () => 1,
  });
  #overtakes = 0;

  /**
   * Chooses the request to serve next, and records its upload.
   *
   * @param line at least one request, in the order in which they would be served in turns
   */
  serveNext<R extends UploadRequest>(line: readonly R[]): R {
    const first = line[0]!;
    const chosen = this.#overtakes === MAX_OVERTAKES ? first : this.#findRarest(line);
    this.#overtakes = chosen === first ? 0 : this.#overtakes + 1;
    this.#record(chosen);
    return chosen;
  }

  /**
   * Chooses the waiting requests to return after an upload to `receiver`, and counts them. They ask
   * for data that other peers can now provide, so their senders should choose again.
   */
  takeReturns<R extends UploadRequest>(receiver: string, waiting: readonly R[]): R[] {
    const returned: R[] = [];
    for (const request of waiting) {
      const { requester, content } = request;
      if (content === undefined || requester === receiver || this.#copiesOf(request) === 0) {
        continue;
      }
      const key = downloadKey(requester, content);
      const returns = this.#returns.get(key) ?? 0;
      if (returns >= content.maxReturns) continue;
      this.#returns.set(key, returns + 1);
      returned.push(request);
    }
    return returned;
  }

  /** Among equally rare requests, the first wins. */
  #findRarest<R extends UploadRequest>(line: readonly R[]): R {
    let [rarest, fewest] = [line[0]!, Infinity];
    for (const request of line) {
      const copies = this.#copiesOf(request);
      if (copies === 0) return request;
      if (copies < fewest) [rarest, fewest] = [request, copies];
    }
    return rarest;
  }

  /** Returns how often the rarest chunk of a request has been sent. */
  #copiesOf({ requester, content }: UploadRequest): number {
    if (content === undefined) return 0;
    let fewest = Infinity;
    for (const chunk of content.chunks) {
      const receivers = this.#receivers.get(chunk);
      // A receiver that asks again has lost the reply.
      if (receivers === undefined || receivers.includes(requester)) return 0;
      fewest = Math.min(fewest, receivers.length);
    }
    return fewest;
  }

  #record({ requester, content }: UploadRequest): void {
    if (content === undefined) return;
    this.#returns.delete(downloadKey(requester, content));
    for (const chunk of content.chunks) {
      this.#receivers.set(chunk, [...this.#receivers.get(chunk) ?? [], requester]);
    }
    if (this.#uploads.push(content) <= REMEMBERED_UPLOADS) return;
    for (const chunk of this.#uploads.shift()!.chunks) {
      const receivers = this.#receivers.get(chunk)!;
      receivers.shift();
      if (receivers.length === 0) this.#receivers.delete(chunk);
    }
  }
}

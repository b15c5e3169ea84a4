// A cluster in which one peer owns files that all other peers download.

import { Buffer } from "node:buffer";
import { createCipheriv } from "node:crypto";
import { peer } from "../../src/p2p/peer/peer.ts";
import type { PeerProtocol } from "../../src/p2p/peer/protocol.ts";
import { chunkSizeFor } from "../../src/p2p/sharing/manifest/manifest.ts";
import type { WireProtocol } from "../../src/p2p/peer/wire.ts";

export const MIB: number = 2 ** 20;
export const OWNER = "peer-1";
export const FOLDER = "set";

/** The methods through which downloads reach the holders and the tracker. */
const TRANSFER_METHODS = [
  "announce",
  "bundle",
  "changesSince",
  "chunk",
  "find",
  "have",
  "holders",
  "manifest",
  "openRequests",
  "probe",
  "queued",
] as const;

/** Returns `count` files of `bytes` bytes in total. No two chunks are equal. */
export function createFiles(bytes: number, count: number): Record<string, Uint8Array> {
  const noise = createCipheriv("aes-128-ctr", Buffer.alloc(16), Buffer.alloc(16));
  const zeros = Buffer.alloc(Math.round(bytes / count));
  return Object.fromEntries(
    Array.from(
      { length: count },
      (_, i) => [`${FOLDER}/${i}`, new Uint8Array(noise.update(zeros))],
    ),
  );
}

/** Returns the number of chunks in a file of `size` bytes. */
export function countChunks(size: number): number {
  return Math.ceil(size / chunkSizeFor(size));
}

export interface Upload {
  readonly from: string;
  readonly to: string | undefined;
  readonly bytes: number;
  /** The index of a chunk, or the ID of a bundle's first file. */
  readonly content: number | string;
  /** In milliseconds on the sender's clock. */
  readonly at: number;
}

/** Records the requests and uploads of a simulated cluster that runs {@linkcode Traffic.peer}. */
export class Traffic {
  /** The method of each request. */
  readonly requests: string[] = [];
  readonly uploads: Upload[] = [];
  /** The peer IDs, by actor ID. */
  readonly #peerIds = new Map<string | undefined, string>();

  readonly peer: typeof peer = {
    ...peer,
    init: async (ctx, args) => {
      this.#peerIds.set(ctx.self.id, args.id);
      const methods = await peer.init(ctx, args) as PeerProtocol & WireProtocol;
      const askingPeer = (): string | undefined => this.#peerIds.get(ctx.request?.from);
      const record = (
        to: string | undefined,
        content: Upload["content"],
        lengths: readonly number[],
      ): void => {
        const bytes = lengths.reduce((sum, length) => sum + Math.max(0, length), 0);
        this.uploads.push({ from: args.id, to, bytes, content, at: ctx.clock.now() });
      };
      const observed: typeof methods = {
        ...methods,
        chunk(...request) {
          const to = askingPeer();
          const reply = methods.chunk(...request);
          reply.then(({ length }) => record(to, request[1], [length]), () => {});
          return reply;
        },
        bundle(...request) {
          const to = askingPeer();
          const reply = methods.bundle(...request);
          reply.then(({ lengths }) => record(to, request[0][0]!, lengths), () => {});
          return reply;
        },
      };
      const counted = TRANSFER_METHODS.map((name) => [name, (...request: unknown[]): unknown => {
        this.requests.push(name);
        return Reflect.apply(observed[name], observed, request);
      }]);
      return { ...observed, ...Object.fromEntries(counted) };
    },
  };

  sentBy(id: string): number {
    return this.uploads.reduce((sum, { from, bytes }) => from === id ? sum + bytes : sum, 0);
  }
}

// A cluster in which one peer owns files that all other peers download.

import { Buffer } from "node:buffer";
import { createCipheriv } from "node:crypto";
import { peer } from "../../src/p2p/peer/peer.ts";
import type { PeerProtocol } from "../../src/p2p/peer/protocol.ts";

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

interface Upload {
  readonly from: string;
  readonly bytes: number;
  /** In milliseconds on the sender's clock. */
  readonly at: number;
}

/** Records the requests and uploads of a simulated cluster that runs {@linkcode Traffic.peer}. */
export class Traffic {
  /** The method of each request. */
  readonly requests: string[] = [];
  readonly uploads: Upload[] = [];

  readonly peer: typeof peer = {
    ...peer,
    init: async (ctx, args) => {
      const methods = await peer.init(ctx, args) as PeerProtocol;
      const record = (lengths: readonly number[]): void => {
        const bytes = lengths.reduce((sum, length) => sum + Math.max(0, length), 0);
        this.uploads.push({ from: args.id, bytes, at: ctx.clock.now() });
      };
      const observed: PeerProtocol = {
        ...methods,
        chunk(...request) {
          const reply = methods.chunk(...request);
          reply.then(({ length }) => record([length]), () => {});
          return reply;
        },
        bundle(...request) {
          const reply = methods.bundle(...request);
          reply.then(({ lengths }) => record(lengths), () => {});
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

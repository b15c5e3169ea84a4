// Stores equal blocks of bytes once for all simulated disks, and remembers their hashes. Blocks
// count as equal only after a comparison of all bytes, so no result depends on this sharing.

import { haveSameBytes } from "../../actors/codec/buffers.ts";
import type { Hashing } from "../../actors/mod.ts";

/** Copying or hashing a smaller block costs little more than the bookkeeping. */
export const MIN_SHARED_BYTES: number = 2 ** 14;

/** The number of bytes from which a block's fingerprint is computed. */
const SAMPLE_COUNT = 64;

/** A generated file is hashed before any disk stores it, so a simulation keeps this much of it. */
export const MAX_KEPT_BYTES: number = 16 * 2 ** 20;

/** The latest block with each fingerprint, for as long as a disk or a simulation keeps it. */
const blocks = new Map<number, WeakRef<ArrayBuffer>>();
const hashes = new WeakMap<ArrayBufferLike, string>();
const unusedBlocks = new FinalizationRegistry<number>((fingerprint) => {
  if (blocks.get(fingerprint)?.deref() === undefined) blocks.delete(fingerprint);
});

/** Returns a copy of `bytes` that others may use too, and that must never be modified. */
export function sharedCopy(bytes: Uint8Array): Uint8Array {
  // An untyped caller can pass an `ArrayBuffer`, of which the constructor would make no copy.
  if (!(bytes instanceof Uint8Array)) return new Uint8Array(bytes).slice();
  if (bytes.length < MIN_SHARED_BYTES) return new Uint8Array(bytes);
  const known = findBlock(bytes);
  if (known !== undefined) return new Uint8Array(known);
  const copy = new Uint8Array(bytes);
  const fingerprint = fingerprintOf(copy);
  blocks.set(fingerprint, new WeakRef(copy.buffer));
  unusedBlocks.register(copy.buffer, fingerprint);
  return copy;
}

/** Returns the same hashes as `hashing`, but computes that of a shared block only once. */
export function withRememberedHashes(hashing: Hashing): Hashing {
  const { sha256Hex } = hashing;
  if (sha256Hex === undefined) return hashing;
  /** Protects the first blocks from garbage collection. */
  const kept: ArrayBufferLike[] = [];
  let hashedBytes = 0;
  /** The fingerprints of the later blocks. These are copied only if they are hashed again. */
  const seen = new Set<number>();
  return {
    ...hashing,
    sha256Hex(data) {
      const isLarge = data instanceof Uint8Array && data.length >= MIN_SHARED_BYTES;
      if (!isLarge) return sha256Hex(data);
      if (hashedBytes >= MAX_KEPT_BYTES) {
        const fingerprint = fingerprintOf(data);
        if (!seen.has(fingerprint) && !blocks.has(fingerprint)) {
          seen.add(fingerprint);
          return sha256Hex(data);
        }
      }
      const block = sharedCopy(data).buffer;
      if (!hashes.has(block)) {
        hashes.set(block, sha256Hex(data));
        hashedBytes += data.length;
        if (hashedBytes <= MAX_KEPT_BYTES) kept.push(block);
      }
      return hashes.get(block)!;
    },
  };
}

function findBlock(bytes: Uint8Array): ArrayBuffer | undefined {
  const block = blocks.get(fingerprintOf(bytes))?.deref();
  return block !== undefined && haveSameBytes(new Uint8Array(block), bytes) ? block : undefined;
}

/** Different blocks can have the same fingerprint, which only prevents their sharing. */
function fingerprintOf(bytes: Uint8Array): number {
  const step = Math.floor(bytes.length / SAMPLE_COUNT) - 1;
  let fingerprint = bytes.length;
  for (let i = 0; i < SAMPLE_COUNT; i++) {
    fingerprint = Math.imul(fingerprint ^ bytes[i * step]!, 0x01000193);
  }
  return fingerprint;
}

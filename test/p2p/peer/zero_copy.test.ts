import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, createCluster } from "../../../src/mod.ts";
import { peer, type PeerArgs, type PeerProtocol } from "../../../src/p2p/peer/mod.ts";
import { SentChunks } from "../../../src/p2p/peer/sent_chunks.ts";

/** Returns the buffers that `new ArrayBuffer()` creates during `work`. */
async function recordAllocations(work: () => Promise<unknown>): Promise<ArrayBuffer[]> {
  const buffers: ArrayBuffer[] = [];
  const original = ArrayBuffer;
  globalThis.ArrayBuffer = new Proxy(original, {
    construct(target, args) {
      buffers.push(Reflect.construct(target, args));
      return buffers.at(-1)!;
    },
  });
  await work().finally(() => globalThis.ArrayBuffer = original);
  return buffers;
}

test("both peers of a download transfer the buffers of chunks and bundles", async () => {
  const served = { chunk: [] as ArrayBuffer[], bundle: [] as ArrayBuffer[] };
  const recordingPeer = actor<PeerArgs, PeerProtocol>(async (ctx, args) => {
    const methods = await peer.init(ctx, args) as PeerProtocol;
    return {
      ...methods,
      chunk(fileId, index, buffer) {
        served.chunk.push(buffer);
        return methods.chunk(fileId, index, buffer);
      },
      bundle(fileIds, buffer) {
        served.bundle.push(buffer);
        return methods.bundle(fileIds, buffer);
      },
    };
  }, { interleaving: peer.interleaving });
  const files = { "peer-1": { "docs/large": "x".repeat(300_000), "docs/a": "a", "docs/b": "b" } };
  const options = { runtime: "simulation", seed: 1, peers: 2, files, peer: recordingPeer } as const;
  await using cluster = await createCluster(options);
  const lent = await recordAllocations(() => cluster.peer(2).downloadFolder("docs"));
  // A transfer detaches the sender's buffer, which then has no bytes.
  for (const [kind, buffers] of Object.entries({ lent, ...served })) {
    assert.deepEqual(new Set(buffers.map(({ byteLength }) => byteLength)), new Set([0]), kind);
  }
  const chunks = served.chunk.length + served.bundle.length;
  assert.deepEqual((await cluster.peer(1).status()).sent, { chunks, detached: chunks });
  assert.equal((await cluster.peer(2).status()).sent, undefined);
});

test("SentChunks counts a buffer as detached only after it has left", async () => {
  const sent = new SentChunks();
  const [moved, copied] = [new ArrayBuffer(8), new ArrayBuffer(8)];
  for (const buffer of [moved, copied]) await sent.track(Promise.resolve({ buffer }));
  await assert.rejects(sent.track(Promise.reject(new Error("no such chunk"))));
  assert.deepEqual(sent.count(), { chunks: 2, detached: 0 });
  structuredClone([moved, copied], { transfer: [moved] });
  assert.deepEqual(sent.count(), { chunks: 2, detached: 1 });
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { createCluster } from "../../../src/p2p/cluster/mod.ts";
import { peerName } from "../../../src/p2p/peer/mod.ts";
import { bytes } from "./support.ts";

const MIB = 2 ** 20;

/** What a caller without types may send. */
type Untyped = Record<string, (...args: readonly unknown[]) => Promise<unknown>>;

test("a peer survives invalid requests from consoles and other peers", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 2, seed: 7 });
  await cluster.tracker();
  const { incarnation } = await cluster.peer(1).status();
  const { ask } = cluster.registry.via(peerName("peer-1"));
  const odd = { toString: 1, valueOf: 1 };
  const questions: readonly (readonly [string, ...unknown[]])[] = [
    ["find", odd, odd],
    ["search", odd],
    ["download", null],
    ["download", odd],
    ["download", { file: odd, transfer: 1 }],
    ["downloadFolder", null],
    ["downloadFolder", { folder: odd, transfer: 1 }],
    ["limit", null],
    ["timing", odd],
    ["owns", odd],
    ["owns", [odd]],
    ["owns", ["../a.txt"]],
  ];
  for (const [method, ...args] of questions) {
    await (ask as unknown as Untyped)[method]?.(...args).catch(() => {});
  }
  assert.equal((await cluster.peer(1).status()).incarnation, incarnation);
});

test("the upload limit counts the size of a reply, not of the request's buffer", async () => {
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 2,
    seed: 7,
    files: { "peer-1": { "a.bin": bytes(MIB) } },
    limits: { upBytesPerSecond: MIB },
  });
  await cluster.tracker();
  await cluster.world.advance(1_000);
  const { ask } = cluster.registry.via(peerName("peer-1"));
  const chunk = (ask as unknown as Untyped)["chunk"];
  await assert.rejects(async () => await chunk?.("0".repeat(64), 0, new ArrayBuffer(16 * MIB)));
  const { ms } = await cluster.peer(2).download("a.bin");
  assert.ok(ms < 5_000, `${ms} ms`);
});

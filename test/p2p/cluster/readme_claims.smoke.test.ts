// Checks the five claims that open the README, on real threads and with default supervision.

import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { MessagePort } from "node:worker_threads";
import type { RegistryProtocol } from "../../../src/actors/registry/mod.ts";
import { REGISTRY_NAME } from "../../../src/actors/registry/validate.ts";
import { PEER_PREFIX, peerName } from "../../../src/p2p/peer/directory.ts";
import type { PeerProtocol } from "../../../src/p2p/peer/mod.ts";
import { eventually } from "../../support/eventually.ts";
import { bytes, testCluster } from "./support.ts";

const timeout = 60_000;

/** Returns a list that collects what this thread posts to the ports that it opens from now on. */
function recordPosts(t: TestContext) {
  const posts: { type: unknown; transferredBytes: number[] }[] = [];
  const { postMessage } = MessagePort.prototype;
  MessagePort.prototype.postMessage = function (message, transfer) {
    const isJson = typeof message === "string" && message.startsWith("{");
    const { type } = isJson ? JSON.parse(message) : message ?? {};
    posts.push({ type, transferredBytes: Array.from(transfer ?? [], (item) => item.byteLength) });
    postMessage.call(this, message, transfer);
  };
  t.after(() => void (MessagePort.prototype.postMessage = postMessage));
  return posts;
}

test("the README's claims", async (t) => {
  const posts = recordPosts(t);
  const song = bytes(10_000);
  await using running = await testCluster({ "peer-1": { "song.bin": song } }, { profile: "lan" });
  const { cluster } = running;
  const findPeer = (id: string) =>
    cluster.registry.waitFor<PeerProtocol>(peerName(id), { timeout });
  const findSong = () =>
    eventually("the song", async () => (await cluster.peer(2).search("song"))[0]);

  await t.test("each peer is an actor in its own thread, and is called through comlink", async () => {
    const peers = await Promise.all(cluster.peers.map(findPeer));
    assert.equal(new Set(["main", ...peers.map(({ node }) => node)]).size, 4);
    posts.length = 0;
    await peers[0].with({ timeout }).ask.cancel("no transfer");
    // comlink's names for a call and a return value
    assert.ok(posts.some(({ type }) => type === "APPLY" || type === "RAW"));
  });

  await t.test("the registry is an actor, which lists the peers even after its crash", async () => {
    await cluster.crashRegistry();
    const { ask } = cluster.registry.via<RegistryProtocol>(REGISTRY_NAME).with({ timeout });
    const peers = await Promise.all(cluster.peers.map(findPeer));
    const records = await ask.list({ prefix: PEER_PREFIX });
    assert.deepEqual(new Set(records.map(({ id }) => id)), new Set(peers.map(({ id }) => id)));
  });

  await t.test("a quorum elects a tracker, which indexes the files", async () => {
    const { tracker, epoch } = await cluster.tracker({ timeout });
    const statuses = await Promise.all(cluster.peers.map((id) => cluster.peer(id).status()));
    const votes = statuses.flatMap(({ votes }) => votes);
    assert.ok(
      votes.filter((vote) => vote.epoch === epoch && vote.candidate === tracker).length >= 2,
    );
    assert.deepEqual(statuses.map(({ quorum }) => quorum), [2, 2, 2]);
    assert.deepEqual((await findSong()).holders, ["peer-1"]);
  });

  // `test/p2p/peer/zero_copy.test.ts` checks that both peers of a download transfer their buffers.
  await t.test("the buffer of a chunk is transferred between threads", async () => {
    const [{ fileId }, holder] = await Promise.all([findSong(), findPeer("peer-1")]);
    const buffer = new ArrayBuffer(song.length);
    const chunk = await holder.with({ transfer: [buffer], timeout }).ask.chunk(fileId, 0, buffer);
    assert.deepEqual(new Uint8Array(chunk.buffer), new Uint8Array(song));
    assert.ok(posts.some(({ transferredBytes }) => transferredBytes.includes(song.length)));
  });

  await t.test("a supervisor restarts a crashed tracker, and the next election has a higher epoch", async () => {
    const { tracker, epoch } = await cluster.tracker({ timeout });
    const crashed = await findPeer(tracker);
    await cluster.crash(tracker);
    await eventually("a new thread", async () => (await findPeer(tracker)).node !== crashed.node);
    assert.ok((await cluster.tracker({ above: epoch, timeout })).epoch > epoch);
  });
});

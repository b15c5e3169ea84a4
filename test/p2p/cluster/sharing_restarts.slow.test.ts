import assert from "node:assert/strict";
import { test } from "node:test";
import type { SimulatedCluster } from "../../../src/p2p/cluster/mod.ts";
import { createCluster } from "../../../src/p2p/cluster/mod.ts";

const NAME = "letters/a.txt";

/** Peer 1 shares a file, of which peer 2 has an older copy. */
async function changedFile(): Promise<SimulatedCluster> {
  const files = { "peer-1": { [NAME]: Buffer.from("old"), "b.txt": Buffer.from("b") } };
  const cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 7, files });
  await cluster.tracker();
  await cluster.peer(2).download(NAME);
  cluster.disk(1).put(`${cluster.folders(1).shared}/${NAME}`, Buffer.from("new one"));
  await cluster.peer(1).refresh();
  await cluster.world.advance(1_000);
  return cluster;
}

async function contentAt(cluster: SimulatedCluster, peer: number): Promise<string> {
  const { path } = await cluster.peer(peer).download(NAME);
  return textAt(cluster, peer, path);
}

function textAt(cluster: SimulatedCluster, peer: number, path: string): string {
  return String(Buffer.from(cluster.disk(peer).read(path) ?? []));
}

test("a name resolves to the owner's version, even while only older copies have been announced again", async () => {
  await using cluster = await changedFile();
  await cluster.restart(1);
  const found = await cluster.peer(2).search(NAME);
  assert.ok(found.some(({ holders }) => holders.includes("peer-1")));
  await cluster.restart(1);
  assert.equal(await contentAt(cluster, 3), "new one");
});

test("a download waits for a restarted owner with a slow disk instead of using an older copy or failing", async () => {
  await using cluster = await changedFile();
  cluster.disk(1).change({ slow: 800 });
  const back = cluster.restart(1);
  await cluster.time.wait("its return", back);
  const asked = cluster.world.now;
  const [two, three] = [cluster.peer(2), cluster.peer(3)];
  const all = [three.downloadFolder("letters"), two.download(NAME), two.download("b.txt")] as const;
  const [folder, newer, other] = await cluster.time.wait("the files", Promise.all(all));
  assert.deepEqual(folder.failed, []);
  assert.equal(textAt(cluster, 3, `${cluster.folders(3).downloads}/${NAME}`), "new one");
  assert.equal(textAt(cluster, 2, newer.path), "new one");
  assert.equal(textAt(cluster, 2, other.path), "b");
  assert.ok(cluster.world.now - asked > 5_000, "its owner was there at once");
});

test("requests do not wait long for the files of a hanging peer", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 4, seed: 7 });
  const { tracker } = await cluster.tracker();
  const [hangs, asks] = cluster.peers.filter((id) => id !== tracker);
  await cluster.faults.pause(hangs!);
  // The next one is not told what that one shares.
  await cluster.crash(tracker);
  const asked = cluster.world.now;
  await assert.rejects(cluster.peer(asks!).download("nothing.txt"), { code: "not_found" });
  assert.ok(cluster.world.now - asked < 10_000, "it waited for the peer that hangs");
});

test("a request for a file that its owner has not hashed yet reports an incomplete index", async () => {
  const files = { "peer-1": { [NAME]: Buffer.from("old") } };
  await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 7, files });
  cluster.faults.disk(1, { slow: 3_000 });
  await cluster.restart(1);
  await cluster.tracker();
  const notYet = { code: "not_found", message: /some peers have not announced their files yet$/ };
  await assert.rejects(cluster.peer(2).download(NAME), notYet);
  await assert.rejects(cluster.peer(2).downloadFolder("music"), notYet);
  await cluster.world.advance(100_000);
  assert.equal(await contentAt(cluster, 2), "old");
  await assert.rejects(cluster.peer(2).download("b.txt"), { message: /named b.txt$/ });
});

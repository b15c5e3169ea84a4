import assert from "node:assert/strict";
import { test } from "node:test";
import { bytes, sha256, sha256Of, testCluster } from "../support.ts";
import { FAULTS, peersExcept } from "./faults.ts";

const CONTENT = bytes(2 ** 20);

for (const [state, inject] of Object.entries(FAULTS)) {
  test(`search() and download() succeed on threads while the tracker is ${state}`, async () => {
    await using running = await testCluster();
    const { cluster } = running;
    const { tracker } = await cluster.tracker();
    const [owner = "", user = ""] = peersExcept(cluster, tracker);
    await running.offer({ [owner]: { "a.bin": CONTENT } });
    await inject(cluster, tracker);
    const peer = cluster.peer(user);
    const [found, { path }] = await Promise.all([peer.search("a.bin"), peer.download("a.bin")]);
    assert.equal(found.length, 1);
    assert.equal(sha256Of(path), sha256(CONTENT));
  });
}

test("search() and download() succeed on threads with 5% message loss", async () => {
  await using running = await testCluster();
  const { cluster } = running;
  const [owner = "", user = ""] = peersExcept(cluster, (await cluster.tracker()).tracker);
  const content = bytes(8 * 2 ** 20);
  await running.offer({ [owner]: { "a.bin": content } });
  cluster.faults.link(cluster.peers, cluster.peers, { loss: 0.05 });
  const peer = cluster.peer(user);
  for (let i = 0; i < 20; i++) assert.equal((await peer.search("a.bin")).length, 1);
  assert.equal(sha256Of((await peer.download("a.bin")).path), sha256(content));
});

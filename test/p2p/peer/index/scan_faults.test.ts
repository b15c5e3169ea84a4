// A scan must never report a file as deleted that it merely could not read or had no room for.
import assert from "node:assert/strict";
import { test } from "node:test";
import { deletedNames, SHARED, sharedNames, TestPeer } from "./test_peer.ts";

for (const batches of [false, true]) {
  const disk = batches ? "a disk with batch reads" : "a disk without batch reads";

  for (const failing of ["d", "d/a", "d/.troupeignore"]) {
    test(`an I/O error at ${failing} during a partial scan deletes nothing, on ${disk}`, async () => {
      const peer = await TestPeer.start({ "d/a": "a", "d/b": "b" }, { batches });
      peer.disk.fault = (_, path) => path === `${SHARED}/${failing}` ? "EIO" : undefined;
      const { removed, refused } = await peer.scan("d/a");
      assert.deepEqual([removed, refused.map(({ name }) => name)], [["d/a"], ['"d/a"']]);
      assert.deepEqual(deletedNames(peer.files), []);
      assert.equal(peer.files.announced("d/a")?.kind, "refused");

      peer.disk.fault = () => undefined;
      await peer.scanMissedChanges();
      assert.deepEqual(sharedNames(peer.files), ["d/a", "d/b"]);
    });
  }

  test(`files that drop out of the file limit get no tombstones, on ${disk}`, async () => {
    const peer = await TestPeer.start({ b: "b", c: "c", d: "d" }, { batches, maxFiles: 3 });
    assert.notDeepEqual(peer.files.listedShares(), []);
    await peer.write({ a1: "1", a2: "2" });
    await peer.disk.remove(`${SHARED}/b`);
    await peer.scan();
    assert.deepEqual(sharedNames(peer.files), ["a1", "a2", "c"]);
    assert.deepEqual(deletedNames(peer.files), ["b"]);
    assert.deepEqual(peer.files.listedShares(), []);
  });
}

test("a file that was deleted while it was unreadable gets a tombstone afterwards", async () => {
  const peer = await TestPeer.start({ a: "a", b: "b" });
  await peer.disk.remove(`${SHARED}/a`);
  peer.disk.fault = (_, path) => path === `${SHARED}/a` ? "EIO" : undefined;
  await peer.scan("a");
  assert.deepEqual(deletedNames(peer.files), []);
  peer.disk.fault = () => undefined;
  await peer.scanMissedChanges();
  assert.deepEqual(deletedNames(peer.files), ["a"]);
});

test("an I/O error does not reveal the name of an ignored file", async () => {
  const peer = await TestPeer.start({ ".troupeignore": "secret", "secret": "s" });
  peer.disk.fault = (_, path) => path === `${SHARED}/secret` ? "EIO" : undefined;
  assert.deepEqual((await peer.scan("secret")).refused, []);
  assert.deepEqual([...peer.files.names()], []);
});

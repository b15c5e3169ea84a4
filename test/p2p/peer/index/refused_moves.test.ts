import assert from "node:assert/strict";
import { test } from "node:test";
import { deletedNames, SHARED, sharedNames, TestPeer } from "./test_peer.ts";

for (const target of ["Widgets\tLtd", ".../contract"]) {
  test(`a file that moves to the refused name ${JSON.stringify(target)} is deleted only when it is removed`, async () => {
    const peer = await TestPeer.start({ "contract": "1", "old": "2", ".../a": "3", "z": "4" });
    const refused = target.split("/")[0]!;
    await peer.disk.rename(`${SHARED}/contract`, `${SHARED}/${target}`);
    await peer.disk.remove(`${SHARED}/old`);
    await peer.scan("contract", "old", target);
    assert.deepEqual([sharedNames(peer.files), deletedNames(peer.files)], [["z"], ["old"]]);
    await peer.restart();
    assert.deepEqual(deletedNames(peer.files), ["old"]);
    assert.match(peer.files.announced("contract")!.text!, /was moved/);
    await peer.disk.remove(`${SHARED}/${target}`);
    await peer.scan(refused);
    assert.deepEqual(deletedNames(peer.files), ["contract", "old"]);
    assert.equal(peer.files.folders.states.summarizeRefused(1).count, 1);
  });
}

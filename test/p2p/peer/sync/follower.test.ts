import assert from "node:assert/strict";
import { test } from "node:test";
import { FolderView } from "../../../../src/p2p/peer/sync/folder_view.ts";
import { costly } from "../../../support/costly.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";

test("a follower gets a file within 300 ms after the owner's delay of 1.5 seconds", async () => {
  await using world = await FoldersWorld.start({ "d/edited": "old" });
  await world.cluster.peer(2).downloadFolder("d", { follow: true });
  for (let n = 0; n < 10; n++) {
    // Each change happens at another time between two polls.
    await world.pass(7_000 + n * 100);
    const name = n % 2 === 0 ? "d/edited" : `d/new ${n}`;
    world.save(name, `version ${n}`);
    await world.pass(1_800);
    assert.equal(world.downloads()[name], `version ${n}`);
  }
});

costly.test("a follower polls once per second if files change continuously", async () => {
  await using world = await FoldersWorld.start({ "d/first": "" });
  await world.cluster.peer(2).downloadFolder("d", { follow: true });
  const { refresh } = FolderView.prototype;
  world.patches.push({ [Symbol.dispose]: () => void (FolderView.prototype.refresh = refresh) });
  let polls = 0;
  FolderView.prototype.refresh = function () {
    polls++;
    return refresh.call(this);
  };
  for (let n = 0; n < 40; n++) {
    if (n === 20) polls = 0;
    world.save(`d/${n}`, `${n}`);
    await world.pass(500);
  }
  assert.ok(polls > 0 && polls <= 10, `${polls} polls in 10 seconds`);
});

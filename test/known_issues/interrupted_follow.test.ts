import assert from "node:assert/strict";
import { FoldersWorld } from "../p2p/cluster/folders_world.ts";
import { createFiles, FOLDER, MIB } from "../support/crowd.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("An interrupted follow does not list outdated files as failed", {
  failsWith: /no file is listed/,
}, async () => {
  await using world = await FoldersWorld.start({}, {
    voters: 1,
    watch: false,
    limits: { upBytesPerSecond: MIB / 8 },
    files: { "peer-3": createFiles(10, 1) },
  });
  const { cluster } = world;
  const name = `${FOLDER}/0`;
  await cluster.peer(2).downloadFolder(FOLDER);
  world.save(name, createFiles(MIB, 1)[name], 3);
  await world.pass(5_000);
  await cluster.peer(3).refresh();

  const update = cluster.peer(2).downloadFolder(FOLDER, { follow: true });
  await cluster.time.sleep(1_500);
  await cluster.stop(3);
  const { failed, noOwner } = await update;
  assert.deepEqual([cluster.disk(2).read(world.got(name)).length, noOwner], [10, true]);
  assert.notDeepEqual(failed, [], "no file is listed");
});

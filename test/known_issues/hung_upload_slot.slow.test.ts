import assert from "node:assert/strict";
import { createCluster } from "../../src/mod.ts";
import { createFiles, FOLDER, MIB, OWNER } from "../support/crowd.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("A download keeps waiting for an upload slot at a holder whose disk hangs", {
  failsWith: /still wait/,
}, async () => {
  const film = `${FOLDER}/0`;
  const files = { [OWNER]: createFiles(MIB, 1) };
  await using cluster = await createCluster({
    runtime: "simulation",
    seed: 1,
    peers: 4,
    profile: "wan",
    files,
  });
  await cluster.peer(2).download(film);
  await cluster.peer(OWNER).limit({ uploads: 1, upBytesPerSecond: MIB / 4 });
  let waiting = 2;
  for (const peer of [3, 4]) {
    cluster.peer(peer).download(film, { holder: OWNER, switchHolders: true })
      .then(() => waiting--, () => {});
  }
  await cluster.time.sleep(500);
  cluster.disk(OWNER).change({ slow: 1e9 });
  await cluster.time.sleep(60_000);
  assert.equal(waiting, 0, `${waiting} downloads still wait`);
});

// A simulated crowd of downloaders under upload limits.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createCluster } from "../../../../src/mod.ts";
import { createFiles, FOLDER, MIB, OWNER, Traffic } from "../../../support/crowd.ts";

/** Shortens each file by a different amount, so that its last chunk is short. */
function createUnevenFiles(bytes, count) {
  const files = Object.entries(createFiles(bytes, count));
  return Object.fromEntries(files.map(([name, data], i) => [name, data.slice(0, -1_001 - 37 * i)]));
}

export async function startCrowd({ peers, mib, count = 1, seed = 1, limits = {}, ...options }) {
  const files = createUnevenFiles(mib * MIB, count);
  const size = Object.values(files).reduce((sum, { length }) => sum + length, 0);
  const traffic = new Traffic();
  const cluster = await createCluster({
    runtime: "simulation",
    profile: "crowd",
    seed,
    peers,
    peer: traffic.peer,
    files: { [OWNER]: files },
    limits: { upBytesPerSecond: MIB, ...limits },
    ...options,
  });
  await cluster.tracker({ timeout: 60_000 });
  await cluster.time.sleep(1_000);
  const downloaders = cluster.peers.slice(1);
  const bans = [];
  cluster.on("download.holder_lost", ({ data }) => data.banned && bans.push(data));

  /** Downloads all files, and checks their bytes. All holders are honest, so none may be banned. */
  async function download(id, options = {}) {
    if (count === 1) await cluster.peer(id).download(`${FOLDER}/0`, options);
    else assert.deepEqual((await cluster.peer(id).downloadFolder(FOLDER, options)).failed, []);
    assert.deepEqual(bans, []);
    for (const [name, bytes] of Object.entries(files)) {
      const saved = cluster.disk(id).read(`${cluster.folders(id).downloads}/${name}`);
      assert.equal(Buffer.compare(saved, bytes), 0, `${name} of ${id}`);
    }
  }

  return {
    cluster,
    traffic,
    size,
    downloaders,
    download,
    /** Returns the time in seconds. */
    async downloadAll(options = {}) {
      const start = cluster.time.now();
      await Promise.all(downloaders.map((id) => download(id, options)));
      return (cluster.time.now() - start) / 1_000;
    },
    ownerCopies: () => traffic.sentBy(OWNER) / size,
    [Symbol.asyncDispose]: () => cluster.close(),
  };
}

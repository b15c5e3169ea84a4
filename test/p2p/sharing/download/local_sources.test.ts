import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { download, DownloadDiskError } from "../../../../src/p2p/sharing/mod.ts";
import { manifestOf, type World, world } from "../download_world.ts";

const PATH = "/downloads/me/music/song.bin";
const CHUNK_BYTES = 16;
const CHUNKS = 60;

/** Stores a version of the file whose last chunk differs, and returns it as the only source. */
function putOldVersion({ content, disk }: World) {
  const old = content.with(-1, content.at(-1)! ^ 1);
  disk.put(PATH, old);
  return [{ path: PATH, manifest: manifestOf(old, CHUNK_BYTES) }];
}

describe("download() with an older version on disk", () => {
  it("reads the older version only once, and fetches only the changed chunk", async () => {
    const w = world(CHUNKS * CHUNK_BYTES);
    let reads = 0;
    w.disk.fault = (operation, path) => {
      if (operation === "read" && path === PATH) reads++;
      return undefined;
    };
    const options = w.options({ a: {} }, { sources: putOldVersion(w) });
    const { path } = await w.clock.run(download(options).done);
    assert.deepEqual(w.disk.bytesOf(path), w.content);
    assert.deepEqual(w.asked, [{ holder: "a", index: CHUNKS - 1 }]);
    assert.equal(reads, CHUNKS);
  });

  it("compares every chunk if the file has changed since it was hashed", async () => {
    const w = world(CHUNKS * CHUNK_BYTES);
    const options = w.options({ a: {} }, { sources: putOldVersion(w) });
    w.disk.put(PATH, w.content);
    assert.equal((await w.clock.run(download(options).done)).kind, "existed");
    w.disk.decay(PATH, 0);
    const { path } = await w.clock.run(download(options).done);
    assert.deepEqual(w.disk.bytesOf(path), w.content);
  });

  for (const failing of ["sync", "write"]) {
    it(`stops copying after a failed ${failing}`, async () => {
      const w = world(CHUNKS * CHUNK_BYTES);
      let writes = 0;
      let hasFailed = false;
      w.disk.fault = (operation, path) => {
        if (!path.endsWith(".part")) return undefined;
        if (operation === "write") writes++;
        if (operation !== failing || writes < 4 || hasFailed) return undefined;
        hasFailed = true;
        return "EIO";
      };
      const options = w.options({ a: {} }, { sources: putOldVersion(w), flushBytes: CHUNK_BYTES });
      await assert.rejects(w.clock.run(download(options).done), DownloadDiskError);
      assert.ok(writes < CHUNKS / 2, `${writes} chunks were written`);
      assert.equal(w.disk.openFiles, 0);
    });
  }
});

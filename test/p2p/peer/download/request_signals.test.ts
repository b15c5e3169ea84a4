import assert from "node:assert/strict";
import { costly } from "../../../support/costly.ts";
import { countChunks, MIB } from "../../../support/crowd.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";

costly.test("a downloader creates no native abort controller for each chunk", async () => {
  const files = { short: new Uint8Array(MIB), long: new Uint8Array(5 * MIB) };
  await using world = await FoldersWorld.start(files, { peers: 2, watch: false });
  const native = AbortController;
  world.patches.push({ [Symbol.dispose]: () => globalThis.AbortController = native });
  async function countControllers(name: string): Promise<number> {
    let count = 0;
    globalThis.AbortController = class extends native {
      constructor() {
        super();
        count++;
      }
    };
    await world.cluster.peer(2).download(name);
    return count;
  }
  const [short, long] = [await countControllers("short"), await countControllers("long")];
  // The holder needs up to two: for the request's signal, and for its upload queue.
  const perChunk = (long - short) / countChunks(4 * MIB);
  assert.ok(perChunk <= 2, `${perChunk} controllers for each chunk`);
});

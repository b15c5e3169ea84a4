import assert from "node:assert/strict";
import { test } from "node:test";
import { DeliveryLog } from "../../../../src/p2p/peer/download/delivery_log.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";

const CHUNK_BYTES = 2 ** 18;
const FILM = new Uint8Array(3 * CHUNK_BYTES).map((_, i) => i % 251);

/** Downloads a file at one chunk per second, and returns the event that ends the download. */
async function download(traceMessages: boolean, cancelAfterMs?: number) {
  const limits = { upBytesPerSecond: CHUNK_BYTES };
  await using world = await FoldersWorld.start({ film: FILM }, { limits, traceMessages });
  const { cluster } = world;
  const events = [];
  cluster.on("download.done", (event) => events.push(event));
  cluster.on("download.failed", (event) => events.push(event));
  const controller = new AbortController();
  const result = cluster.peer(2).download("film", { signal: controller.signal });
  if (cancelAfterMs !== undefined) {
    await cluster.time.sleep(cancelAfterMs);
    controller.abort();
  }
  await result.catch(() => {});
  await cluster.time.sleep(100);
  return events[0];
}

test("a traced download lists the holder and the time of each chunk", async () => {
  const { chunks } = (await download(true)).data;
  assert.deepEqual(chunks.map(({ index }) => index).sort(), [0, 1, 2]);
  assert.deepEqual(
    chunks.map(({ from, msAgo }) => [from, Math.round(msAgo / 1_000)]),
    [["peer-1", 2], ["peer-1", 1], ["peer-1", 0]],
  );
});

test("a traced download that fails lists the chunks that have arrived", async () => {
  const { kind, data } = await download(true, 1_500);
  assert.equal(kind, "download.failed");
  assert.ok([1, 2].includes(data.chunks.length));
});

test("a download that is not traced lists no chunks", async () => {
  assert.equal("chunks" in (await download(false)).data, false);
});

test("a long download reports each chunk once, in lists of limited length", () => {
  const log = new DeliveryLog({ now: () => 0 });
  const indexes = Array.from({ length: 600 }, (_, index) => index);
  const events = indexes.map((index) => {
    log.add(index, "peer-1");
    return log.takeIfFull();
  });
  const lists = [...events, log.take()].flatMap(({ chunks }) => chunks ? [chunks] : []);
  assert.deepEqual(lists.map(({ length }) => length), [256, 256, 88]);
  assert.deepEqual(lists.flat().map(({ index }) => index), indexes);
});

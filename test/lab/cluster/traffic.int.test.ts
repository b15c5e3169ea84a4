// Compares `bytes.sent` with counts that do not use the peers' counters of bytes.

import assert from "node:assert/strict";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { moduleUrl } from "../../../src/actor.ts";
import {
  parseScenario,
  type RunResult,
  runSchedule,
  scenario,
  summarise,
} from "../../../src/lab.ts";
import type { SimulatedCluster } from "../../../src/mod.ts";
import { peerName, type PeerProtocol } from "../../../src/p2p/peer/mod.ts";
import type { WireProtocol } from "../../../src/p2p/peer/wire.ts";
import { chunkSizeFor } from "../../../src/p2p/sharing/manifest/manifest.ts";
import { play } from "../core/faults/support.ts";
import { tempDir } from "../../support/temp_dir.ts";

const SIZE = 2 ** 20;
const CHUNK = chunkSizeFor(SIZE);
const CLUSTER = { peers: 3, voters: 1, files: { perPeer: 1, size: SIZE } };

function measure(result: RunResult, ...stats: string[]): (number | undefined)[] {
  return summarise([result], undefined, stats).measured!.map(({ value }) => value);
}

for (const mode of ["sim", "live"] as const) {
  test(`bytes.sent counts chunks, bundles and waste across crashes (${mode})`, async () => {
    const statuses: (number | undefined)[] = [];
    const { result } = await scenario("traffic", async (c) => {
      await c.start(CLUSTER);
      const [holder, receiver] = [c.cluster.peer(2), c.cluster.peer(3)];
      const folder = `${c.cluster.folders(2).shared}/small`;
      if (mode === "live") await mkdir(folder);
      for (const size of [100, 200, 300]) {
        const [path, bytes] = [`${folder}/${size}`, new Uint8Array(size)];
        if (mode === "live") await writeFile(path, bytes);
        else (c.cluster as SimulatedCluster).disk(2).put(path, bytes);
      }
      await holder.refresh();
      await receiver.downloadFolder("small/");
      statuses.push((await holder.status()).bytesSent);

      await c.cluster.crash(2, { hold: true });
      await c.cluster.restart(2);
      await holder.refresh();
      const { fileId } = await receiver.download("peer-2-1.bin");
      // No download accepts this chunk.
      const ref = c.cluster.registry.via<PeerProtocol>(peerName("peer-2"));
      await ref.ask.chunk(fileId, 0, new ArrayBuffer(CHUNK));
      statuses.push((await holder.status()).bytesSent);
      await c.crash("peer-2", { stay: true });
    }).run({ seed: 1, mode });
    const sent = 600 + SIZE + CHUNK;
    assert.deepEqual(statuses, [600, sent], JSON.stringify(result.checks[0]));
    assert.deepEqual(result.stats.traffic, [
      { peer: "peer-2", sent, wasted: CHUNK, received: 0 },
      { peer: "peer-3", sent: 0, wasted: 0, received: 600 + SIZE },
    ]);
    const groups = ["bytes.sent", "bytes.sent(2)", "bytes.sent(not 2)"];
    assert.deepEqual(measure(result, ...groups), [sent, sent, 0]);
  });
}

test("bytes.sent counts the duplicates that a slow holder sends", async () => {
  const replies: number[] = [];
  const { result } = await scenario("duplicates", async (c) => {
    const lines = [{ who: 1, up: SIZE }, { who: 2, up: CHUNK / 4 }];
    await c.start({ ...CLUSTER, files: { ...CLUSTER.files, holders: 2 }, lines });
    await c.sleep(200);
    await c.cluster.peer(3).download("peer-1-1.bin");
    await c.sleep(10_000);
    for (const peer of [1, 2]) replies.push((await c.cluster.peer(peer).status()).sent!.chunks);
  }).run({ seed: 1, mode: "sim" });
  const [fast, slow] = result.stats.traffic!;
  assert.deepEqual([fast!.sent, slow!.sent], replies.map((count) => count * CHUNK));
  assert.deepEqual([fast!.wasted, slow!.wasted], [0, slow!.sent]);
});

test("bytes.sent omits the replies that a crash cuts off on the line", async () => {
  const { result } = await play(
    ["id: victim, at: 1600ms, do: crash, who: 2, stay: true"],
    `cluster: { peers: 2, voters: 1, files: { per-peer: 1, size: ${SIZE} }, lines: [{ up: ${CHUNK} }] }
work: [{ at: 100ms, do: download, who: 1 }]`,
  );
  assert.deepEqual(measure(result, "bytes.sent(victim)", "bytes"), [CHUNK, 0]);
});

test("bytes.sent omits the replies that a graceful stop cuts off on threads", async () => {
  const { result } = await scenario("stop", async (c) => {
    await c.start({ ...CLUSTER, peers: 2, lines: [{ up: 1 }] });
    const [file] = await c.cluster.peer(2).files();
    const ref = c.cluster.registry.via<PeerProtocol & WireProtocol>(peerName("peer-2"));
    while (await ref.ask.uploadState() !== "sending") {
      ref.ask.chunk(file!.fileId, 0, new ArrayBuffer(CHUNK)).catch(() => {});
      await c.sleep(50);
    }
    await c.crash("peer-2", { how: "exit", stay: true });
  }).run({ seed: 1, mode: "live" });
  assert.deepEqual([result.fired.length, result.stats.traffic], [1, []]);
});

test("bytes.sent is 0 without downloads, and unmeasured in a run of an earlier release", async () => {
  const { result } = await play([], "cluster: { peers: 1 }");
  assert.deepEqual(measure(result, "bytes.sent"), [0]);
  const { traffic: _traffic, ...stats } = result.stats;
  assert.deepEqual(measure({ ...result, stats }, "bytes.sent"), [undefined]);
});

test("a system keeps its own samples of bytes.sent, with their unit", async () => {
  await using dir = await tempDir();
  const path = join(dir.path, "system.mjs");
  const idle = moduleUrl("../system/idle.ts", import.meta.url);
  await writeFile(
    path,
    `export { root } from "${idle}";
export const work = (run) => [3, 5].forEach((n) => run.record("bytes.sent", n));`,
  );
  const { schedule } = await parseScenario(
    `scenario: own\nsystem: ./system.mjs\nuntil: 100ms\nexpect: { stats: { bytes.sent.sum: "== 8" } }`,
    { folder: dir.path },
  );
  const result = await runSchedule(schedule, { seed: 1, mode: "sim" });
  const [mean] = summarise([result], undefined, ["bytes.sent.mean"]).measured!;
  assert.deepEqual([result.verdict, mean!.value, mean!.unit], ["pass", 4, "count"]);
});

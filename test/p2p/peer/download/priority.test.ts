// A download's priority decides its turn, both in its own peer and at the holder.

import assert from "node:assert/strict";
import { test } from "node:test";
import { createCluster } from "../../../../src/mod.ts";
import { costly } from "../../../support/costly.ts";
import { createFiles, FOLDER, MIB } from "../../../support/crowd.ts";

/** Starts two peers with an upload limit. The first peer shares `files`. */
async function start(files: Record<string, string | Uint8Array>, limits = {}) {
  const cluster = await createCluster({
    runtime: "simulation",
    seed: 1,
    peers: 2,
    voters: 1,
    profile: "wan",
    limits: { upBytesPerSecond: MIB, ...limits },
    files: { "peer-1": files },
  });
  await cluster.tracker({ timeout: 60_000 });
  await cluster.time.sleep(2_000);
  return cluster;
}

for (const [urgent, folder] of [[10, 0], [0, -1]] as const) {
  costly.test(`download() with the priority ${urgent} passes a folder with the priority ${folder}`, async () => {
    await using cluster = await start({ ...createFiles(8 * MIB, 16), urgent: "now" });
    const rest = cluster.peer(2).downloadFolder(FOLDER, { priority: folder });
    await cluster.time.sleep(500);
    const { ms } = await cluster.peer(2).download("urgent", { priority: urgent });
    assert.ok(ms < 2_500, `${ms} ms`);
    assert.deepEqual((await rest).failed, []);
  });
}

/** Returns how many of a folder's files finish before an urgent download that begins later. */
async function countFilesBeforeUrgent(limits: { downloads?: number }): Promise<number> {
  await using cluster = await start({ ...createFiles(20 * MIB, 8), urgent: "now" }, limits);
  const names: string[] = [];
  cluster.on("download.done", ({ data }) => names.push(data.name));
  const rest = cluster.peer(2).downloadFolder(FOLDER);
  await cluster.time.sleep(500);
  await cluster.peer(2).download("urgent", { priority: 10 });
  assert.deepEqual((await rest).failed, []);
  return names.indexOf("urgent");
}

costly.test("an urgent download does not wait for the slots that a folder's files share", async () => {
  assert.equal(await countFilesBeforeUrgent({}), 0);
});

test("an urgent download obeys the limit on concurrent downloads", async () => {
  assert.equal(await countFilesBeforeUrgent({ downloads: 1 }), 1);
});

costly.test("a single file does not pass a queued folder with a higher priority", async () => {
  await using cluster = await start({
    ...createFiles(20 * MIB, 8),
    "urgent/file": new Uint8Array(MIB / 2).fill(1),
    single: "text",
  });
  const peer = cluster.peer(2);
  const names: string[] = [];
  cluster.on("download.done", ({ data }) => names.push(data.name));
  const folders = [peer.downloadFolder(FOLDER)];
  await cluster.time.sleep(500);
  folders.push(peer.downloadFolder("urgent", { priority: 10 }));
  await cluster.time.sleep(500);
  await peer.download("single", { priority: 5 });
  await Promise.all(folders);
  assert.ok(names.indexOf("single") > 0, `the order was ${names}`);
});

costly.test("folders with rising priorities do not multiply the concurrent downloads", async () => {
  const contents = Object.values(createFiles(12 * MIB, 40));
  await using cluster = await start(
    Object.fromEntries(contents.map((content, i) => [`${i}/file`, content])),
  );
  const running = new Set<string>();
  let most = 0;
  cluster.on("download.progress", ({ data: { id, name, state } }) => {
    if (name.endsWith("/file") && state !== "queued") most = Math.max(most, running.add(id).size);
  });
  cluster.on("download.done", ({ data }) => running.delete(data.id));
  const folders = contents.map(async (_, i) => {
    await cluster.time.sleep(20 * i);
    return await cluster.peer(2).downloadFolder(`${i}`, { priority: i });
  });
  assert.deepEqual((await Promise.all(folders)).flatMap(({ failed }) => failed), []);
  assert.ok(most > 3 && most <= 24, `${most} downloads`);
});

const LONG_AND_SHORT = { long: new Uint8Array(16 * MIB).map((_, i) => i % 251), short: "text" };

/** Returns the milliseconds that a short download needs beside a long one with `priority`. */
async function timeShortDownload(priority: number): Promise<number> {
  await using cluster = await start(LONG_AND_SHORT);
  const long = cluster.peer(2).download("long", { priority });
  await cluster.time.sleep(500);
  const { ms } = await cluster.peer(2).download("short");
  await long;
  return ms;
}

costly.test("a long download with a higher priority does not delay a short download", async () => {
  const [ms, usualMs] = [await timeShortDownload(1), await timeShortDownload(0)];
  assert.ok(ms < 1.1 * usualMs, `${ms} ms instead of ${usualMs} ms`);
});

/** Returns the milliseconds that a file needs beside a folder, after a cancelled attempt. */
async function timeSecondAttempt(firstPriority: number): Promise<number> {
  await using cluster = await start({
    ...createFiles(4 * MIB, 8),
    file: LONG_AND_SHORT.long.slice(0, 1.5 * MIB),
  });
  const peer = cluster.peer(2);
  const cancel = new AbortController();
  const first = peer.download("file", { priority: firstPriority, signal: cancel.signal });
  await cluster.time.sleep(100);
  cancel.abort();
  await assert.rejects(first);
  const rest = peer.downloadFolder(FOLDER);
  await cluster.time.sleep(500);
  const { ms } = await peer.download("file");
  await rest;
  return ms;
}

costly.test("a download does not inherit the priority of a cancelled download", async () => {
  const [ms, usualMs] = [await timeSecondAttempt(10), await timeSecondAttempt(0)];
  assert.ok(Math.abs(ms / usualMs - 1) < 0.1, `${ms} ms instead of ${usualMs} ms`);
});

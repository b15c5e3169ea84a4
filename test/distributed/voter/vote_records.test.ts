import assert from "node:assert/strict";
import { test } from "node:test";
import { firstRecord, type RecordRead } from "../../../src/distributed/election/mod.ts";
import {
  provisionVoteRecords,
  tearVoteRecord,
  VoteStore,
  wipeStateFolder,
} from "../../../src/distributed/voter/vote_store.ts";
import { MemoryDisk } from "../../p2p/sharing/memory_disk.ts";
import { virtualClock } from "../../p2p/sharing/virtual_clock.ts";

const PEERS = ["a", "b", "c", "d", "e"];
const FIRST = firstRecord(PEERS);

/** Returns a disk with an empty folder for each peer. */
async function createDisk(): Promise<MemoryDisk> {
  const disk = new MemoryDisk(virtualClock());
  for (const id of PEERS) await disk.makeDirectory(`/${id}`);
  return disk;
}

function provision(disk: MemoryDisk): Promise<readonly string[]> {
  return provisionVoteRecords(
    PEERS.map((id) => ({ id, electorate: PEERS, state: `/${id}`, disk })),
  );
}

async function read(disk: MemoryDisk, id: string): Promise<RecordRead> {
  return (await new VoteStore(disk, `/${id}`).read(id)).disk;
}

test("provisionVoteRecords() gives a new peer the newest voter set, and a lost voter no record", async () => {
  const disk = await createDisk();
  const configOf = (version: number) => ({ ...FIRST.config, version, voters: ["a", "b", "d#2"] });
  for (const [id, version, incarnation] of [["a", 2, 0], ["b", 4, 1], ["c", 3, 0]] as const) {
    const record = { ...FIRST, config: configOf(version), incarnation };
    await new VoteStore(disk, `/${id}`).create(record, id);
  }
  assert.deepEqual(await provision(disk), ["d"]);
  assert.deepEqual(await read(disk, "d"), { kind: "missing" });
  assert.deepEqual(await read(disk, "e"), {
    kind: "ok",
    record: { ...FIRST, config: configOf(4) },
  });
});

test("provisionVoteRecords() reports a failed write, and a second call completes the work", async () => {
  const disk = await createDisk();
  disk.fault = (operation, path) =>
    operation === "write" && path.startsWith("/b/") ? "ENOSPC" : undefined;
  await assert.rejects(provision(disk), { code: "ENOSPC" });
  disk.fault = () => undefined;
  assert.deepEqual(await provision(disk), []);
  assert.deepEqual(await read(disk, "b"), { kind: "ok", record: FIRST });
});

test("VoteStore does not mistake an unreadable record for a missing record", async () => {
  const disk = await createDisk();
  disk.fault = () => "EIO";
  await assert.rejects(read(disk, "a"), { code: "EIO" });
});

test("VoteStore.preopen() ignores errors, and opens the file once until it is replaced", async () => {
  const disk = await createDisk();
  const store = new VoteStore(disk, "/a");
  await store.preopen();
  await store.create(FIRST, "a");
  await store.preopen();
  await store.preopen();
  assert.equal(disk.openFiles, 1);
  await store.create(FIRST, "a#2");
  assert.equal(disk.openFiles, 0);
});

test("tearVoteRecord() damages a record, if there is one", async () => {
  const disk = await createDisk();
  assert.equal(await tearVoteRecord(disk, "/a"), false);
  await provision(disk);
  assert.equal(await tearVoteRecord(disk, "/a"), true);
  assert.equal((await read(disk, "a")).kind, "torn");
});

test("wipeStateFolder() deletes the files of one peer, also in subfolders", async () => {
  const disk = await createDisk();
  for (const path of ["/a/election", "/a/index/0", "/b/election"]) disk.put(path, Uint8Array.of(1));
  await wipeStateFolder(disk, "/a");
  assert.deepEqual(disk.files(), ["/b/election"]);
});

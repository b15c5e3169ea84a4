// Names, times and directory identities that only a real file system has.

import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { lockInOtherProcess } from "../../../actors/runtime/threads/disk/lock_owner.ts";
import { testCluster } from "../../cluster/support.ts";
import { eventually } from "../../../support/eventually.ts";

test("a download keeps a modification time before 1970", async () => {
  await using running = await testCluster({ "peer-1": { "d/photo": "1" } }, { peers: 2 });
  const { cluster } = running;
  const date = new Date("1965-06-12T12:00:00Z");
  const source = join(cluster.folders(1).shared, "d/photo");
  fs.utimesSync(source, date, date);
  await cluster.peer(1).refresh();
  const { path } = await cluster.peer(2).download("d/photo");
  assert.equal(fs.statSync(path).mtimeMs, fs.statSync(source).mtimeMs);
});

test("the peers' download folders are left out of a shared folder that contains them", async () => {
  await using running = await testCluster({ "peer-1": { "a": "1" } }, { peers: 2 });
  const { cluster } = running;
  const parent = join(cluster.folders(2).downloads, "..");
  await cluster.peer(2).download("a");
  fs.mkdirSync(join(parent, "peer-2 notes"));
  for (const name of ["peer-1/b", "peer-2 notes/c"]) {
    fs.writeFileSync(join(parent, name), name);
  }
  await cluster.peer(2).share(parent);
  await eventually("the other folder to be shared", async () => {
    const { files } = await cluster.peer(2).refresh();
    assert.deepEqual(files.map(({ name }) => name), ["a", "peer-2 notes/c"]);
    return true;
  });
});

test("a scan does not read the lock files, which would release their locks", async () => {
  await using running = await testCluster({ "peer-1": { "a": "1" } }, { peers: 1 });
  const { cluster } = running;
  const downloads = join(cluster.folders(1).downloads, "..");
  const root = join(downloads, "..");
  fs.writeFileSync(join(root, ".troupeignore"), "!.*\n");
  fs.writeFileSync(join(downloads, ".hidden"), "2");
  await cluster.peer(1).share(root);
  await eventually("the hidden file to be shared", async () => {
    const { files } = await cluster.peer(1).refresh();
    return files.some(({ name }) => name.endsWith(".hidden"));
  });
  await using second = await lockInOtherProcess(root);
  assert.match(second.outcome, /holds its lock file "lock"/);
  await using third = await lockInOtherProcess(downloads, "lockDownloads");
  assert.match(third.outcome, /holds its lock file ".troupe-lock"/);
});

test("a name that is not UTF-8 stays rejected when it is scanned alone", {
  skip: (process.platform !== "linux" || "Deno" in globalThis) && "needs names as raw bytes",
}, async () => {
  await using running = await testCluster({ "peer-1": { "d/a": "1" } }, { peers: 2, watch: true });
  const { cluster } = running;
  const folder = join(cluster.folders(1).shared, "d/");
  const path = Buffer.concat([Buffer.from(folder), Buffer.from("caf\u00e9", "latin1")]);
  const failed = async () => (await cluster.peer(2).downloadFolder("d")).failed;
  assert.deepEqual(await failed(), []);
  fs.writeFileSync(path, "2");
  await eventually("the file to be listed", async () => (await failed()).length === 1);
  assert.match((await failed())[0]!.why, /not valid UTF-8/);
  fs.rmSync(path);
  await eventually("the file to be dropped", async () => (await failed()).length === 0);
});

import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { type ClusterOptions, createCluster } from "../../../src/mod.ts";
import { tempDir } from "../../support/temp_dir.ts";

async function assertRejected(options: ClusterOptions, message: RegExp): Promise<void> {
  const started = createCluster({ peers: 2, ...options }).then((cluster) => cluster.close());
  await assert.rejects(started, { code: "invalid_option", message });
}

test("files gives peers on threads their files, and replaces none in a reused folder", async () => {
  await using dir = await tempDir();
  const generated = { length: 3, read: (into: Uint8Array) => void into.fill(65) };
  const contents = { "a/é.txt": "é", "b.bin": new TextEncoder().encode("b"), c: generated };
  const options = { peers: 2, folder: dir.path, files: { "peer-2": contents } };
  await (await createCluster(options)).close();
  for (const name of ["b.bin", "b.bin/below", "a"]) {
    await assertRejected({ ...options, files: { "peer-2": { [name]: "new" } } }, /other content/);
  }
  await using cluster = await createCluster(options);
  const texts: string[] = [];
  for (const name of Object.keys(contents)) {
    texts.push(readFileSync((await cluster.peer(1).download(name)).path, "utf8"));
  }
  assert.deepEqual(texts, ["é", "b", "AAA"]);
});

test("files never writes to a folder of the user's", async () => {
  await using dir = await tempDir();
  const [own, folder] = [join(dir.path, "own"), join(dir.path, "run")];
  const files = { "peer-1": { "linked/a": "a" } };
  mkdirSync(own);
  await assertRejected({ folder, files, shared: own }, /without shared or sharedBy/);
  await assertRejected({ folder, files, sharedBy: { "peer-1": own } }, /without shared/);
  await assertRejected({ folder, files: { "peer-1": { "../../../own/a": "a" } } }, /a path such/);
  await assertRejected({ folder, files: { "../../own": { a: "a" } } }, /peer-1 to peer-2/);
  await assertRejected({ folder, files: { "peer-1": { a: 1 as never } } }, /a string, a Uint8/);
  mkdirSync(join(folder, "shared", "peer-1"), { recursive: true });
  symlinkSync(own, join(folder, "shared", "peer-1", "linked"), "junction");
  await assertRejected({ folder, files }, /linked is a symlink/);
  assert.deepEqual(readdirSync(own), []);
});

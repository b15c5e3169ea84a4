import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { actor, child, createCluster } from "../../../../src/mod.ts";
import { tempDir } from "../../../support/temp_dir.ts";

const network = { passphrase: "several words of a passphrase", listen: "127.0.0.1:0" };

for (const [tree, options] of Object.entries({ default: {}, nested: { supervisor: {} } })) {
  test(`a peer in a network keeps its shares after a crash (${tree} tree)`, async () => {
    await using dir = await tempDir();
    const album = join(dir.path, "album");
    mkdirSync(album);
    writeFileSync(join(album, "one.txt"), "1");
    const [folder, files] = [join(dir.path, "run"), { "peer-1": { "two.txt": "2" } }];
    await using cluster = await createCluster({ peers: 1, folder, network, files, ...options });
    const { epoch } = await cluster.tracker();
    const peer = cluster.peer(1);
    await peer.share(album);
    await cluster.crash(1);
    await cluster.tracker({ above: epoch, timeout: 30_000 });
    const names = (await peer.refresh()).files.map(({ name }) => name);
    assert.deepEqual(names.sort(), ["one.txt", "two.txt"]);
  });
}

test("the crash of an own actor is logged, and that of a peer or the registry is not", async () => {
  await using dir = await tempDir();
  const start = actor(() => ({
    fail(): void {
      throw new Error("out of ink");
    },
    ping: () => "pong",
  }));
  const [logged, { error }] = [[] as string[], console];
  console.error = (report: string) => void logged.push(report);
  try {
    const children = [child({ id: "printer", name: "printer", start })];
    await using cluster = await createCluster({ peers: 1, folder: dir.path, children });
    await cluster.crash(1, "throw");
    await cluster.crashRegistry();
    const { ask } = cluster.registry.via<{ fail(): void; ping(): string }>("printer");
    await assert.rejects(ask.fail());
    await ask.ping();
  } finally {
    console.error = error;
  }
  assert.equal(logged.length, 2, logged.join("\n"));
  assert.match(logged[0]!, /^printer .* crashed: Error: out of ink/);
  assert.match(logged[1]!, /restarts "printer"/);
});

import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Worker } from "node:worker_threads";
import {
  actor,
  child,
  createCluster,
  createPool,
  fromModule,
  keyed,
  moduleUrl,
  nextEvent,
  supervisor,
} from "../../../../src/mod.ts";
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

test("peer.down precedes peer.up if the former thread is slow to exit", async () => {
  await using dir = await tempDir();
  const supervisor = { backoff: { min: 1, max: 1 } };
  await using cluster = await createCluster({ peers: 1, folder: dir.path, supervisor });
  const seen: string[] = [];
  cluster.on("peer.down", ({ data }) => void seen.push(`down: ${data.reason?.kind}`));
  cluster.on("peer.up", () => void seen.push("up"));
  const { terminate } = Worker.prototype;
  try {
    for (let round = 0; round < 3; round++) {
      const restarted = nextEvent(cluster, "peer.up", { timeout: 60_000 });
      const threadExited = nextEvent(cluster, "node.down", { timeout: 60_000 });
      Worker.prototype.terminate = function () {
        return restarted.then(() => terminate.call(this));
      };
      await Promise.all([cluster.crash(1, "throw"), restarted, threadExited]);
      assert.deepEqual(seen.splice(0), ["down: error", "up"]);
      await cluster.tracker({ timeout: 60_000 });
    }
  } finally {
    Worker.prototype.terminate = terminate;
  }
});

test("crash() reaches nested actors, keys and pool workers on other threads", async () => {
  await using dir = await tempDir();
  const start = fromModule(moduleUrl("./fixtures/counter.ts", import.meta.url));
  const member = child({ id: "member", name: "member", start, placement: "thread" });
  const wallets = keyed({ name: "wallet", start, placement: "thread" });
  const owner = actor(async (ctx) => {
    await createPool(ctx, start, undefined, { name: "mappers", size: 1 });
    return {};
  });
  const children = [
    child({ id: "team", start: supervisor({ intensity: 10 }, [member]) }),
    child({ id: "owner", start: owner }),
    wallets,
  ];
  await using cluster = await createCluster({ peers: 1, folder: dir.path, children });
  const patient = { timeout: 60_000 };
  for (let round = 0; round < 3; round++) {
    assert.equal(await cluster.registry.via(wallets, "ada").with(patient).ask.next(), 1);
    await cluster.crash("wallet/ada");
  }
  const { ask } = cluster.registry.via<{ next(): number }>("member").with(patient);
  await ask.next();
  await cluster.crash("member");
  await cluster.crash("member", { for: 50 });
  assert.equal(await ask.next(), 1);
  const replaced = nextEvent(cluster, "actor.started", {
    where: { poolWorker: "mappers/0" },
    ...patient,
  });
  await Promise.all([cluster.crash("mappers/0"), replaced]);
  await cluster.crash("mappers/0", { hold: true });
  await cluster.restart("mappers/0");
});

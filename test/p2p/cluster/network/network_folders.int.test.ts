import assert from "node:assert/strict";
import { existsSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { SystemEvent } from "../../../../src/actors/mod.ts";
import { narrate } from "../../../../src/p2p/cluster/events/narrate.ts";
import { type Cluster, createCluster } from "../../../../src/mod.ts";
import { eventually } from "../../../support/eventually.ts";
import { tempDir } from "../../../support/temp_dir.ts";

/** Creates or continues a network in `folder`, and returns its download folder and warnings. */
async function run(
  folder: string,
  passphrase: string,
  { anew = false, oldPassphrase, ...more }: {
    anew?: boolean;
    oldPassphrase?: string;
    downloads?: string;
  } = {},
) {
  const warnings: unknown[] = [];
  const onEvent = (event: SystemEvent): void => {
    if (event.kind === "network.downloads") warnings.push(narrate(event)?.text);
  };
  const network = {
    passphrase,
    listen: "127.0.0.1:0",
    anew,
    ...(oldPassphrase && { oldPassphrase }),
  };
  await using cluster = await createCluster({ peers: 1, folder, network, onEvent, ...more });
  return { downloads: cluster.folders(1).downloads, warnings };
}

test("a new machine keeps its downloads only under the same passphrase", async () => {
  await using dir = await tempDir();
  const usual = join(dir.path, "downloads", "peer-1");
  assert.equal((await run(dir.path, "the first passphrase")).downloads, usual);
  const { downloads, warnings } = await run(dir.path, "the second passphrase", { anew: true });
  assert.match(`${warnings}`, /followed folders are paused/);
  assert.ok(downloads.startsWith(join(dir.path, "networks")), downloads);
  assert.deepEqual(await run(dir.path, "the second passphrase"), { downloads, warnings: [] });
  assert.equal((await run(dir.path, "the first passphrase", { anew: true })).downloads, usual);
});

test("a second network uses a subfolder of the chosen download folder, and says so", async () => {
  await using dir = await tempDir();
  const [folder, downloads] = [join(dir.path, "machine"), join(dir.path, "chosen")];
  const first = await run(folder, "the first passphrase", { downloads });
  assert.deepEqual(first, { downloads: join(downloads, "peer-1"), warnings: [] });
  const second = await run(folder, "the second passphrase", { downloads, anew: true });
  assert.ok(second.downloads.startsWith(join(downloads, "networks")), second.downloads);
  assert.match(`${second.warnings}`, /chosen holds another network's downloads/);
  assert.deepEqual(await run(folder, "the second passphrase", { downloads }), second);
});

test("a download folder knows its network after a move and in another machine folder", async () => {
  await using dir = await tempDir();
  const downloads = join(dir.path, "moved");
  const usual = join(downloads, "peer-1");
  const select = async (machine: string, passphrase: string) =>
    (await run(join(dir.path, machine), passphrase, { downloads })).downloads;
  await run(join(dir.path, "a"), "the first passphrase", { downloads: join(dir.path, "chosen") });
  renameSync(join(dir.path, "chosen"), downloads);
  const second = await select("b", "the second passphrase");
  const third = await select("c", "the third passphrase");
  assert.equal(new Set([usual, second, third]).size, 3);
  assert.equal(await select("d", "the third passphrase"), third);
  assert.equal(await select("e", "the first passphrase"), usual);
  rmSync(downloads, { recursive: true });
  assert.equal(await select("b", "the second passphrase"), usual);
  assert.notEqual(await select("e", "the first passphrase"), usual);
});

test("an unmarked download folder stays in use, also after a change of passphrase", async () => {
  await using dir = await tempDir();
  await dir.write("chosen/peer-1/file", "from an earlier release");
  const [folder, downloads] = [join(dir.path, "machine"), join(dir.path, "chosen")];
  const usual = { downloads: join(downloads, "peer-1"), warnings: [] };
  const oldPassphrase = "the first passphrase";
  assert.deepEqual(await run(folder, oldPassphrase, { downloads }), usual);
  assert.deepEqual(await run(folder, "the new passphrase", { downloads, oldPassphrase }), usual);
  rmSync(folder, { recursive: true });
  assert.deepEqual(await run(folder, "the new passphrase", { downloads }), usual);
});

test("status reports the follows that a switch of networks has paused", async () => {
  await using dir = await tempDir();
  await dir.write("shared/peer-1/docs/a", "a");
  const start = (passphrase: string, anew = true) =>
    createCluster({
      peers: 2,
      folder: dir.path,
      network: { passphrase, listen: "127.0.0.1:0", anew },
    });
  // On a slow disk, the first election and scan can take longer than a download waits.
  const follow = (cluster: Cluster) =>
    eventually("the download", () => cluster.peer(2).downloadFolder("docs", { follow: true }), {
      timeoutMs: 120_000,
    });
  {
    await using first = await start("the first passphrase");
    await follow(first);
  }
  const assertPaused = async (cluster: Cluster) => {
    // unfollow() waits until the stored follows are loaded.
    assert.equal(await cluster.peer(2).unfollow("docs"), false);
    assert.match(`${(await cluster.peer(2).status()).warnings}`, /paused .* in another network/);
  };
  {
    await using switched = await start("the second passphrase");
    await assertPaused(switched);
  }
  await using restarted = await start("the second passphrase", false);
  await assertPaused(restarted);
  await follow(restarted);
  assert.doesNotMatch(`${(await restarted.peer(2).status()).warnings}`, /paused/);
});

test("a second network does not adopt an unmarked folder that the first network used", async () => {
  await using dir = await tempDir();
  const [folder, downloads] = [join(dir.path, "machine"), join(dir.path, "chosen")];
  const first = await run(folder, "the first passphrase", { downloads });
  rmSync(join(first.downloads, ".troupe", "network"));
  const second = await run(folder, "the second passphrase", { downloads, anew: true });
  assert.notEqual(second.downloads, first.downloads);
});

test("a download folder is marked at startup and at shutdown, and accepts the old passphrase", async () => {
  await using dir = await tempDir();
  const [downloads, passphrase] = [join(dir.path, "chosen"), "the first passphrase"];
  const usual = join(downloads, "peer-1");
  const mark = join(usual, ".troupe", "network");
  {
    const network = { passphrase, listen: "127.0.0.1:0" };
    await using _ = await createCluster({
      peers: 1,
      folder: join(dir.path, "a"),
      network,
      downloads,
    });
    assert.ok(existsSync(mark), "a crash would leave the folder unmarked");
    rmSync(mark);
  }
  assert.ok(existsSync(mark));
  const options = { downloads, oldPassphrase: passphrase };
  assert.equal((await run(join(dir.path, "b"), "the new passphrase", options)).downloads, usual);
});

import assert from "node:assert/strict";
import { existsSync, readdirSync, renameSync, rmSync, symlinkSync } from "node:fs";
import process from "node:process";
import { test } from "node:test";
import { type Cluster, createCluster } from "../../../../src/mod.ts";
import { eventually } from "../../../support/eventually.ts";
import { tempDir } from "../../../support/temp_dir.ts";

function enter(folder: string): Disposable {
  const cwd = process.cwd();
  process.chdir(folder);
  return { [Symbol.dispose]: () => process.chdir(cwd) };
}

/** Starts a cluster whose second peer shares `own`. */
async function start(options: { downloads?: string } = {}): Promise<Cluster> {
  const sharedBy = { "peer-2": "own" };
  const cluster = await createCluster({
    peers: 2,
    voters: 1,
    profile: "crowd",
    sharedBy,
    ...options,
  });
  await cluster.tracker({ timeout: 60_000 });
  await cluster.peer(2).refresh();
  return cluster;
}

async function listShared(cluster: Cluster): Promise<string[]> {
  await cluster.peer(2).refresh();
  return (await cluster.peer(2).files()).map(({ name }) => name);
}

test("a deletion between two runs reaches the followers of a folder that share() added", async () => {
  await using dir = await tempDir();
  for (const name of ["a", "b"]) await dir.write(`own/d/${name}`, name);
  using _cwd = enter(dir.path);
  const options = { peers: 2, voters: 1, profile: "crowd", downloads: "got" } as const;
  {
    await using first = await createCluster(options);
    await first.tracker({ timeout: 60_000 });
    await first.peer(2).share(`${dir.path}/own`);
    assert.equal((await first.peer(1).downloadFolder("d", { follow: true })).files, 2);
  }
  rmSync("own/d/a");
  await using second = await createCluster(options);
  await second.peer(2).share(`${dir.path}/own`);
  await eventually("the deletion", () => !existsSync("got/peer-1/d/a"), { timeoutMs: 60_000 });
  assert.ok(existsSync("got/peer-1/d/b"));
});

test("a replaced folder is shared by a run without copies, and offline in a run with copies", async (t) => {
  await using dir = await tempDir();
  using _cwd = enter(dir.path);
  const { mock: warnings } = t.mock.method(process, "emitWarning", () => {});
  t.after(() => t.mock.restoreAll());
  await dir.write("own/a", "a");
  {
    await using first = await start({ downloads: "got" });
    await first.peer(1).downloadFolder("", { follow: true });
  }
  renameSync("own", "away");
  await dir.write("own/b", "b");
  {
    await using fresh = await start();
    assert.deepEqual(await listShared(fresh), ["b"]);
    await fresh.restart(2);
    assert.deepEqual(await listShared(fresh), ["b"]);
    assert.equal(warnings.callCount(), 0);
  }
  await using last = await start({ downloads: "got" });
  assert.deepEqual(await listShared(last), []);
  await eventually("the warning", () => warnings.callCount() > 0, { timeoutMs: 60_000 });
  assert.match(`${warnings.calls[0]!.arguments[0]}`, /peer-2 is not sharing .*own: it is offline/);
  assert.ok(existsSync("got/peer-1/a"));
});

test("followers get the new target of a shared symlink, during and between runs", async () => {
  await using dir = await tempDir();
  using _cwd = enter(dir.path);
  for (const release of "12") {
    for (const name of ["index", release]) await dir.write(`${release}/d/${name}`, release);
  }
  const point = (release: string): void => {
    rmSync("own", { force: true, recursive: true });
    symlinkSync(`${dir.path}/${release}`, "own", "junction");
  };
  const expectRelease = (release: string) =>
    eventually(
      `release ${release}`,
      () => readdirSync("got/peer-1/d").sort().join() === `${release},index`,
      { timeoutMs: 60_000 },
    );
  point("1");
  {
    await using first = await start({ downloads: "got" });
    await first.peer(1).downloadFolder("d", { follow: true });
    point("2");
    assert.deepEqual(await listShared(first), ["d/2", "d/index"]);
    await expectRelease("2");
  }
  point("1");
  await using _second = await start({ downloads: "got" });
  await expectRelease("1");
});

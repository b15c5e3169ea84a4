// What a folder on a real disk has besides the bytes of its files.
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { eventually } from "../../support/eventually.ts";
import { bytes, testCluster } from "./support.ts";

const skip = process.platform === "win32" && "it has neither links nor modes for all users";

test("two peers on a real disk", { skip }, async (t) => {
  await using test = await testCluster({}, { peers: 2 });
  const { cluster } = test;
  const [owner, peer] = [cluster.peer(1), cluster.peer(2)];
  const own = (name: string): string => join(cluster.folders(1).shared, name);
  const got = (name: string): string => join(cluster.folders(2).downloads, name);

  await t.test("empty folders and internal symlinks are downloaded, and skipped entries are reported", async () => {
    await test.offer({ "peer-1": { "app/lib/tool.js": "tool", "app/...": "c", "beside": "b" } });
    for (const folder of ["app/VCS/refs/tags", "app/bin"]) {
      fs.mkdirSync(own(folder), { recursive: true });
    }
    const links = {
      "app/bin/tool": "../lib/tool.js",
      "app/here": ".",
      "app/up": "../beside",
      "app/far": "../../elsewhere",
      "app/trick": "here/..",
      "app/whole": own("app/lib"),
    };
    for (const [name, target] of Object.entries(links)) fs.symlinkSync(target, own(name));
    await owner.refresh();
    const { files, failed } = await peer.downloadFolder("app");
    assert.equal(files, 3);
    assert.deepEqual(failed.map(({ name }) => name).sort(), [
      "app/...",
      "app/far",
      "app/trick",
      "app/up",
      "app/whole",
    ]);
    assert.deepEqual(fs.readdirSync(got("app")).sort(), ["VCS", "bin", "here", "lib"]);
    assert.deepEqual(fs.readdirSync(got("app/VCS/refs/tags")), []);
    assert.equal(fs.readlinkSync(got("app/bin/tool")), "../lib/tool.js");
    assert.equal((await peer.downloadFolder("app/VCS/refs/tags")).files, 0);
    assert.ok(
      !JSON.stringify(failed).includes(test.folder),
      "where links lead is the owner's business",
    );
  });

  await t.test("downloads never write or move files through a symlink", async () => {
    await test.offer({ "peer-1": { "d/sub/a": "1" } });
    await peer.downloadFolder("d");
    const outside = join(test.folder, "outside");
    fs.renameSync(got("d/sub"), outside);
    fs.symlinkSync(outside, got("d/sub"));
    test.share("peer-1", "d/sub/a", "2");
    test.share("peer-1", "d/sub/large", bytes(300_000));
    fs.mkdirSync(own("d/sub/empty"));
    fs.symlinkSync("a", own("d/sub/link"));
    await owner.refresh();
    const { failed } = await peer.downloadFolder("d", { replace: true });
    assert.equal(failed.length, 4);
    assert.deepEqual(
      [fs.readdirSync(outside), fs.readFileSync(join(outside, "a"), "utf8")],
      [["a"], "1"],
    );
  });

  await t.test("file modes and later mode changes are synced, except setuid", async () => {
    const modes = {
      "m/diary": 0o600,
      "m/key": 0o600,
      "m/tool": 0o4755,
      "m/fixed": 0o444,
      "m/team": 0o664,
      "m/own": 0o700,
    };
    await test.offer({
      "peer-1": {
        "m/diary": "d",
        "m/key": bytes(300_000),
        "m/tool": "t",
        "m/fixed": "f",
        "m/team": "x",
        "m/own/a": "a",
      },
    });
    const came = async (): Promise<Record<string, number>> => {
      await owner.refresh();
      assert.deepEqual((await peer.downloadFolder("m", { replace: true })).failed, []);
      return Object.fromEntries(
        Object.keys(modes).map((name) => [name, fs.statSync(got(name)).mode & 0o7777]),
      );
    };
    for (const [name, mode] of Object.entries(modes)) fs.chmodSync(own(name), mode);
    assert.deepEqual(await came(), { ...modes, "m/tool": 0o755 });
    fs.chmodSync(own("m/team"), 0o600);
    assert.equal((await came())["m/team"], 0o600);
  });
});

test("folders stay watched after they are renamed and recreated, or swap names", async () => {
  await using test = await testCluster(
    { "peer-1": { "site/pages/a": "", "blue/in/b": "", "green/in/c": "" } },
    { peers: 1, watch: true },
  );
  const path = (name: string): string => join(test.cluster.folders(1).shared, name);
  const has = (...names: string[]): Promise<unknown> =>
    eventually(`${names}`, async () => {
      assert.deepEqual((await test.cluster.peer(1).files()).map(({ name }) => name), names);
      return true;
    });
  await has("blue/in/b", "green/in/c", "site/pages/a");
  fs.renameSync(path("site"), path("was"));
  fs.mkdirSync(path("site/pages"), { recursive: true });
  for (const [from, to] of [["blue", "x"], ["green", "blue"], ["x", "green"]] as const) {
    fs.renameSync(path(from), path(to));
  }
  await has("blue/in/c", "green/in/b", "was/pages/a");
  for (const name of ["site/pages/new", "blue/in/new"]) {
    fs.writeFileSync(path(name), "");
    fs.utimesSync(path(name), 1e9, 1e9);
  }
  await has("blue/in/c", "blue/in/new", "green/in/b", "site/pages/new", "was/pages/a");
});

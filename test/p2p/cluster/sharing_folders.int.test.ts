import assert from "node:assert/strict";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { createCluster } from "../../../src/p2p/cluster/mod.ts";
import { eventually } from "../../support/eventually.ts";
import type { TestCluster } from "./support.ts";
import { bytes, sha256, sha256Of, testCluster } from "./support.ts";

const MIB = 2 ** 20;

async function knows(test: TestCluster, name: string, holders = 1): Promise<void> {
  await eventually(`${holders} of ${name}`, async () => {
    const [found] = await test.cluster.peer(1).search(name);
    return found?.name === name && found.holders.length === holders;
  });
}

test("a three-peer cluster that is reused between tests", async (t) => {
  await using test = await testCluster();
  const { cluster } = test;

  await t.test("downloadFolder() fetches small files in bundles, large files individually, and empty files", async () => {
    const files: Record<string, string | Uint8Array> = {
      "pics/empty": "",
      "pics/deep/er/large.bin": bytes(3 * MIB + 5),
      "pics/one chunk": bytes(256 * 1024),
      "other/no.txt": "no",
    };
    for (let i = 0; i < 600; i++) files[`pics/many/${i % 7}/${i}.txt`] = `file ${i}`;
    files["pics/many/copy of 3.txt"] = "file 3";
    await test.offer({ "peer-2": files });
    await knows(test, "pics/one chunk");
    let told = 0;
    const done = await cluster.peer(1).downloadFolder("pics", { onProgress: () => void told++ });
    assert.deepEqual([done.files, done.already, done.failed], [604, 0, []]);
    assert.ok(told > 0);
    const { downloads } = cluster.folders(1);
    for (const [name, content] of Object.entries(files)) {
      if (name.startsWith("other/")) assert.equal(existsSync(join(downloads, name)), false);
      else assert.equal(sha256Of(join(downloads, name)), sha256(content), name);
    }
    await knows(test, "pics/many/3/599.txt".replace("3/599", `${599 % 7}/599`), 2);
    const again = await cluster.peer(1).downloadFolder("pics");
    assert.deepEqual([again.files, again.already], [0, 604]);
    await assert.rejects(cluster.peer(1).downloadFolder("nothing"), { code: "not_found" });
  });

  await t.test("downloadFolder() skips and reports ambiguous names, and fetches the other files", async () => {
    await test.offer({
      "peer-2": { "f/a.txt": "two", "f/b.txt": "b" },
      "peer-3": { "f/a.txt": "three" },
    });
    await knows(test, "f/b.txt");
    await eventually("both", async () => (await cluster.peer(1).search("f/a.txt")).length === 2);
    const done = await cluster.peer(1).downloadFolder("f");
    assert.deepEqual([done.files, done.failed.map(({ name }) => name)], [1, ["f/a.txt"]]);
    const rest = await cluster.peer(1).downloadFolder("f", { holder: "peer-3" });
    assert.deepEqual([rest.files, rest.failed], [1, []]);
    assert.equal(readFileSync(join(cluster.folders(1).downloads, "f/a.txt"), "utf8"), "three");
  });

  await t.test(
    "downloads preserve mtimes, the executable bit and holes, for small and large files",
    {
      skip: process.platform === "win32",
    },
    async () => {
      const files = { "f/run.sh": "#!/bin/sh\n", "f/large.bin": bytes(8 * MIB).fill(0, MIB) };
      await test.offer({ "peer-2": files });
      const { shared } = cluster.folders(2);
      for (const [i, name] of Object.keys(files).entries()) {
        chmodSync(join(shared, name), 0o755);
        utimesSync(join(shared, name), 1e9 + i, 1e9 + i);
      }
      await cluster.peer(2).refresh();
      await knows(test, "f/run.sh");
      await cluster.peer(1).downloadFolder("f");
      await knows(test, "f/run.sh", 2);
      // From whoever downloaded it as well.
      await cluster.peer(3).download("f/run.sh", { holder: "peer-1" });
      for (
        const [peer, name, seconds] of [
          [1, "f/run.sh", 0],
          [1, "f/large.bin", 1],
          [3, "f/run.sh", 0],
        ] as const
      ) {
        const { mode, mtimeMs } = statSync(join(cluster.folders(peer).downloads, name));
        assert.deepEqual(
          [mode & 0o100, mtimeMs],
          [0o100, (1e9 + seconds) * 1_000],
          `${peer} ${name}`,
        );
      }
      const large = join(cluster.folders(1).downloads, "f/large.bin");
      assert.equal(sha256Of(large), sha256(files["f/large.bin"]));
      const { blocks } = statSync(large);
      assert.ok(blocks * 512 < 3 * MIB, `${blocks * 512} bytes of the disk`);
    },
  );

  await t.test("two peers that download from one slow holder exchange chunks", async () => {
    const content = bytes(8 * MIB, 3);
    await test.offer({ "peer-1": { "big.bin": content } });
    await knows(test, "big.bin");
    await cluster.peer(1).limit({ upBytesPerSecond: 4 * MIB });
    const [one, two] = await Promise.all(
      [2, 3].map((peer) => cluster.peer(peer).download("big.bin")),
    );
    assert.equal(sha256Of(one!.path), sha256(content));
    assert.equal(sha256Of(two!.path), sha256(content));
    const exchanged = (one!.from["peer-3"] ?? 0) + (two!.from["peer-2"] ?? 0);
    assert.ok(exchanged > MIB / 2, `${exchanged} bytes`);
  });

  await t.test("cancelling a download does not harm its slow holder", async () => {
    const content = bytes(8 * MIB, 4);
    await test.offer({ "peer-1": { "big.bin": content } });
    test.events.length = 0;
    await knows(test, "big.bin");
    await cluster.peer(1).limit({ upBytesPerSecond: MIB });
    const controller = new AbortController();
    const { signal } = controller;
    const onProgress = (): void => controller.abort(new Error("enough"));
    await assert.rejects(cluster.peer(2).download("big.bin", { signal, onProgress }), /enough/);
    await cluster.peer(1).limit({ upBytesPerSecond: 100 * MIB });
    const { path } = await cluster.peer(2).download("big.bin");
    assert.equal(sha256Of(path), sha256(content));
    assert.deepEqual(test.events.filter(({ kind }) => kind === "actor.exited"), []);
  });
});

test("a file downloaded while it was being copied is completed later, unless it was edited", async () => {
  const whole = bytes(MIB);
  const [film, notes] = [whole.slice(0, MIB / 2), bytes(MIB / 2, 2)];
  const clip = whole.slice(0, 1_000);
  const files = {
    "peer-1": {
      "film.mp4": film,
      "notes.txt": notes,
      "d/clip": clip,
      "d/new": clip,
      "d/old": clip,
    },
  };
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 3,
    seed: 7,
    files,
    watch: true,
  });
  await cluster.tracker();
  await cluster.world.advance(3_000);
  for (const name of ["film.mp4", "notes.txt"]) await cluster.peer(2).download(name);
  await cluster.peer(2).downloadFolder("d");
  const told: unknown[] = [];
  cluster.on("file.completed", ({ data }) => void told.push(data["name"]));
  const [from, to] = [cluster.folders(1).shared, cluster.folders(2).downloads];
  cluster.disk(1).put(`${from}/film.mp4`, whole);
  cluster.disk(1).put(`${from}/notes.txt`, bytes(MIB, 2));
  cluster.disk(1).put(`${from}/d/clip`, whole);
  cluster.disk(1).put(`${from}/d/new`, bytes(MIB, 3));
  cluster.disk(2).put(`${to}/notes.txt`, bytes(7));
  await cluster.world.advance(20_000);
  assert.deepEqual(told.sort(), ["d/clip", "film.mp4"]);
  for (const [name, has] of [["clip", whole], ["new", clip], ["old", clip]] as const) {
    assert.deepEqual(cluster.disk(2).read(`${to}/d/${name}`), has, name);
  }
  assert.deepEqual(cluster.disk(2).read(`${to}/film.mp4`), whole);
  assert.deepEqual(cluster.disk(2).read(`${to}/notes.txt`), bytes(7));
});

test("downloadFolder() completes while the owner is scanning, and reports that other peers may have more", async () => {
  const folder = Object.fromEntries(
    Array.from({ length: 300 }, (_, i) => [`d/${i}`, bytes(i + 1)]),
  );
  const files = { "peer-1": folder, "peer-3": { "d/more": bytes(1) } };
  const read = async (peer: string, slow: number) => {
    await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 3, files });
    cluster.disk(peer).change({ slow });
    return await cluster.peer(2).downloadFolder("d");
  };
  const late = await read("peer-1", 5);
  assert.deepEqual([late.files, late.partial], [301, undefined]);
  const never = await read("peer-3", 1e6);
  assert.deepEqual([never.files, never.partial], [300, true]);
});

test("downloadFolder() fetches changes on a repeated call, and the current version for new peers", async () => {
  const text = (content: string): Uint8Array => new TextEncoder().encode(content);
  const files = { "peer-1": { "docs/prices.txt": text("10"), "docs/same.txt": text("same") } };
  await using cluster = await createCluster({ runtime: "simulation", peers: 4, seed: 7, files });
  await cluster.tracker();
  await cluster.world.advance(1_000);
  for (const peer of [2, 3]) await cluster.peer(peer).downloadFolder("docs");
  cluster.disk(1).put(`${cluster.folders(1).shared}/docs/prices.txt`, text("2000"));
  await cluster.peer(1).refresh();
  await cluster.world.advance(1_000);
  const again = await cluster.peer(2).downloadFolder("docs");
  assert.deepEqual([again.files, again.already, again.failed], [1, 1, []]);
  await cluster.world.advance(1_000);
  // Neither the old copies nor the number of the new one are in the way of somebody else.
  const first = await cluster.peer(4).downloadFolder("docs");
  assert.deepEqual([first.files, first.failed], [2, []]);
  const { downloads } = cluster.folders(4);
  assert.deepEqual(cluster.disk(4).read(`${downloads}/docs/prices.txt`), text("2000"));
  assert.equal((await cluster.peer(3).download("docs/prices.txt")).size, 4);
});

test("download() uses the requested name, even if the content exists locally under another name", async () => {
  const one = new Uint8Array(1);
  const files = { "peer-1": { "a.txt": one, "b.txt": one } };
  await using cluster = await createCluster({ runtime: "simulation", peers: 2, seed: 7, files });
  await cluster.tracker();
  await cluster.world.advance(1_000);
  const { fileId } = (await cluster.peer(1).files())[0]!;
  const names = [];
  for (const name of ["a.txt", "b.txt"]) names.push((await cluster.peer(2).download(name)).name);
  names.push((await cluster.peer(2).download(fileId, { name: "c.txt" })).name);
  assert.deepEqual(names, ["a.txt", "b.txt", "c.txt"]);
  assert.equal((await cluster.peer(2).files()).length, 3);
});

test("downloadFolder() creates every name of files with identical content", async () => {
  const empty = new Uint8Array();
  const large = bytes(MIB);
  const files = { "f/a": large, "f/b": large, "f/c": empty, "f/d/c": empty };
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 2,
    seed: 7,
    files: { "peer-1": files, "peer-2": { "mine": empty } },
  });
  await cluster.tracker();
  await cluster.world.advance(1_000);
  await cluster.peer(2).downloadFolder("f");
  const { downloads } = cluster.folders(2);
  const there = cluster.disk(2).files().filter((path) => path.startsWith(`${downloads}/f`));
  assert.deepEqual(there, Object.keys(files).map((name) => `${downloads}/${name}`));
});

test("the write-ahead log for small files is removed soon after the download", async () => {
  const names = Array.from({ length: 50 }, (_, i) => `f/${i}`);
  const files = Object.fromEntries(names.map((name, i) => [name, bytes(i, i)]));
  const shared = { "peer-1": files };
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 2,
    seed: 7,
    files: shared,
  });
  await cluster.tracker();
  await cluster.world.advance(1_000);
  assert.equal((await cluster.peer(2).downloadFolder("f")).files, 50);
  const logs = (): string[] =>
    cluster.disk(2).files().filter((path) => /troupe.*\.log$/.test(path));
  assert.equal(logs().length, 1);
  await cluster.world.advance(60_000);
  assert.deepEqual(logs(), []);
});

test("downloadFolder() skips and reports a file whose path is occupied", async () => {
  const one = new Uint8Array(1);
  const files = { "peer-1": { "f/a": one }, "peer-2": { "f/a/b": one, "f/c": one } };
  await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 7, files });
  await cluster.tracker();
  await cluster.world.advance(1_000);
  await cluster.peer(3).download("f/a");
  const done = await cluster.peer(3).downloadFolder("f");
  assert.deepEqual([done.files, done.failed.map(({ name }) => name)], [1, ["f/a/b"]]);
});

test("downloadFolder() succeeds although peers use one name for a file and for a folder", async () => {
  const one = new Uint8Array(1);
  const files = { "peer-1": { "f/a": one }, "peer-2": { "f/a/b": one, "f/c": one } };
  // Which of the two is saved first is chance.
  for (const seed of [1, 2, 3, 4]) {
    await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed, files });
    await cluster.tracker();
    await cluster.world.advance(1_000);
    const done = await cluster.peer(3).downloadFolder("f");
    assert.deepEqual([done.files, done.failed.length], [2, 1]);
  }
});

test("the download limit applies to a folder of small files", async () => {
  const files = Object.fromEntries(
    Array.from({ length: 400 }, (_, i) => [`f/${i}`, bytes(10_000, i + 1)]),
  );
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 2,
    seed: 7,
    files: { "peer-1": files },
    limits: { downBytesPerSecond: 1_000_000 },
  });
  await cluster.tracker();
  await cluster.world.advance(1_000);
  const { files: saved, ms } = await cluster.peer(2).downloadFolder("f");
  assert.equal(saved, 400);
  assert.ok(ms > 2_500, `4 MB at 1 MB/s in ${ms} ms`);
});

test("queued downloads start by priority and obey the limits", async () => {
  const files = { "a": bytes(2 * MIB, 1), "b": bytes(2 * MIB, 2), "c": bytes(2 * MIB, 3) };
  await using test = await testCluster(
    { "peer-2": files },
    { peers: 2, limits: { downloads: 1, downBytesPerSecond: MIB / 2 } },
  );
  const { cluster } = test;
  for (const name of Object.keys(files)) await knows(test, name);
  const order: string[] = [];
  const began = performance.now();
  const get = async (name: string, priority: number): Promise<void> => {
    const { path } = await cluster.peer(1).download(name, { priority });
    assert.equal(sha256Of(path), sha256(files[name as "a"]));
    order.push(name);
  };
  const first = get("a", 0);
  await eventually("it runs", async () => {
    const { transfers } = await cluster.peer(1).status();
    return (transfers[0]?.done ?? 0) > 0;
  }, { intervalMs: 1 });
  const others = [get("b", 0), get("c", 1)];
  // The first must not end before both of them wait.
  await eventually("they wait", async () => {
    return (await cluster.peer(1).status()).transfers.length === 3;
  }, { intervalMs: 1 });
  await cluster.peer(1).limit({ downBytesPerSecond: 8 * MIB });
  await Promise.all([first, ...others]);
  assert.deepEqual(order, ["a", "c", "b"]);
  assert.ok(performance.now() - began > 400, "6 MiB at 8 MiB/s");
  await assert.rejects(cluster.peer(1).limit({ downloads: 0 }), { code: "invalid_option" });
});

test("partial downloads are purged after 30 days, unless a peer still shares the file", async () => {
  const content = bytes(MIB, 5);
  const files = { "peer-1": { "kept.bin": content } };
  await using cluster = await createCluster({ runtime: "simulation", peers: 2, seed: 7, files });
  await cluster.tracker();
  await cluster.world.advance(1_000);
  const [kept] = await cluster.peer(1).files();
  const { downloads } = cluster.folders(2);
  const disk = cluster.disk(2);
  const [old, fresh] = ["a", "b"].map((digit) => digit.repeat(64));
  for (const id of [old, fresh, kept!.fileId]) {
    for (const kind of ["part", "journal"]) disk.put(`${downloads}/.troupe/${id}.${kind}`, content);
  }
  for (const path of disk.files()) {
    if (!path.includes(`/${fresh}`) && path.includes("/.troupe/")) disk.touch(path, 1e12);
  }
  disk.put(`${downloads}/.troupe/a person's.txt`, content);
  disk.touch(`${downloads}/.troupe/a person's.txt`, 1e12);
  // One that had all and already the date of its file when the peer ended.
  const whole = "c".repeat(64);
  for (const kind of ["part", "journal"]) {
    disk.put(`${downloads}/.troupe/${whole}.${kind}`, content);
  }
  disk.touch(`${downloads}/.troupe/${whole}.part`, 1e12);
  // What a repair of a file in a folder left.
  const repair = `${cluster.folders(2).shared}/album/.troupe/${kept!.fileId}.part`;
  disk.put(repair, content);
  disk.touch(repair, 1e12);
  await cluster.restart(2);
  await cluster.world.advance(5_000);
  const left = disk.files().filter((path) => path.includes("/.troupe/"))
    .map((path) => path.slice(path.lastIndexOf("/") + 1));
  const expected = [fresh, kept!.fileId, whole].flatMap((id) => [`${id}.journal`, `${id}.part`]);
  assert.deepEqual(left, [...expected, "a person's.txt"].sort());
});

test("files and folders download despite different Unicode normalization on macOS and Linux", async () => {
  const [mac, linux] = ["NFD", "NFC"].map((form) => "Été à la\u202fmer".normalize(form));
  const files = {
    "peer-1": { [`${mac}/é mac.txt`.normalize("NFD")]: new Uint8Array(1) },
    "peer-2": { [`${linux}/linux.txt`]: new Uint8Array(2) },
  };
  await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 7, files });
  await cluster.tracker();
  await cluster.world.advance(1_000);
  // As somebody types it who has no such space on the keyboard.
  const typed = linux!.replace(/\s/g, " ");
  const done = await cluster.peer(3).downloadFolder(typed);
  assert.deepEqual([done.files, done.failed], [2, []]);
  assert.equal((await cluster.peer(2).download(`${typed}/é mac.txt`)).size, 1);
});

test("a single shared file stays current, even after a restart of the peer", async () => {
  const options = { runtime: "simulation", peers: 2, seed: 7, watch: true } as const;
  await using cluster = await createCluster(options);
  await cluster.tracker();
  const disk = cluster.disk(1);
  for (const name of ["letter.txt", "diary.txt"]) disk.put(`/home/ada/${name}`, bytes(10, 1));
  const sizes = async (): Promise<Record<string, number>> => {
    await cluster.world.advance(5_000);
    const found = await cluster.peer(2).network();
    return Object.fromEntries(found.map(({ name, size }) => [name, size]));
  };
  const { added } = await cluster.peer(1).share("/home/ada/letter.txt");
  assert.deepEqual(added, ["letter.txt"]);
  assert.deepEqual(await sizes(), { "letter.txt": 10 });
  disk.put("/home/ada/letter.txt", bytes(20, 2));
  assert.deepEqual(await sizes(), { "letter.txt": 20 });
  await cluster.restart(1);
  disk.put("/home/ada/letter.txt", bytes(30, 3));
  assert.deepEqual(await sizes(), { "letter.txt": 30 });
  assert.deepEqual((await cluster.peer(1).unshare("/home/ada/letter.txt")).removed, ["letter.txt"]);
  assert.deepEqual(await sizes(), {});
});

test("a download continues while its file grows, and never switches to another peer's file", async () => {
  const text = (content: string): Uint8Array => new TextEncoder().encode(content);
  const files = {
    "peer-1": { "film.txt": text("one, "), "todo.txt": text("- ") },
    "peer-3": { "todo.txt": text("- what nobody else is to read") },
  };
  const options = { runtime: "simulation", peers: 3, seed: 7, files, watch: true } as const;
  await using cluster = await createCluster(options);
  await cluster.tracker();
  await cluster.world.advance(1_000);
  const { path: film } = await cluster.peer(2).download("film.txt");
  const { path: todo } = await cluster.peer(2).download("todo.txt", { holder: "peer-1" });
  const { shared } = cluster.folders(1);
  await cluster.disk(1).direct.remove(`${shared}/todo.txt`);
  for (const more of ["one, two, ", "one, two, three"]) {
    cluster.disk(1).put(`${shared}/film.txt`, text(more));
    await cluster.world.advance(15_000);
    assert.deepEqual(cluster.disk(2).read(film), text(more));
  }
  assert.deepEqual(cluster.disk(2).read(todo), text("- "));
});

test("an unshared file disappears under any normalization of its name", async () => {
  const options = { runtime: "simulation", peers: 2, seed: 7, watch: true } as const;
  await using cluster = await createCluster(options);
  await cluster.tracker();
  cluster.disk(1).put(`/home/ada/mac/${"résumé.txt".normalize("NFD")}`, bytes(10, 1));
  assert.equal((await cluster.peer(1).share("/home/ada/mac")).files.length, 1);
  assert.equal((await cluster.peer(1).unshare("/home/ada/mac")).files.length, 0);
});

test(
  "a folder shared through a symlink and unshared by its real path stays unshared after a restart",
  {
    skip: process.platform === "win32",
  },
  async () => {
    await using test = await testCluster({ "peer-1": { "a.txt": "a" } }, { peers: 1 });
    const { cluster, folder } = test;
    const peer = cluster.peer(1);
    const [own, link] = [join(folder, "own"), join(folder, "link")];
    mkdirSync(own);
    writeFileSync(join(own, "letter.txt"), "private");
    symlinkSync(own, link);
    const names = (files: readonly { name: string }[]): string[] => files.map(({ name }) => name);
    assert.deepEqual(names((await peer.share(link)).files), ["a.txt", "letter.txt"]);
    assert.deepEqual(names((await peer.unshare(own)).files), ["a.txt"]);
    await cluster.restart(1);
    assert.deepEqual(names((await peer.refresh()).files), ["a.txt"]);
  },
);

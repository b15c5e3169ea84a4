import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { createCluster } from "../../../src/p2p/cluster/mod.ts";
import { eventually } from "../../support/eventually.ts";
import type { TestCluster } from "./support.ts";
import { bytes, sha256, sha256Of, testCluster } from "./support.ts";

const MIB = 2 ** 20;

/** Waits until a search at peer 1 finds `count` versions, which `holders` have each at least. */
async function find(
  test: TestCluster,
  query: string,
  { count = 1, holders: least = 1 }: { readonly count?: number; readonly holders?: number } = {},
): Promise<string[][]> {
  return await eventually(`${count} of ${query}`, async () => {
    const found = await test.cluster.peer(1).search(query);
    return found.length === count && found.every(({ holders }) => holders.length >= least) &&
      found.map(({ name, holders }) => [name, ...holders]);
  });
}

test("a three-peer cluster that is reused between tests", async (t) => {
  await using test = await testCluster();
  const { cluster } = test;

  await t.test("search() matches by exact name, then substring, then pattern, and lists the holders", async () => {
    await test.offer({
      "peer-1": { "common.txt": "same", "unique_to_peer1.txt": "1" },
      "peer-2": { "common.txt": "same", "docs/report.pdf": "pdf" },
    });
    assert.deepEqual(await find(test, "common.txt", { holders: 2 }), [[
      "common.txt",
      "peer-1",
      "peer-2",
    ]]);
    assert.deepEqual(await find(test, "report"), [["docs/report.pdf", "peer-2"]]);
    assert.deepEqual(await find(test, "*.txt", { count: 2 }), [
      ["common.txt", "peer-1", "peer-2"],
      ["unique_to_peer1.txt", "peer-1"],
    ]);
    assert.deepEqual(await cluster.peer(1).search("nothing like it"), []);
  });

  await t.test("download() saves the right content under its final name and makes the peer a holder", async () => {
    const content = bytes(5 * MIB + 17);
    await test.offer({ "peer-2": { "sub/movie.bin": content } });
    await find(test, "movie");
    let reports = 0;
    const done = await cluster.peer(3).download("sub/movie.bin", {
      onProgress: () => void reports++,
    });
    assert.equal(done.path, join(cluster.folders(3).downloads, "sub/movie.bin"));
    assert.equal(sha256Of(done.path), sha256(content));
    assert.deepEqual(done.from, { "peer-2": content.length });
    assert.ok(reports > 0);
    await eventually("the new holder", async () => {
      const [found] = await cluster.peer(1).search("movie");
      return found?.holders.join() === "peer-2,peer-3";
    });
    const again = await cluster.peer(1).download("sub/movie.bin", { holder: "peer-3" });
    assert.deepEqual(Object.keys(again.from), ["peer-3"]);
  });

  await t.test("search() lists an exact match first, and then the other files of that name", async () => {
    const names = ["notes.txt", "home/notes.txt", "work/notes.txt"];
    await test.offer({ "peer-2": Object.fromEntries(names.map((name) => [name, name])) });
    const found = await find(test, "notes.txt", { count: 3 });
    assert.deepEqual(found.map(([name]) => name), names);
    assert.equal((await cluster.peer(1).download("notes.txt")).name, "notes.txt");
  });

  await t.test("download() reports the requested name if two files have the same content", async () => {
    await test.offer({ "peer-2": { "april.txt": "a month", "may.txt": "a month" } });
    await find(test, "april.txt");
    await find(test, "may.txt");
    const [may] = await cluster.peer(1).search("may.txt");
    for (const already of [false, true]) {
      const done = await cluster.peer(1).download(may!.fileId, { name: "may.txt" });
      assert.deepEqual([done.name, done.already], ["may.txt", already]);
    }
  });

  await t.test("download() skips a file that the peer already has", async () => {
    await test.offer({
      "peer-1": { "same.txt": "same" },
      "peer-2": { "same.txt": "same", "other.txt": "other" },
    });
    await find(test, "other.txt");
    const own = await cluster.peer(1).download("same.txt");
    assert.deepEqual([own.already, own.path], [true, join(cluster.folders(1).shared, "same.txt")]);
    await cluster.peer(1).download("other.txt");
    const again = await cluster.peer(1).download("other.txt");
    assert.deepEqual([again.already, again.from], [true, {}]);
  });

  await t.test("download() fetches a removed file again, even before the peer notices the removal", async () => {
    const files = { "a.txt": "a", "sub/b.txt": "b" };
    await test.offer({ "peer-1": files, "peer-2": files });
    await find(test, "*", { count: 2, holders: 2 });
    for (const name of Object.keys(files)) rmSync(join(cluster.folders(1).shared, name));
    const { already, path } = await cluster.peer(1).download("a.txt");
    assert.deepEqual([already, readFileSync(path, "utf8")], [false, "a"]);
    const folder = await cluster.peer(1).downloadFolder("sub");
    assert.deepEqual([folder.files, folder.already], [1, 0]);
  });

  await t.test("concurrent downloads of one file share one transfer", async () => {
    const content = bytes(8 * MIB);
    await test.offer({ "peer-2": { "big.bin": content } });
    await find(test, "big.bin");
    const [one, two] = await Promise.all([1, 2].map(() => cluster.peer(1).download("big.bin")));
    assert.deepEqual(one, two);
    assert.deepEqual(one?.from, { "peer-2": content.length });
  });

  await t.test("download() handles files of zero bytes, one chunk, and one chunk plus one byte", async () => {
    const sizes = { "empty": 0, "single": 256 * 1024, "chunks": MIB, "more": 256 * 1024 + 1 };
    const files = Object.fromEntries(
      Object.entries(sizes).map(([name, size]) => [name, bytes(size)]),
    );
    await test.offer({ "peer-2": files });
    for (const name of Object.keys(sizes)) {
      await find(test, name);
      const { path } = await cluster.peer(1).download(name);
      assert.equal(sha256Of(path), sha256(files[name] as Uint8Array), name);
    }
  });

  await t.test("two files with the same name and different content are downloaded by ID", async () => {
    await test.offer({
      "peer-2": { "fileA.txt": "even" },
      "peer-3": { "fileA.txt": "odd!" },
    });
    await find(test, "fileA.txt", { count: 2 });
    const found = await cluster.peer(1).search("fileA.txt");
    await assert.rejects(cluster.peer(1).download("fileA.txt"), { code: "ambiguous" });
    for (const { fileId, holders } of found) {
      const { path } = await cluster.peer(1).download(fileId);
      assert.equal(readFileSync(path, "utf8"), holders[0] === "peer-2" ? "even" : "odd!");
    }
    assert.deepEqual(
      readdirSync(cluster.folders(1).downloads).filter((name) => name !== ".troupe"),
      [
        "fileA (2).txt",
        "fileA.txt",
      ],
    );
  });

  await t.test("refresh() reports added and removed files and updates the index", async () => {
    await test.offer({ "peer-1": { "old.txt": "old" } });
    await find(test, "old.txt");
    rmSync(join(cluster.folders(1).shared, "old.txt"));
    test.share("peer-1", "new.txt", "new");
    const { added, removed, files } = await cluster.peer(1).refresh();
    assert.deepEqual(
      [added, removed, files.map(({ name }) => name)],
      [["new.txt"], ["old.txt"], ["new.txt"]],
    );
    assert.deepEqual((await cluster.peer(2).network()).map(({ name }) => name), ["new.txt"]);
  });

  await t.test("a peer keeps sharing after its downloads folder is removed", async () => {
    await test.offer({});
    rmSync(cluster.folders(1).downloads, { recursive: true });
    test.share("peer-1", "a.txt", "a");
    assert.deepEqual((await cluster.peer(1).refresh()).added, ["a.txt"]);
  });

  await t.test("download() returns the current version of a changed file, and rejects a deleted file without leaving data", async () => {
    await test.offer({
      "peer-2": { "changes.bin": bytes(MIB, 1), "vanishes.bin": bytes(MIB, 2) },
    });
    await find(test, "*.bin", { count: 2 });
    const { shared } = cluster.folders(2);
    writeFileSync(join(shared, "changes.bin"), bytes(MIB, 3));
    rmSync(join(shared, "vanishes.bin"));
    const [peer, options] = [cluster.peer(1), { holder: "peer-2" }];
    const [{ path }] = await Promise.all([
      peer.download("changes.bin", options),
      assert.rejects(peer.download("vanishes.bin", options), { message: /vanishes\.bin/ }),
    ]);
    assert.equal(sha256Of(path), sha256(bytes(MIB, 3)));
    assert.equal(existsSync(join(cluster.folders(1).downloads, "vanishes.bin")), false);
    assert.deepEqual((await peer.network()).map(({ name }) => name), ["changes.bin"]);
  });

  await t.test("unsafe names in a shared folder are rejected, and the other files are shared", async () => {
    await test.offer({
      "peer-1": { "good.txt": "good", "...": "dots", ".Troupe": "reserved" },
    });
    const { refused, files } = await cluster.peer(1).refresh();
    assert.deepEqual(files.map(({ name }) => name), ["good.txt"]);
    assert.deepEqual(refused.map(({ name }) => name).sort(), ['"..."']);
  });

  await t.test("errors name the unknown file, peer or holder", async () => {
    await test.offer({ "peer-1": { "a.txt": "a" } });
    await find(test, "a.txt");
    await assert.rejects(cluster.peer(2).download("b.txt"), /b\.txt/);
    await assert.rejects(
      cluster.peer(2).download("a.txt", { holder: "peer-2" }),
      /peer-2 does not have a\.txt; download it from peer-1/,
    );
    assert.throws(() => cluster.peer(4), /peer is "4", expected one of peer-1, peer-2, peer-3/);
    assert.throws(() => cluster.peer("nobody"), /nobody/);
  });
});

test("three peers with slow downloads and crashes", async (t) => {
  // The downloads take 40 s, so that none is over before something happens to it.
  await using test = await testCluster({}, { limits: { downBytesPerSecond: MIB / 10 } });
  const { cluster } = test;

  await t.test("a download can be aborted by signal and cancelled by ID", async () => {
    await test.offer({ "peer-2": { "big.bin": bytes(4 * MIB) } });
    await find(test, "big.bin");
    const controller = new AbortController();
    const aborted = cluster.peer(1).download("big.bin", {
      signal: controller.signal,
      onProgress: () => controller.abort(),
    });
    await assert.rejects(aborted, { code: "aborted" });
    let cancelled = false;
    const cancelling = cluster.peer(1).download("big.bin", {
      onProgress: ({ id }) => {
        if (!cancelled) void cluster.peer(1).cancel(id);
        cancelled = true;
      },
    });
    await assert.rejects(cancelling, /cancelled/);
    assert.equal(await cluster.peer(1).cancel("d99"), false);
  });

  await t.test("a download fails when all holders crash, and later resumes where it stopped", async () => {
    const content = bytes(4 * MIB, 5);
    await test.offer({ "peer-2": { "big.bin": content } });
    await find(test, "big.bin");
    const lost = cluster.peer(3).download("big.bin", { holder: "peer-2" });
    await eventually("it runs", async () => {
      const { transfers } = await cluster.peer(3).status();
      return (transfers[0]?.done ?? 0) > 0;
    }, { intervalMs: 1 });
    await cluster.crash(2, "terminate", { hold: true });
    await assert.rejects(lost, (error: Error & { code?: string }) => {
      assert.ok(["incomplete", "no_holder"].includes(String(error.code)), error.message);
      return true;
    });
    assert.equal(existsSync(join(cluster.folders(3).downloads, "big.bin")), false);
    await cluster.restart(2);
    await find(test, "big.bin");
    await cluster.peer(3).limit({ downBytesPerSecond: 100 * MIB });
    const done = await cluster.peer(3).download("big.bin");
    assert.equal(sha256Of(done.path), sha256(content));
    assert.ok(
      (done.from["peer-2"] ?? 0) < content.length,
      "what was verified is not fetched again",
    );
  });

  await t.test("a crashed holder is removed from the index, even if it was the tracker", async () => {
    await test.offer({
      "peer-1": { "one.txt": "1" },
      "peer-2": { "two.txt": "2" },
      "peer-3": { "three.txt": "3" },
    });
    await eventually("all three", async () => (await cluster.peer(1).network()).length === 3);
    const { tracker, epoch } = await cluster.tracker();
    await cluster.crash(tracker, "terminate", { hold: true });
    await cluster.tracker({ above: epoch });
    const survivor = cluster.peers.find((id) => id !== tracker) as string;
    await eventually("the dead to be gone", async () => {
      const found = await cluster.peer(survivor).network();
      return found.length === 2 && found.every(({ holders }) => !holders.includes(tracker));
    });
    await cluster.restart(tracker);
  });
});

test("a download from any holder survives the failure of a concurrent download from a crashed holder", async () => {
  const files = { "a.bin": bytes(MIB) };
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 3,
    seed: 7,
    restart: false,
    files: { "peer-1": files, "peer-2": files },
    limits: { upBytesPerSecond: 100_000 },
  });
  await cluster.tracker();
  await cluster.world.advance(1_000);
  const one = assert.rejects(cluster.peer(3).download("a.bin", { holder: "peer-1" }));
  await cluster.world.advance(100);
  const any = cluster.peer(3).download("a.bin");
  await cluster.world.advance(100);
  await cluster.crash(1);
  await one;
  assert.ok((await any).from["peer-2"]! > 0);
});

test("download() waits for an unannounced file, even if other peers have similar or equal names", async () => {
  const files = { "data.txt": bytes(10), "b.txt": bytes(20) };
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 4,
    seed: 7,
    files: {
      "peer-1": files,
      "peer-2": files,
      "peer-4": { "a.txt": bytes(30), "b.txt": files["b.txt"] },
    },
  });
  cluster.faults.disk("peer-4", { slow: 50 });
  const news = cluster.peer(3).download("a.txt");
  const known = cluster.peer(3).download("b.txt", { holder: "peer-4" });
  assert.deepEqual((await news).from, { "peer-4": 30 });
  assert.deepEqual((await known).from, { "peer-4": 20 });
});

test("a restarted peer scans its folders before it lists or verifies its files", async () => {
  const files = { "a.txt": bytes(10), "b.txt": bytes(20) };
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 3,
    seed: 7,
    files: { "peer-1": files },
  });
  await cluster.crash(1);
  assert.equal((await cluster.peer(1).files()).length, 2);
  await cluster.crash(1);
  assert.equal((await cluster.peer(1).verify()).files, 2);
});

test("changed limits persist across a peer's restart", async () => {
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 3,
    seed: 7,
    files: { "peer-1": { "a.bin": bytes(MIB) } },
  });
  await cluster.peer(1).limit({ upBytesPerSecond: MIB / 10 });
  await cluster.peer(1).limit({ uploads: 2 });
  await cluster.crash(1);
  assert.equal((await cluster.peer(1).files()).length, 1);
  const { ms } = await cluster.peer(2).download("a.bin");
  // Virtual time; the last chunk goes on credit.
  assert.ok(ms > 5_000, `${ms} ms`);
});

test("a peer holds both of two files with the same name, even at the maximum name length", async () => {
  const name = `${"я".repeat(125)}.txt`;
  const files = {
    "peer-1": { [name]: new Uint8Array(1) },
    "peer-2": { [name]: new Uint8Array(2) },
  };
  await using cluster = await createCluster({ runtime: "simulation", peers: 3, seed: 7, files });
  // The tracker need not announce what it has.
  const id = (await cluster.tracker()).tracker === "peer-1" ? "peer-2" : "peer-1";
  await cluster.world.advance(1_000);
  const found = await cluster.peer(id).search(name);
  for (const { fileId } of found) await cluster.peer(id).download(fileId);
  await cluster.world.advance(1_000);
  for (const { fileId } of found) {
    const versions = await cluster.peer(3).search(fileId);
    assert.ok(versions.some(({ holders }) => holders.includes(id)), fileId);
  }
});

test("a tracker reports a complete index once, even if its own files come last or a silent peer crashes", async () => {
  for (const peers of [1, 3]) {
    const said: unknown[] = [];
    await using cluster = await createCluster({
      runtime: "simulation",
      peers,
      seed: 4,
      restart: false,
    });
    cluster.on("catalogue.complete", ({ data }) => void said.push(data["peer"]));
    if (peers === 3) cluster.faults.disk(3, { stalled: true });
    const { tracker } = await cluster.tracker();
    await cluster.world.advance(500);
    if (peers === 3) await cluster.crash(3);
    await cluster.world.advance(500);
    assert.deepEqual(said, [tracker]);
  }
});

test("a download that finishes during a scan is shared", async () => {
  const files = { "peer-2": { "a.txt": new Uint8Array(1) } };
  await using cluster = await createCluster({ runtime: "simulation", peers: 2, seed: 7, files });
  await cluster.tracker();
  const { downloads } = cluster.folders(1);
  for (let i = 0; i < 100; i++) cluster.disk(1).put(`${downloads}/old/${i}`, new Uint8Array(1));
  const scan = cluster.peer(1).refresh();
  await cluster.peer(1).download("a.txt");
  assert.deepEqual((await scan).removed, []);
  const shared = await cluster.peer(1).files();
  assert.ok(shared.some(({ name }) => name === "a.txt"));
});

test("a download from one specific holder completes although the holder is slow", async () => {
  const content = bytes(MIB);
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 2,
    seed: 7,
    files: { "peer-1": { "a.bin": content } },
    limits: { upBytesPerSecond: 50_000 },
  });
  await cluster.tracker();
  await cluster.world.advance(1_000);
  const { from } = await cluster.peer(2).download("a.bin", { holder: "peer-1" });
  assert.deepEqual(from, { "peer-1": content.length });
});

test("downloads from a holder with a low upload limit complete without a stall report", async () => {
  const content = bytes(MIB);
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 5,
    seed: 7,
    files: { "peer-1": { "a.bin": content } },
    limits: { upBytesPerSecond: 10_000 },
    // It takes minutes, in which heartbeats would be most of the work.
    timers: { heartbeat: 1_000, timeoutMin: 4_000, timeoutMax: 6_000 },
  });
  const lost: unknown[] = [];
  cluster.on("download.holder_lost", ({ data }) => void lost.push(data["why"]));
  await cluster.tracker();
  await cluster.world.advance(1_000);
  await Promise.all([2, 3, 4, 5].map((peer) => cluster.peer(peer).download("a.bin")));
  assert.deepEqual(lost, []);
});

test("queued downloads can be cancelled like running downloads", async () => {
  const files = { a: bytes(MIB, 1), b: bytes(MIB, 2), "f/c": bytes(MIB, 3) };
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 2,
    seed: 7,
    files: { "peer-1": files },
    limits: { downloads: 1, upBytesPerSecond: 100_000 },
  });
  await cluster.tracker();
  await cluster.world.advance(1_000);
  const peer = cluster.peer(2);
  const ended = [peer.download("a"), peer.download("b"), peer.downloadFolder("f")].map((one) =>
    assert.rejects(one, { code: "aborted" })
  );
  await cluster.world.advance(100);
  for (const id of ["d1", "d2", "d3"]) assert.equal(await peer.cancel(id), true);
  await Promise.all(ended);
});

// What the index of a peer decides after a restart.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { ActorContext } from "../../../../src/actors/mod.ts";
import { SharedFiles } from "../../../../src/p2p/peer/index/shared_files.ts";
import {
  buildManifest,
  DAY_MS,
  ManifestStore,
  MIN_QUIET_MS,
  toFileVersion,
  TOMBSTONE_RETENTION_MS,
  tombstoneCovers,
} from "../../../../src/p2p/sharing/mod.ts";
import { costly } from "../../../support/costly.ts";
import { root } from "../../../root.ts";
import { hashing } from "../../sharing/download_world.ts";
import { MemoryDisk } from "../../sharing/memory_disk.ts";
import { virtualClock } from "../../sharing/virtual_clock.ts";
import { scanAll } from "./test_peer.ts";

// The samples of format 1 contain these paths.
const SHARED = "/srv/troupe/files/peer-1";
const DOWNLOADS = "/srv/troupe/fetched/peer-2";

/** One peer's disk, on which the peer can be started repeatedly. */
class Machine {
  readonly clock = virtualClock();
  readonly disk = new MemoryDisk(this.clock);
  #running: SharedFiles | undefined;

  static async with(files: Readonly<Record<string, string>>): Promise<Machine> {
    const machine = new Machine();
    for (const path of [SHARED, DOWNLOADS, "/state"]) await machine.disk.makeDirectory(path);
    for (const [name, text] of Object.entries(files)) machine.write(`${SHARED}/${name}`, text);
    await machine.wait(5_000);
    return machine;
  }

  write(path: string, text: string): void {
    this.disk.put(path, new TextEncoder().encode(text));
  }

  wait(ms: number): Promise<void> {
    return this.clock.run(new Promise((resolve) => void this.clock.setTimeout(resolve, ms)));
  }

  async stop(): Promise<void> {
    if (this.#running !== undefined) await this.clock.run(this.#running[Symbol.asyncDispose]());
    this.#running = undefined;
  }

  /** Starts or restarts the peer, and waits for its first scan. */
  async start(shared: string = SHARED, downloads: string = DOWNLOADS): Promise<SharedFiles> {
    const files = await this.create(shared, downloads);
    await this.scan();
    return files;
  }

  /** Starts or restarts the peer without a scan. */
  async create(shared: string, downloads: string): Promise<SharedFiles> {
    await this.stop();
    const { disk, clock } = this;
    const { signal } = new AbortController();
    const ctx = { disk, hashing, clock, signal } as unknown as ActorContext;
    const store = new ManifestStore(ctx, "/state/manifests", "peer-1");
    const files = new SharedFiles(ctx, {
      peer: "peer-1",
      shared: [shared],
      downloads,
      store,
    });
    this.#running = files;
    return files;
  }

  async scan(): Promise<void> {
    await this.clock.run(scanAll(this.#running!));
  }
}

function deletedNames(files: SharedFiles): string[] {
  return files.tombstones.all().map(({ name }) => name).sort();
}

function sharedNames(files: SharedFiles): string[] {
  return files.holder.files().map(({ file }) => file.name);
}

test("a deletion survives a restart, and a file that is put back gets a later number", async () => {
  const machine = await Machine.with({ "a": "a", "b": "b" });
  const before = (await machine.start()).announced("a")!.origin;
  await machine.disk.rename(`${SHARED}/a`, "/state/a");
  await machine.scan();
  await machine.stop();
  await machine.disk.rename("/state/a", `${SHARED}/a`);
  const files = await machine.start();
  const [tombstone] = files.tombstones.get("a");
  assert.equal(tombstoneCovers(tombstone!, before), true);
  assert.equal(tombstoneCovers(tombstone!, files.announced("a")!.origin), false);
});

test("files that were deleted or ignored while the peer was stopped get tombstones", async () => {
  const machine = await Machine.with({ "a": "a", "b": "b", "env": "secret" });
  await machine.start();
  await machine.stop();
  await machine.disk.remove(`${SHARED}/a`);
  machine.write(`${SHARED}/.troupeignore`, "env\nprivate");
  machine.write(`${SHARED}/private`, "never shared");
  assert.deepEqual(deletedNames(await machine.start()), ["a", "env"]);
});

test("an unshared or unavailable folder causes no tombstones", async () => {
  const machine = await Machine.with({ "a": "a" });
  await machine.start();
  await machine.stop();
  await machine.disk.remove(`${SHARED}/a`);
  assert.deepEqual(deletedNames(await machine.start()), [], "an empty mount point");
  machine.write(`${SHARED}/a`, "a");
  const files = await machine.start();
  await files.folders.remove(machine.disk, SHARED);
  await machine.scan();
  assert.deepEqual(sharedNames(files), []);
  assert.deepEqual(deletedNames(files), []);
});

test("a tombstone does not reveal an ignored name from the notes of another share", async () => {
  const machine = await Machine.with({ "inner/a": "a", ".troupeignore": "inner/" });
  await machine.start(`${SHARED}/inner`);
  assert.deepEqual(deletedNames(await machine.start(SHARED)), []);
});

test("a tombstone expires after the retention time", async () => {
  const machine = await Machine.with({ "a": "a", "b": "b" });
  await machine.start();
  await machine.disk.remove(`${SHARED}/a`);
  await machine.scan();
  await machine.stop();
  await machine.wait(TOMBSTONE_RETENTION_MS - DAY_MS);
  assert.deepEqual(deletedNames(await machine.start()), ["a"]);
  await machine.stop();
  await machine.wait(2 * DAY_MS);
  assert.deepEqual(deletedNames(await machine.start()), []);
});

test("a running peer frees its expired tombstones", async () => {
  const machine = await Machine.with({ "a": "a", "b": "b", "c": "c" });
  const { tombstones } = await machine.start();
  await machine.disk.remove(`${SHARED}/a`);
  await machine.scan();
  await machine.wait(TOMBSTONE_RETENTION_MS + DAY_MS);
  await machine.disk.remove(`${SHARED}/b`);
  await machine.scan();
  assert.equal(tombstones.all().length, 1);
});

test("a restart keeps a sequence number, and a new modification time raises it", async () => {
  const machine = await Machine.with({});
  // The file is so new that its hash is not trusted after the restart.
  machine.write(`${SHARED}/a`, "a");
  const { n } = (await machine.start()).announced("a")!.origin!;
  await machine.wait(5_000);
  const files = await machine.start();
  assert.equal(files.announced("a")!.origin!.n, n);
  machine.write(`${SHARED}/a`, "a");
  await machine.scan();
  assert.ok(files.announced("a")!.origin!.n > n);
});

test("a removed download stays removed from the index after a restart", async () => {
  const machine = await Machine.with({});
  const { disk, clock } = machine;
  const path = `${DOWNLOADS}/a`;
  const files = await machine.start();
  machine.write(path, "a");
  const file = toFileVersion("a", path, (await disk.stat(path))!);
  const manifest = await buildManifest({ disk, hashing, clock }, file);
  files.addDownload(file, manifest, { name: "a", fileId: manifest.fileId });
  const restarted = await machine.start();
  assert.equal(restarted.index.findDownloads("a").length, 1);
  restarted.index.remove(restarted.index.get(path)!);
  // The same file at that path is now the user's own.
  assert.deepEqual((await machine.start()).index.findDownloads("a"), []);
});

test("downloads stay in the index if it is rewritten before the first scan ends", async () => {
  const machine = await Machine.with({});
  const { disk, clock } = machine;
  const files = await machine.start();
  machine.write(`${DOWNLOADS}/a`, "a");
  const file = toFileVersion("a", `${DOWNLOADS}/a`, (await disk.stat(`${DOWNLOADS}/a`))!);
  const manifest = await buildManifest({ disk, hashing, clock }, file);
  files.addDownload(file, manifest, { name: "a", fileId: manifest.fileId });
  await machine.stop();
  // After the download folder has moved, the next save rewrites the index.
  await disk.makeDirectory("/moved/.troupe");
  for (const name of ["a", ".troupe/came"]) {
    await disk.rename(`${DOWNLOADS}/${name}`, `/moved/${name}`);
  }
  const early = await machine.create(SHARED, "/moved");
  await clock.run(early.loaded().then(() => early.flush()));
  assert.equal((await machine.start(SHARED, "/moved")).index.findDownloads("a").length, 1);
});

test("a download that is saved again after the user removed it is offered again", async () => {
  const machine = await Machine.with({});
  const { disk, clock } = machine;
  const path = `${DOWNLOADS}/a`;
  const files = await machine.start();
  for (const text of ["first", "second"]) {
    await disk.remove(path);
    await machine.scan();
    assert.deepEqual(sharedNames(files), []);
    machine.write(path, text);
    const file = toFileVersion("a", path, (await disk.stat(path))!);
    const manifest = await buildManifest({ disk, hashing, clock }, file);
    files.addDownload(file, manifest, { name: "a", fileId: manifest.fileId });
    assert.equal(files.announced("a")!.fileId, manifest.fileId);
  }
  assert.equal((await machine.start()).announced("a")!.size, "second".length);
});

test("index records that a full disk rejected are written by the next save", async () => {
  const machine = await Machine.with({ "a": "a", "b": "b" });
  const files = await machine.start();
  await machine.disk.remove(`${SHARED}/a`);
  machine.disk.fault = (operation) => operation === "write" ? "ENOSPC" : undefined;
  await machine.scan();
  await machine.clock.run(files.flush());
  machine.disk.fault = () => undefined;
  await machine.stop();
  machine.write(`${SHARED}/a`, "a");
  assert.deepEqual(deletedNames(await machine.start()), ["a"]);
});

test("an index in format 1 is converted, and keeps its sequence numbers and downloads", async () => {
  const machine = await Machine.with({ "docs/plan.txt": "second version\n" });
  const sample = (name: string): string =>
    readFileSync(join(root(), "test", "p2p", "sharing", "fixtures", name), "utf8");
  const stores = ["/state/manifests", `${DOWNLOADS}/.troupe/came`] as const;
  machine.write(stores[0], sample("format_1_own.txt"));
  machine.write(stores[1], sample("format_1_downloads.txt"));
  machine.write(`${DOWNLOADS}/docs/plan.txt`, "second version\n");
  machine.write(`${DOWNLOADS}/docs/edited.txt`, "my edit\n");
  for (const run of ["from format 1", "from format 2"]) {
    const files = await machine.start();
    const origin = { by: "b163b968e71f8c71", n: 1798272379780 };
    const { source, content } = files.index.findDownloads("docs/edited.txt")[0]!.entry;
    assert.deepEqual(source!.origin, origin, run);
    assert.notEqual(source!.fileId, content!.manifest.fileId, "the edit is still recognized");
    assert.equal(
      files.index.findDownloads("docs/plan.txt")[0]!.entry.source!.origin!.n,
      1798272383773,
    );
    assert.ok(files.announced("docs/plan.txt")!.origin!.n >= 1798272383773);
    assert.equal(tombstoneCovers(files.tombstones.get("docs/edited.txt")[0]!, origin), true);
    await machine.stop();
    for (const path of stores) {
      assert.match(
        new TextDecoder().decode(machine.disk.bytesOf(path)),
        /^\w+ troupe-manifests 2 /,
      );
    }
  }
});

for (const during of ["empty", "absent", "incomplete"] as const) {
  test(`an ignored file stays private while .troupeignore is ${during} during a save`, async () => {
    const rules = `${SHARED}/d/.troupeignore`;
    const machine = await Machine.with({ "d/e/env": "x", "d/.troupeignore": "*.log\nenv\n" });
    const files = await machine.start();
    const truncate = async (): Promise<void> => {
      if (during === "absent") await machine.disk.remove(rules);
      else machine.write(rules, during === "empty" ? "" : "*.log\n.e");
    };
    for (let save = 0; save < 3; save++) {
      await truncate();
      await machine.scan();
      await machine.wait(MIN_QUIET_MS - 100);
      await machine.scan();
      assert.equal(sharedNames(files).includes("d/e/env"), false);
      machine.write(rules, "*.log\nenv\n");
      await machine.scan();
    }
    await truncate();
    const { unsettled } = await machine.clock.run(files.startScan());
    await machine.wait(unsettled.get(rules)!.wait);
    await machine.scan();
    assert.equal(sharedNames(files).includes("d/e/env"), true, "a lasting change applies");
  });
}

test("a stricter ignore rule applies immediately, even if the same save removes another rule", async () => {
  const machine = await Machine.with({ "a": "a", "b": "b", ".troupeignore": "a" });
  const files = await machine.start();
  machine.write(`${SHARED}/.troupeignore`, "b");
  await machine.scan();
  assert.deepEqual(sharedNames(files), []);
});

test("the previous rules apply while a program keeps .troupeignore open", async () => {
  const machine = await Machine.with({ "env": "x", ".troupeignore": "env" });
  const files = await machine.start();
  machine.write(`${SHARED}/.troupeignore`, "");
  machine.disk.written.add(`${SHARED}/.troupeignore`);
  await machine.scan();
  await machine.wait(10_000);
  await machine.scan();
  assert.equal(sharedNames(files).includes("env"), false);
});

test("a peer that starts during a save of .troupeignore waits for the rules", async () => {
  const machine = await Machine.with({ "env": "x" });
  machine.write(`${SHARED}/.troupeignore`, "");
  machine.clock.setTimeout(() => machine.write(`${SHARED}/.troupeignore`, "env"), 1_000);
  assert.deepEqual(sharedNames(await machine.start()), []);
});

test("a replaced folder is offline if it is shared again only after the start", async () => {
  const machine = await Machine.with({ "a": "a" });
  const shareExtra = async (): Promise<string[]> => {
    const files = await machine.start();
    await files.addFolder("/extra");
    const { refused } = await machine.clock.run(scanAll(files));
    assert.deepEqual(deletedNames(files), []);
    return refused.map(({ name }) => name);
  };
  machine.write("/extra/photo", "photo");
  assert.deepEqual(await shareExtra(), []);
  await machine.disk.rename("/extra", "/unmounted");
  machine.write("/extra/stray", "stray");
  assert.deepEqual(await shareExtra(), ["/extra"]);
});

costly.test("a folder that is shared while the index loads reports its earlier deletions", async () => {
  const names = Array.from({ length: 1_200 }, (_, n) => `${1_000 + n}`);
  const machine = await Machine.with(Object.fromEntries(names.map((name) => [name, name])));
  await machine.start();
  await machine.disk.makeDirectory("/other");
  const files = await machine.create("/other", DOWNLOADS);
  await machine.disk.remove(`${SHARED}/1000`);
  let shared;
  const restore = files.index.restore.bind(files.index);
  files.index.restore = (known) => {
    shared ??= files.addFolder(SHARED);
    restore(known);
  };
  await machine.scan();
  await machine.clock.run(shared);
  await machine.scan();
  assert.deepEqual(deletedNames(files), ["1000"]);
});

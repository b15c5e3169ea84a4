import assert from "node:assert/strict";
import { test } from "node:test";
import type { ActorContext, Disk, DiskFile, FileStat } from "../../../../src/actors/mod.ts";
import { SharedFiles } from "../../../../src/p2p/peer/index/shared_files.ts";
import { verifyShared } from "../../../../src/p2p/peer/download/verify_shared.ts";
import { buildManifest, ManifestStore, toFileVersion } from "../../../../src/p2p/sharing/mod.ts";
import { bound } from "../../sharing/bound_disk.ts";
import { hashing } from "../../sharing/download_world.ts";
import { MemoryDisk } from "../../sharing/memory_disk.ts";
import { virtualClock } from "../../sharing/virtual_clock.ts";
import { scanAll } from "./test_peer.ts";
import { costly } from "../../../support/costly.ts";

const FOLDERS = { peer: "peer-1", shared: ["/shared"], downloads: "/downloads" };

/** `disk` with times of two seconds, as memory sticks have. */
function coarse(disk: Disk): Disk {
  const rounded = <T extends FileStat | undefined>(stat: T): T =>
    stat && { ...stat, mtime: Math.floor(stat.mtime / 2_000) * 2_000 };
  const opened = (file: DiskFile): DiskFile => {
    const stat = async (): Promise<FileStat> => rounded(await file.stat());
    return {
      read: (into, position) => file.read(into, position),
      write: (bytes, position) => file.write(bytes, position),
      truncate: (size) => file.truncate(size),
      stat,
      sync: () => file.sync(),
      close: () => file.close(),
      [Symbol.asyncDispose]: () => file.close(),
    };
  };
  return {
    ...bound(disk),
    open: async (path, mode) => opened(await disk.open(path, mode)),
    stat: async (path) => rounded(await disk.stat(path)),
  };
}

test("a scan detects a second write within the same timestamp on a disk with coarse times", async () => {
  const clock = virtualClock();
  const memory = new MemoryDisk(clock);
  const disk = coarse(memory);
  for (const folder of ["/shared", "/downloads", "/state"]) await disk.makeDirectory(folder);
  const store = new ManifestStore({ disk, hashing, clock }, "/state/manifests", "peer-1");
  const ctx = { disk, hashing, clock } as unknown as ActorContext;
  const sharedFiles = new SharedFiles(ctx, { ...FOLDERS, store });
  memory.put("/shared/a", new Uint8Array([1]));
  await clock.run(scanAll(sharedFiles));
  {
    await using file = await disk.open("/shared/a", "write");
    await file.write(new Uint8Array([2]), 0);
  }
  assert.deepEqual((await clock.run(scanAll(sharedFiles))).added, ["a"]);
});

test("a file that is open for writing is shared only after 30 s without a write", async () => {
  const { clock, disk, open } = await foldersWith({ "/shared/a": 1 });
  for (const path of ["/shared/film", "/shared/log"]) {
    disk.put(path, new Uint8Array(2 ** 20));
    disk.written.add(path);
  }
  const sharedFiles = open();
  const shared = async (ms: number): Promise<string[]> => {
    await clock.run(new Promise<void>((resolve) => void clock.setTimeout(resolve, ms)));
    const look = await clock.run(sharedFiles.startScan({ postponeRecent: true }));
    await clock.run(look.change);
    return sharedFiles.holder.files().map(({ file }) => file.name);
  };
  assert.deepEqual(await shared(2_500), ["a"]);
  disk.written.delete("/shared/film");
  assert.deepEqual(await shared(0), ["a", "film"]);
  assert.deepEqual(await shared(30_000), ["a", "film", "log"]);
});

/** Folders with files of one byte that were written one second after the other. */
async function foldersWith(files: Readonly<Record<string, number>>): Promise<{
  clock: ReturnType<typeof virtualClock>;
  disk: MemoryDisk;
  open: () => SharedFiles;
  /** Does `work` while a new file is hashed. */
  duringScan: (sharedFiles: SharedFiles, work: () => Promise<void>) => Promise<void>;
}> {
  const clock = virtualClock();
  const disk = new MemoryDisk(clock);
  for (const folder of ["/shared", "/downloads", "/state"]) await disk.makeDirectory(folder);
  const later = (): Promise<void> =>
    clock.run(new Promise((resolve) => void clock.setTimeout(resolve, 1_000)));
  const put = async (path: string, byte: number): Promise<void> => {
    disk.put(path, new Uint8Array([byte]));
    await later();
  };
  for (const [path, byte] of Object.entries(files)) await put(path, byte);
  let onHashing = (): void => {};
  const { signal } = new AbortController();
  const ctx = { disk, hashing, clock, signal } as unknown as ActorContext;
  return {
    clock,
    disk,
    open: () => {
      const store = new ManifestStore({ disk, hashing, clock }, "/state/manifests", "peer-1");
      return new SharedFiles(ctx, { ...FOLDERS, store, hashing: () => onHashing() });
    },
    async duringScan(sharedFiles, work) {
      await put("/shared/new", 9);
      let done: Promise<void> | undefined;
      onHashing = () => void (done ??= work());
      await clock.run(scanAll(sharedFiles));
      await clock.run(done!);
    },
  };
}

/** Has `sharedFiles` take what lies under `name` among the downloads for one. */
async function fetched(sharedFiles: SharedFiles, disk: MemoryDisk, name: string): Promise<void> {
  const path = `/downloads/${name}`;
  const file = toFileVersion(name, path, (await disk.stat(path))!);
  await sharedFiles.add(
    path,
    name,
    await buildManifest({ disk, hashing, clock: virtualClock() }, file),
  );
}

test("a file that is found damaged during a scan stays unshared after a restart", async () => {
  const { clock, open, duringScan } = await foldersWith({ "/shared/a": 1 });
  const sharedFiles = open();
  await clock.run(scanAll(sharedFiles));
  await duringScan(sharedFiles, () => sharedFiles.withdraw(sharedFiles.holder.named("a")!, "0"));
  const restarted = open();
  await clock.run(scanAll(restarted));
  assert.deepEqual(restarted.page("").files.map(({ name }) => name), ["new"]);
});

test("a file that is repaired during a scan stays shared", async () => {
  const { clock, disk, open, duringScan } = await foldersWith({ "/downloads/a": 1 });
  const sharedFiles = open();
  await clock.run(fetched(sharedFiles, disk, "a"));
  const { manifest } = sharedFiles.holder.named("a")!;
  await duringScan(sharedFiles, async () => {
    disk.put("/downloads/a", new Uint8Array([1]));
    await sharedFiles.add("/downloads/a", "a", manifest);
  });
  assert.equal(await sharedFiles.find(manifest.fileId), "/downloads/a");
});

test("a removed file that is downloaded again during a scan stays shared", async () => {
  const { clock, disk, open, duringScan } = await foldersWith({ "/downloads/a": 1 });
  const sharedFiles = open();
  await clock.run(fetched(sharedFiles, disk, "a"));
  const { manifest } = sharedFiles.holder.named("a")!;
  await disk.remove("/downloads/a");
  await duringScan(sharedFiles, async () => {
    assert.equal(await sharedFiles.find(manifest.fileId), undefined);
    disk.put("/downloads/a", new Uint8Array([1]));
    await sharedFiles.add("/downloads/a", "a", manifest);
  });
  assert.equal(await sharedFiles.find(manifest.fileId), "/downloads/a");
});

test("a download that takes the path of an earlier file replaces that file in the index", async () => {
  const { clock, disk, open } = await foldersWith({ "/downloads/a": 1, "/downloads/b": 2 });
  const sharedFiles = open();
  for (const name of ["a", "b"]) await clock.run(fetched(sharedFiles, disk, name));
  for (const [name, byte] of [["a", 3], ["b", 4]] as const) {
    const path = `/downloads/${name}`;
    await disk.remove(path);
    disk.put(path, new Uint8Array([byte]));
    const { size, mtime, inode } = (await disk.stat(path))!;
    const file = { name, path, size, mtime, inode };
    const manifest = await clock.run(buildManifest({ disk, hashing, clock }, file));
    if (name === "a") await sharedFiles.add(path, name, manifest);
    else sharedFiles.addDownload(file, manifest);
    assert.equal(sharedFiles.holder.named(name)?.manifest, manifest);
  }
  assert.deepEqual(sharedFiles.holder.files().map(({ file }) => file.name), ["a", "b"]);
});

test("verifyShared() keeps both versions of a file that may be either edited or damaged", async () => {
  const { clock, disk, open } = await foldersWith({ "/shared/a": 1 });
  const sharedFiles = open();
  await clock.run(scanAll(sharedFiles));
  disk.decay("/shared/a", 0);
  const asked: string[] = [];
  const repair = (_file: unknown, where: string): Promise<string> => {
    asked.push(where);
    return Promise.resolve("/shared/a (2)");
  };
  const ctx = { disk, hashing, clock } as unknown as ActorContext;
  const { signal } = new AbortController();
  const { damaged } = await clock.run(verifyShared(ctx, sharedFiles, repair, signal));
  assert.deepEqual(asked, ["beside"]);
  assert.match(damaged[0]?.why ?? "", /left unchanged; .* saved as \/shared\/a \(2\)$/);
  await clock.run(sharedFiles.settled());
  const [file] = sharedFiles.page("").files;
  assert.notEqual(file?.fileId, damaged[0]?.fileId, "it is shared as what it is now");
});

costly.test("small files are shared while a large one is hashed", async () => {
  const { clock, disk, open } = await foldersWith({});
  disk.put("/shared/a large one", new Uint8Array(40 * 2 ** 20));
  disk.put("/shared/small", new Uint8Array(1));
  const sharedFiles = open();
  const { change } = await clock.run(sharedFiles.startScan());
  while (sharedFiles.holder.named("small") === undefined) {
    await clock.run(new Promise<void>((resolve) => void clock.setTimeout(resolve, 0)));
  }
  assert.deepEqual(sharedFiles.holder.files().map(({ file }) => file.name), ["small"]);
  assert.deepEqual((await clock.run(change)).added, ["small", "a large one"]);
});

test("a scan of changed paths accesses no other files", async () => {
  const files = Object.fromEntries(Array.from({ length: 50 }, (_, i) => [`/shared/d/${i}`, i]));
  const { clock, disk, open } = await foldersWith(files);
  const sharedFiles = open();
  await clock.run(scanAll(sharedFiles));
  disk.put("/shared/d/7", new Uint8Array([77]));
  await disk.remove("/shared/d/8");
  const touched = new Set<string>();
  disk.fault = (operation, path) => {
    if (operation === "open" || operation === "stat") touched.add(path);
    return undefined;
  };
  const paths = new Set(["/shared/d/7", "/shared/d/8"]);
  const { change } = await clock.run(sharedFiles.startScan({ paths }));
  const { added, removed } = await clock.run(change);
  touched.delete("/state/manifests");
  assert.deepEqual(
    [added, removed, [...touched]],
    [["d/7"], ["d/8"], ["/shared", "/shared/d", ...paths]],
  );
});

test("two Unicode spellings of a name are shared once if their contents are equal, and twice otherwise", async () => {
  const [mac, linux] = ["NFD", "NFC"].map((form) => "/shared/é.txt".normalize(form));
  const { clock, disk, open } = await foldersWith({ [mac!]: 1, [linux!]: 1 });
  const sharedFiles = open();
  await clock.run(scanAll(sharedFiles));
  const names = (): string[] => sharedFiles.holder.files().map(({ file }) => file.name);
  assert.deepEqual(names(), ["é.txt"]);
  disk.put(mac!, new Uint8Array([2]));
  await clock.run(scanAll(sharedFiles));
  assert.equal(names().length, 2);
  await disk.remove(linux!);
  await clock.run(scanAll(sharedFiles));
  assert.deepEqual(names(), ["é.txt"]);
});

test("an idle shared file is closed, so that its disk can be ejected", async () => {
  const { clock, disk, open } = await foldersWith({ "/shared/a": 1 });
  const sharedFiles = open();
  await clock.run(scanAll(sharedFiles));
  await sharedFiles.holder.readChunk(sharedFiles.page("").files[0]!.fileId, 0, new ArrayBuffer(1));
  assert.notEqual(disk.openFiles, 0);
  await clock.run(new Promise<void>((resolve) => void clock.setTimeout(resolve, 2_500)));
  assert.equal(disk.openFiles, 0);
});

test("the periodic check finds missed additions, deletions and edits, and nothing else", async () => {
  const { clock, disk, open } = await foldersWith({
    "/shared/d/changed": 1,
    "/shared/d/went": 2,
    "/shared/e/same": 3,
  });
  const sharedFiles = open();
  await clock.run(scanAll(sharedFiles));
  const round = async (): Promise<string[]> => {
    await clock.run(new Promise<void>((resolve) => void clock.setTimeout(resolve, 10_000)));
    const paths: string[] = [];
    await clock.run(sharedFiles.missed.detect((path) => void paths.push(path)));
    return paths.sort();
  };
  await round();
  await clock.run(scanAll(sharedFiles));
  assert.deepEqual(await round(), []);
  for (const name of ["came", "changed"]) disk.put(`/shared/d/${name}`, new Uint8Array(2));
  await disk.remove("/shared/d/went");
  assert.deepEqual(await round(), ["/shared/d/came", "/shared/d/changed", "/shared/d/went"]);
});

test("the periodic check finds a missed rename that changes only case", async () => {
  const clock = virtualClock();
  const disk = new MemoryDisk(clock, { ignoresCase: true });
  for (const folder of ["/shared", "/downloads", "/state"]) await disk.makeDirectory(folder);
  const store = new ManifestStore({ disk, hashing, clock }, "/state/manifests", "peer-1");
  const ctx = { disk, hashing, clock, signal: new AbortController().signal };
  const sharedFiles = new SharedFiles(ctx as unknown as ActorContext, { ...FOLDERS, store });
  disk.put("/shared/plan", new Uint8Array([1]));
  await clock.run(new Promise<void>((resolve) => void clock.setTimeout(resolve, 60_000)));
  await clock.run(scanAll(sharedFiles));
  await disk.rename("/shared/plan", "/shared/Plan");
  const differing: string[] = [];
  await clock.run(sharedFiles.missed.detect((path) => void differing.push(path)));
  assert.deepEqual(differing.sort(), ["/shared/Plan", "/shared/plan"]);
});

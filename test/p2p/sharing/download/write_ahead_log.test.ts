import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { keyedRandom } from "../../../../src/actors/mod.ts";
import type { SmallFile } from "../../../../src/p2p/sharing/mod.ts";
import {
  manifestOfSmall,
  restoreFromLogs,
  saveSmall,
  WriteAheadLog,
} from "../../../../src/p2p/sharing/mod.ts";
import { costly } from "../../../support/costly.ts";
import { hashing } from "../download_world.ts";
import { MemoryDisk } from "../memory_disk.ts";
import { virtualClock } from "../virtual_clock.ts";

const { signal } = new AbortController();
const ROOT = "/downloads";

interface World {
  readonly disk: MemoryDisk;
  readonly ports: ConstructorParameters<typeof WriteAheadLog>[0];
  readonly log: WriteAheadLog;
  readonly small: readonly SmallFile[];
  readonly save: () => Promise<unknown>;
}

/** Returns forty received files and a disk to save them to. */
function world(): World {
  const clock = virtualClock();
  const disk = new MemoryDisk(clock);
  const ports = { clock, disk, hashing };
  disk.put(`${ROOT}/mine.txt`, new Uint8Array(1));
  const log = new WriteAheadLog(ports);
  const small = Array.from({ length: 40 }, (_, i) => {
    const bytes = new Uint8Array(i % 5 * 7).fill(i + 1);
    return {
      name: `f/${i}`,
      bytes,
      manifest: { ...manifestOfSmall(hashing, bytes), mtime: 1e12 + i * 1e5 },
    };
  });
  const save = (): Promise<unknown> => saveSmall(ports, ROOT, small, signal, { log });
  return { disk, ports, log, small, save };
}

/** A log in format 1, with the files `f/a` ("first") and `f/b` ("second"). */
const FORMAT_1_LOG =
  '5443dafb ["da83f63e1a473003712c18f5afc5a79044221943d1083c7c5a7ac7236d85e8d2",[["f/a",5,1000000000000,false],["f/b",6,1000000100000,false]]]\nfirstsecond';

/** Writes a file whose data a power failure has replaced with zeros. */
async function putZeroed(
  disk: MemoryDisk,
  name: string,
  size: number,
  mtime: number,
): Promise<void> {
  disk.put(`${ROOT}/${name}`, new Uint8Array(size));
  await using file = await disk.open(`${ROOT}/${name}`, "write");
  await file.setAttributes!({ mtime });
}

function logsOn(disk: MemoryDisk): string[] {
  return disk.files().filter((path) => path.endsWith(".log"));
}

describe("WriteAheadLog", () => {
  it("never removes a log that it has abandoned", async () => {
    const { disk, log, save } = world();
    await save();
    const checkpoint = log.checkpoint();
    await log.abandon();
    await checkpoint;
    assert.deepEqual(logsOn(disk), [`${ROOT}/.troupe/1.log`]);
  });

  costly.test("keeps files intact after a crash at any point, and restores every file that was reported as saved", async () => {
    let survived = 0;
    for (let at = 1; at < 500; at += 4) {
      const { disk, ports, log, small, save } = world();
      let operations = 0;
      disk.fault = () => ++operations > at ? "EIO" : undefined;
      const isSaved = await save().then(() => true, () => false);
      await log.checkpoint().catch(() => {});
      disk.crash(keyedRandom(at));
      disk.fault = () => undefined;
      await restoreFromLogs(ports, ROOT);
      for (const { name, bytes } of small) {
        const there = disk.bytesOf(`${ROOT}/${name}`);
        if (isSaved || there !== undefined) assert.deepEqual(there, bytes, `${name} after ${at}`);
      }
      assert.deepEqual(logsOn(disk), []);
      if (isSaved) survived++;
    }
    assert.ok(survived > 10, `${survived} crashes came after all was saved`);
  });

  it("syncs once for a batch, and is removed after each file has been synced", async () => {
    const { disk, log, save } = world();
    await save();
    assert.deepEqual([disk.syncs, logsOn(disk).length], [1, 1]);
    await log.checkpoint();
    assert.deepEqual([disk.syncs, logsOn(disk).length, disk.openFiles], [41, 0, 0]);
  });

  it("does not restore a file that the user has edited, emptied or removed", async () => {
    const { disk, ports, small, save } = world();
    await save();
    const edits = { "f/1": new Uint8Array([7]), "f/2": new Uint8Array() };
    for (const [name, bytes] of Object.entries(edits)) {
      await disk.remove(`${ROOT}/${name}`);
      disk.put(`${ROOT}/${name}`, bytes);
    }
    await disk.remove(`${ROOT}/f/3`);
    await restoreFromLogs(ports, ROOT);
    for (const { name, bytes } of small) {
      const expected = name === "f/3" ? undefined : edits[name as keyof typeof edits] ?? bytes;
      assert.deepEqual(disk.bytesOf(`${ROOT}/${name}`), expected, name);
    }
  });

  it("restores files from a log in format 1", async () => {
    const { disk, ports } = world();
    disk.put(`${ROOT}/.troupe/1.log`, new TextEncoder().encode(FORMAT_1_LOG));
    await putZeroed(disk, "f/b", 6, 1e12 + 1e5);
    await restoreFromLogs(ports, ROOT);
    assert.equal(new TextDecoder().decode(disk.bytesOf(`${ROOT}/f/b`)), "second");
  });

  it("restores nothing from a record with a damaged byte", async () => {
    for (const isDamaged of [false, true]) {
      const { disk, ports, small, save } = world();
      await save();
      const { name, bytes, manifest } = small.at(-1)!;
      await putZeroed(disk, name, bytes.length, manifest.mtime!);
      const path = logsOn(disk)[0]!;
      const logged = disk.bytesOf(path)!;
      if (isDamaged) disk.put(path, logged.with(-1, 0));
      await restoreFromLogs(ports, ROOT);
      assert.deepEqual(disk.bytesOf(`${ROOT}/${name}`), isDamaged ? bytes.map(() => 0) : bytes);
    }
  });

  it("is not used on a disk with little free space", async () => {
    const { disk, save } = world();
    disk.free = 2 ** 27;
    await save();
    assert.deepEqual([disk.syncs, logsOn(disk)], [40, []]);
  });
});

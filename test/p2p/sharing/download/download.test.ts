import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { Disk, DiskFile, OpenMode } from "../../../../src/actors/mod.ts";
import type { DownloadProgress } from "../../../../src/p2p/sharing/mod.ts";
import {
  BadMessageError,
  BadNameError,
  DiskReservation,
  download,
  DownloadAbortedError,
  DownloadDiskError,
  ExistsError,
  FileChangedError,
  IncompleteError,
  nextRequest,
  NoHolderError,
  NoSpaceError,
} from "../../../../src/p2p/sharing/mod.ts";
import { toFileVersion } from "../../../../src/p2p/sharing/manifest/build_manifest.ts";
import { costly } from "../../../support/costly.ts";
import { bound } from "../bound_disk.ts";
import { hashing, manifestOf, wait, world } from "../download_world.ts";

const FINAL = "/downloads/me/music/song.bin";

describe("download()", () => {
  for (const size of [0, 1, 15, 16, 17, 32, 320, 333]) {
    it(`fetches ${size} bytes from all holders, and requests each chunk once`, async () => {
      const w = world(size);
      const { clock, disk, content, manifest } = w;
      const { done } = download(w.options({ a: {}, b: {}, c: {} }, { window: 2 }));
      const result = await clock.run(done);
      assert.deepEqual(disk.bytesOf(FINAL), content);
      assert.deepEqual(disk.files(), [FINAL]);
      assert.equal(disk.openFiles, 0);
      assert.equal(result.kind, "downloaded");
      assert.equal(result.name, "music/song.bin");
      assert.equal(result.path, FINAL);
      assert.equal(result.fetched, size);
      assert.deepEqual(result.manifest.chunks, manifest.chunks);
      const chunks = Math.ceil(size / 16);
      assert.equal(w.asked.length, chunks);
      assert.equal(new Set(w.asked.map(({ index }) => index)).size, chunks);
      if (chunks > 6) assert.deepEqual([...result.from.keys()].sort(), ["a", "b", "c"]);
      assert.ok(w.mostInFlight <= 6);
    });
  }

  it("syncs the file before its final rename", async () => {
    const w = world(100);
    await w.clock.run(download(w.options({ a: {} })).done);
    assert.deepEqual(w.disk.renamed, [{ to: FINAL, bytes: w.content }]);
  });

  it("fetches nothing if the file already exists", async () => {
    const w = world(100);
    await w.clock.run(download(w.options({ a: {} })).done);
    const again = await w.clock.run(download(w.options({ a: {} })).done);
    assert.equal(again.kind, "existed");
    assert.equal(again.path, FINAL);
    assert.equal(w.asked.length, 7);
    assert.deepEqual(w.disk.files(), [FINAL]);
  });

  it("uses a numbered name if a different file, even of the same size, has the name", async () => {
    const w = world(100);
    w.disk.put(FINAL, new Uint8Array(100));
    w.disk.put("/downloads/me/music/song (2).bin", new Uint8Array(1));
    const result = await w.clock.run(download(w.options({ a: {} })).done);
    assert.equal(result.name, "music/song (3).bin");
    assert.deepEqual(w.disk.bytesOf(result.path), w.content);
    assert.deepEqual(w.disk.bytesOf(FINAL), new Uint8Array(100));
    const again = await w.clock.run(download(w.options({ a: {} })).done);
    assert.equal(again.kind, "existed");
    assert.equal(again.name, "music/song (3).bin");
  });

  it("uses a numbered name if another file takes the name during the download", async () => {
    const w = world(100);
    const progress = (): void => {
      if (w.disk.bytesOf(FINAL) === undefined) w.disk.put(FINAL, new Uint8Array(3));
    };
    const result = await w.clock.run(download(w.options({ a: {} }, { onProgress: progress })).done);
    assert.equal(result.name, "music/song (2).bin");
    assert.deepEqual(w.disk.bytesOf(FINAL), new Uint8Array(3));
  });

  it("recognizes a file that was renamed just before a crash as already downloaded", async () => {
    const w = world(100);
    const part = `/downloads/me/.troupe/${w.manifest.fileId}.part`;
    w.disk.put(part, w.content);
    await w.disk.makeDirectory("/downloads/me/music");
    await w.disk.rename(part, FINAL);
    const result = await w.clock.run(download(w.options({})).done.catch((error) => error));
    assert.ok(result instanceof NoHolderError);
    const known = download(w.options({}, { manifest: w.manifest }));
    assert.equal((await w.clock.run(known.done)).kind, "existed");
  });
});

describe("download() with unreliable holders", () => {
  const twoAs = { window: 2 };

  for (const deed of ["wrong", "short", "foreign"] as const) {
    it(`bans a holder that sends a ${deed} chunk, and writes none of its data`, async () => {
      const w = world(320);
      const holders = { bad: { deeds: Array(50).fill(deed) }, good: { ms: 5 } };
      const run = download(w.options(holders, twoAs));
      // The tracker still names it.
      w.clock.setTimeout(() => run.addHolder("bad"), 20);
      const result = await w.clock.run(run.done);
      assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
      assert.deepEqual([...result.from], [["good", 320]]);
      assert.deepEqual(w.lost, [{ holder: "bad", code: "bad_chunk", banned: true }]);
      assert.ok(w.asked.filter(({ holder }) => holder === "bad").length <= 2);
    });
  }

  it("accepts a reply with trailing bytes or in a different buffer", async () => {
    const w = world(320);
    const deeds = ["long", "fresh", "ok", "long", "fresh"] as const;
    await w.clock.run(download(w.options({ a: { deeds } })).done);
    assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
    assert.deepEqual(w.lost, []);
  });

  it("continues from other holders if a holder exits", async () => {
    const w = world(320);
    const holders = { a: { deeds: ["ok", "ok", "die"] as const }, b: {} };
    await w.clock.run(download(w.options(holders, twoAs)).done);
    assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
    assert.deepEqual(w.lost, [{ holder: "a", code: "noproc", banned: false }]);
  });

  it("drops a stalled holder after a timeout based on its own speed", async () => {
    const w = world(320);
    const holders = {
      a: { ms: 100, deeds: ["ok", "ok", "ok", "hang"] as const },
      b: { ms: 700 },
    };
    const stall = { firstMs: 60_000, minMs: 1, factor: 4 };
    const { done } = download(w.options(holders, { ...twoAs, stall }));
    const result = await w.clock.run(done);
    assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
    assert.deepEqual(w.lost, [{ holder: "a", code: "stalled", banned: false }]);
    // What the answers before took, four times, and not the minute for a stranger.
    assert.ok(w.clock.now() < 20_000, `${w.clock.now()}`);
    assert.ok(result.from.get("b")! > 100);
  });

  it("fetches from other holders if a holder reports its requests as queued forever", async () => {
    const w = world(200);
    const never = { deeds: Array.from({ length: 20 }, () => "hang" as const) };
    const askQueued = (): Promise<boolean> => Promise.resolve(true);
    const options = w.options({ a: never, b: never, c: {} }, { askQueued, bufferBytes: 64 });
    const { from } = await w.clock.run(download(options).done);
    assert.deepEqual([...from], [["c", 200]]);
    assert.deepEqual(w.lost, []);
    assert.ok(w.clock.now() < 60_000, `${w.clock.now()} ms`);
  });

  costly.test("bounds the number of buffers when many holders queue requests", async () => {
    const w = world(1_000);
    const slow = Object.fromEntries(
      Array.from({ length: 40 }, (_, i) => [`${i}`, { ms: 100_000 }]),
    );
    const askQueued = (): Promise<boolean> => Promise.resolve(true);
    await w.clock.run(download(w.options(slow, { askQueued, bufferBytes: 48 })).done);
    assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
    assert.ok(w.mostInFlight > 3 && w.mostInFlight <= 12, `${w.mostInFlight}`);
  });

  costly.test("gives up after an hour on a holder that only reports its requests as queued", async () => {
    const w = world(16);
    const askQueued = (): Promise<boolean> => Promise.resolve(true);
    const holders = { a: { deeds: ["hang", "hang", "hang"] as const } };
    const { done } = download(w.options(holders, { askQueued }));
    await assert.rejects(w.clock.run(done), { code: "incomplete" });
    assert.ok(w.clock.now() >= 3_600_000 && w.clock.now() < 3_700_000, `${w.clock.now()} ms`);
  });

  it("retries a busy holder later", async () => {
    const w = world(320);
    const { done } = download(w.options({ a: { deeds: ["busy", "busy", "ok", "busy"] } }, twoAs));
    await w.clock.run(done);
    assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
    assert.deepEqual(w.lost, []);
  });

  it("gives up on a holder that is always busy", async () => {
    const w = world(320);
    const { done } = download(w.options({ a: { deeds: Array(99).fill("busy") } }, { window: 1 }));
    await assert.rejects(w.clock.run(done), IncompleteError);
    assert.deepEqual(w.lost.map(({ code }) => code), ["mailbox_full"]);
  });

  it("uses a holder that is added during the download, and ignores a duplicate", async () => {
    const w = world(320);
    const run = download({ ...w.options({ a: { ms: 50 }, late: {} }, twoAs), holders: ["a"] });
    w.clock.setTimeout(() => (run.addHolder("late"), run.addHolder("late")), 120);
    const result = await w.clock.run(run.done);
    assert.ok(result.from.get("late")! > result.from.get("a")!);
    assert.ok(w.clock.now() < 400);
  });

  it("searches for more holders when all known holders are gone", async () => {
    const w = world(320);
    let asked = 0;
    const options = w.options(
      { a: { deeds: ["ok", "die"] }, b: {} },
      {
        ...twoAs,
        moreHolders: async () => {
          await wait(w.clock, 5_000);
          return ++asked === 1 ? ["a", "b"] : [];
        },
      },
    );
    await w.clock.run(download({ ...options, holders: ["a"] }).done);
    assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
    assert.equal(asked, 1);
  });

  it("retries a crashed holder after a delay if it is still listed", async () => {
    const w = world(320);
    w.dead.add("a");
    w.clock.setTimeout(() => w.dead.delete("a"), 700);
    const { done } = download(w.options({ a: {} }, { moreHolders: () => Promise.resolve(["a"]) }));
    await w.clock.run(done);
    assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
  });

  it("stops retrying a holder that fails every time", async () => {
    const w = world(320);
    w.dead.add("a");
    const { done } = download(
      w.options({ a: {} }, { manifest: w.manifest, moreHolders: () => Promise.resolve(["a"]) }),
    );
    await assert.rejects(w.clock.run(done), (error) => {
      assert.ok(error instanceof IncompleteError);
      assert.equal(error.missing, "0-19");
      assert.equal(error.count, 20);
      return true;
    });
    assert.equal(w.lost.length, 3);
  });

  it("reports an incomplete file if both requests for the last chunk fail at once", async () => {
    const w = world(32);
    const options = w.options({ a: {}, b: {} }, { manifest: w.manifest });
    const asked: string[] = [];
    const down = wait(w.clock, 1_000);
    const { done } = download({
      ...options,
      fetch: async (holder, index, buffer, signal) => {
        if (index === 0) return await options.fetch(holder, index, buffer, signal);
        asked.push(holder);
        await down;
        throw new Error("the network is down");
      },
    });
    await assert.rejects(w.clock.run(done), IncompleteError);
    assert.deepEqual(asked.sort(), ["a", "b"]);
    assert.equal(w.disk.bytesOf(FINAL), undefined);
  });

  it("combines chunks from holders that each have part of the file", async () => {
    const w = world(160);
    const holders = { a: { has: new Set([0, 2, 4, 6, 8]) }, b: { has: new Set([1, 3, 5, 7, 9]) } };
    await w.clock.run(download(w.options(holders, twoAs)).done);
    assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
    assert.deepEqual(w.lost, []);
  });
});

describe("download() without a known manifest", () => {
  it("asks the next holder if the first sends no manifest or an invalid one", async () => {
    for (const lie of [undefined, { size: 1 }, { ...manifestOf(new Uint8Array(5), 16) }]) {
      const w = world(100);
      const options = w.options({ a: {}, b: {} });
      const { done } = download({
        ...options,
        holders: ["a"],
        moreHolders: () => Promise.resolve(["b"]),
        askManifest: (holder, signal) =>
          holder === "a" ? Promise.resolve(lie) : options.askManifest(holder, signal),
      });
      await w.clock.run(done);
      assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
      assert.equal(w.lost[0]!.banned, true);
    }
  });

  it("times out if no holder sends the manifest", async () => {
    const w = world(100);
    const { done } = download({
      ...w.options({ a: {} }),
      askManifest: () => new Promise(() => {}),
    });
    await assert.rejects(w.clock.run(done), (error) => {
      assert.ok(error instanceof NoHolderError);
      assert.match(
        error.message,
        /"music\/song.bin": tried 1 holder\. a did not send the manifest/,
      );
      assert.equal((error.cause as { code: string }).code, "stalled");
      return true;
    });
    assert.deepEqual(w.disk.files(), []);
  });

  it("accepts the manifest from a holder that is added later", async () => {
    const w = world(100);
    const run = download({
      ...w.options({ a: {} }),
      holders: [],
      moreHolders: () => new Promise(() => {}),
    });
    w.clock.setTimeout(() => run.addHolder("a"), 1_000);
    await w.clock.run(run.done);
    assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
  });
});

describe("an interrupted download", () => {
  it("keeps the verified chunks, and resumes without fetching them again", async () => {
    const w = world(320);
    const controller = new AbortController();
    let told = 0;
    const first = download(
      w.options(
        { a: { ms: 60 } },
        {
          window: 1,
          signal: controller.signal,
          onProgress: ({ done }) => {
            told = done;
            if (done >= 1) controller.abort(new Error("enough"));
          },
        },
      ),
    );
    await assert.rejects(w.clock.run(first.done), (error) => {
      assert.ok(error instanceof DownloadAbortedError);
      assert.match(error.message, /enough/);
      return true;
    });
    assert.ok(told > 0 && told < 320);
    assert.equal(w.disk.openFiles, 0);
    assert.deepEqual(w.disk.files().map((path) => path.replace(/^.*\.troupe\/\w+/, "")), [
      ".journal",
      ".part",
    ]);
    let hashed = 0;
    const counting = {
      sha256: () => {
        hashed++;
        return w.options({}).hashing.sha256();
      },
    };
    const options = w.options({ a: {} }, { manifest: w.manifest, hashing: counting });
    const result = await w.clock.run(download(options).done);
    assert.ok(result.resumed >= told);
    assert.equal(result.resumed + result.fetched, 320);
    assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
    assert.deepEqual(w.disk.files(), [FINAL]);
    const twice = w.asked.length - 20;
    assert.ok(twice <= 1, `${twice} chunks were asked for twice`);
    // Journal lines and new chunks are hashed, but not what the journal vouches for.
    assert.ok(hashed <= result.fetched / 16 + 5, `${hashed}`);
  });

  it("stops at once, even if requests never settle", async () => {
    const w = world(320);
    for (const at of ["manifest", "chunk", "holders"]) {
      const controller = new AbortController();
      const never = (): Promise<never> => new Promise(() => {});
      const { done } = download({
        ...w.options({ a: {} }),
        ...(at === "manifest" && { askManifest: never }),
        ...(at === "chunk" && { fetch: never }),
        ...(at === "holders" && { holders: [], moreHolders: never }),
        signal: controller.signal,
      });
      const start = w.clock.now();
      w.clock.setTimeout(() => controller.abort(), 50);
      await assert.rejects(w.clock.run(done), DownloadAbortedError);
      assert.equal(w.clock.now() - start, 50);
      assert.equal(w.disk.openFiles, 0);
      assert.deepEqual(w.disk.files(), []);
    }
  });

  it("settles only after its last write has finished", async () => {
    const w = world(320);
    const controller = new AbortController();
    let writing = 0;
    const slow: Disk = {
      open: async (path: string, mode: OpenMode): Promise<DiskFile> => {
        const file = await w.disk.open(path, mode);
        const write = async (bytes: Uint8Array, position: number): Promise<void> => {
          writing++;
          await wait(w.clock, 500);
          await file.write(bytes, position);
          writing--;
        };
        return path.endsWith(".part") ? { ...file, write } : file;
      },
      ...bound(w.disk),
    };
    const { signal } = controller;
    const { done } = download(w.options({ a: {} }, { disk: slow, signal, window: 4 }));
    w.clock.setTimeout(() => controller.abort(), 100);
    await assert.rejects(w.clock.run(done), DownloadAbortedError);
    assert.equal(writing, 0);
    const result = await w.clock.run(download(w.options({ a: {} })).done);
    // The window has grown while the first chunks were being written.
    assert.equal(result.resumed, 4 * 16);
  });

  it("creates no files if its signal is already aborted", async () => {
    const w = world(320);
    const { done } = download(w.options({ a: {} }, { signal: AbortSignal.abort() }));
    await assert.rejects(w.clock.run(done), DownloadAbortedError);
    assert.deepEqual(w.disk.files(), []);
    assert.equal(await w.disk.stat("/downloads"), undefined);
  });

  it("verifies the chunks again if the partial file was modified", async () => {
    const w = world(320);
    const controller = new AbortController();
    const onProgress = ({ done }: DownloadProgress): void => {
      if (done > 100) controller.abort();
    };
    const slow = { a: { ms: 60 } };
    const first = w.options(slow, { signal: controller.signal, onProgress, window: 2 });
    await w.clock.run(download(first).done.catch(() => {}));
    const part = w.disk.files().find((path) => path.endsWith(".part"))!;
    const file = await w.disk.open(part, "write");
    await file.write(new Uint8Array([w.content[3]! ^ 1]), 3);
    await file.sync();
    await file.close();
    const result = await w.clock.run(download(w.options({ a: {} })).done);
    assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
    assert.ok(result.resumed > 0 && result.resumed < 320);
  });

  it("sets aside a journal of another file, and verifies every chunk", async () => {
    const w = world(320);
    const place = `/downloads/me/.troupe/${w.manifest.fileId}`;
    const part = w.content.slice();
    part.fill(0, 0, 20);
    for (const journal of ["nonsense\n", "00000000 troupe-journal 1 x\n", "x".repeat(1_000)]) {
      const each = world(320);
      each.disk.put(`${place}.part`, part);
      each.disk.put(`${place}.journal`, new TextEncoder().encode(journal));
      const result = await each.clock.run(download(each.options({ a: {} })).done);
      assert.equal(result.resumed, 320 - 32);
      assert.deepEqual(each.disk.bytesOf(FINAL), each.content);
      assert.deepEqual(each.disk.files(), [`${place}.journal.foreign`, FINAL]);
    }
  });
});

describe("download() with the repair option", () => {
  it("fetches only the damaged chunks, and keeps a file that is edited during the repair", async () => {
    for (const edited of [false, true]) {
      const w = world(320);
      w.disk.put(FINAL, w.content.map((byte, i) => i === 20 ? byte ^ 1 : byte));
      const repair = toFileVersion("song.bin", FINAL, (await w.disk.stat(FINAL))!);
      const options = w.options({ a: {} }, { manifest: w.manifest, repair });
      const { done } = download({
        ...options,
        fetch: (holder, index, buffer, signal) => {
          if (edited) w.disk.put(FINAL, new Uint8Array(3));
          return options.fetch(holder, index, buffer, signal);
        },
      });
      if (edited) await assert.rejects(w.clock.run(done), FileChangedError);
      else await w.clock.run(done);
      assert.deepEqual(w.disk.bytesOf(FINAL), edited ? new Uint8Array(3) : w.content);
      assert.deepEqual(w.asked.map(({ index }) => index), [1]);
    }
  });

  it("leaves no partial file after a failure, and does not start without enough space", async () => {
    for (const free of [319, 320]) {
      const w = world(320);
      w.disk.put(FINAL, w.content.map((byte, i) => i === 20 ? byte ^ 1 : byte));
      w.disk.free = free;
      const repair = toFileVersion("song.bin", FINAL, (await w.disk.stat(FINAL))!);
      const { done } = download(w.options({}, { manifest: w.manifest, repair }));
      await assert.rejects(w.clock.run(done), free < 320 ? NoSpaceError : IncompleteError);
      assert.deepEqual(w.disk.files(), [FINAL]);
    }
  });
});

describe("download() on a failing or full disk", () => {
  for (const code of ["ENOSPC", "EDQUOT", "EIO", "EROFS"]) {
    it(`stops on ${code} with advice, and keeps the verified chunks`, async () => {
      const w = world(320);
      let writes = 0;
      w.disk.fault = (operation, path) =>
        operation === "write" && path.endsWith(".part") && ++writes > 8 ? code : undefined;
      const { done } = download(w.options({ a: {}, b: {} }, { window: 2 }));
      await assert.rejects(w.clock.run(done), (error) => {
        assert.ok(error instanceof DownloadDiskError);
        assert.equal(error.systemCode, code);
        assert.match(
          error.message,
          /The verified chunks are kept\. To resume, .*, then download again/,
        );
        return true;
      });
      assert.equal(w.disk.openFiles, 0);
      assert.equal(w.disk.bytesOf(FINAL), undefined);
      w.disk.fault = () => undefined;
      const result = await w.clock.run(download(w.options({ a: {} })).done);
      assert.equal(result.resumed, 8 * 16);
      assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
    });
  }

  it("checks the free space before fetching any chunk", async () => {
    const w = world(320);
    w.disk.free = 319;
    await assert.rejects(w.clock.run(download(w.options({ a: {} })).done), (error) => {
      assert.ok(error instanceof NoSpaceError);
      assert.deepEqual([error.needed, error.free], [320, 319]);
      return true;
    });
    assert.deepEqual(w.asked, []);
    assert.deepEqual(w.disk.files(), []);
  });

  it("rejects one of two peers' downloads that do not fit together, and resumes it later", async () => {
    const w = world(320);
    const other = world(480, 16, undefined, w);
    const { disk, clock } = w;
    const memory = new SharedArrayBuffer(2 * 8);
    const more = { name: "other.bin", room: new DiskReservation({ memory, peerIndex: 1 }) };
    const begun = download(other.options({ a: { has: new Set([0, 1, 2, 3]) } }, more)).done;
    await assert.rejects(clock.run(begun), IncompleteError);

    disk.free = 480;
    disk.fault = (operation, path) => {
      if (operation !== "write" || !path.endsWith(".part")) return undefined;
      if (disk.free < 16) return "ENOSPC";
      disk.free -= 16;
      return undefined;
    };
    const asked = other.asked.length;
    const first =
      download(w.options({ a: {} }, { room: new DiskReservation({ memory, peerIndex: 0 }) })).done;
    const second = download(other.options({ a: {} }, more)).done;
    const [saved, refused] = await clock.run(Promise.allSettled([first, second]));
    assert.equal(saved.status, "fulfilled");
    assert.ok(refused.status === "rejected" && refused.reason instanceof NoSpaceError);
    const { needed, taken, message } = refused.reason;
    assert.equal(needed, 480 - 4 * 16);
    assert.ok(taken > 0 && message.includes(`other downloads have reserved ${taken}`), message);
    assert.equal(other.asked.length, asked);

    disk.free = needed;
    const { resumed } = await clock.run(download(other.options({ a: {} }, more)).done);
    assert.equal(resumed, 4 * 16);
    assert.deepEqual(disk.bytesOf("/downloads/me/other.bin"), other.content);
  });

  it("neither reserves nor writes chunks of zeros, including after a resume", async () => {
    const w = world(320, 16, (chunk) => chunk % 4 !== 0);
    w.disk.free = 5 * 16;
    let writes = 0;
    w.disk.fault = (operation, path) =>
      operation === "write" && path.endsWith(".part") && ++writes === 3 ? "EIO" : undefined;
    await assert.rejects(w.clock.run(download(w.options({ a: {} })).done), DownloadDiskError);
    const { resumed } = await w.clock.run(download(w.options({ a: {} })).done);
    assert.ok(resumed > 0 && resumed < 320, `${resumed} bytes were there`);
    assert.equal(writes, 5 + 1);
    assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
  });

  costly.test("never leaves unverified data under the final name, and succeeds on the next attempt", async () => {
    for (let at = 0; at < 80; at++) {
      const w = world(100);
      let count = 0;
      w.disk.fault = () => count++ === at ? "EIO" : undefined;
      const first = download(w.options({ a: {} }, { flushBytes: 32 }));
      const outcome = await w.clock.run(first.done.then(() => "done", (error) => error));
      w.disk.fault = () => undefined;
      if (outcome !== "done") assert.ok(outcome instanceof DownloadDiskError, String(outcome));
      assert.equal(w.disk.openFiles, 0, `open files after a fault at ${at}`);
      await w.clock.run(download(w.options({ a: {} })).done);
      assert.deepEqual(w.disk.bytesOf(FINAL), w.content);
      for (const { bytes } of w.disk.renamed) assert.deepEqual(bytes, w.content);
      const extra = w.disk.files().filter((path) => path !== FINAL && !path.endsWith(".foreign"));
      assert.deepEqual(extra, [], `left over after a fault at ${at}`);
    }
  });
});

describe("download() with invalid input", () => {
  it("rejects an invalid name, file ID or option before touching the disk", async () => {
    const w = world(100);
    for (const name of ["../a", "/etc/passwd", "a\0", ".. ", ""]) {
      await assert.rejects(download(w.options({ a: {} }, { name })).done, BadNameError);
    }
    for (const fileId of ["", "x", "../a"]) {
      await assert.rejects(download(w.options({ a: {} }, { fileId })).done, BadMessageError);
    }
    for (const bad of [{ folder: "here" }, { window: 0 }, { window: 1.5 }, { bufferBytes: -1 }]) {
      await assert.rejects(download(w.options({ a: {} }, bad)).done, { code: "invalid_option" });
    }
    assert.deepEqual(w.disk.files(), []);
  });

  it("rejects a path whose parent is not a folder", async () => {
    const w = world(100);
    w.disk.put("/downloads/me/music", new Uint8Array(1));
    await assert.rejects(w.clock.run(download(w.options({ a: {} })).done), ExistsError);
    const other = world(100);
    other.disk.put("/downloads/me/.troupe", new Uint8Array(1));
    await assert.rejects(other.clock.run(download(other.options({ a: {} })).done));
  });
});

describe("a running download", () => {
  it("reports increasing progress with its rate and holders", async () => {
    const w = world(320);
    const seen: DownloadProgress[] = [];
    const run = download(
      w.options(
        { a: { ms: 100 }, b: { ms: 100 } },
        { window: 1, onProgress: (progress) => seen.push(progress) },
      ),
    );
    assert.equal(run.progress().total, undefined);
    await w.clock.run(run.done);
    assert.ok(seen.length >= 10);
    for (const [i, { done, total }] of seen.entries()) {
      assert.equal(total, 320);
      assert.ok(i === 0 || done >= seen[i - 1]!.done);
    }
    assert.equal(seen.at(-1)!.done, 320);
    const middle = seen[5]!;
    assert.ok(middle.rate > 200 && middle.rate < 500, `${middle.rate} bytes/s`);
    assert.ok(middle.secondsLeft! > 0.2 && middle.secondsLeft! < 1.5);
    assert.deepEqual(middle.holders.map(({ holder }) => holder).sort(), ["a", "b"]);
  });

  it("fails and closes its files if onProgress throws", async () => {
    const w = world(320);
    const boom = new Error("boom");
    const onProgress = (): void => {
      throw boom;
    };
    await assert.rejects(w.clock.run(download(w.options({ a: {} }, { onProgress })).done), boom);
    assert.equal(w.disk.openFiles, 0);
  });

  it("yields to the event loop between chunks, even if many arrive at once", async () => {
    const w = world(20 * 64, 64);
    let turn = 0;
    const turns: number[] = [];
    const options = w.options(
      { a: {} },
      {
        clock: {
          now: () => w.clock.now(),
          wall: () => w.clock.wall(),
          setTimeout: (fn, ms) => w.clock.setTimeout(() => (turn++, fn()), ms),
        },
        hashing: {
          sha256: () => {
            const hasher = hashing.sha256();
            const update = hasher.update.bind(hasher);
            hasher.update = (bytes) => {
              const isChunk = bytes.length === w.manifest.chunkSize &&
                bytes.some((byte) => byte > 0);
              if (isChunk) turns.push(turn);
              return update(bytes);
            };
            return hasher;
          },
        },
      },
    );
    await w.clock.run(download(options).done);
    assert.equal(turns.length, 20);
    assert.equal(new Set(turns).size, 20);
  });

  it("reuses a bounded number of buffers", async () => {
    const w = world(320 * 3, 64);
    const options = w.options({ a: {}, b: {} }, { window: 4, bufferBytes: 64 * 3 });
    const buffers = new Set<ArrayBuffer>();
    const { done } = download({
      ...options,
      fetch: (holder, index, buffer, signal) => {
        buffers.add(buffer);
        return options.fetch(holder, index, buffer, signal);
      },
    });
    await w.clock.run(done);
    assert.equal(w.mostInFlight, 3);
    assert.equal(buffers.size, 3);
  });
});

describe("nextRequest()", () => {
  const holder = (id: string, inFlight: number, window = 4, lacks: number[] = []) => ({
    id,
    inFlight,
    window,
    delivered: 8,
    lacks: new Set(lacks),
  });

  it("chooses the least loaded holder and the first wanted chunk that it may have", () => {
    const todo = new Set([5, 1, 3]);
    assert.deepEqual(nextRequest(todo, [holder("a", 2), holder("b", 1)]), {
      holder: "b",
      index: 5,
    });
    assert.deepEqual(nextRequest(new Set([...todo, 7]), [holder("a", 2), holder("b", 3, 8)]), {
      holder: "b",
      index: 5,
    });
    assert.deepEqual(nextRequest(todo, [holder("a", 0, 4, [5])]), { holder: "a", index: 1 });
    assert.deepEqual(nextRequest(todo, [holder("a", 0, 4, [5, 1, 3]), holder("b", 3)]), {
      holder: "b",
      index: 5,
    });
  });

  it("leaves the last chunks to other holders, unless they are paused or incomplete", () => {
    const todo = new Set([1, 2]);
    const busy = holder("a", 8, 32);
    assert.equal(nextRequest(todo, [busy, holder("b", 4)]), undefined);
    for (const others of [[], [holder("b", 0, 0)], [holder("b", 0, 4, [1, 2])]]) {
      assert.equal(nextRequest(todo, [{ ...busy, delivered: 1 }, ...others])?.holder, "a");
    }
  });

  it("returns undefined if no holder can take a request", () => {
    assert.equal(nextRequest(new Set(), [holder("a", 0)]), undefined);
    assert.equal(nextRequest(new Set([1]), []), undefined);
    assert.equal(nextRequest(new Set([1]), [holder("a", 4), holder("b", 0, 0)]), undefined);
    assert.equal(nextRequest(new Set([1]), [holder("a", 0, 4, [1])]), undefined);
  });
});

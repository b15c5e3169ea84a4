import assert from "node:assert/strict";
import { test } from "node:test";
import type { DownloadContext } from "../../src/peer/download_context.ts";
import { downloadFolder } from "../../src/peer/folder_download.ts";
import type { Downloaded, TransferStatus } from "../../src/peer/reports.ts";
import { MemoryDisk } from "../sharing/memory_disk.ts";
import { virtualClock } from "../sharing/virtual_clock.ts";

test("a large folder that is here already is looked through without keeping everybody else waiting", async () => {
  const clock = virtualClock();
  const found = Array.from({ length: 5_000 }, (_, i) => ({
    name: `d/${i}`,
    size: 1,
    fileId: String(i),
    holders: ["peer-2"],
  }));
  let looked = 0;
  const context = {
    ctx: { clock, disk: new MemoryDisk(clock) },
    sharedFiles: {
      find(_id: string, name: string): Promise<string> {
        looked++;
        return Promise.resolve(`/downloads/${name}`);
      },
      taken: () => {},
    },
  } as unknown as DownloadContext;
  let lookedBefore: number | undefined;
  clock.setTimeout(() => void (lookedBefore = looked), 0);
  const { signal } = new AbortController();
  const request = { folder: "d", transfer: "t" };
  const job = {
    request,
    manner: "keep both",
    prefix: "d/",
    found,
    gone: [],
    onProgress: () => {},
  } as const;
  const { done } = await clock.run(downloadFolder(context, job, signal));
  assert.equal(done.already, 5_000);
  assert.ok(lookedBefore! < 1_000, `${lookedBefore} files in one turn`);
});

test("the progress of a folder moves while a large file comes, and tells how long the rest takes", async () => {
  const clock = virtualClock();
  const MB = 1_000_000;
  const told: (TransferStatus & { at: number })[] = [];
  // 20 MB a second, for 5 s; the note comes slowly.
  const one: DownloadContext["transfers"]["download"] = async (
    { file: name },
    _signal,
    { onDone, known } = {},
  ) => {
    // The tracker has told of it already; the small one may have other holders by now.
    assert.equal(known?.name, name === "d/film.mp4" ? name : undefined);
    const size = name === "d/film.mp4" ? 100 * MB : 3;
    for (let done = 0; done <= size; done += 2 * MB) {
      await new Promise<void>((resolve) => void clock.setTimeout(resolve, 100));
      onDone!(Math.min(done, size));
    }
    return { already: false } as Downloaded;
  };
  const context = {
    ctx: { clock, disk: new MemoryDisk(clock) },
    sharedFiles: {
      find: () => Promise.resolve(undefined),
      taken: () => {},
      downloads: () => Promise.resolve("/downloads"),
      holder: { has: () => false },
    },
    copies: { sync: () => Promise.resolve() },
    holders: { isUp: () => true },
    transfers: { download: one },
  } as unknown as DownloadContext;
  const onProgress = (status: TransferStatus) => void told.push({ ...status, at: clock.now() });
  const found = [
    { name: "d/note.txt", size: 3, fileId: "1", holders: [] },
    { name: "d/film.mp4", size: 100 * MB, fileId: "2", holders: ["peer-2"] },
  ];
  const { signal } = new AbortController();
  const began = clock.now();
  const request = { folder: "d", transfer: "t" };
  await clock.run(
    downloadFolder(
      context,
      { request, manner: "keep both", prefix: "d/", found, gone: [], onProgress },
      signal,
    ),
  );
  const end = clock.now() - began;
  const estimates = told.flatMap(({ at, secondsLeft: left }) =>
    left === undefined ? [] : [{ at, left }]
  );
  assert.ok(estimates.length > 20, `${estimates.length} estimates`);
  for (const { left, at } of estimates) {
    const right = (end - (at - began)) / 1_000;
    assert.ok(
      Math.abs(left - right) < 1,
      `${left} s at ${at}, but it took ${right} s`,
    );
  }
});

import assert from "node:assert/strict";
import { test } from "node:test";
import type { DownloadContext } from "../../../../src/p2p/peer/download/download_context.ts";
import { FolderSync } from "../../../../src/p2p/peer/sync/folder_sync.ts";
import { Semaphore } from "../../../../src/p2p/sharing/mod.ts";
import { virtualClock } from "../../sharing/virtual_clock.ts";

test("planning a large folder yields the thread", async () => {
  const clock = virtualClock();
  const names = Array.from({ length: 5_000 }, (_, i) => `d/${i}`);
  let [steps, longestTurn] = [0, 0];
  /** Counts the lookups since the event loop last ran a timer. */
  const countStep = (): void => {
    if (steps === 0) clock.setTimeout(() => void (steps = 0), 0);
    longestTurn = Math.max(longestTurn, ++steps);
  };
  const resolveEmpty = (): Promise<never[]> => Promise.resolve([]);
  const context = {
    ctx: { clock },
    args: { id: "peer-2" },
    sharedFiles: {
      downloads: () => Promise.resolve("/downloads"),
      folders: { root: () => "/downloads" },
      flush: resolveEmpty,
      holder: { named: countStep, find: () => ({}) },
    },
    replicas: { forget: resolveEmpty, forgetCaseTwins: resolveEmpty, syncFolders: resolveEmpty },
  } as unknown as DownloadContext;
  const { signal } = new AbortController();
  const shared = { planning: new Semaphore(1), queues: new Set() };
  await using sync = new FolderSync(context, shared, { folder: "d", transfer: "t" }, signal);
  sync.view.refresh = () => Promise.resolve(new Set(names));
  sync.view.versions = (name) => {
    countStep();
    return [{ name, size: 1, fileId: name, holders: ["peer-2"], owners: ["peer-2"] }];
  };
  await sync.refresh(true);
  await clock.run(sync.runRound());
  assert.equal(sync.takeTally().already, names.length);
  assert.ok(longestTurn <= 1_000, `${longestTurn} names in one turn`);
});

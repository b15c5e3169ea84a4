import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers";
import type { ActorContext } from "../../../../src/actors/mod.ts";
import { Announcer } from "../../../../src/p2p/peer/tracker/announcer.ts";
import { NotTrackerError } from "../../../../src/p2p/peer/errors.ts";
import type { TrackerService } from "../../../../src/p2p/peer/tracker/tracker_service.ts";
import type { Announcement, FileRecord } from "../../../../src/p2p/sharing/mod.ts";
import {
  Catalogue,
  MAX_ANNOUNCEMENT_ENTRIES,
  TooManyError,
} from "../../../../src/p2p/sharing/mod.ts";

const fileId = "0".repeat(64);

/**
 * The announcer of a peer that is the tracker, and shares files with the numbers below `count` as
 * names.
 */
function announcing(count: number) {
  const catalogue = new Catalogue();
  const files = new Map<string, FileRecord>();
  const events: string[] = [];
  /** Milliseconds until each that was planned. */
  const retries: number[] = [];
  const pages: Announcement[] = [];
  const ctx = {
    clock: { now: () => 0, setTimeout: (fn: () => void) => void setImmediate(fn) },
    signal: new AbortController().signal,
    random: { next: () => 0.5 },
    emit: (kind: string) => void events.push(kind),
    after: (ms: number) => void retries.push(ms),
  } as unknown as ActorContext;
  const own = (page: Announcement) => {
    pages.push(page);
    return catalogue.apply(page);
  };
  const tracker = { own, epoch: 1 } as unknown as TrackerService;
  const shared = {
    announced: (name: string) => files.get(name),
    names: () => files.keys(),
    tombstones: () => [],
    isComplete: () => true,
    listedShares: () => [],
  };
  const announcer = new Announcer(
    ctx,
    "peer-1",
    1,
    shared,
    () => tracker,
    (ref) => ref,
  );
  const share = (name: string) => {
    files.set(name, { name, size: 0, fileId });
    announcer.note(name);
  };
  const unshare = (name: string) => {
    files.delete(name);
    announcer.note(name);
  };
  for (let i = 0; i < count; i++) share(`${i}`);
  return { announcer, catalogue, events, retries, pages, shared, share, unshare, tracker };
}

test("Announcer announces files up to the per-peer limit and reports the excess once", async () => {
  const { announcer, catalogue, events, retries, unshare } = announcing(100_002);
  await announcer.update();
  assert.equal(catalogue.size, 100_000);
  unshare("0");
  await announcer.update();
  assert.equal(catalogue.get("100000")?.name, "100000", "there is room for the next one");
  assert.deepEqual([events, retries], [["files.too_many"], []]);
  for (let i = 5; i < 100_002; i++) unshare(`${i}`);
  await announcer.update();
  assert.equal(catalogue.size, 4);
});

test("Announcer sends a full list in pages, marks the last page, and then sends only changes", async () => {
  const { announcer, catalogue, pages, share, unshare } = announcing(
    2 * MAX_ANNOUNCEMENT_ENTRIES + 1,
  );
  await announcer.update();
  assert.deepEqual(pages.map(({ full, more, add }) => [full, more, add.length]), [
    [true, true, MAX_ANNOUNCEMENT_ENTRIES],
    [false, true, MAX_ANNOUNCEMENT_ENTRIES],
    [false, false, 1],
  ]);
  pages.length = 0;
  share("new");
  unshare("7");
  await announcer.update();
  assert.deepEqual(pages.map(({ add, remove }) => [add.length, remove]), [[1, ["7"]]]);
  assert.equal(catalogue.size, 2 * MAX_ANNOUNCEMENT_ENTRIES + 1);
});

test("Announcer sends a re-elected tracker only the changes that it missed", async () => {
  const { announcer, catalogue, pages, share, unshare, tracker } = announcing(
    3 * MAX_ANNOUNCEMENT_ENTRIES,
  );
  const { own } = tracker;
  // After the first page another one is tracker for a while.
  const replaced = {
    own(page: Announcement) {
      if (pages.length === 1) throw new NotTrackerError("peer-1", 1, 2);
      return own(page);
    },
  };
  Object.assign(tracker, replaced);
  await announcer.update();
  assert.equal(catalogue.size, MAX_ANNOUNCEMENT_ENTRIES);
  unshare("0");
  share("new");
  Object.assign(tracker, { own, epoch: 3 });
  pages.length = 0;
  catalogue.markAllPeersStale();
  assert.deepEqual(catalogue.list().entries, []);
  await announcer.update();
  assert.deepEqual(pages.map(({ full }) => full), [false, false, false]);
  assert.equal(catalogue.size, 3 * MAX_ANNOUNCEMENT_ENTRIES);
  assert.deepEqual(catalogue.completeness(["peer-1"]).missing, []);
  // Where nothing changed it hears that.
  Object.assign(tracker, { epoch: 4 });
  pages.length = 0;
  await announcer.update();
  assert.deepEqual(pages.map(({ add, remove }) => add.length + remove.length), [0]);
});

test("Announcer marks its list as incomplete until the first scan has finished", async () => {
  const { announcer, catalogue, shared } = announcing(0);
  shared.isComplete = () => false;
  await announcer.update();
  assert.deepEqual(catalogue.completeness(["peer-1"]).missing, ["peer-1"]);
  shared.isComplete = () => true;
  await announcer.update();
  assert.deepEqual(catalogue.completeness(["peer-1"]).missing, []);
});

test("Announcer retries a failed announcement with exponential backoff and jitter", async () => {
  const { announcer, catalogue, events, retries } = announcing(1);
  catalogue.apply = () => {
    throw new TooManyError("Peers", 2, 1);
  };
  await announcer.update();
  await announcer.update();
  assert.deepEqual(events, ["announce.failed", "announce.failed"]);
  assert.deepEqual(retries, [87.5, 175]);
});

test("Announcer.update() during a running announcement also waits for the new changes", async () => {
  const { announcer, catalogue, share } = announcing(1);
  const first = announcer.update();
  share("1");
  share("2");
  await announcer.update();
  assert.equal(catalogue.size, 3);
  await first;
});

test("Announcer sends the current state of a name that changed after its record was queued", async () => {
  const { announcer, catalogue, share, unshare } = announcing(0);
  await announcer.update();
  announcer.queueRecords(["kept", "removed", "edited"].map((name) => ({ name, size: 9, fileId })));
  unshare("removed");
  share("edited");
  await announcer.update();
  const sizes = catalogue.list().entries.map(({ name, versions }) => [name, versions[0]!.size]);
  assert.deepEqual(sizes, [["edited", 0], ["kept", 9]]);
});

test("Announcer replaces a backlog of more than 100,000 names with the full list", async () => {
  const { announcer, catalogue, pages, share, unshare } = announcing(2);
  await announcer.update();
  for (let i = 0; i <= 100_000; i++) {
    share(`temporary-${i}`);
    unshare(`temporary-${i}`);
  }
  unshare("0");
  pages.length = 0;
  await announcer.update();
  assert.deepEqual(pages.map(({ full, add }) => [full, add.length]), [[true, 1]]);
  assert.deepEqual(catalogue.list().entries.map(({ name }) => name), ["1"]);
});

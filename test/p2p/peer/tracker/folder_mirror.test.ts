import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "../../../support/fast_check.ts";
import { Tombstones } from "../../../../src/p2p/peer/index/tombstones.ts";
import { CatalogueQueries } from "../../../../src/p2p/peer/tracker/catalogue_queries.ts";
import {
  FolderMirror,
  type MirrorContext,
} from "../../../../src/p2p/peer/tracker/folder_mirror.ts";
import type { TrackerClient } from "../../../../src/p2p/peer/tracker/tracker_client.ts";
import {
  type Announcement,
  Catalogue,
  type FileRecord,
  MAX_RESULTS,
  type Tombstone,
} from "../../../../src/p2p/sharing/mod.ts";
import { costly } from "../../../support/costly.ts";
import { virtualClock } from "../../sharing/virtual_clock.ts";

const SHARE = "share";

/** A tracker and the follower that queries it. */
class Network {
  readonly clock = virtualClock();
  readonly stored = new Tombstones(this.clock, { added() {}, revoked() {} });
  catalogue = new Catalogue();
  living: string[] = [];
  /** The number of rows in the replies so far. */
  rowsSent = 0;
  /** Called after each reply. */
  onReply = (): void => {};
  #epoch = 1;
  #versions = new Map<string, number>();

  announce(peerId: string, changes: Partial<Announcement>): void {
    const version = (this.#versions.get(peerId) ?? 0) + 1;
    this.#versions.set(peerId, version);
    const listedShares = peerId === "owner" ? [SHARE] : [];
    const head = { peerId, incarnation: 1, version, full: version === 1, listedShares };
    assert.equal(
      this.catalogue.apply({ ...head, add: [], remove: [], ...changes }).kind,
      "applied",
    );
  }

  leave(peerId: string): void {
    this.catalogue.removePeer(peerId);
    this.#versions.delete(peerId);
  }

  electNewTracker(): void {
    this.catalogue = new Catalogue();
    this.#versions.clear();
    this.#epoch++;
  }

  mirror(prefix: string, remember: boolean = true): FolderMirror {
    const changesSince = (prefix: string, cursor: string) => {
      const page = new CatalogueQueries(this.catalogue, `${this.#epoch}`, () => this.living)
        .changesSince(prefix, cursor);
      this.rowsSent += (JSON.parse(page.rows) as unknown[]).length;
      this.onReply();
      return page;
    };
    const done = (): Promise<void> => Promise.resolve();
    const context: MirrorContext = {
      ctx: { clock: this.clock },
      finder: {
        ask: async (_what, ask) => await ask({ changesSince } as unknown as TrackerClient),
      },
      sharedFiles: { tombstones: this.stored, loaded: done, flush: done },
    };
    return new FolderMirror(context, prefix, { remember });
  }

  async refresh(mirror: FolderMirror): Promise<string[]> {
    return [...await this.clock.run(mirror.refresh())].sort();
  }

  tombstone(name: string, n: number): Tombstone {
    return { name, origin: { by: SHARE, n }, deletedAt: this.clock.wall() };
  }
}

function original(name: string, n: number = 1): FileRecord {
  return { name, size: n, fileId: `${n}`.padStart(64, "a"), origin: { by: SHARE, n } };
}

function copy(name: string, n: number = 1): FileRecord {
  return { ...original(name, n), copy: true };
}

function isGone(mirror: FolderMirror, name: string): boolean {
  return mirror.versions(name)[0]!.gone === true;
}

test("FolderMirror lists a folder once, and then receives only its changes", async () => {
  const network = new Network();
  const names = Array.from({ length: 2 * MAX_RESULTS + 1 }, (_, i) => `a/b/${i}`);
  const folders = ["a", "a/b"].map((name) => ({ ...original(name), kind: "folder" as const }));
  const files = [...names, "a/bc", "z"].map((name) => original(name));
  network.announce("owner", { add: [...folders, ...files] });
  const mirror = network.mirror("a/b/");
  assert.deepEqual(await network.refresh(mirror), ["a", "a/b", ...names].sort());
  network.rowsSent = 0;
  assert.deepEqual(await network.refresh(mirror), []);
  const add = [{ ...original("a/b/7"), mode: 0o600 }, original("z", 2), original("a/bc", 2)];
  network.announce("owner", { add, remove: ["a/b/8"] });
  assert.deepEqual(await network.refresh(mirror), ["a/b/7", "a/b/8"]);
  assert.equal(network.rowsSent, 1);
  assert.equal(mirror.versions("a/b/7")[0]!.mode, 0o600);
  assert.deepEqual(mirror.versions("a/b/8"), []);
});

test("FolderMirror sees a change to a name that an earlier page has listed", async () => {
  const network = new Network();
  const add = Array.from({ length: MAX_RESULTS + 1 }, (_, i) => original(`${i}`));
  network.announce("owner", { add });
  network.onReply = () => {
    network.onReply = () => {};
    network.announce("owner", { add: [original("0", 2)], remove: ["1"] });
  };
  const mirror = network.mirror("");
  await network.refresh(mirror);
  assert.equal(mirror.versions("0")[0]!.size, 2);
  assert.deepEqual(mirror.versions("1"), []);
});

test("FolderMirror lists again if the tracker's log no longer reaches its cursor", async () => {
  const network = new Network();
  network.announce("owner", { add: [original("a"), original("b")] });
  const mirror = network.mirror("");
  await network.refresh(mirror);
  network.announce("owner", { remove: ["a"] });
  for (let i = 0; i < 200_000; i++) network.catalogue.log.add("b");
  assert.deepEqual(await network.refresh(mirror), ["a"]);
});

test("a deleted file's copy stays marked as gone after the owner and tracker leave", async () => {
  const network = new Network();
  network.announce("owner", { add: [original("b")], tombstones: [network.tombstone("a", 2)] });
  await network.refresh(network.mirror(""));
  network.electNewTracker();
  network.announce("stale", { add: [copy("a"), copy("b")] });
  const restarted = network.mirror("");
  await network.refresh(restarted);
  assert.equal(isGone(restarted, "a"), true);
  assert.equal(isGone(restarted, "b"), false);
  network.announce("fresh", { add: [copy("a", 3)] });
  await network.refresh(restarted);
  const usable = restarted.versions("a").filter(({ gone }) => gone !== true);
  assert.deepEqual(usable.map(({ holders }) => holders), [["fresh"]]);
});

test("the tracker keeps a tombstone after its owner has left", () => {
  const network = new Network();
  network.announce("owner", { tombstones: [network.tombstone("a", 2)] });
  network.leave("owner");
  network.announce("stale", { add: [copy("a")] });
  assert.equal(network.catalogue.get("a")!.versions[0]!.gone, true);
});

test("an owner that shares a version revokes the tombstones that cover it", async () => {
  const network = new Network();
  network.announce("follower", { add: [copy("a")], tombstones: [network.tombstone("a", 2)] });
  const mirror = network.mirror("");
  await network.refresh(mirror);
  assert.equal(isGone(mirror, "a"), true);
  network.announce("owner", { add: [original("a")] });
  network.announce("late", { tombstones: [network.tombstone("a", 2)] });
  await network.refresh(mirror);
  network.leave("owner");
  await network.refresh(mirror);
  assert.equal(isGone(mirror, "a"), false);
  assert.deepEqual(network.stored.all(), []);
});

test("needsConfirmation() needs a complete list from the same share, which may have moved", async () => {
  const network = new Network();
  const origin = { by: "old path", n: 1, dir: "directory" };
  const unreadable: FileRecord = { name: "d", size: 0, fileId: "0".repeat(64), kind: "refused" };
  const mirror = network.mirror("", false);
  const decide = async (changes: Partial<Announcement>, name: string): Promise<boolean> => {
    network.announce("owner", changes);
    await network.refresh(mirror);
    assert.equal(mirror.isDeleted(name, origin), false);
    return mirror.needsConfirmation(name, origin);
  };
  assert.equal(await decide({ listedShares: undefined, more: true }, "a"), false);
  assert.equal(await decide({ listedShares: ["other path", "other directory"] }, "a"), false);
  const moved = {
    listedShares: ["new path", "directory"],
    add: [unreadable, { ...original("b"), origin }],
  };
  assert.equal(await decide(moved, "a"), true);
  assert.equal(await decide(moved, "b"), false);
  assert.equal(await decide(moved, "d/a"), false);
  assert.deepEqual(network.stored.all(), []);
});

test("FolderMirror names the peers whose files are unknown", async () => {
  const network = new Network();
  network.living = ["owner", "silent"];
  network.announce("owner", {});
  const mirror = network.mirror("");
  await network.refresh(mirror);
  assert.deepEqual(mirror.missing, ["silent"]);
  assert.equal(mirror.listed, false);
});

test("FolderMirror agrees with the tracker and reports every change, in any history", async () => {
  const names = ["d", "d/a", "d/b", "e"];
  const step = fc.record({
    peer: fc.constantFrom("owner", "p", "q"),
    action: fc.constantFrom("add", "add", "refuse", "remove", "leave", "pause", "elect"),
    name: fc.constantFrom(...names),
    n: fc.constantFrom(1, 2),
    isRefreshed: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 10, maxLength: 30 }), async (steps) => {
      const network = new Network();
      const mirror = network.mirror("d/", false);
      for (const { peer, action, name, n, isRefreshed } of steps) {
        const record = peer === "owner" ? original(name, n) : copy(name, n);
        if (action === "elect") network.electNewTracker();
        else if (action === "leave") network.leave(peer);
        else if (action === "pause") {
          network.announce(peer, { listedShares: undefined, more: true });
        } else if (action === "remove") network.announce(peer, { remove: [name] });
        else if (action === "add") network.announce(peer, { add: [record] });
        else network.announce(peer, { add: [{ ...record, kind: "refused" }] });
        if (!isRefreshed) continue;
        const before = names.map((name) => JSON.stringify(mirror.versions(name)));
        const changed = await network.refresh(mirror);
        for (const [i, name] of names.entries()) {
          const expected = name === "e" ? [] : network.catalogue.get(name)?.versions ?? [];
          assert.deepEqual(mirror.versions(name), expected);
          assert.ok(changed.includes(name) || JSON.stringify(expected) === before[i], name);
        }
      }
    }),
    { numRuns: costly.rounds(100) },
  );
});

test("FolderMirror is truncated while an owner offers files of an incompletely listed share", async () => {
  const network = new Network();
  const [inside, outside] = [network.mirror("a/"), network.mirror("b/")];
  const areTruncated = async (): Promise<boolean[]> => {
    for (const mirror of [inside, outside]) await network.refresh(mirror);
    return [inside.isTruncated, outside.isTruncated];
  };
  network.announce("owner", { add: [original("a/1"), original("a/2")] });
  network.announce("other", { add: [copy("a/1"), copy("b/1")] });
  assert.deepEqual(await areTruncated(), [false, false]);
  network.announce("owner", { remove: ["a/2"], listedShares: [] });
  assert.deepEqual(await areTruncated(), [true, false]);
  network.leave("owner");
  assert.deepEqual(await areTruncated(), [false, false]);
});

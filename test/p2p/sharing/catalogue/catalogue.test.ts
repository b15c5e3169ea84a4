import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { needsConfirmation } from "../../../../src/p2p/sharing/catalogue/versions.ts";
import {
  MAX_FILES_PER_PEER,
  MAX_PEERS,
  TOMBSTONE_RETENTION_MS,
} from "../../../../src/p2p/sharing/limits.ts";
import { type Announcement, Catalogue, search } from "../../../../src/p2p/sharing/mod.ts";
import { announcementsOf } from "../announcements.ts";
import { full, head, ID_A, ID_B, many, names } from "./fixtures.ts";

/** The fifth version in the shared folder of `p1`. */
const ORIGIN = { by: "path", dir: "disk", n: 5 };

function file(name: string, more = {}) {
  return { name, size: 1, fileId: ID_A, ...more };
}

function deletion(name: string, n = 6) {
  return { name, origin: { ...ORIGIN, n }, deletedAt: 0 };
}

function change(version: number, more = {}): Announcement {
  return { ...head(version), add: [], remove: [], ...more };
}

function catalogueOf(...announcements: Announcement[]): Catalogue {
  const catalogue = new Catalogue();
  for (const each of announcements) assert.equal(catalogue.apply(each).kind, "applied");
  return catalogue;
}

/** Returns the names that `act` adds to the change log. */
function changedBy({ log }: Catalogue, act: () => unknown): string[] {
  const start = log.end;
  act();
  return Array.from({ length: log.end - start }, (_, i) => log.at(start + i));
}

/** Includes the names that are known only as deleted. */
function allNames(catalogue: Catalogue): string[] {
  return Array.from(catalogue.allNames(""), ({ name }) => name);
}

describe("Catalogue", () => {
  it("lists different contents under one name as separate versions", () => {
    const catalogue = new Catalogue();
    catalogue.apply(full("p1", [{ name: "common.txt", size: 1, fileId: ID_A }]));
    catalogue.apply(full("p2", [{ name: "common.txt", size: 1, fileId: ID_B }]));
    catalogue.apply(full("p3", [{ name: "common.txt", size: 1, fileId: ID_B }]));
    assert.deepEqual(catalogue.get("common.txt"), {
      name: "common.txt",
      versions: [
        { name: "common.txt", fileId: ID_B, size: 1, holders: ["p2", "p3"], owners: ["p2", "p3"] },
        { name: "common.txt", fileId: ID_A, size: 1, holders: ["p1"], owners: ["p1"] },
      ],
    });
    assert.deepEqual(catalogue.holders(ID_B), ["p2", "p3"]);
  });

  it("forgets the ID of a removed version while another version keeps the name", () => {
    const catalogue = catalogueOf(
      full("p1", [file("a")], 1),
      full("p2", [file("a", { fileId: ID_B })], 1),
      full("p1", [], 2),
    );
    assert.deepEqual([...catalogue.namesWithIdPrefix(ID_A)], []);
    catalogue.apply(full("p2", [], 2));
    assert.deepEqual(catalogue.holders(ID_A), []);
  });

  it("applies announcements in order, and reports a gap if one is missing", () => {
    const catalogue = new Catalogue();
    const delta = (version: number, incarnation = 1): Announcement => ({
      peerId: "p1",
      incarnation,
      version,
      add: [{ name: `v${version}`, size: 1, fileId: ID_A }],
      remove: [],
    });
    assert.deepEqual(catalogue.apply(delta(1)), { kind: "gap", known: undefined });
    catalogue.apply(full("p1", [], 5));
    assert.equal(catalogue.apply(delta(6)).kind, "applied");
    assert.equal(catalogue.apply(delta(6)).kind, "old");
    assert.equal(catalogue.apply(delta(5)).kind, "old");
    assert.deepEqual(catalogue.apply(delta(8)), { kind: "gap", known: 6 });
    assert.deepEqual(catalogue.apply(delta(7, 2)), { kind: "gap", known: undefined });
    assert.equal(catalogue.apply(delta(7, 0)).kind, "old");
    assert.deepEqual(names(catalogue), ["v6"]);
    assert.equal(catalogue.apply(full("p1", [], 1, 2)).kind, "applied");
    assert.deepEqual(names(catalogue), []);
    assert.equal(catalogue.apply(full("p1", [], 9, 1)).kind, "old");
  });

  it("ignores a duplicate announcement, including a full one", () => {
    const catalogue = new Catalogue();
    const first = full("p1", [{ name: "a", size: 1, fileId: ID_A }]);
    catalogue.apply(first);
    const add = [{ name: "b", size: 1, fileId: ID_B }];
    catalogue.apply({ ...head(first.version + 1), add, remove: ["a"] });
    assert.equal(catalogue.apply(first).kind, "old");
    assert.deepEqual(names(catalogue), ["b"]);
  });

  it("removes a departed peer, but not a later incarnation of that peer", () => {
    const catalogue = new Catalogue();
    catalogue.apply(full("p1", [{ name: "a", size: 1, fileId: ID_A }], 1, 2));
    catalogue.apply(full("p2", [{ name: "a", size: 1, fileId: ID_A }]));
    assert.equal(catalogue.removePeer("p1", 1), false);
    assert.deepEqual(catalogue.holders(ID_A), ["p1", "p2"]);
    assert.equal(catalogue.removePeer("p1", 2), true);
    assert.deepEqual(catalogue.holders(ID_A), ["p2"]);
    assert.equal(catalogue.removePeer("p1"), false);
    assert.equal(catalogue.removePeer("p2"), true);
    assert.equal(catalogue.size, 0);
  });

  it("hides a departed peer's files at once, and frees them gradually", () => {
    const catalogue = new Catalogue();
    const pages = announcementsOf(head(1), undefined, many(3_000));
    for (const page of pages) catalogue.apply(page);
    catalogue.apply(full("p2", many(1)));
    assert.equal(catalogue.removePeer("p1"), true);
    assert.deepEqual(names(catalogue), ["file-0.bin"]);
    assert.deepEqual(catalogue.holders(many(3)[2]!.fileId), []);
    assert.equal(catalogue.get("file-2999.bin"), undefined);
    assert.deepEqual(search(catalogue, "file-2").entries, []);
    // It comes back before all is forgotten.
    catalogue.apply(full("p1", [{ name: "file-2999.bin", size: 1, fileId: ID_A }], 1, 2));
    let turns = 1;
    while (catalogue.sweep()) turns++;
    assert.ok(turns > 3, `${turns} turns`);
    assert.deepEqual(names(catalogue), ["file-0.bin", "file-2999.bin"]);
    assert.equal(catalogue.size, 2);
  });

  it("reports which peers have announced their whole list", () => {
    const catalogue = new Catalogue();
    catalogue.apply({ ...full("p1", []), more: true });
    catalogue.apply(full("p2", []));
    assert.deepEqual(catalogue.completeness(["p3", "p2", "p1"]), {
      announced: ["p2"],
      missing: ["p1", "p3"],
    });
    catalogue.apply({ peerId: "p1", incarnation: 1, version: 2, add: [], remove: [] });
    assert.deepEqual(catalogue.completeness(["p1", "p2"]).missing, []);
  });

  it("replaces and removes files, and counts what an announcement changed", () => {
    const catalogue = catalogueOf(full("p1", [file("a"), file("b")]));
    const add = [file("a", { fileId: ID_B })];
    assert.deepEqual(catalogue.apply(change(2, { add, remove: ["b", "unknown"] })), {
      kind: "applied",
      added: 1,
      removed: 1,
    });
    assert.deepEqual([catalogue.holders(ID_A), catalogue.holders(ID_B)], [[], ["p1"]]);
    assert.deepEqual([allNames(catalogue), catalogue.size], [["a"], 1]);
    assert.equal(catalogue.namesWithIdPrefix("aaaaaaaa").size, 0);
    assert.deepEqual(catalogue.apply(full("p1", [], 3)), { kind: "applied", added: 0, removed: 1 });
    assert.deepEqual(allNames(catalogue), []);
  });

  it("keeps the other holders of a name when one peer removes it", () => {
    const other = file("a", { fileId: ID_B });
    const catalogue = catalogueOf(full("p4", [file("a")]), full("p3", [other]));
    for (const peer of ["p1", "p2"]) catalogue.apply(full(peer, [file("a")]));
    catalogue.apply(change(2, { remove: ["a"] }));
    assert.deepEqual([catalogue.holders(ID_A), catalogue.size], [["p2", "p4"], 1]);
    assert.deepEqual(catalogue.holdings("a"), [
      { record: file("a"), peers: ["p2", "p4"] },
      { record: other, peers: ["p3"] },
    ]);
    assert.deepEqual(catalogue.holdings("unknown"), []);
  });

  it("counts and serves only regular files, and finds those that are being hashed", () => {
    const kinds = ["folder", "link", "looking", "refused"];
    const catalogue = catalogueOf(full("p1", kinds.map((kind) => file(`x ${kind}`, { kind }))));
    assert.deepEqual([catalogue.size, catalogue.holders(ID_A)], [0, []]);
    assert.deepEqual(search(catalogue, "x").entries.map(({ name }) => name), ["x looking"]);
    catalogue.apply(full("p2", [file("x link")]));
    assert.deepEqual([catalogue.size, search(catalogue, "x").entries.length], [1, 2]);
    catalogue.removePeer("p2");
    assert.equal(catalogue.size, 0);
    catalogue.removePeer("p1");
    assert.equal(catalogue.size, 0);
  });

  it("finds a name in any case and Unicode spelling", () => {
    const spellings = {
      "E\u0301te\u0301\u202f1": "été 1",
      "İzmir": "izmir",
      "ΟΔΟΣ": "οδοσ",
      Ab: "aB",
    };
    const catalogue = catalogueOf(full("p1", Object.keys(spellings).map((name) => file(name))));
    for (const [name, query] of Object.entries(spellings)) {
      const { by, entries } = search(catalogue, query);
      assert.deepEqual([by, entries[0]?.name], ["substring", name]);
    }
  });

  it("hides the files and folders of stale peers, and logs them when they hide and return", () => {
    const catalogue = catalogueOf(full("p2", [file("b")]), {
      ...full("p1", [file("a"), file("b")]),
      listedShares: ["path"],
    });
    const view = () => ({
      names: names(catalogue),
      holders: catalogue.holders(ID_A),
      holdings: ["a", "b"].map((name) => catalogue.holdings(name).flatMap(({ peers }) => peers)),
      shares: catalogue.onlineShares(),
      owner: catalogue.ownerOf(ORIGIN),
      hasAllNames: catalogue.hasAllNames(["p1"]),
      peers: catalogue.peers().map(({ peerId, complete }) => `${peerId} ${complete}`),
      missing: catalogue.completeness(["p1", "p2"]).missing,
    });
    assert.deepEqual(changedBy(catalogue, () => catalogue.markAllPeersStale()), ["b", "a", "b"]);
    assert.deepEqual(view(), {
      names: [],
      holders: [],
      holdings: [[], []],
      shares: [],
      owner: undefined,
      hasAllNames: false,
      peers: ["p1 false", "p2 false"],
      missing: ["p1", "p2"],
    });
    const renew = () => catalogue.apply(change(2, { listedShares: ["path"] }));
    assert.deepEqual(changedBy(catalogue, renew), ["a", "b"]);
    assert.deepEqual(view(), {
      names: ["a", "b"],
      holders: ["p1"],
      holdings: [["p1"], ["p1"]],
      shares: [["path", "p1"]],
      owner: "p1",
      hasAllNames: true,
      peers: ["p1 true", "p2 false"],
      missing: ["p2"],
    });
  });

  it("logs each added, removed and deleted name once", () => {
    const catalogue = catalogueOf(full("p1", [file("kept"), file("removed")]));
    const tombstones = [deletion("deleted"), deletion("deleted")];
    const update = change(2, { add: [file("added")], remove: ["removed"], tombstones });
    assert.deepEqual(changedBy(catalogue, () => catalogue.apply(update)), [
      "removed",
      "added",
      "deleted",
    ]);
    assert.deepEqual(changedBy(catalogue, () => catalogue.removePeer("p1")), ["kept", "added"]);
  });

  it("follows a shared folder from one owner to the next", () => {
    const catalogue = catalogueOf({ ...full("p1", []), listedShares: ["disk", "other"] });
    assert.equal(catalogue.ownerOf(ORIGIN), "p1");
    catalogue.apply({ ...full("p2", []), listedShares: ["disk"] });
    catalogue.apply(change(2));
    assert.deepEqual(catalogue.onlineShares(), [["disk", "p2"]]);
    catalogue.apply({ ...full("p1", [], 3), listedShares: ["path"] });
    catalogue.removePeer("p1");
    assert.equal(catalogue.ownerOf(ORIGIN), "p2");
  });

  it("rejects a new peer above the limit, but still accepts the known peers", () => {
    const catalogue = new Catalogue();
    for (let i = 0; i < MAX_PEERS; i++) catalogue.apply(full(`p${i}`, []));
    assert.throws(() => catalogue.apply(full("late", [])), /Peers in the file index.*4,?097/);
    assert.equal(catalogue.apply(change(2)).kind, "applied");
  });

  it("limits the files and the folders of a peer separately, without counting a name twice", () => {
    const folder = (name: string) => file(name, { kind: "folder" });
    const known = [file("a"), file("b"), file("c"), folder("d"), folder("e"), folder("f")];
    const catalogue = catalogueOf(
      full("p1", [...known, folder("g")]),
      change(2, { remove: ["g"] }),
    );
    // Rejected records are only counted, so one record can stand for many.
    const tooMany = (record) => Array(MAX_FILES_PER_PEER + 1).fill(record);
    for (const record of [file("a"), folder("d")]) {
      const update = change(3, { add: tooMany(record), remove: ["b", "e", "unknown"] });
      assert.throws(() => catalogue.apply(update), /Files of p1\D*100,?002/);
      const again = full("p1", tooMany(record), 3);
      assert.throws(() => catalogue.apply(again), /Files of p1\D*100,?001/);
    }
    const add = Array(MAX_FILES_PER_PEER - 2).fill(file("new"));
    assert.throws(() => catalogue.apply(change(3, { add })), /Files of p1\D*100,?001/);
  });

  it("keeps a new full list while it frees the peer's old list", () => {
    const catalogue = catalogueOf(full("p1", many(600)), full("p1", [file("new")], 2));
    assert.deepEqual(names(catalogue), ["new"]);
    catalogue.sweep();
    assert.deepEqual(allNames(catalogue), ["new"]);
  });

  it("frees the files of several departed peers", () => {
    const catalogue = catalogueOf(full("p1", many(600, "1/")), full("p2", many(600, "2/")));
    for (const peer of ["p1", "p2"]) catalogue.removePeer(peer);
    assert.deepEqual([catalogue.sweep(), catalogue.sweep(), catalogue.size], [true, false, 0]);
    assert.equal(catalogue.sweep(), false);
  });
});

describe("a deletion in the catalogue", () => {
  const original = file("a", { origin: ORIGIN });

  it("outlasts the copies and the peer that announced it, until it expires", () => {
    const catalogue = catalogueOf(full("p2", [{ ...original, copy: true }]), {
      ...full("p1", []),
      tombstones: [deletion("a"), deletion("b")],
    });
    catalogue.apply(full("p3", [{ ...original, copy: true }]));
    for (const peer of ["p1", "p2", "p3"]) catalogue.removePeer(peer);
    assert.deepEqual([names(catalogue), allNames(catalogue)], [[], ["a", "b"]]);
    catalogue.evictExpiredTombstones(TOMBSTONE_RETENTION_MS + 1);
    assert.deepEqual(allNames(catalogue), []);
  });

  it("is revoked by an online owner that still shares the version", () => {
    const deleted = { ...full("p2", []), tombstones: [deletion("a")] };
    const copied = full("p3", [{ ...original, copy: true }]);
    const owned = full("p1", [original]);
    assert.deepEqual(catalogueOf(deleted, owned).tombstones("a"), []);
    assert.deepEqual(catalogueOf(copied, owned, deleted).tombstones("a"), []);
    const newer = full("p1", [file("a", { origin: { ...ORIGIN, n: 7 } })]);
    assert.equal(catalogueOf(newer, deleted).tombstones("a").length, 1);
    const stale = catalogueOf(owned);
    stale.markAllPeersStale();
    stale.apply(deleted);
    assert.equal(stale.tombstones("a").length, 1);
  });

  const refused = file("d", { kind: "refused", origin: ORIGIN });
  const foreign = file("d/e/a", { origin: { by: "elsewhere", n: 1 } });
  for (
    const [title, owner, isGone, isUnconfirmed] of [
      ["is offline", { listedShares: [] }, false, false],
      ["lacks it", {}, true, true],
      ["lacks it, but has its folder", { add: [{ ...refused, kind: "folder" }] }, true, true],
      ["has it only in another shared folder", { add: [foreign] }, true, true],
      ["has deleted it", { tombstones: [deletion("d/e/a")] }, true, false],
      ["deleted it and left", { listedShares: [], tombstones: [deletion("d/e/a")] }, true, false],
      [
        "deleted an older one",
        { listedShares: [], tombstones: [deletion("d/e/a", 4)] },
        false,
        false,
      ],
      ["has changed it", { add: [file("d/e/a", { origin: ORIGIN })] }, false, false],
      ["is hashing it", { add: [file("d/e/a", { kind: "looking" })] }, false, false],
      ["cannot read its folder", { add: [refused] }, false, false],
      ["has another directory at the path", { listedShares: ["path"] }, false, true],
    ] as const
  ) {
    it(`is ${isGone ? "" : "not "}shown for a copy if the owner ${title}`, () => {
      const catalogue = catalogueOf(
        full("p2", [file("d/e/a", { fileId: ID_B, origin: ORIGIN, copy: true })]),
        full("p3", [file("d/e/a", { kind: "looking" })]),
        { ...full("p1", []), listedShares: ["path", "disk"], ...owner } as Announcement,
      );
      const copy = catalogue.get("d/e/a")!.versions.find(({ fileId }) => fileId === ID_B)!;
      assert.equal(copy.gone === true, isGone);
      assert.equal(needsConfirmation(catalogue, "d/e/a", ORIGIN), isUnconfirmed);
    });
  }
});

describe("the versions of a name", () => {
  /** The records belong to `p1`, `p2` and so on, which announce them in reverse order. */
  function versionsOf(...records: object[]) {
    const announcements = records.map((more, i) => full(`p${i + 1}`, [file("a", more)]));
    return catalogueOf(...announcements.reverse()).get("a")!.versions;
  }

  it("have the metadata of the first owner", () => {
    const facts = { kind: "link", text: "b", shown: "A", mtime: 2, mode: 0o644, origin: ORIGIN };
    const other = { by: "elsewhere", n: 9 };
    assert.deepEqual(versionsOf(facts), [file("a", { ...facts, holders: ["p1"], owners: ["p1"] })]);
    const copy = { kind: "link", copy: true, origin: other };
    assert.deepEqual(
      versionsOf(copy, facts, { kind: "link" }, copy, facts, { ...copy, copy: undefined }),
      [file("a", {
        ...facts,
        holders: ["p1", "p2", "p3", "p4", "p5", "p6"],
        owners: ["p2", "p3", "p5", "p6"],
        origins: [ORIGIN, other],
      })],
    );
    assert.equal("origins" in versionsOf(facts, copy)[0]!, false);
  });

  it("have the metadata of the newest copy if no peer owns the file", () => {
    const copy = (n: number) => ({ copy: true, origin: { ...ORIGIN, n } });
    assert.deepEqual(versionsOf({ copy: true }, copy(1), copy(3), copy(2)), [
      file("a", { ...copy(3), holders: ["p1", "p2", "p3", "p4"] }),
    ]);
    const untraced = { copy: true, mtime: 2 };
    assert.deepEqual(versionsOf(untraced), [file("a", { ...untraced, holders: ["p1"] })]);
  });

  it("prefer a copy whose original still exists", () => {
    const other = { by: "elsewhere", n: 1 };
    const catalogue = catalogueOf(
      { ...full("p1", [file("a", { copy: true, origin: ORIGIN })]), tombstones: [deletion("a")] },
      full("p2", [file("a", { copy: true })]),
    );
    const version = () => catalogue.get("a")!.versions.map(({ origin, gone }) => [origin, gone]);
    assert.deepEqual(version(), [[ORIGIN, true]]);
    catalogue.apply(full("p3", [file("a", { copy: true, origin: other })]));
    assert.deepEqual(version(), [[other, undefined]]);
  });

  it("list unfinished downloads apart from the holders", () => {
    assert.deepEqual(versionsOf({ have: 0 }, {}), [
      file("a", { holders: ["p2"], owners: ["p2"], partial: { p1: 0 } }),
    ]);
    assert.deepEqual(versionsOf({ have: 0 }), [
      file("a", { holders: [], copy: true, partial: { p1: 0 } }),
    ]);
  });

  it("are ordered by file ID if they have equally many holders", () => {
    for (const ids of [[ID_A, ID_B], [ID_B, ID_A]]) {
      const versions = versionsOf(...ids.map((fileId) => ({ fileId })));
      assert.deepEqual(versions.map(({ fileId }) => fileId), [ID_A, ID_B]);
    }
  });
});

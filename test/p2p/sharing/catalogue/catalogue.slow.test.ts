import assert from "node:assert/strict";
import { describe, it } from "node:test";
import fc from "../../../support/fast_check.ts";
import type { Announcement, FileRecord } from "../../../../src/p2p/sharing/mod.ts";
import {
  BadMessageError,
  Catalogue,
  MAX_FILES_PER_PEER,
  readAnnouncement,
  search,
  TooManyError,
  writeAnnouncement,
} from "../../../../src/p2p/sharing/mod.ts";
import { processorTime } from "../../../support/processor_time.ts";
import { announcementsOf } from "../announcements.ts";
import { full, head, ID_A, ID_B, many, names } from "./fixtures.ts";

describe("Catalogue", () => {
  it("rejects an announcement above the file limit without changing the index", () => {
    const catalogue = new Catalogue();
    let version = 1;
    for (const page of announcementsOf(head(version), undefined, many(MAX_FILES_PER_PEER))) {
      catalogue.apply(page);
      version = page.version;
    }
    const one = (name: string, remove: string[] = []): Announcement => ({
      ...head(version + 1),
      add: [{ name, size: 1, fileId: ID_B }],
      remove,
    });
    assert.throws(() => catalogue.apply(one("more")), TooManyError);
    assert.equal(catalogue.size, MAX_FILES_PER_PEER);
    assert.equal(catalogue.apply(one("more", ["file-0.bin"])).kind, "applied");
    assert.equal(catalogue.size, MAX_FILES_PER_PEER);
  });

  it("matches a simple reference model for any sequence of announcements", async () => {
    const name = fc.constantFrom("a", "A", "b/a", "ba", "é", "e\u0301", "x*");
    const file = fc.record({
      name,
      size: fc.constantFrom(1, 2),
      fileId: fc.constantFrom(ID_A, ID_B, "c".repeat(64)),
    });
    const files = fc.uniqueArray(file, { selector: (each) => each.name });
    const step = fc.record({
      peer: fc.constantFrom("p1", "p2", "p3"),
      files,
      how: fc.constantFrom("full", "delta", "delta", "dies"),
    });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 25 }), (steps) => {
        const catalogue = new Catalogue();
        const model = new Map<string, FileRecord[]>();
        let version = 0;
        const versions = new Map<string, number>();
        for (const { peer, files, how } of steps) {
          if (how === "dies") {
            assert.equal(catalogue.removePeer(peer), model.delete(peer));
            continue;
          }
          const before = how === "full" ? undefined : model.get(peer);
          version = (versions.get(peer) ?? 0) + 1;
          const pages = announcementsOf({ peerId: peer, incarnation: 1, version }, before, files);
          for (const page of pages) {
            assert.equal(
              catalogue.apply(readAnnouncement(writeAnnouncement(page), peer)).kind,
              "applied",
            );
            versions.set(peer, page.version);
          }
          model.set(peer, files);
        }
        check(catalogue, model);
      }),
      { numRuns: 500 },
    );
  });

  it("indexes 50,000 files and searches them quickly", () => {
    const catalogue = new Catalogue();
    const indexed = processorTime(() => {
      for (let p = 0; p < 5; p++) {
        const own = many(10_000, `p${p}/`);
        const pages = announcementsOf(
          { peerId: `p${p}`, incarnation: 1, version: 1 },
          undefined,
          own,
        );
        for (const page of pages) {
          catalogue.apply(readAnnouncement(writeAnnouncement(page), `p${p}`));
        }
      }
    });
    assert.ok(indexed < 30_000, `indexed in ${indexed} ms`);
    search(catalogue, "warm");
    for (
      const text of ["p3/file-77.bin", "LE-9999.B", "*-77?.bin", "none at all", "0".repeat(10)]
    ) {
      const took = processorTime(() => search(catalogue, text));
      assert.ok(took < 500, `${text}: ${took} ms`);
    }
  });
});

describe("search()", () => {
  const catalogue = new Catalogue();
  const names = [
    "Song.mp3",
    "song.mp3.txt",
    "music/Song.mp3",
    "e\u0301t\u00e9.txt",
    "a[1].txt",
    "x*y",
  ];
  catalogue.apply(full(
    "p1",
    names.map((name, i) => ({
      name,
      size: i,
      fileId: `${i}`.repeat(64),
    })),
  ));
  const found = (text: string, limit?: number): string[] => {
    const { by, entries } = search(catalogue, text, limit);
    return [by, ...entries.map((entry) => entry.name)];
  };

  it("tries the exact name, then the file ID, a substring and a glob pattern", () => {
    assert.deepEqual(found("Song.mp3"), ["name", "Song.mp3"]);
    assert.deepEqual(found("11111111"), ["id", "song.mp3.txt"]);
    assert.deepEqual(found("1111111"), ["none"]);
    assert.deepEqual(found("song"), ["substring", "Song.mp3", "music/Song.mp3", "song.mp3.txt"]);
    assert.deepEqual(found("*.MP3"), ["glob", "Song.mp3", "music/Song.mp3"]);
    assert.deepEqual(found("s?ng.mp3"), ["glob", "Song.mp3", "music/Song.mp3"]);
    assert.deepEqual(found("x*"), ["substring", "x*y"]);
    assert.deepEqual(found("[1]"), ["substring", "a[1].txt"]);
    assert.deepEqual(found("."), [
      "substring",
      ...names.filter((name) => name.includes(".")).sort(),
    ]);
    assert.deepEqual(found("nothing"), ["none"]);
  });

  it("lists the matches of words or a pattern after those of a substring", () => {
    const music = new Catalogue();
    const files = ["Wu-Tang.mp3", "wu tang live.mp3", "why?.mp3", "whys.mp3"];
    music.apply(full("p1", files.map((name) => ({ name, size: 1, fileId: ID_A }))));
    const list = (text: string) => search(music, text).entries.map(({ name }) => name);
    assert.deepEqual(list("wu tang"), ["wu tang live.mp3", "Wu-Tang.mp3"]);
    assert.deepEqual(list("WHY?.mp3"), ["why?.mp3", "whys.mp3"]);
    assert.equal(search(music, "wu tang", 1).more, true);
    assert.equal(search(music, "wu tang", 2).more, false);
  });

  it("falls back to all words, without accents and punctuation", () => {
    assert.deepEqual(found("song music"), ["words", "music/Song.mp3"]);
    assert.deepEqual(found("ete"), ["words", "e\u0301t\u00e9.txt"]);
    assert.deepEqual(found("a'1"), ["words", "a[1].txt"]);
    for (const text of ["song film", "' _", "song/"]) assert.deepEqual(found(text), ["none"]);
  });

  it("finds letters with strokes and ligatures by their ASCII spelling", () => {
    const names = {
      tromso: "Tromsø",
      lodz: "Łódź",
      "da nang": "Đà Nẵng",
      diyarbakir: "Diyarbakır",
      giessen: "Gießen",
      aero: "Ærø",
      oeuvre: "Œuvre",
      thordur: "Þórður",
      "straße": "STRASSE",
    };
    const places = new Catalogue();
    const files = Object.values(names).map((name) => ({ name, size: 1, fileId: "a".repeat(64) }));
    places.apply(full("p1", files));
    for (const [query, name] of Object.entries(names)) {
      assert.deepEqual(search(places, query).entries.map((entry) => entry.name), [name]);
    }
  });

  it("finds an exact name that is longer than the query limit", () => {
    const name = `${"folder/".repeat(500)}file`;
    const long = new Catalogue();
    long.apply(full("p1", [{ name, size: 1, fileId: "a".repeat(64) }]));
    assert.equal(search(long, name).by, "name");
  });

  it("ignores Unicode normalization", () => {
    assert.deepEqual(found("\u00c9TE\u0301"), ["substring", "e\u0301t\u00e9.txt"]);
  });

  it("finds a macOS screenshot name typed with ordinary spaces and accents", () => {
    const screenshots = new Catalogue();
    const name = "Capture d\u2019e\u0301cran a\u0300 5.30\u202fPM.png";
    screenshots.apply(full("p1", many(3).concat({ name, size: 1, fileId: ID_A })));
    for (const typed of [name, name.normalize("NFC"), name.normalize("NFC").replace(/\s/g, " ")]) {
      const { by, entries } = search(screenshots, typed);
      assert.deepEqual([by, ...entries.map((entry) => entry.name)], ["name", name]);
    }
  });

  it("limits the number of results, and reports that more exist", () => {
    assert.deepEqual(search(catalogue, "song", 2).entries.map((entry) => entry.name), [
      "Song.mp3",
      "music/Song.mp3",
    ]);
    assert.equal(search(catalogue, "song", 2).more, true);
    assert.equal(search(catalogue, "song", 3).more, false);
  });

  it("rejects an invalid query or limit", () => {
    for (const text of ["", undefined, 7, "x".repeat(1_025)]) {
      assert.throws(() => search(catalogue, text), BadMessageError);
    }
    for (const limit of [0, 1_001, 1.5, "2"]) {
      assert.throws(() => search(catalogue, "a", limit), BadMessageError);
    }
  });

  it("matches globs as a regular expression does", async () => {
    const letters = fc.constantFrom("a", "b", "/", ".", "𐀀");
    const text = fc.array(letters, { maxLength: 8 }).map((list) => list.join(""));
    const pattern = fc.array(fc.oneof(letters, fc.constantFrom("*", "?")), { maxLength: 6 })
      .map((list) => list.join(""));
    await fc.assert(
      fc.property(text, pattern, (name, glob) => {
        fc.pre(/[*?]/.test(glob) && !name.includes(glob));
        const one = new Catalogue();
        const file = { name: `n${name}`, size: 1, fileId: ID_A };
        one.apply({ ...full("p1", []), add: [file] });
        const wanted = new RegExp(
          `^n${glob.replace(/\./g, "\\.").replace(/\*/g, ".*").replace(/\?/g, ".")}$`,
          "u",
        ).test(file.name);
        assert.equal(search(one, `n${glob}`).by === "glob", wanted, `${file.name} ${glob}`);
      }),
      { numRuns: 1_000 },
    );
  });

  it("stops in bounded time for a worst-case glob pattern", () => {
    const hostile = new Catalogue();
    const add = Array.from({ length: 2_000 }, (_, i) => ({
      name: `${"a".repeat(240)}/`.repeat(16) + i,
      size: 1,
      fileId: ID_A,
    }));
    hostile.apply({ ...full("p1", []), add });
    const took = processorTime(() => {
      const { by, more } = search(hostile, `${"*a".repeat(400)}${"a".repeat(200)}*?b`);
      assert.equal(by, "none");
      assert.equal(more, true);
    });
    assert.ok(took < 5_000, `${took} ms`);
  });

  it("looks up a thousand full file IDs quickly", () => {
    const catalogue = new Catalogue();
    const idOf = (i: number): string => i.toString(16).padStart(64, "0");
    for (const page of announcementsOf(head(1), undefined, many(50_000))) catalogue.apply(page);
    const took = processorTime(() => {
      for (let i = 0; i < 1_000; i++) {
        assert.equal(search(catalogue, idOf(7 * i)).entries[0]?.name, `file-${7 * i}.bin`);
      }
    });
    assert.ok(took < 1_000, `${took} ms`);
  });

  it("Catalogue.list() returns all names in pages", () => {
    const seen: string[] = [];
    for (let after = "";;) {
      const { entries, more } = catalogue.list(after, 4);
      seen.push(...entries.map((entry) => entry.name));
      if (!more) break;
      after = seen.at(-1)!;
    }
    assert.deepEqual(seen, [...names].sort());
  });
});

/** Compares with what a plain list of all announced files says. */
function check(catalogue: Catalogue, model: ReadonlyMap<string, readonly FileRecord[]>): void {
  const all = [...model].flatMap(([peer, files]) => files.map((file) => ({ peer, ...file })));
  const expected = [...new Set(all.map(({ name }) => name))].sort();
  assert.deepEqual(names(catalogue), expected);
  for (const name of expected) {
    const versions = catalogue.get(name)!.versions;
    const flat = versions.flatMap(({ fileId, size, holders }) =>
      holders.map((peer) => `${peer} ${fileId} ${size}`)
    );
    const wanted = all.filter((file) => file.name === name);
    assert.deepEqual(
      flat.sort(),
      wanted.map(({ peer, fileId, size }) => `${peer} ${fileId} ${size}`).sort(),
    );
  }
  for (const { fileId } of all) {
    const holders = all.filter((file) => file.fileId === fileId).map(({ peer }) => peer);
    assert.deepEqual(catalogue.holders(fileId), [...new Set(holders)].sort());
    const byId = search(catalogue, fileId);
    assert.equal(byId.by, "id");
    assert.ok(byId.entries.every(({ versions }) => versions.every((v) => v.fileId === fileId)));
  }
  for (const text of ["a", "é"]) {
    const fold = (name: string): string => name.normalize("NFC").toLowerCase();
    const { by, entries } = search(catalogue, text);
    const same = expected.includes(text)
      ? [text]
      : expected.filter((name) => name.normalize("NFC") === text);
    const wanted = same.length > 0
      ? same
      : expected.filter((name) => fold(name).includes(fold(text)));
    if (wanted.length === 0 && by === "words") continue;
    assert.deepEqual(entries.map(({ name }) => name), wanted);
    assert.equal(by, same.length > 0 ? "name" : wanted.length > 0 ? "substring" : "none");
  }
  assert.deepEqual(catalogue.peers().map(({ peerId }) => peerId), [...model.keys()].sort());
}

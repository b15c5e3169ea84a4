import assert from "node:assert/strict";
import { test } from "node:test";
import { Catalogue, search } from "../../../../src/p2p/sharing/mod.ts";
import { announcementsOf } from "../announcements.ts";

/** Asserts that `query` finds exactly `matches` among `matches` and `others`. */
function assertFinds(query: string, matches: string[], others: string[] = []): void {
  const catalogue = new Catalogue();
  const files = [...matches, ...others].map((name) => ({ name, size: 1, fileId: "1".repeat(64) }));
  const head = { peerId: "peer-1", incarnation: 1, version: 1 };
  for (const page of announcementsOf(head, undefined, files)) catalogue.apply(page);
  const found = search(catalogue, query).entries.map(({ name }) => name);
  assert.deepEqual(found.sort(), matches.toSorted());
}

test("a pattern without a slash matches file names in every folder", () => {
  assertFinds("IMG_*.jpg", ["IMG_1.jpg", "a/b/IMG_2.jpg"], ["a/old_IMG_3.jpg"]);
  assertFinds("a/*.jpg", ["a/1.jpg", "a/b/2.jpg"], ["b/a/3.jpg"]);
});

test("the segment ** matches any number of folders, including none", () => {
  assertFinds("**/*.png", ["1.png", "a/b/2.png"], ["a/3.jpg"]);
  assertFinds("a/**/**/x?", ["a/x1", "a/x/b/x2"], ["a/bx3", "ax4"]);
});

test("punctuation separates the words of a query, except in abbreviations", () => {
  for (const query of ["my-song", "song_my", "my.song"]) {
    assertFinds(query, ["my song.mp3", "mysong.mp3"], ["song.mp3"]);
  }
  assertFinds("r.e.m. don't", ["REM - Dont Go"], ["more dont", "rem not done"]);
});

test("search() ignores the case of a final sigma and a dotted I", () => {
  for (const query of ["ΟΔΟΣ", "*οδος*"]) assertFinds(query, ["ΟΔΟΣ.jpg", "οδος 1.jpg"]);
  assertFinds("?zmir.*", ["İzmir.jpg"]);
});

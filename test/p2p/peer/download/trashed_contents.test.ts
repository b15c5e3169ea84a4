import assert from "node:assert/strict";
import { test } from "node:test";
import { TrashedContents } from "../../../../src/p2p/peer/download/trashed_contents.ts";
import type { HeldFile } from "../../../../src/p2p/sharing/mod.ts";

function trashedFile(fileId: string, path: string): HeldFile {
  return { file: { path }, manifest: { fileId } } as HeldFile;
}

function popAll(contents: TrashedContents, fileId: string): string[] {
  const paths: string[] = [];
  for (let held; (held = contents.pop(fileId)) !== undefined;) paths.push(held.file.path);
  return paths;
}

test("TrashedContents returns the files with one content, newest first", () => {
  const contents = new TrashedContents();
  for (const path of ["a1", "b1", "a2"]) contents.push(trashedFile(path[0]!, path));
  assert.equal(contents.peek("a")?.file.path, "a2");
  assert.deepEqual([popAll(contents, "a"), popAll(contents, "b")], [["a2", "a1"], ["b1"]]);
});

test("TrashedContents stays within its limit if a file alternates between two contents", () => {
  const contents = new TrashedContents(10);
  for (let i = 0; i < 100; i++) contents.push(trashedFile(i % 2 === 0 ? "a" : "b", `${i}`));
  const paths = [...popAll(contents, "b"), ...popAll(contents, "a")];
  assert.equal(paths[0], "99");
  assert.ok(paths.length <= 10, `${paths.length} files are cached`);
});

test("TrashedContents drops a file whose path is reused or forgotten", () => {
  const contents = new TrashedContents();
  for (const path of ["1", "2", "3", "4"]) contents.push(trashedFile("a", path));
  contents.push(trashedFile("b", "2"));
  contents.push(trashedFile("a", "1"));
  contents.forget("4");
  assert.deepEqual([popAll(contents, "a"), popAll(contents, "b")], [["1", "3"], ["2"]]);
});

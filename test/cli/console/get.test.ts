import assert from "node:assert/strict";
import { test } from "node:test";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";

/** Runs `lines` at the second peer; gives what it was asked to download, too. */
async function script(...lines: string[]) {
  await using dir = await tempDir();
  const ran = await run(["up", "-q"], { stdin: `use 2\n${lines.join("\n")}\n`, cwd: dir.path });
  return { ...ran, calls: ran.clusters[0]!.calls.filter((call) => call.startsWith("download")) };
}

test("get has words for everything, for a pattern, and for following", async () => {
  const { calls } = await script(
    "get /",
    "get .",
    "get *",
    "get ./my docs/",
    "get *.jpg --follow",
    "get music --follow --ignore *.iso --ignore=tmp/",
  );
  assert.deepEqual(calls, [
    ...Array(3).fill('downloadFolder {"folder":"","follow":false,"ignore":[],"replace":true}'),
    'downloadFolder {"folder":"my docs","follow":false,"ignore":[],"replace":true}',
    'downloadFolder {"folder":"","matching":"*.jpg","follow":true,"ignore":[],"replace":true}',
    'downloadFolder {"folder":"music","follow":true,"ignore":["*.iso","tmp/"],"replace":true}',
  ]);
});

test("get takes several numbers, and names the one that did not come", async () => {
  const { code, stdout, stderr } = await script("search unique_to", "get 1 3 9");
  assert.deepEqual(stdout.match(/(?<=downloaded )\w+/g)?.sort(), [
    "unique_to_peer1",
    "unique_to_peer3",
  ]);
  assert.match(stderr, /has no number 9[^]*Of 3 files, number 9 did not come/);
  assert.equal(code, 1);
});

test("a script fails where nobody knows whether a folder is whole", async () => {
  const { code, stderr } = await script("get untold/");
  assert.match(stderr, /not all peers have told what they share yet: get untold\/ again/);
  assert.equal(code, 1);
});

test("unfollow says whether the folder was followed", async () => {
  const { code, stdout, stderr } = await script("unfollow music/", "unfollow films");
  assert.match(stdout, /peer-2 follows music\/ no longer/);
  assert.match(stderr, /peer-2 does not follow films\//);
  assert.equal(code, 1);
});

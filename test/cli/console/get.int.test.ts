import assert from "node:assert/strict";
import { test } from "node:test";
import { runLine } from "../../../src/cli/console/run_line.ts";
import { ConsoleSession, type SessionOptions } from "../../../src/cli/console/session.ts";
import type { FoundFile } from "../../../src/mod.ts";
import { UNSAVED_END_WARNING } from "../../../src/p2p/peer/reports.ts";
import { eventually } from "../../support/eventually.ts";
import { FakeCluster } from "../fake_cluster.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";

/** Runs `lines` at the second peer; gives what it was asked to download, too. */
async function script(...lines: string[]) {
  await using dir = await tempDir();
  const ran = await run(["up", "-q"], { stdin: `use 2\n${lines.join("\n")}\n`, cwd: dir.path });
  return { ...ran, calls: ran.clusters[0]!.calls.filter((call) => call.startsWith("download")) };
}

test("get parses the syntax for all files, patterns, --follow and --ignore", async () => {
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

test("the console rejects an unknown flag, unless it is quoted", async () => {
  const { calls, stderr, code } = await script(
    "get docs/ --folow",
    "share -r docs",
    'get "--folow/"',
  );
  assert.match(stderr, /get has no option "--folow". Did you mean "--follow"\?/);
  assert.match(stderr, /share has no option "-r"/);
  assert.deepEqual(calls.map((call) => /"folder":"(.*?)"/.exec(call)?.[1]), ["--folow"]);
  assert.equal(code, 1);
});

test("get treats the words after a leading -- as a name", async () => {
  const { calls } = await script("get -- --notes/", "get -- --follow x/", "get a -- b/");
  assert.deepEqual(calls.map((call) => /"folder":"(.*?)"/.exec(call)?.[1]), [
    "--notes",
    "--follow x",
    "a -- b",
  ]);
});

test("get keeps the whitespace inside a pasted name", async () => {
  const name = "two  spaces at 3.14\u202fPM";
  const { calls } = await script(`get   ${name}/   from peer-1`);
  assert.deepEqual(calls.map((call) => /"folder":"(.*?)"/.exec(call)?.[1]), [name]);
});

test("get accepts several result numbers and names the number that failed", async () => {
  const { code, stdout, stderr } = await script("search unique_to", "get 1 3 9");
  assert.deepEqual(stdout.match(/(?<=downloaded )\w+/g)?.sort(), [
    "unique_to_peer1",
    "unique_to_peer3",
  ]);
  assert.match(stderr, /no search result 9[^]*1 of 3 downloads failed: number 9/);
  assert.equal(code, 1);
});

test("get fails in a script if a folder's file list may be incomplete", async () => {
  const { code, stderr } = await script("get untold/");
  assert.match(stderr, /have not announced their files yet: run "get untold\/" again/);
  assert.equal(code, 1);
});

test("unfollow reports whether the folder was being synced", async () => {
  const { code, stdout, stderr } = await script("unfollow music/", "unfollow films");
  assert.match(stdout, /peer-2 stopped syncing music\//);
  assert.match(stderr, /peer-2 is not syncing films\//);
  assert.equal(code, 1);
});

test("get does not start a duplicate of a running download", async () => {
  const cluster = new FakeCluster({ peers: 3 });
  const peer = cluster.peer("peer-1");
  const asked: string[] = [];
  const never = (what: string) => new Promise<never>(() => asked.push(what));
  cluster.peer = () => Object.assign(peer, { download: never, downloadFolder: never });
  const told: string[] = [];
  const print = (text: string) => told.push(text);
  const options = { cluster, print, note() {}, background: true };
  const session = new ConsoleSession(options as unknown as SessionOptions);
  const name = "unique_to_peer2.txt";
  // Two contents of one name are two downloads.
  session.choices = ["aa", "bb"].map((fileId) => ({
    file: { name, fileId } as FoundFile,
    holder: "peer-2",
  }));
  for (const line of ["get 1", "get 1", `get ${name}`, "get 2", "get docs/", "get docs/"]) {
    await runLine(session, line, new AbortController().signal);
  }
  assert.deepEqual(told, [name, name, "docs/"].map((one) => `${one} is already being downloaded`));
  assert.deepEqual(asked, ["aa", "bb", "docs"]);
  await eventually("three downloads to be counted", () => session.downloads.size === 3);
});

test("get suggests a folder whose name looks like the number of a search result", async (t) => {
  const file = { name: "2024/a.jpg", fileId: "a".repeat(64), size: 1, holders: ["peer-1"] };
  t.mock.method(FakeCluster.prototype, "network", () => Promise.resolve([file]));
  t.after(() => t.mock.restoreAll());
  const { stderr } = await script("get 2024", "get 2025");
  assert.match(stderr, /result 2024.*did you mean "2024\/"\?\n.*result 2025. Run "search" first$/m);
});

test("get accepts a range of result numbers", async () => {
  const { code, stdout } = await script("search unique_to", "get 1-3");
  for (const peer of [1, 3]) assert.match(stdout, new RegExp(`downloaded unique_to_peer${peer}`));
  assert.equal(code, 0);
});

test("get accepts several names and reports the name that failed", async () => {
  const { code, stdout, stderr } = await script(
    "get unique_to_peer1.txt typo.txt unique_to_peer3.txt",
  );
  assert.equal(stdout.match(/downloaded unique_to/g)?.length, 2);
  assert.match(stderr, /1 of 3 downloads failed: typo.txt/);
  assert.equal(code, 1);
});

test("get does not download the last word of a missing name with spaces", async () => {
  const { stdout } = await script("get old unique_to_peer1.txt");
  assert.doesNotMatch(stdout, /downloaded/);
});

/** Runs `line` at a peer with the given `methods`, after a search with one result from peer-2. */
async function runAtPeer(line: string, methods: object): Promise<string> {
  const cluster = new FakeCluster({ peers: 3 });
  const peer = Object.assign(cluster.peer("peer-1"), methods);
  cluster.peer = () => peer;
  const printed: string[] = [];
  const print = (text: string) => printed.push(text);
  const options = { cluster, print, printError: print, note() {}, region: { remove() {} } };
  const session = new ConsoleSession(options as unknown as SessionOptions);
  session.choices = [{ file: { name: "a.txt", fileId: "aa" } as FoundFile, holder: "peer-2" }];
  await runLine(session, line, new AbortController().signal).catch(({ message }) => print(message));
  return printed.join("\n");
}

test("get prefers the holder of a search result, but insists on the holder after from", async () => {
  const asked = [];
  const download = (file, { holder = "any", switchHolders = false }) => {
    asked.push([file, holder, switchHolders]);
    return Promise.reject(Object.assign(new Error("planted"), { code: "not_a_holder" }));
  };
  await runAtPeer("get 1", { download });
  assert.deepEqual(asked.splice(0), [
    ["aa", "peer-2", true],
    ["a.txt", "peer-2", true],
    ["aa", "any", true],
  ]);
  await runAtPeer("get 1 from 2", { download });
  assert.deepEqual(asked, [["aa", "peer-2", false], ["a.txt", "peer-2", false]]);
});

test("get reports an owner that did not confirm its version", async () => {
  const done = { name: "a.txt", path: "/a.txt", already: true, unconfirmedBy: ["peer-3"] };
  const printed = await runAtPeer("get a.txt", { download: () => Promise.resolve(done) });
  assert.match(printed, /a.txt may be outdated, because peer-3 did not reply/);
});

test("unfollow warns if the peer could not save the change", async () => {
  const status = () => Promise.resolve({ warnings: [UNSAVED_END_WARNING] });
  assert.match(await runAtPeer("unfollow music/", { status }), /a restart may resume it/);
});

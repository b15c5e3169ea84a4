import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { mkdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { describe, it } from "node:test";
import { InvalidOptionError } from "../../../../src/actors/mod.ts";
import type { StopReason } from "../../../../src/cli/io.ts";
import type { RegistryRow } from "../../../../src/cli/registry_names.ts";
import { hashCacheOf } from "../../../../src/p2p/cluster/folders/private_folder.ts";
import { eventually } from "../../../support/eventually.ts";
import { tempDir } from "../../../support/temp_dir.ts";
import type { RunOptions } from "../../fake_io.ts";
import { run } from "../../fake_io.ts";

/** Runs `lines` through `troupe up` in a folder of its own. */
async function script(lines: string[], argv: string[] = [], options: RunOptions = {}) {
  await using dir = await tempDir();
  const stdin = lines.map((line) => `${line}\n`).join("");
  const ran = await run(["up", ...argv], { stdin, cwd: dir.path, ...options });
  const [cluster] = ran.clusters;
  assert.ok(cluster);
  assert.ok(cluster.closed, "the cluster is closed");
  return { ...ran, cluster };
}

describe("the profile of troupe up", () => {
  const skip = availableParallelism() > 2 && "the default timers suit 100 peers on this machine";

  it("is scaled, with one notice, if the default cannot elect", { skip }, async () => {
    const { stderr } = await script(["quit"], ["-n", "100"]);
    assert.equal(stderr.match(/uses the profile scaled/g)?.length, 1);
    assert.match(stderr, /timers scaled/);
    assert.doesNotMatch(stderr, /Split votes/);
  });

  it("stays as the user chose it", async () => {
    for (const choice of ["--profile=default", "--heartbeat=40ms"]) {
      assert.match((await script(["quit"], ["-n", "100", choice])).stderr, /timers default/);
    }
  });

  it("cannot be scaled in a network", async () => {
    await using dir = await tempDir();
    const argv = ["up", "--profile=scaled", "--listen=127.0.0.1:0"];
    const { code, stderr } = await run(argv, { cwd: dir.path });
    assert.equal(code, 2);
    assert.match(stderr, /cannot be used in a network.*need equal timers/s);
  });
});

describe("troupe up with piped input", () => {
  it("runs the lines in order and prints only results to stdout", async () => {
    const { code, stdout, stderr, cluster } = await script([
      "use 2",
      "list my",
      "quit",
      "list net",
    ]);
    assert.equal(code, 0);
    assert.deepEqual(stdout.split("\n").map((line) => line.split(/\s{2,}/)[0]), [
      "using peer-2",
      "NAME",
      "common.txt",
      "fileA.txt",
      "unique_to_peer2.txt",
      "stopping the cluster, 5 peers",
      "",
    ]);
    assert.match(stderr, /^troupe .* 5 peers .* quorum 3 .* seed 4217\nfolder /);
    assert.equal(cluster.calls[0], "tracker above 0", "waits for a tracker first");
  });

  it("prints no prompt and no colours, even if TERM supports colours", async () => {
    const lines = ["crash tracker", "nonsense", "list net", "get fileA.txt"];
    const { stdout, stderr } = await script(lines, [], { env: { TERM: "xterm-256color" } });
    // deno-lint-ignore no-control-regex -- what must not be there begins with one
    assert.doesNotMatch(stdout + stderr, /[\x1b\r]|> $/m);
  });

  it("prints colours with --color always", async () => {
    const { stderr } = await script(["nonsense"], ["--color", "always"]);
    assert.ok(stderr.includes('\x1b[31mUnknown command "nonsense"'), stderr);
  });

  it("prints an error to stderr, continues, and exits with code 1", async () => {
    const { code, stdout, stderr } = await script(["serch a", "list", "use 9", "use 3"]);
    assert.equal(code, 1);
    assert.equal(stdout, "using peer-3\n");
    assert.match(stderr, /Unknown command "serch"; did you mean "search"\?\n/);
    assert.match(stderr, /"list" needs another word: list my or list net\n/);
    assert.match(stderr, /There is no peer "9"; expected peer-1 to peer-5/);
  });

  it("quits at the end of input, and accepts comments, CRLF and a missing final newline", async () => {
    await using dir = await tempDir();
    const stdin = "# two peers\r\nuse 2\r\n\r\nuse 3";
    const { code, stdout } = await run(["up"], { stdin, cwd: dir.path });
    assert.deepEqual([code, stdout], [0, "using peer-2\nusing peer-3\n"]);
  });

  it("reads a UTF-8 script with a byte order mark, and rejects other encodings", async () => {
    await using dir = await tempDir();
    const reads = async (...chunks: Uint8Array[]) => {
      const { stdout, stderr } = await run(["up", "-q"], {
        stdin: Readable.from(chunks),
        cwd: dir.path,
      });
      return stdout + stderr;
    };
    const script = "\ufeffuse 2\r\nsearch Café\r\n";
    const utf8 = Buffer.from(script);
    assert.equal(
      await reads(utf8.subarray(0, 1), utf8.subarray(1, -3), utf8.subarray(-3)),
      'using peer-2\nNothing matches "Café"\n',
    );
    const utf16 = await reads(Buffer.from(script.slice(1), "utf16le"));
    assert.match(utf16, /^.*is not valid UTF-8\. .* Save it as UTF-8/);
    const old = await reads(Buffer.from("use 2\nsearch Café\n", "latin1"));
    assert.match(old, /^using peer-2\n.*is not valid UTF-8\. .* Save it as UTF-8/);
  });

  it("rejects a line of more than 1 MiB, and continues after it", async () => {
    await using dir = await tempDir();
    const lines = ["use 2".padEnd(2 ** 20), "use 4".padEnd(3 * 2 ** 20) + "use 5", "use 3"];
    const stdin = lines.join("\r\n");
    const { code, stdout, stderr } = await run(["up", "-q"], { stdin, cwd: dir.path });
    assert.deepEqual([code, stdout], [1, "using peer-2\nusing peer-3\n"]);
    assert.match(stderr, /^The line that begins with "use 4 *" is longer than 1 MiB[^\n]*\n$/);
  });

  it("downloads a nested file by its base name if that name is unique", async () => {
    await using dir = await tempDir();
    for (const path of ["peer-2/pictures/beach.jpg", "peer-2/a/x.txt", "peer-3/b/x.txt"]) {
      await mkdir(join(dir.path, path, ".."), { recursive: true });
      await writeFile(join(dir.path, path), path);
    }
    const options = { stdin: "get Beach.jpg\nget x.txt\n", cwd: dir.path };
    const { stdout, stderr } = await run(["up", "-q", "--share", "."], options);
    assert.match(stdout, /^downloaded pictures\/beach\.jpg: /);
    assert.match(stderr, /did you mean "a\/x\.txt"\?/);
  });

  it("prints only results with --quiet", async () => {
    const { stdout, stderr } = await script(["crash 2", "quit"], ["-q"]);
    assert.equal(stderr, "");
    assert.equal(stdout, "crashed peer-2 (terminate)\nstopping the cluster, 5 peers\n");
  });

  it("prints events to stderr", async () => {
    const { stderr } = await script(["crash tracker throw"]);
    assert.match(stderr, /^\d\d:\d\d:\d\d crash peer-1 \(throw\)$/m);
    assert.match(
      stderr,
      /^\d\d:\d\d:\d\d peer-2 is TRACKER of epoch 2, next in line after peer-1$/m,
    );
  });

  it("runs the commands even if no tracker is elected, and exits with code 1", async () => {
    const { code, stdout, stderr } = await script(["peers"], ["-q"], {
      wrong: { noTracker: true },
    });
    assert.equal(code, 1);
    assert.match(stderr, /No tracker within 10000 ms/);
    assert.match(stdout, /^PEER /);
  });
});

describe("console commands", () => {
  it("search numbers its results, which get or a bare number downloads", async () => {
    const { code, stdout, cluster } = await script(["use 2", "search fileB", "2", "get 1"]);
    assert.equal(code, 0);
    assert.match(stdout, /^fileB: 1 file, 3 holders\n# {2}NAME /m);
    assert.match(stdout, /^2 {2}fileB.txt {2}41 B {2}[0-9a-f]{8} {2}peer-3 {2}-$/m);
    assert.match(stdout, /^downloaded fileB.txt: 41 B in 5 ms from peer-3 -> .*peer-2.fileB.txt$/m);
    const id = cluster.calls.find((call) => call.startsWith("download"))?.split(" ")[2];
    assert.match(id ?? "", /^[0-9a-f]{64}$/);
    assert.ok(cluster.calls.includes(`download peer-2 ${id} peer-1 as fileB.txt`));
  });

  it("get accepts a plain or quoted name and an optional holder", async () => {
    const { code, cluster } = await script([
      "get fileA.txt from 4",
      'get "fileA.txt" from peer-2',
      "get unique_to_peer3.txt",
    ]);
    assert.equal(code, 0);
    assert.deepEqual(cluster.calls.filter((call) => call.startsWith("download")), [
      "download peer-1 fileA.txt peer-4",
      "download peer-1 fileA.txt peer-2",
      "download peer-1 unique_to_peer3.txt -",
    ]);
  });

  it("get saves the complete file", async () => {
    await using dir = await tempDir();
    const argv = ["up", "--downloads", join(dir.path, "got")];
    await run(argv, { stdin: "use 2\nget unique_to_peer5.txt\n", cwd: dir.path });
    const saved = await readFile(join(dir.path, "got", "peer-2", "unique_to_peer5.txt"), "utf8");
    assert.equal(saved, "Only peer-5 has this file.\n");
  });

  it("get treats a number that is not a search result as a file name", async () => {
    await using dir = await tempDir();
    await dir.write("shared/peer-2/2024", "a year");
    const argv = ["up", "--share", "shared", "--downloads", "got"];
    const { code, stdout } = await run(argv, { stdin: "get 2024\n", cwd: dir.path });
    assert.equal(code, 0);
    assert.match(stdout, /^downloaded 2024: /m);
  });

  it("get explains invalid arguments", async () => {
    const { code, stderr } = await script([
      "get",
      "get 1",
      "search fileA",
      "get 7",
      "get a from 77",
      "get a from",
      "get nothing.txt",
      "search",
    ]);
    assert.equal(code, 1);
    assert.match(stderr, /^Usage: get <name\|id\|number\|folder\/> \[from <peer>\]$/m);
    assert.match(stderr, /^There is no search result 1\. Run "search" first$/m);
    assert.match(stderr, /^There is no search result 7\. Choose a number from 1 to 2$/m);
    assert.match(stderr, /^There is no peer "77"/m);
    assert.match(stderr, /^Missing peer after "from"/m);
    assert.match(stderr, /^Nobody has "nothing.txt"$/m);
    assert.match(stderr, /^Missing file name\. Usage: search \[-l\] \[name\]$/m);
  });

  it("search succeeds and prints a message if nothing matches", async () => {
    const { code, stdout } = await script(["search xyzzy"]);
    assert.deepEqual([code, stdout], [0, 'Nothing matches "xyzzy"\n']);
  });

  it("search explains how to download a result", async () => {
    const { stderr } = await script(["search fileA", "search xyzzy"]);
    assert.equal(stderr.match(/^type a number to download that file$/gm)?.length, 1);
  });

  it("names lists registry entries with their owner and metadata", async () => {
    const { stdout } = await script(["names p2p.tracker", "names nobody"]);
    assert.match(stdout, /\np2p\.tracker\.epoch\.1 +peer-1 +t1\/1 +peer=peer-1 epoch=1\n/);
    assert.match(stdout, /No matching name is registered\n$/);
  });

  it("--json results include the URIs of holders and the tracker", async () => {
    const { stdout } = await script(["search fileA", "status", "names p2p.t"], ["--json"]);
    const [search, status, names] = stdout.trim().split("\n").map((line) =>
      JSON.parse(line).result
    );
    assert.deepEqual(search.files[0].holders[0], { peer: "peer-2", uri: "troupe:peer-2" });
    assert.equal(status.trackerUri, "troupe:peer-1");
    assert.deepEqual(names.names.map(({ owner, uri }: RegistryRow) => [owner, uri]), [
      ["peer-1", "troupe:peer-1"],
    ]);
  });

  it("stop stops one peer, and stopping the last peer exits with code 0", async () => {
    const { code, stdout } = await script(
      ["stop 1", "stop 2", "restart 1", "stop 1", "peers"],
      ["-n", "2"],
    );
    assert.deepEqual(
      [code, stdout.split("\n")],
      [0, [
        "stopped peer-1",
        "stopped peer-2; it was the last peer, so the cluster stops",
        "",
      ]],
    );
  });

  it("detach fails with a hint in the console that started the cluster", async () => {
    const { code, stderr } = await script(["detach"]);
    assert.equal(code, 1);
    assert.match(
      stderr,
      /^Cannot detach because the cluster runs in this console.*"quit" to stop the cluster/m,
    );
  });

  it("crash waits for the next tracker and prints it", async () => {
    const { code, stdout, cluster } = await script(["crash tracker", "crash 3 hang hold", "crash"]);
    assert.equal(code, 0);
    assert.match(stdout, /^crashed peer-1 \(terminate\), it was tracker of epoch 1$/m);
    assert.match(stdout, /^tracker is peer-2, epoch 2, all agree after \d+ ms$/m);
    assert.match(stdout, /^crashed peer-3 \(hang\); it stays down$/m);
    assert.ok(cluster.calls.includes("crash peer-1 terminate -"));
    assert.ok(cluster.calls.includes("crash peer-3 hang hold"));
    assert.equal(
      cluster.calls.at(-1),
      "crash peer-1 terminate -",
      "without a name it is this peer",
    );
  });

  it("crash rejects unknown arguments", async () => {
    const { stderr, cluster } = await script(["crash 2 explode", "crash 2 3"]);
    assert.match(stderr, /Unexpected argument "explode"\. Expected a peer/);
    assert.match(stderr, /Unexpected argument "3"/);
    assert.deepEqual(cluster.calls.filter((call) => call.startsWith("crash")), []);
  });

  it("a command on a peer that is down suggests restart, which recovers the peer", async () => {
    const { code, stdout, stderr } = await script([
      "use 3",
      "crash 3 hold",
      "list my",
      "restart",
      "list my",
    ]);
    assert.equal(code, 1);
    assert.match(
      stderr,
      /^peer-3 is down\. Run "restart" to start it, or "use <peer>" to switch to another peer$/m,
    );
    assert.match(stdout, /restarted peer-3\nNAME/);
  });

  it("status reports that another peer is down", async () => {
    const { stderr } = await script(["crash 3 hold", "status 3"]);
    assert.match(stderr, /^peer-3 is down\. Run "restart peer-3" to start it$/m);
  });

  it("election starts an election and waits for the new tracker", async () => {
    const { stdout, cluster } = await script(["use 4", "election"]);
    assert.match(stdout, /peer-4 starts an election\ntracker is peer-2, epoch 2/);
    assert.ok(cluster.calls.includes("election peer-4"));
  });

  it("get reports the downloaded and the failed files of a folder", async () => {
    const { code, stdout, stderr } = await script(["get music/"]);
    assert.equal(code, 1, "a script learns that not all of it is here");
    assert.match(
      stdout,
      /^downloaded music\/: 2 files, 2\.0 KiB, 1 file already present -> .*peer-1.music$/m,
    );
    assert.match(stderr, /^not downloaded: music\/b\.txt: nobody has it$/m);
  });

  it("verify reports damaged files and whether they were repaired", async () => {
    const { code, stdout, stderr } = await script(["verify"]);
    assert.equal(code, 1);
    assert.match(stdout, /^a\.txt: chunks 3,7-9 were damaged, repaired$/m);
    assert.match(stderr, /^b\.txt: chunks 0 were damaged, not repaired: nobody has it$/m);
    assert.match(stdout, /^peer-1 verified 4 files, 4\.0 KiB$/m);
  });

  it("share resolves a relative path and rejects a missing path", async () => {
    const { stdout, stderr, cluster } = await script(["share .", "unshare ./x", "share /no/where"]);
    const calls = cluster.calls.filter((call) => /share/.test(call));
    assert.equal(calls.length, 2);
    assert.match(calls[0]!, /^share \/.*[^.]$/);
    assert.match(calls[1]!, /^unshare \/.*\/x$/);
    assert.match(stdout, /^peer-1 shares \d+ files$/m);
    assert.match(stderr, /"\/no\/where", expected a folder or a file: the path does not exist/);
  });

  it("status, peers, transfers, log, refresh and help print their output", async () => {
    const { stdout, stderr } = await script([
      "status",
      "status 2",
      "peers",
      "transfers",
      "log 2",
      "refresh",
      "help",
      "help list net",
      "cancel t1",
    ]);
    assert.match(stdout, /^peer-1\n {2}uri +troupe:peer-1\n {2}role +TRACKER\n/m);
    assert.match(stdout, /^ {2}catalogue +9 files from peer-1, peer-2/m);
    assert.match(stdout, /^peer-1 \(here\) +TRACKER +1 +peer-1$/m);
    assert.match(stdout, /^No active downloads$/m);
    assert.match(stdout, /logs.peer-2\.log$/m);
    assert.match(stdout, /^\+ new.txt\n- old.txt\npeer-1 shares \d+ files$/m);
    assert.match(stderr, /^not shared: a\\x00b: its name has a NUL$/m);
    assert.match(stdout, /^list net\n {2}list the files of all peers/m);
    assert.match(stdout, /^cancelled t1$/m);
  });
});

describe("troupe up", () => {
  it("creates sample files if no folder is given", async () => {
    await using dir = await tempDir();
    const { clusters } = await run(["up", "-n", "3"], { cwd: dir.path });
    const { shared = "", folder = "" } = clusters[0]?.options ?? {};
    assert.ok(folder.startsWith(join(dir.path, ".troupe", "runs")));
    const text = await readFile(join(shared, "peer-3", "fileC.txt"), "utf8");
    assert.equal(text, "The first and the last peer have this file.\n");
    await assert.rejects(stat(join(shared, "peer-2", "fileC.txt")));
  });

  it("passes its options to the cluster", async () => {
    await using dir = await tempDir();
    const argv = ["up", "-n", "4", "--share", ".", "--profile", "fast", "--seed", "7"];
    const more = ["--quorum", "1", "--unsafe", "--no-restart", "--downloads", "got"];
    const { clusters, code } = await run([...argv, ...more], { cwd: dir.path });
    assert.equal(code, 0);
    const { folder: _, onEvent: __, ...options } = clusters[0]?.options ?? {};
    assert.deepEqual(options, {
      peers: 4,
      shared: dir.path,
      downloads: join(dir.path, "got"),
      profile: "fast",
      protocol: "troupe",
      seed: "7",
      quorum: 1,
      unsafe: true,
      restart: false,
    });
  });

  it("says how many hidden entries a share leaves out, and how to include them", async () => {
    await using dir = await tempDir();
    await dir.write("app/main.js", "");
    const { stderr } = await run(["up", "--share", "app"], {
      cwd: dir.path,
      started: (cluster) => cluster.hidden = 3,
    });
    assert.match(stderr, /app, by peer-1 \(3 hidden entries left out; .* to \.troupeignore\)/);
  });

  it("assigns a plain folder to one peer, and per-peer subfolders to their peers", async () => {
    await using dir = await tempDir();
    const sharing = async (...share: string[]) => {
      const argv = ["up", ...share.flatMap((text) => ["--share", text])];
      const { clusters, stderr } = await run(argv, { cwd: dir.path });
      const { shared, sharedBy } = clusters[0]?.options ?? {};
      return { shared, sharedBy, stderr };
    };
    await dir.write("music/song.mp3", "la");
    await dir.write("folders/.DS_Store", "");
    await dir.write("folders/peer-2/a.txt", "a");
    const [music, folders] = [join(dir.path, "music"), join(dir.path, "folders")];
    const own = await sharing("music");
    assert.deepEqual(own.sharedBy, { "peer-1": music });
    assert.match(own.stderr, /shares .*music, by peer-1/);
    assert.equal((await sharing("folders")).shared, folders);
    assert.deepEqual((await sharing("peer-2=music", "peer-3=folders")).sharedBy, {
      "peer-2": music,
      "peer-3": folders,
    });
    assert.deepEqual((await sharing("music/song.mp3")).sharedBy, {
      "peer-1": join(music, "song.mp3"),
    });
    await dir.write("folders/b.txt", "nobody's");
    const both = await sharing("folders");
    assert.equal(both.shared, folders);
    assert.match(both.stderr, /outside the peer subfolders are not shared; .* --share peer-1=/);
    assert.match(
      (await sharing("peer-1=music", "folders")).stderr,
      /Name the peer in every --share option/,
    );
  });

  it("keeps the meaning of --share when the folder's contents change", async () => {
    await using dir = await tempDir();
    const up = async (path: string) =>
      (await run(["up", "--share", path], { cwd: dir.path })).stderr;
    await dir.write("whole/a", "a");
    await up("whole");
    await rm(join(dir.path, "whole/a"));
    assert.match(await up("whole"), /whole, by peer-1 \(empty, so it is offline/);
    await dir.write("whole/peer-1/a", "a");
    assert.match(await up("whole"), /whole, by peer-1\n/);
    // Earlier releases left only a hash cache.
    await mkdir(join(dir.path, "old"));
    await mkdir(hashCacheOf(join(dir.path, "old"), dir.path), { recursive: true });
    assert.match(await up("old"), /old, by peer-1/);
    await mkdir(join(dir.path, "parts"));
    assert.match(await up("parts"), /parts, divided/);
    await dir.write("parts/private", "a");
    assert.match(await up("parts"), /parts, divided/);
  });

  it("in a network, divides no empty folder and warns about a line break in the passphrase", async () => {
    await using dir = await tempDir();
    await mkdir(join(dir.path, "empty"));
    const env = { TROUPE_PASSPHRASE: "the passphrase\n", XDG_RUNTIME_DIR: dir.path };
    const argv = ["up", "--name", "desk", "--listen", "127.0.0.1:0", "--share", "empty"];
    const { clusters, stderr } = await run(argv, { cwd: dir.path, env });
    assert.deepEqual(clusters[0]?.options.sharedBy, { "desk-1": join(dir.path, "empty") });
    assert.equal(clusters[0]?.options.network?.passphrase, "the passphrase\n");
    assert.match(stderr, /TROUPE_PASSPHRASE contains a line break/);
  });

  it("prints neither colours nor a prompt in CI, even on a terminal", async () => {
    await using dir = await tempDir();
    const stdin = Object.assign(Readable.from(["peers\nquit\n"]), { isTTY: true });
    const options = {
      cwd: dir.path,
      stdin,
      tty: true,
      env: { CI: "true", XDG_RUNTIME_DIR: dir.path },
    };
    const { code, stdout, stderr } = await run(["up"], options);
    assert.equal(code, 0, stderr);
    assert.match(stdout, /ROLE/);
    assert.ok(!(stdout + stderr).includes("\x1b"));
    assert.doesNotMatch(stdout + stderr, /peer-1 e\d+ \S+>/);
  });

  it("shares the folders of all --share options", async () => {
    await using dir = await tempDir();
    for (const file of ["music/a", "films/b", "all/peer-2/c", "more/peer-1/d"]) {
      await dir.write(file, "x");
    }
    const [music, films, all] = ["music", "films", "all"].map((name) => join(dir.path, name));
    const sharing = async (...share: string[]) => {
      const argv = ["up", ...share.flatMap((text) => ["--share", text])];
      const { code, clusters: [cluster] } = await run(argv, { cwd: dir.path });
      const added = cluster?.calls.filter((call) => call.startsWith("share "));
      return [code, cluster?.options.shared ?? cluster?.options.sharedBy, added];
    };
    assert.deepEqual(await sharing("music", "films"), [0, { "peer-1": music }, [`share ${films}`]]);
    assert.deepEqual(await sharing("music", "music"), [0, { "peer-1": music }, []]);
    assert.deepEqual(await sharing("peer-2=music", "peer-2=films"), [0, { "peer-2": music }, [
      `share ${films}`,
    ]]);
    assert.deepEqual(await sharing("music", "all"), [0, all, [`share ${music}`]]);
    assert.deepEqual(await sharing("all", "more"), [2, undefined, undefined]);
  });

  it("reports an unwatchable folder, even if the event precedes the console", async () => {
    await using dir = await tempDir();
    const { stderr } = await run(["up"], {
      cwd: dir.path,
      started: ({ options }) => {
        const data = { peer: "peer-1", folder: "/music", error: new Error("too many") };
        const where = { node: "main" as never, actor: undefined, name: "peer-1" };
        options.onEvent?.({ kind: "files.unwatched", at: 1, data, ...where });
      },
    });
    assert.match(stderr, /peer-1 cannot watch \/music for changes: too many/);
  });

  it("reports a violated election invariant with its evidence", async () => {
    await using dir = await tempDir();
    const { stderr } = await run(["up"], {
      cwd: dir.path,
      started: ({ options }) => {
        for (const peer of ["peer-1", "peer-2"]) {
          const data = { peer, epoch: 1, tally: [peer], quorum: 3 };
          const where = { node: "main" as never, actor: undefined, name: peer };
          options.onEvent?.({ kind: "election.win", at: 1, data, ...where });
        }
      },
    });
    assert.match(
      stderr,
      /VIOLATION of an election invariant\nI1: peer-1 and peer-2 both won epoch 1\n.*1.000 ms {2}peer-1 {2}win/,
    );
  });

  it("names --quorum in the error for a quorum below the majority", async () => {
    const { code, stderr } = await run(["up", "--quorum", "2"]);
    assert.equal(code, 2);
    assert.match(stderr, /--quorum is 2, expected at least 3, .*5 peers\n.*--unsafe/);
  });

  it("removes its folder if the cluster fails to start", async () => {
    await using dir = await tempDir();
    const started = (): never => {
      throw new InvalidOptionError("downloads", "x", "a folder that no other cluster uses");
    };
    const { code, stderr } = await run(["up", "--downloads", "x"], { cwd: dir.path, started });
    assert.equal(code, 2);
    assert.match(stderr, /^error: --downloads is "x"/m);
    await assert.rejects(stat(join(dir.path, ".troupe", "runs", "shared")));
  });

  it("runs until --for expires, even if the input ends earlier", async () => {
    await using dir = await tempDir();
    const from = performance.now();
    const { code, stderr } = await run(["up", "--for", "150ms"], { cwd: dir.path });
    assert.equal(code, 0);
    assert.ok(performance.now() - from >= 140);
    assert.match(stderr, /stopping the cluster\n$/);
  });

  it("keeps running if --for exceeds the range of a native timer", async () => {
    await using dir = await tempDir();
    let stop: (stop: StopReason) => void = () => {};
    const { code, stdout } = await run(["up", "--for", "1000h"], {
      stdin: "list my\n",
      cwd: dir.path,
      stopper: (fn) => stop = fn,
      wrote: () => stop("SIGINT"),
    });
    assert.match(stdout, /^NAME/);
    assert.equal(code, 130);
  });

  it("explains why it stops if stdin is empty or unreadable, as under nohup", async () => {
    const unreadable = new Readable({
      read() {
        this.destroy(new Error("EBADF: bad file descriptor, read"));
      },
    });
    for (const stdin of ["", unreadable]) {
      const { code, stderr } = await script([], [], { stdin });
      assert.equal(code, 0);
      assert.match(
        stderr,
        /\nstandard input is empty, so the cluster stops; use --no-console .*--detach/,
      );
    }
    assert.doesNotMatch((await script(["list my"])).stderr, /standard input is empty/);
    assert.doesNotMatch((await script([], ["--for", "50ms"])).stderr, /standard input is empty/);
  });

  it("reads no commands with --no-console", async () => {
    const { code, stdout } = await script(["list net"], ["--no-console", "--for", "50ms"]);
    assert.deepEqual([code, stdout], [0, ""]);
  });

  const codes: [StopReason, number][] = [
    ["SIGINT", 130],
    ["SIGTERM", 143],
    ["SIGHUP", 129],
    ["EPIPE", 0],
  ];
  for (const [how, expected] of codes) {
    it(`closes the cluster on ${how} and exits with code ${expected}`, async () => {
      await using dir = await tempDir();
      let stop: (stop: StopReason) => void = () => {};
      const ran = run(["up"], {
        stdin: new PassThrough(),
        cwd: dir.path,
        stopper: (fn) => stop = fn,
        started: () => setTimeout(() => stop(how), 20),
      });
      const { code, clusters, exits } = await ran;
      assert.deepEqual([code, exits], [expected, []]);
      assert.ok(clusters[0]?.closed);
    });
  }

  it("closes the cluster when it is stopped before the first command", async () => {
    await using dir = await tempDir();
    let stop: (stop: StopReason) => void = () => {};
    const { code, clusters, stderr } = await run(["up"], {
      stdin: new PassThrough(),
      cwd: dir.path,
      stopper: (fn) => stop = fn,
      started: () => stop("SIGTERM"),
    });
    assert.equal(code, 143);
    assert.doesNotMatch(stderr, /attach/);
    assert.ok(clusters[0]?.closed);
  });

  it("exits immediately on a second Ctrl-C if the shutdown hangs", async () => {
    await using dir = await tempDir();
    let stop: (stop: StopReason) => void = () => {};
    const exits: number[] = [];
    let started = false;
    void run(["up", "--no-console"], {
      cwd: dir.path,
      wrong: { neverCloses: true },
      stopper: (fn) => stop = fn,
      started: () => started = true,
      exits,
    });
    await eventually("the cluster", () => started);
    stop("SIGINT");
    // A terminal that is closed says so more than once.
    stop("SIGHUP");
    stop("SIGHUP");
    assert.deepEqual(exits, []);
    stop("SIGINT");
    assert.deepEqual(exits, [130]);
  });
});

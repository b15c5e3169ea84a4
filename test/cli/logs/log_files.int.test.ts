import assert from "node:assert/strict";
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { dirname } from "node:path";
import process from "node:process";
import { test } from "node:test";
import type { SystemEvent } from "../../../src/actor.ts";
import { Tail } from "../../../src/cli/logs/files.ts";
import { createCluster } from "../../../src/mod.ts";
import { LogFiles } from "../../../src/p2p/cluster/folders/log_files.ts";
import { eventually } from "../../support/eventually.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";

async function openLog() {
  const dir = await tempDir();
  const path = await dir.write("logs/peer-1.log", "");
  const files = new LogFiles();
  files.open("peer-1", path);
  return {
    run: dir.path,
    path,
    files,
    async write(kind: string) {
      files.write("peer-1", { kind, at: 0, data: {} } as SystemEvent);
      await Promise.resolve();
    },
    read: () => fs.readFileSync(path, "utf8").trimEnd().split("\n"),
    async [Symbol.asyncDispose]() {
      files.close();
      await dir[Symbol.asyncDispose]();
    },
  };
}

const kindsOf = (lines: Iterable<string>) => [...lines].map((line) => JSON.parse(line).kind);

const ROTATIONS: Record<string, (path: string) => void> = {
  renamed: (path) => fs.renameSync(path, `${path}.1`),
  deleted: (path) => fs.rmSync(path),
  "deleted with its folder": (path) => fs.rmSync(dirname(path), { recursive: true }),
  replaced(path) {
    fs.renameSync(path, `${path}.1`);
    fs.writeFileSync(path, "");
  },
};

for (const [how, rotate] of Object.entries(ROTATIONS)) {
  test(`writing and following continue after a log is ${how}`, async () => {
    await using log = await openLog();
    using tail = new Tail(log.path);
    await log.write("first");
    assert.deepEqual(kindsOf(tail.lines()), ["first"]);
    await log.write("unread");
    rotate(log.path);
    using lateTail = new Tail(log.path);
    assert.deepEqual(kindsOf(lateTail.lines()), []);
    await log.write("new");
    assert.deepEqual(kindsOf(log.read()), ["new"]);
    assert.deepEqual(kindsOf(tail.lines()), ["unread", "new"]);
    assert.deepEqual(kindsOf(lateTail.lines()), ["new"]);
  });
}

test("following misses nothing if a truncated log outgrows its old size between two reads", async () => {
  await using log = await openLog();
  using tail = new Tail(log.path);
  await log.write("old");
  assert.deepEqual(kindsOf(tail.lines()), ["old"]);
  fs.truncateSync(log.path);
  await log.write("one");
  await log.write("two");
  assert.deepEqual(kindsOf(tail.lines()), ["one", "two"]);
});

test("logs --follow --run finds a log that was rotated before its start", async () => {
  await using log = await openLog();
  await log.write("before");
  // The line of another peer shows that the command has started.
  fs.renameSync(log.path, log.path.replace("peer-1", "peer-2"));
  let output = "";
  let stop;
  const done = run(["logs", "-f", "--run", log.run, "--level", "all", "--json"], {
    wrote: (text) => output = text,
    stopper: (given) => stop = given,
  });
  await eventually("the first line", () => output !== "");
  await log.write("after");
  stop("SIGINT");
  assert.deepEqual(kindsOf((await done).stdout.trimEnd().split("\n")), ["before", "after"]);
});

test("logging resumes on a new line after the disk was full", {
  skip: "deno" in process.versions && "Deno cannot replace an imported function",
}, async (t) => {
  await using log = await openLog();
  const { writeSync } = fs;
  let isFull = false;
  const { mock } = t.mock.method(fs, "writeSync", (file: number, bytes: Uint8Array) => {
    if (isFull) throw new Error("ENOSPC");
    isFull = true;
    return writeSync(file, bytes.subarray(0, 5));
  });
  syncBuiltinESMExports();
  try {
    await log.write("cut off");
    await log.write("lost");
  } finally {
    mock.restore();
    syncBuiltinESMExports();
  }
  await log.write("resumed");
  assert.deepEqual(kindsOf(log.read().slice(1)), ["resumed"]);
});

test("a voter without a quorum logs a few lines per minute, and the next election", async () => {
  await using log = await openLog();
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 7 });
  cluster.on("*", (event: SystemEvent) => log.files.write(String(event.data["peer"]), event));
  await cluster.tracker();
  const [a, b, c, ...others] = cluster.peers;
  const partition = cluster.faults.partition([[a!, b!, c!], others.slice(0, 2), others.slice(2)]);
  await cluster.time.sleep(70_000);
  const before = log.read().length;
  await cluster.time.sleep(120_000);
  const lines = log.read().slice(before).map((line) => JSON.parse(line));
  assert.ok(lines.length <= 8, `${lines.length} lines`);
  assert.ok(lines.some(({ kind, skipped }) => kind === "election.prevote" && skipped > 50));
  await (await partition).undo();
  await cluster.time.sleep(5_000);
  assert.ok(kindsOf(log.read().slice(before)).includes("peer.role"));
});

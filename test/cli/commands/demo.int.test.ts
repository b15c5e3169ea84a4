import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { describe, it } from "node:test";
import { ReorderBuffer } from "../../../src/cli/commands/demo.ts";
import { writeRandomFile } from "../../../src/cli/sample_files.ts";
import { excludePauses, Watchdog } from "../../../src/cli/waiting.ts";
import { tempDir } from "../../support/temp_dir.ts";
import type { FakeCluster, Misbehaviour } from "../fake_cluster.ts";
import { run } from "../fake_io.ts";

const demo = (wrong: Misbehaviour = {}, argv: string[] = [], tty = false) =>
  run(["demo", "--size", "2MiB", ...argv], { wrong, tty });

describe("troupe demo", () => {
  it("stops writing the large file when it is aborted", async () => {
    await using dir = await tempDir();
    const path = join(dir.path, "film");
    const stopped = AbortSignal.abort(new Error("stopped"));
    await assert.rejects(writeRandomFile(path, 2 ** 24, stopped), { message: "stopped" });
    assert.equal((await stat(path)).size, 0);
  });

  it("prints late events in timestamp order, before the next message", () => {
    const told: string[] = [];
    using events = new ReorderBuffer();
    events.add(20, () => told.push("is tracker"));
    events.add(10, () => told.push("asks for votes"));
    events.flush();
    told.push("all follow");
    assert.deepEqual(told, ["asks for votes", "is tracker", "all follow"]);
  });

  it("runs all steps and exits with code 0", async () => {
    const { code, stdout, stderr, clusters } = await demo();
    assert.equal(code, 0, stdout);
    assert.equal(stderr, "");
    assert.ok(!stdout.includes("FAIL") && !stdout.includes("\x1b"));
    for (
      const part of [
        /^troupe 0\.\d+\.\d+ - node 26$/m,
        /peer-1..5 started in 5 worker threads, seed 4217$/m,
        /^ *\d+\.\d\ds {2}all peers follow the tracker \(leader\) peer-1, epoch 1$/m,
        /^ *NAME +SIZE +FILE ID +HOLDERS$/m,
        /^ *film.bin +2\.0 MiB +[0-9a-f]{8} +peer-3, peer-5$/m,
        /^(?=.{0,80}$) *common.txt .* all peers$/m,
        /searches for album.zip during the failover$[^]*ok {4}the search finds album.zip/m,
        /^ +film.bin {2}50% /m,
        /peer-1 downloaded film.bin from peer-3: 2.0 MiB in 5 ms/,
        /ok {4}chunks move without a copy: 4 of 4 buffers detached at the sender$/m,
        /crash peer-1$/m,
        /win after \d+ ms = \d+ ms to detect the crash \+ \d+ ms to elect; all peers follow peer-2, epoch 2; failover \d+ ms/,
        /peer-2 downloaded film.bin from peer-1/,
        /ok {4}no epoch had two trackers \(2 epochs seen\)$/m,
        /^12 checks ok$/m,
        /^Try: {2}troupe up /m,
      ]
    ) assert.match(stdout, part);
    assert.ok(clusters[0]?.closed);
    assert.equal(leftBehind(clusters), false);
  });

  it("times out only if there is no progress", () => {
    let now = 0;
    let timer: { readonly at: number; readonly fn: () => void } | undefined;
    const pass = (ms: number): void => {
      now += ms;
      if (timer !== undefined && timer.at <= now) timer.fn();
    };
    using standstill = new Watchdog(25_000, {
      setTimeout(fn, ms) {
        timer = { at: now + ms, fn };
        return { [Symbol.dispose]: () => void (timer = undefined) };
      },
    });
    for (let i = 0; i < 3; i++) {
      pass(20_000);
      standstill.reset();
    }
    assert.equal(standstill.signal.aborted, false);
    pass(25_000);
    assert.match(standstill.signal.reason.message, /^no progress for 25 s/);
  });

  it("counts only the time in which it runs towards its limits, which still expire", () => {
    const expireAfter = (delayOf: (ms: number) => number): number => {
      let now = 0;
      const due = [];
      using standstill = new Watchdog(
        25_000,
        excludePauses({
          setTimeout: (fn, ms) => (due.push({ fn, ms }), { [Symbol.dispose]() {} }),
        }),
      );
      for (const { fn, ms } of due) {
        now += delayOf(ms);
        fn();
      }
      assert.ok(standstill.signal.aborted);
      return now;
    };
    assert.equal(expireAfter((ms) => ms), 25_000);
    assert.equal(expireAfter((ms) => ms + 80), 125_000);
  });

  it("repeats requests that time out", async () => {
    const timeOutOnce = (object: object, method: string, code: string): void => {
      object[method] = () => {
        delete object[method];
        return Promise.reject(Object.assign(new Error("too slow"), { code }));
      };
    };
    const { code, stdout } = await run(["demo", "--size", "2MiB"], {
      started(cluster) {
        timeOutOnce(cluster, "tracker", "no_tracker");
        const [peer1, peer4] = [cluster.peer("peer-1"), cluster.peer("peer-4")];
        timeOutOnce(peer1, "download", "no_tracker");
        timeOutOnce(peer4, "search", "timeout");
        const getPeer = cluster.peer.bind(cluster);
        cluster.peer = (id) => ({ "peer-1": peer1, "peer-4": peer4 })[id] ?? getPeer(id);
      },
    });
    assert.equal(code, 0, stdout);
  });

  it("prints check results as JSON and the narration to stderr with --json", async () => {
    const { code, stdout, stderr } = await demo({ noTracker: true }, ["--json"]);
    assert.equal(code, 1);
    const lines = stdout.trim().split("\n").map((line) => JSON.parse(line));
    const { v, passed, failed } = lines.pop();
    assert.deepEqual([v, passed + failed], [1, lines.length]);
    assert.ok(failed > 0 && lines.some(({ check, ok }) => check !== "" && !ok), stdout);
    assert.match(stderr, /started in 5 worker threads/);
  });

  it("shows only the checks with --quiet", async () => {
    const { stdout } = await demo({}, ["-q"]);
    const lines = stdout.trimEnd().split("\n").filter((line) => line !== "");
    for (const line of lines.slice(0, -1)) {
      assert.match(line, /^ *\d+\.\d\ds {2}ok {4}|^ +film.bin/);
    }
  });

  it("uses colours on a terminal and leaves no progress lines", async () => {
    const { stdout } = await demo({}, [], true);
    assert.ok(stdout.includes("\x1b[32mok  \x1b[39m"));
    assert.doesNotMatch(stdout, /^ +film.bin +\d+%/m);
  });

  const wrong: [what: string, wrong: Misbehaviour, says: RegExp][] = [
    ["bytes are wrong", { corrupt: true }, /FAIL {2}SHA-256 of the downloaded film.bin/],
    [
      "two trackers share an epoch",
      { twoTrackers: true },
      /FAIL {2}no epoch had two .*: peer-2 and peer-3 in epoch 2/,
    ],
    ["a chunk is copied", { copiesChunk: true }, /FAIL {2}chunks move without a copy: 3 of 4/],
    ["nobody is elected", { noTracker: true }, /FAIL {2}the demo completes: No tracker/],
  ];
  for (const [what, misbehaviour, says] of wrong) {
    it(`exits with code 1 when ${what}`, async () => {
      const { code, stdout, clusters } = await demo(misbehaviour);
      assert.equal(code, 1);
      assert.match(stdout, says);
      assert.match(stdout, /^\d+ of \d+ checks FAILED$/m);
      assert.ok(clusters[0]?.closed);
      assert.equal(leftBehind(clusters), false);
    });
  }

  it("does not recommend options that it lacks if the machine is overloaded", async () => {
    let cluster: FakeCluster | undefined;
    let isOverloaded = false;
    const { stdout } = await run(["demo", "--size", "2MiB"], {
      started: (started) => cluster = started,
      wrote(text) {
        if (isOverloaded || !text.includes("all peers follow")) return;
        isOverloaded = true;
        for (const peer of ["peer-1", "peer-2"]) cluster!.emit("election.lag", { peer, ms: 300 });
        cluster!.emit("election.stepdown", { peer: "peer-1", role: "tracker", why: "lease_lost" });
      },
    });
    assert.match(stdout, /overloaded: .* lease\. If a check fails, close other programs/);
  });

  it("names the required version only if it fails on an old Deno", async () => {
    const stderrOf = async (runtime: string, corrupt: boolean): Promise<string> =>
      (await run(["demo", "--size", "2MiB"], { runtime, wrong: { corrupt } })).stderr;
    assert.match(await stderrOf("deno 2.5.6", true), /needs Deno 2\.9 or later.*deno 2\.5\.6/);
    assert.equal(await stderrOf("deno 2.8.0", false), "");
    assert.equal(await stderrOf("deno 2.9.0", true), "");
  });

  it("closes the cluster and removes its files on Ctrl-C", async () => {
    const { code, clusters } = await run(["demo", "--size", "2MiB"], {
      stopper: (stop) => setTimeout(() => stop("SIGINT"), 30),
    });
    assert.equal(code, 130);
    assert.ok(clusters.every((cluster) => cluster.closed));
    assert.equal(leftBehind(clusters), false);
  });
});

/** Whether the demo has left its temporary folder behind. */
function leftBehind(clusters: readonly FakeCluster[]): boolean {
  return clusters.some(({ options }) => existsSync(options.shared ?? ""));
}

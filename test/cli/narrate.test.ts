import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { NodeId, SystemEvent } from "../../src/actors/mod.ts";
import { ElectionLog, TakeoverExplainer } from "../../src/cli/event_analysis.ts";
import type { NoticeFilter, NoticeLevel } from "../../src/cli/console/notices.ts";
import { formatNotice, NoticeFormatter } from "../../src/cli/console/notices.ts";
import { promptText } from "../../src/cli/console/interactive.ts";
import { ClusterTraceFormatter } from "../../src/cli/lab/trace_text.ts";
import { describeLogLine, TrackerChanges } from "../../src/cli/logs/log_line.ts";
import { makeStyle } from "../../src/cli/io.ts";
import { EVENTS } from "../../src/p2p/cluster/events/event_table.ts";
import { narrate } from "../../src/p2p/cluster/events/narrate.ts";
import { RunHistory } from "../../src/web/page/history/history.ts";

function event(kind: string, data: Record<string, unknown> = {}, at = 0): SystemEvent {
  const time = new Date(2026, 10, 23, 10, 47, 3).getTime();
  return { kind, at, time, node: "main" as NodeId, actor: undefined, name: undefined, data };
}

describe("narrate()", () => {
  const cases: [kind: string, data: Record<string, unknown>, text: string | undefined][] = [
    ["peer.role", { peer: "peer-2", role: "tracker", epoch: 3 }, "peer-2 is TRACKER of epoch 3"],
    [
      "peer.role",
      { peer: "peer-1", role: "follower", epoch: 3, tracker: "peer-2" },
      "peer-1 follows peer-2 of epoch 3",
    ],
    ["peer.role", { peer: "peer-1", role: "follower", epoch: 3 }, "peer-1 has no tracker"],
    ["peer.role", { peer: "peer-1", role: "candidate" }, undefined],
    [
      "files.unwatched",
      { peer: "peer-1", folder: "/music", error: new Error("Too many folders") },
      "peer-1 cannot watch /music for changes: Too many folders; it rescans the folder periodically, or immediately when you run refresh",
    ],
    [
      "files.failed",
      { peer: "p", error: new Error("gone") },
      "p could not scan its shared folders: gone",
    ],
    [
      "file.refused",
      { peer: "p", name: '"a"', why: "it is a link" },
      'p does not share "a": it is a link',
    ],
    [
      "election.voters_missing",
      { peer: "peer-1", missing: ["peer-2"], spare: 0 },
      "peer-2 does not respond to peer-1: if one more voter fails, no tracker can be elected",
    ],
    ["election.voters_missing", { peer: "p", missing: [], spare: 1 }, "all voters respond to p"],
    ["peer.down", { peer: "peer-1", reason: "killed" }, "peer-1 is down: killed"],
    [
      "peer.down",
      { peer: "p", reason: { kind: "nodedown", node: "t3" } },
      "p is down: its thread exited",
    ],
    [
      "peer.down",
      { peer: "p", reason: { kind: "nodedown", cause: new Error("its thread was terminated") } },
      "p is down: its thread was terminated",
    ],
    ["peer.down", { peer: "p", reason: { kind: "shutdown" } }, "p is down: stopped"],
    [
      "peer.down",
      { peer: "p", reason: { kind: "error", error: new Error("no\x1b") } },
      'p is down: it threw "no\\x1b"',
    ],
    ["election.candidate", { peer: "peer-4", epoch: 2 }, "peer-4 asks for votes in epoch 2"],
    [
      "election.win",
      { peer: "peer-4", epoch: 2, tally: ["peer-4", "peer-1", "peer-2"], quorum: 3 },
      "peer-4 is elected tracker of epoch 2: 3 votes (peer-4 peer-1 peer-2), 3 needed",
    ],
    [
      "election.stepdown",
      { peer: "peer-4", epoch: 2, role: "tracker", why: "lease_lost" },
      "peer-4 steps down in epoch 2: lease lost, no quorum responded in time",
    ],
    [
      "election.violation",
      { peer: "peer-4", epoch: 2, peers: ["peer-1", "peer-4"] },
      "TWO TRACKERS in epoch 2: peer-1, peer-4",
    ],
    ["fault.crash", { peer: "peer-4", how: "hang" }, "crash peer-4 (hang)"],
    [
      "files.too_many",
      { peer: "p", files: 100_001, limit: 100_000 },
      "p shares 100001 files but may announce only 100000: other peers cannot find the rest",
    ],
    [
      "download.failed",
      { peer: "p", name: "a\x1bb", error: "no" },
      'p could not download "a\\x1bb": no',
    ],
    ["mailbox.something", { peer: "peer-1" }, undefined],
    ["peer.role", {}, undefined],
    ["peer.down", { peer: 7, reason: {} }, "someone is down"],
  ];
  for (const [kind, data, text] of cases) {
    it(`describes ${kind} ${JSON.stringify(data)}`, () => {
      assert.equal(narrate(event(kind, data))?.text, text);
    });
  }
});

describe("event descriptions", () => {
  it("are identical in the console, the log, the replay and the web UI", () => {
    const line = { v: 1, seq: 1, t: 1, kind: "election.cede", peer: "peer-2", epoch: 3 } as const;
    const data = { peer: "peer-2", epoch: 3, to: "peer-1" };
    const history = new RunHistory(["peer-1", "peer-2"]);
    history.add([{ ...line, data: { to: "peer-1" } }], 1);
    const plain = makeStyle(false);
    const told = [
      formatNotice(event(line.kind, data), { peer: "peer-2", noticeLevel: "detail" }, plain),
      describeLogLine({ kind: line.kind, data, at: 1, time: "" }),
      ...new ClusterTraceFormatter(plain).format({ ...line, data: { to: "peer-1" } }),
      history.events[0]?.text,
    ];
    assert.deepEqual(
      told.map((text) => text?.replace(/^[ \d:.s]+/, "").replace("  ", " ")),
      Array(4).fill("peer-2 gives its vote to peer-1 in epoch 3"),
    );
  });

  it("escape control characters in any field", () => {
    const evil = "\x1b[2J";
    for (const [kind, { fields }] of EVENTS) {
      for (const value of [evil, [evil], [[evil]], { [evil]: evil }, null, 7, undefined]) {
        const names = [...Object.keys(fields), "peer", "role"];
        const data = Object.fromEntries(names.map((name) => [name, value]));
        assert.ok(!narrate({ kind, data })?.text.includes("\x1b"), kind);
      }
    }
  });

  it("show a negative clock skew", () => {
    const data = { id: 1, peers: ["peer-1"], skew: -2_000, by: "desk" };
    assert.equal(
      narrate({ kind: "fault.clock", data })?.text,
      "clock peer-1 (skew -2.00 s), by desk",
    );
  });
});

describe("a takeover", () => {
  /** What is said once `tracker` follows peer-1 in a cluster of three. */
  const after = (
    tracker: string,
    { down, why, machine }: { down?: string; why?: string; machine?: string } = {},
  ): string | undefined => {
    const takeovers = new TakeoverExplainer(() =>
      ["peer-1", "peer-2", "peer-3"].map((id) => {
        const role = id === down ? "down" : id === "peer-1" ? "tracker" : "follower";
        const view = { id, up: role !== "down", role, epoch: 1, tracker: "peer-1" } as const;
        return { ...view, ...(machine !== undefined && id === "peer-3" && { machine }) };
      })
    );
    takeovers.add(event("election.forget", { peer: tracker, why: why ?? "timeout" }));
    return takeovers.add(event("peer.role", { peer: tracker, role: "tracker" }));
  };

  it("is explained by the voter order, a requested election or a resignation", () => {
    assert.equal(after("peer-2"), "next in line after peer-1");
    assert.equal(after("peer-3"), "because peer-2, next in line, was late");
    assert.equal(after("peer-3", { down: "peer-2" }), "because peer-2, next in line, was down");
    assert.equal(after("peer-3", { why: "campaign" }), "which was asked to start an election");
    assert.equal(after("peer-3", { why: "resigned" }), "after peer-1 resigned");
    assert.equal(after("peer-1"), undefined);
    assert.equal(after("peer-3", { machine: "shelf" }), undefined, "their order is unknown here");
  });
});

describe("troupe logs", () => {
  it("annotates a new tracker with its votes and the time when the previous tracker was lost", () => {
    const changes = new TrackerChanges();
    const time = new Date(2026, 10, 23, 10, 47, 3, 5).toISOString();
    const add = (peer: string, kind: string, data: Record<string, unknown> = {}): string =>
      changes.add({ peer, kind, data, time, at: 0, raw: "" });
    const win = (peer: string): string => {
      add(peer, "election.win", { tally: ["peer-1", "peer-2", "peer-3"], quorum: 3 });
      return add(peer, "peer.role", { role: "tracker" });
    };
    assert.equal(win("peer-1"), " with 3 votes (3 needed)");
    assert.equal(add("peer-3", "peer.down"), "");
    add("peer-2", "election.forget", { tracker: "peer-1", why: "timeout" });
    add("peer-1", "peer.down");
    assert.equal(
      win("peer-2"),
      " with 3 votes (3 needed): peer-1 stopped responding at 10:47:03.005",
    );
    // Meanwhile another machine has the tracker, whose log is not among these.
    add("peer-3", "election.forget", { tracker: "peer-2", why: "timeout" });
    add("peer-3", "peer.role", { role: "follower", tracker: "north-1" });
    add("peer-3", "election.forget", { tracker: "north-1", why: "resigned" });
    assert.match(win("peer-3"), /: north-1 resigned at /);
  });
});

describe("console notices", () => {
  it("describe the end of a fault with the details of its start", () => {
    const interest: NoticeFilter = { peer: "peer-1", noticeLevel: "headline" };
    const notices = new NoticeFormatter(() => [], () => interest, makeStyle(false), {
      inNetwork: false,
    });
    const peers = ["peer-1", "peer-2"];
    notices.format(
      event("fault.link", { id: 1, peers, from: ["peer-2"], to: ["peer-1"], loss: 0.1 }),
    );
    assert.deepEqual(notices.format(event("fault.undone", { id: 1, verb: "link", peers })), [
      "10:47:03 link peer-2 to peer-1 (loss 10 %) is over",
    ]);
  });

  it("report a missing tracker and an overloaded machine only once", () => {
    const interest: NoticeFilter = { peer: "peer-1", noticeLevel: "headline" };
    const notices = new NoticeFormatter(() => [], () => interest, makeStyle(false), {
      inNetwork: false,
    });
    const told = (kind: string, data: Record<string, unknown>): string[] =>
      notices.format(event(kind, data)).map((line) => line.replace(/^[\d:]+ /, ""));
    const lost = { peer: "peer-1", role: "follower" };
    assert.deepEqual(told("peer.role", { ...lost, epoch: 1 }), ["peer-1 has no tracker"]);
    assert.deepEqual(told("peer.role", { ...lost, epoch: 2 }), []);
    for (const peer of ["peer-1", "peer-2"]) told("election.lag", { peer, ms: 80 });
    const stepdown = { peer: "peer-3", role: "tracker", why: "lease_lost" };
    const [, busy] = told("election.stepdown", { ...stepdown, epoch: 3 });
    assert.match(busy ?? "", /^this machine is overloaded: threads run 80 ms late.* crowd /);
    assert.equal(told("election.stepdown", { ...stepdown, epoch: 4 }).length, 1);
  });
});

describe("notice formatting", () => {
  const at = (peer: string, noticeLevel: NoticeLevel = "headline"): NoticeFilter => ({
    peer,
    noticeLevel,
  });

  const plain = makeStyle(false);

  it("prefixes the line with the time of the event, not of its arrival", () => {
    const crash = event("fault.crash", { peer: "peer-4", how: "exit" });
    assert.equal(formatNotice(crash, at("peer-1"), plain), "10:47:03 crash peer-4 (exit)");
  });

  it("reports the start and end of a fault, unless the console's own command injected it", () => {
    const peers = ["peer-1", "peer-2", "peer-3"];
    const cut = event("fault.partition", { id: 4, peers, groups: [["peer-1"], peers.slice(1)] });
    const over = event("fault.undone", { id: 4, verb: "partition", peers });
    const told = [cut, over].map((event) => formatNotice(event, at("peer-9"), plain));
    assert.deepEqual(told, [
      "10:47:03 partition peer-1 / peer-2 peer-3",
      "10:47:03 partition peer-1 peer-2 peer-3 is over",
    ]);
    assert.equal(formatNotice(cut, { ...at("peer-1"), acting: true }, plain), undefined);
  });

  it("reports that the registry is up again", () => {
    const back = event("fault.undone", { id: 1, verb: "registry", peers: [] });
    assert.equal(formatNotice(back, at("peer-1"), plain), "10:47:03 the registry is up again");
  });

  it("omits downloads and the details of other peers", () => {
    const follows = event("peer.role", { peer: "peer-2", role: "follower", tracker: "peer-1" });
    assert.equal(formatNotice(follows, at("peer-3"), plain), undefined);
    assert.equal(formatNotice(follows, at("peer-2", "off"), plain), undefined);
    assert.match(formatNotice(follows, at("peer-3", "detail"), plain) ?? "", /peer-2 follows/);
    assert.equal(formatNotice(follows, at("peer-2"), plain), "10:47:03 peer-2 follows peer-1");
    assert.equal(formatNotice(event("download.done", { peer: "p" }), at("p"), plain), undefined);
  });
});

describe("promptText()", () => {
  const view = { id: "peer-3", up: true, epoch: 7, tracker: "peer-2" };
  const text = (role: "follower" | "tracker" | "candidate" | "down", change = {}) =>
    promptText("peer-3", { ...view, role, ...change }, makeStyle(false));

  it("shows the peer, epoch and role", () => {
    assert.equal(text("follower"), "peer-3 e7 follower> ");
    assert.equal(text("tracker"), "peer-3 e7 TRACKER> ");
    assert.equal(text("candidate"), "peer-3 e7 candidate> ");
    const candidacy = { epoch: 7, votes: 2, needed: 3 };
    assert.equal(text("candidate", { candidacy }), "peer-3 e7 candidate 2/3> ");
    assert.equal(text("follower", { tracker: undefined }), "peer-3 no tracker> ");
    assert.equal(text("down", { up: false }), "peer-3 DOWN> ");
    assert.equal(promptText("peer-3", undefined, makeStyle(false)), "peer-3 DOWN> ");
  });
});

describe("ElectionLog", () => {
  const won = (peer: string, epoch: number, at: number) =>
    event("peer.role", { peer, role: "tracker", epoch }, at);
  const log = (...events: SystemEvent[]): ElectionLog => {
    const made = new ElectionLog();
    for (const one of events) made.add(one);
    return made;
  };

  it("finds two trackers of one epoch", () => {
    const { conflicts, epochs } = log(
      won("a", 1, 0),
      won("b", 2, 1),
      won("a", 2, 2),
      won("b", 2, 3),
    );
    assert.deepEqual(conflicts, [{ epoch: 2, trackers: ["a", "b"] }]);
    assert.deepEqual(epochs, [1, 2]);
  });

  it("counts the votes of a winner", () => {
    const events = log(event("election.win", { peer: "a", epoch: 4, tally: ["a", "b", "c"] }));
    assert.equal(events.votes(4), 3);
    assert.equal(events.votes(5), undefined);
  });

  it("splits a failover into detection and election, regardless of event order", () => {
    const events = log(
      event("fault.crash", { peer: "a" }, 100),
      won("b", 2, 590),
      event("election.prevote", { peer: "b" }, 560),
      event("election.prevote", { peer: "c" }, 570),
    );
    assert.deepEqual(events.failover(), { total: 490, parts: { notice: 460, elect: 30 } });
  });

  it("reports no phases without a vote request, and no failover without a new tracker", () => {
    const crash = event("fault.crash", { peer: "a" }, 100);
    assert.deepEqual(log(crash, won("b", 2, 590)).failover(), { total: 490, parts: undefined });
    assert.equal(log(won("a", 1, 5), crash).failover(), undefined);
    assert.equal(log(won("a", 1, 5)).failover(), undefined);
  });
});

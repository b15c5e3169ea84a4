import assert from "node:assert/strict";
import { test } from "node:test";
import { injectFault } from "../../../../src/cli/faults/actions.ts";
import { LocalFaultCommands } from "../../../../src/cli/faults/fault_commands.ts";
import { scenario, summarise } from "../../../../src/lab.ts";
import { findIdleRates } from "../../../../src/lab/core/notes/target_notes.ts";
import { costly } from "../../../support/costly.ts";
import { NEIGHBORS, play } from "./support.ts";

const PAIR = "cluster: { peers: 2, files: { per-peer: 1, size: 1000 } }";
const work = (action: string): string => `${PAIR}\nwork: [{ ${action} }]`;
const DOWNLOAD = work("at: 100ms, do: download, who: 2");
const line = (rate: string): string => `at: 0s, do: bandwidth, who: all, up: ${rate}`;

const TWO_SEARCHES = work(
  "id: a, at: 0s, do: search, who: 2 }, { id: b, at: 1s, do: search, who: all",
);
const waves = (second: string): string =>
  work(
    `id: a, at: 0s, do: download, who: 2 }, { at: 1s, do: download, file: peer-1-1.bin, ${second}`,
  );
const HANDOVER = "at: 100ms, do: campaign, who: follower, win: true";

type Case = readonly [title: string, faults: string[], more: string];

const NOTED: readonly (readonly [...Case, note: RegExp])[] = [
  ["reordering without a delay", ["at: 0s, do: link, reorder: 10%"], PAIR, /Add a "delay"/],
  [
    "a tracker in two groups",
    ["at: 0s, do: partition, groups: [[majority], [rest], [tracker]]"],
    "",
    /into two groups, as "\w+" and as "tracker"/,
  ],
  [
    "a target that was selected twice",
    ["at: 0s, do: crash, who: [majority, tracker]"],
    PAIR,
    /List "tracker" first/,
  ],
  [
    "senders among the rest",
    ["at: 0s, do: link, who: [1, 2], to: rest, delay: 1ms"],
    "",
    /between its senders/,
  ],
  [
    "a skipped peer",
    ["at: 0s, do: crash, who: 2, for: 1s", "at: 500ms, do: pause, who: all"],
    PAIR,
    /^f2 \(pause\) skipped peer-2/,
  ],
  [
    "a skipped actor",
    ["at: 0s, do: crash, who: late", "at: 100ms, do: crash, who: all"],
    NEIGHBORS,
    /^f2 \(crash\) skipped late/,
  ],
  [
    "a link fault with one receiver on the sender's thread",
    ["at: 0s, do: link, who: a, to: [b, c], delay: 1ms"],
    NEIGHBORS,
    /from "a" to "b", because they share a thread/,
  ],
  [
    "a backoff that outlasts a crash",
    ["at: 0s, do: crash, who: late, for: 100ms"],
    NEIGHBORS,
    /kept late down for 50\d ms instead of 100 ms/,
  ],
  [
    "a clock that a restart resets",
    ["at: 0s, do: clock, who: 2, jump: 1s", "at: 1s, do: crash, who: 2"],
    PAIR,
    /lost the offset/,
  ],
  [
    "a rate that a fault cannot raise",
    [line("1KiB/s"), line("2KiB/s")],
    PAIR,
    /^f2 .* did not raise "up"/,
  ],
  [
    "a line that `undo` removes",
    [line("1KiB/s"), "at: 500ms, do: partition", "at: 1s, do: undo"],
    PAIR,
    /"undo" of all faults/,
  ],
  [
    "a download that needed the end of its line",
    [line("10B/s")],
    `${DOWNLOAD}\nexpect: { always: [downloads] }`,
    /passed only afterwards/,
  ],
  [
    "a time limit that a line suspends",
    [line("1000B/s")],
    `${DOWNLOAD}\nexpect: { eventually: { downloads: 100ms } }`,
    /did not apply to a download.time of 10\d\d ms. Use cluster.lines/,
  ],
  [
    "a time limit that a delay suspends",
    ["at: 0s, do: link, delay: 1ms", "at: 500ms, do: crash, who: tracker"],
    "expect: { eventually: { agreed: 10ms } }",
    /did not apply to a failover/,
  ],
  [
    "a failover during another fault, which only a threshold can limit",
    ["at: 0s, do: link, delay: 1ms", "at: 100ms, do: crash, who: all, for: 1s"],
    "expect: { eventually: { agreed: 1s } }",
    /a failover of \d+ ms. Limit failover.max in expect.stats.$/,
  ],
  [
    "a download without files left",
    [],
    work("at: every 500ms, do: download, who: 2"),
    /no file left/,
  ],
  [
    "a repeated download",
    [],
    work("at: every 500ms, do: download, count: 1, file: peer-1-1.bin"),
    /already had the file/,
  ],
  [
    "a removal on the wrong peer",
    [],
    work("at: 0s, do: remove-file, who: 2, file: peer-1-1.bin"),
    /^w1 \(remove-file\) did nothing on peer-2/,
  ],
  ["an action without peers", [], work("at: 0s, do: refresh, who: crashed"), /found no peer/],
  ["a second wave of the same peers", [], waves("arrivals: { within: 1ms }"), /its own peers/],
  [
    "a group with the samples of two actions",
    [],
    `${TWO_SEARCHES}\nmeasure: [search.time(a).mean]`,
    /^a \(search\) shares peer-2 with b, so search.time\(a\).mean includes both/,
  ],
  [
    "a handover among failovers",
    [HANDOVER, "at: 1s, do: crash, who: tracker"],
    "cluster: { peers: 3 }",
    /^f1 \(campaign\) counts as a failover of \d+ ms.*cluster\.tracker/,
  ],
  [
    "requests that the holder never sends",
    ["at: 0s, do: link, who: 1, only: [chunk], loss: 100%"],
    DOWNLOAD,
    /^f1 \(link\) matched no message/,
  ],
  [
    "requests that follow the fault",
    ["at: 0s, do: link, who: 2, only: [chunk], loss: 100%, for: 50ms"],
    DOWNLOAD,
    /matched no message/,
  ],
];

const ORDINARY: readonly Case[] = [
  ["a handover alone", [HANDOVER], PAIR],
  ["a group that names both actions", [], `${TWO_SEARCHES}\nmeasure: [search.time(a+b), bytes(a)]`],
  [
    "a group whose peer is idle in another action",
    [],
    "cluster: { peers: 3, files: { per-peer: 1, size: 1000 } }\nmeasure: [download.time(a)]\n" +
    "work: [{ id: a, at: 0s, do: download, who: 2, file: peer-1-1.bin }, " +
    "{ at: 1s, do: download, who: all, file: peer-1-1.bin }]",
  ],
  ["requests in the reverse direction", [
    "at: 0s, do: link, who: 1, both: true, only: [chunk], delay: 1ms",
  ], DOWNLOAD],
  ["a deliberate bridge", ["at: 0s, do: partition, groups: [[1..3], [3, 4, 5]]"], ""],
  [
    "the advised order of groups",
    ["at: 0s, do: partition, groups: [[leader], [majority], [rest]]"],
    "",
  ],
  ["a delay between all threads", ["at: 0s, do: link, who: all, delay: 1ms"], NEIGHBORS],
  ["a crash of all peers", ["at: 0s, do: crash, who: all, for: 500ms"], ""],
  [
    "a crash of all peers after a permanent crash",
    ["at: 0s, do: crash, who: 2, stay: true", "at: 500ms, do: crash, who: all, for: 500ms"],
    "",
  ],
  ["a fault that lowers a rate", [line("2KiB/s"), line("1KiB/s")], PAIR],
  ["a download by all peers", [], work("at: 0s, do: download, who: all, file: peer-1-1.bin")],
  ["a removal on all peers", [], work("at: 0s, do: remove-file, who: all, file: peer-1-1.bin")],
];

for (const [index, [title, faults, more, note]] of NOTED.entries()) {
  costly.testIf(index % 2 === 1)(`the summary notes ${title}`, async () => {
    const { notes } = summarise([(await play(faults, more)).result]);
    assert.equal(notes.length, 1, notes.join("\n"));
    assert.match(notes[0]!, note);
  });
}

for (const [index, [title, faults, more]] of ORDINARY.entries()) {
  costly.testIf(index > 0)(`the summary has no note for ${title}`, async () => {
    assert.deepEqual(summarise([(await play(faults, more)).result]).notes, []);
  });
}

costly.test("the summary merges a note of several runs", async () => {
  const { result } = await play([], work("at: every 500ms, do: download, who: 2"));
  const runs = [{ ...result, notes: [] }, { ...result, seed: "2" }, { ...result, seed: "3" }];
  assert.match(summarise(runs).notes.join("\n"), /^In 2 of 3 runs, such as seed 2, w1 .*$/);
});

test("parseScenario() warns of time limits that a bandwidth fault suspends", async () => {
  const expect = `${PAIR}\nexpect: { eventually: { agreed: 1s } }`;
  assert.match((await play([line("1KiB/s")], expect)).warnings[0]!.message, /cluster\.lines/);
  assert.deepEqual((await play([line("1KiB/s, for: 1s")], expect)).warnings, []);
});

costly.test("the `fault` command reports a rate above that of the line", async () => {
  const texts: string[] = [];
  await scenario("test", async (c) => {
    await c.start({ peers: 2, lines: [{ up: 2_048 }] });
    const commands = new LocalFaultCommands(c.cluster);
    for (const rate of ["4KiB/s", "1KiB/s"]) {
      texts.push((await injectFault(commands, ["bandwidth", "up", rate], "peer-2", String)).text);
    }
  }).run({ seed: 1, mode: "sim" });
  assert.match(texts[0]!, /^bandwidth of peer-2\nThe fault did not raise "up" above 2/);
  assert.equal(texts[1], "bandwidth of peer-2");
});

test("findIdleRates() reports that `down` ignores other machines", () => {
  const [note] = findIdleRates({ down: 1 }, [{ up: Infinity, down: Infinity }], true);
  assert.match(note!.text, /other machines/);
});

costly.test("concurrent requests by name and by ID count as one download", async () => {
  const { result } = await scenario("test", async (c) => {
    await c.start({ peers: 3, files: { perPeer: 1, size: 1_000 }, lines: [{ up: 10_000 }] });
    const { name, fileId } = await c.cluster.peer(3).download("peer-1-1.bin");
    await Promise.all([name, fileId].map((file) => c.cluster.peer(2).download(file)));
  }).run({ seed: 1, mode: "sim" });
  assert.deepEqual(result.stats.downloads, { done: 2, failed: 0, bytes: 2_000 });
});

test("a fault that cannot act makes the run inconclusive", async () => {
  const cases = [
    [
      "do: partition, groups: [[a], [b]]",
      NEIGHBORS,
      /from "a" to "b", because they share a thread/,
    ],
    ["do: link, who: a, to: b, delay: 1ms", NEIGHBORS, /because they share a thread/],
    ["do: link, who: all, only: [pnig], loss: 100%", NEIGHBORS, /"pnig", but no actor has that/],
    ["do: partition, shape: ring", "cluster: { peers: 3 }", /affects no link/],
    ["do: link, who: 1, to: 1, delay: 1ms", PAIR, /affects no link/],
  ] as const;
  for (const [fault, more, reason] of cases) {
    const { result } = await play([`at: 0s, ${fault}`], more);
    assert.equal(result.verdict, "inconclusive", fault);
    assert.match(result.checks.find(({ check }) => check === "faults-fired")!.message, reason);
  }
});

test("a workload action that never fires makes the run inconclusive", async () => {
  const onWin = work("when: { event: win }, do: refresh");
  const { result: missed } = await play([], onWin);
  assert.equal(missed.verdict, "inconclusive");
  const { result: fired } = await play(["at: 100ms, do: resign, who: tracker"], onWin);
  assert.equal(fired.verdict, "pass");
  const summary = summarise([missed, fired]).checks.find(({ check }) => check === "work-fired")!;
  assert.deepEqual([summary.pass, summary.inconclusive], [1, 1]);
  assert.match(summary.undecided![0]!.message, /^w1 \(refresh\) never fired: no \S*win event/);
});

test("the last action of a program fires", async () => {
  const { result } = await scenario("test", async (c) => {
    await c.start({ peers: 2 });
    c.do("refresh");
  }).run({ seed: 1, mode: "sim" });
  assert.equal(result.verdict, "pass");
});

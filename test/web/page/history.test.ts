import assert from "node:assert/strict";
import { test } from "node:test";
import { costly } from "../../support/costly.ts";
import fc from "../../support/fast_check.ts";
import { parseScenario, runSchedule, type TraceLine } from "../../../src/lab.ts";
import { renderVotesSection } from "../../../src/lab/report/cluster_run.ts";
import { digestRun } from "../../../src/lab/report/trace_digest.ts";
import { describeCauses } from "../../../src/web/page/history/causes.ts";
import { RunHistory } from "../../../src/web/page/history/history.ts";
import { narrate } from "../../../src/p2p/cluster/events/narrate.ts";
import { limitTraceLines } from "../../../src/web/page/report/report_page.ts";
import { Pace } from "../../../src/web/page/history/pace.ts";

/** A run of `text`, as a page is told of it. */
async function historyOf(text: string): Promise<RunHistory> {
  const { schedule } = await parseScenario(text);
  const lines: TraceLine[] = [];
  await runSchedule(schedule, { seed: 1, mode: "sim", onLine: (line) => lines.push(line) });
  const peers = Array.from({ length: 5 }, (_, i) => `peer-${i + 1}`);
  const history = new RunHistory(peers, schedule.notes);
  // In parts, as it comes.
  for (let i = 0; i < lines.length; i += 100) history.add(lines.slice(i, i + 100), lines[i]!.t);
  return history;
}

costly.test("History returns the state at any time, in any query order", async () => {
  const history = await historyOf(`
scenario: two trackers, one after the other
faults:
  - { at: 500ms, do: crash, who: tracker }
  - { at: 1200ms, do: partition, groups: [[peer-1, peer-2], rest], for: 100ms }
notes:
  - { when: { event: win, nth: 2 }, say: the second }
until: 2s
`);
  const trackerAt = (t: number) => {
    const peer = history.peers.findIndex((_, index) => history.at(index, t)?.role === "tracker");
    return { ...history.at(peer, t)!, peer };
  };
  const later = trackerAt(1_000);
  const first = trackerAt(400);
  assert.equal(first.epoch, 1);
  assert.equal(later.epoch, 2);
  assert.notEqual(first.peer, later.peer);
  assert.equal(history.at(first.peer, 505)?.role, "down");
  assert.equal(history.noteAt(later.from - 1), undefined);
  assert.equal(history.noteAt(later.from)?.say, "the second");

  // Two of five do not reach three, and those do not reach them.
  const ways = (t: number): number =>
    history.faults.cuts.filter(({ from, to }) => from <= t && t < to).flatMap((cut) =>
      cut.blockedLinks
    )
      .length;
  assert.deepEqual([1_199, 1_250, 1_301].map(ways), [0, 12, 0]);
  assert.deepEqual(history.faults.at(1_250).map(({ verb }) => verb), ["partition"]);

  const told = history.latest(1_301, 3).map(({ text }) => text);
  assert.deepEqual(told.filter((text) => /partition/.test(text)), [
    "partition peer-1 peer-2 / peer-3 peer-4 peer-5 is over",
    "partition peer-1 peer-2 / peer-3 peer-4 peer-5 for 100 ms",
  ]);
  const crash = history.next(499, 1)!;
  assert.equal(crash.text, `crash peer-${first.peer + 1}`);
  assert.equal(history.next(history.next(crash.t, 1)!.t, -1), crash);
});

test("History describes a tracker that steps down, and the report ends its term at that time", async () => {
  const history = await historyOf(
    "scenario: stand\nfaults: [{ at: 100ms, do: campaign, who: follower }]\nuntil: 200ms\n",
  );
  const left = history.events.find(({ text }) => /steps down in epoch 1: resign$/.test(text));
  assert.ok(left, history.events.map(({ text }) => text).join("\n"));
  const result = { ms: 200, fired: [], checks: [] };
  const { text } = renderVotesSection(digestRun({ why: "the run", result, lines: history.lines }));
  const until = [...text.matchAll(/([\d.]+ s|the end)<\/td>\s*<\/tr>/g)].map(([, end]) => end);
  assert.deepEqual(until, [`${(left.t / 1_000).toFixed(3)} s`, "the end"]);
});

test("History describes link faults and voter sets with peer names", () => {
  const link = { id: 1, peers: ["peer-3", "peer-1"], from: ["peer-3"], to: ["peer-1"] };
  const config = { voters: ["peer-1", "peer-2#49ninr"] };
  const history = new RunHistory(["peer-1", "peer-2", "peer-3"]);
  history.add([
    { v: 1, seq: 1, t: 1, kind: "fault.link", data: link },
    { v: 1, seq: 2, t: 2, kind: "election.config_agreed", peer: "peer-1", data: config },
  ], 2);
  assert.deepEqual(history.events.map(({ text }) => text), [
    "link peer-3 to peer-1",
    "voters: peer-1 peer-2",
  ]);
});

test("History lists the blocked links of a one-way partition with a bridge and an ungrouped peer", () => {
  const history = new RunHistory(["peer-1", "peer-2", "peer-3", "peer-4"]);
  const data = {
    id: 1,
    peers: history.peers,
    groups: [["peer-1"], ["peer-2"], ["peer-1", "peer-3"]],
    oneWay: true,
  };
  history.add([{ v: 1, seq: 1, t: 1, kind: "fault.partition", data }], 1);
  const [cut] = history.faults.cuts;
  const drawn = cut!.blockedLinks.map(([from, to]) => `${from + 1}>${to + 1}`);
  assert.deepEqual(drawn, ["1>4", "2>4", "3>2", "3>4", "4>1", "4>2", "4>3"]);
});

test("History shows a fault without a duration as ongoing only if it lasts until it is undone", () => {
  const history = new RunHistory(["peer-1"]);
  const verbs = ["crash", "resign", "registry", "pause", "disk"];
  history.add(
    verbs.map((verb, id) => ({ v: 1, seq: id, t: 1, kind: `fault.${verb}`, data: { id } })),
    2,
  );
  assert.deepEqual(history.faults.at(2).map(({ verb }) => verb), ["pause", "disk"]);
});

test("Pace converts between run time and playback time consistently in both directions", async () => {
  const pace = fc.tuple(
    fc.array(fc.integer({ min: 1, max: 50 }), { maxLength: 8 }),
    fc.double({ min: 0.1, max: 10, noNaN: true }),
    fc.double({ min: 0.001, max: 1, noNaN: true }),
  ).map(([gaps, speed, slow]) => {
    let t = 0;
    const slowed = gaps.map((gap) => ({ from: t += gap, to: t += gap / 2 }));
    return new Pace(slowed, speed, slow);
  });
  await fc.assert(
    fc.property(
      pace,
      fc.integer({ min: -20, max: 300 }),
      fc.integer({ min: 0, max: 999 }),
      (pace, t, ms) => {
        const then = pace.after(t, ms);
        assert.ok(Math.abs(pace.between(t, then) - ms) < 1e-6);
        assert.ok(Math.abs(pace.before(then, ms) - t) < 1e-6);
      },
    ),
    { numRuns: 300 },
  );
  const slow = new Pace([{ from: 10, to: 12 }], 1, 0.01);
  assert.equal(slow.after(0, 10), 10);
  assert.equal(slow.after(0, 110), 11);
  assert.equal(slow.after(0, 211), 13);
});

test("History reports two winners of one epoch with their trace lines", () => {
  const history = new RunHistory(["peer-1", "peer-2"]);
  const win = (seq: number, peer: string, epoch: number): TraceLine => ({
    v: 1,
    seq,
    t: seq,
    kind: "election.win",
    peer,
    epoch,
  });
  history.add([win(1, "peer-1", 1), win(2, "peer-2", 2), win(3, "peer-2", 2)], 3);
  assert.deepEqual(history.violations, []);
  history.add([win(4, "peer-1", 2)], 4);
  assert.deepEqual(history.violations, [
    { epoch: 2, winners: [{ peer: "peer-2", seq: 2 }, { peer: "peer-1", seq: 4 }] },
  ]);
});

test("a report drops delivered heartbeats first when a trace is too long", () => {
  const message = (kind: string, mid: number, message?: string): TraceLine => ({
    v: 1,
    seq: 0,
    t: mid,
    kind: `message.${kind}`,
    peer: "peer-1",
    data: { mid, message },
  });
  const arrived = [message("sent", 1, "heartbeat"), message("received", 1)];
  const lost = [message("sent", 2, "heartbeat"), message("dropped", 2)];
  const vote = [message("sent", 3, "vote"), message("received", 3)];
  const lines = [...arrived, ...lost, ...vote];
  assert.deepEqual(limitTraceLines(lines, 6), { lines, leftOut: 0 });
  assert.deepEqual(limitTraceLines(lines, 5), { lines: [...lost, ...vote], leftOut: 2 });
  assert.deepEqual(limitTraceLines(lines, 3), { lines: [...lost, vote[0]], leftOut: 3 });
});

test("History matches a receipt that precedes its send, and lists the message as a vote's cause", () => {
  const history = new RunHistory(["peer-1", "peer-2"]);
  const base = { v: 1, epoch: 1 } as const;
  history.add([
    { ...base, seq: 1, t: 5, kind: "message.received", peer: "peer-2", data: { mid: "m" } },
    { ...base, seq: 2, t: 5, kind: "election.grant", peer: "peer-2", cause: 1, data: {} },
    {
      ...base,
      seq: 3,
      t: 4,
      kind: "message.sent",
      peer: "peer-1",
      data: { mid: "m", to: "peer-2", message: "vote" },
    },
  ], 5);
  assert.deepEqual([...history.messages.between(0, 9)].map(({ received }) => received), [5]);
  assert.deepEqual(describeCauses(history, 2).map(({ text }) => text), [
    "peer-1 sends peer-2 a vote request",
  ]);
});

costly.test("History distinguishes a peer that stopped gracefully from a peer that crashed", async () => {
  const { schedule } = await parseScenario(`
scenario: departure
cluster: { peers: 3, voters: 1, files: { per-peer: 1, size: 1KiB } }
faults: [{ at: 500ms, do: crash, who: 3, for: 500ms }]
work: [{ at: 400ms, do: download, who: 2, file: peer-1-1.bin, leave: true }]
until: 1s
`);
  const history = new RunHistory(["peer-1", "peer-2", "peer-3"]);
  await runSchedule(schedule, { seed: 1, mode: "sim", onLine: (l) => history.add([l], l.t) });
  assert.deepEqual(
    [1, 2].map((peer) => history.at(peer, 900)!).map(({ role, isStopped }) => [role, isStopped]),
    [["down", true], ["down", undefined]],
  );
});

test("events name a voter that has lost its disk by its peer", () => {
  const voter = "peer-2#myn8o46a";
  const data = { peer: "peer-1", candidate: voter, to: voter, tally: [voter], missing: [voter] };
  for (const kind of ["grant", "cede", "win", "voters_missing"]) {
    assert.match(narrate({ kind: `election.${kind}`, data })!.text, /peer-2(?!#)/);
  }
});

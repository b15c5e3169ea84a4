import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { InvalidOptionError } from "../../../src/actor.ts";
import type { RunResult, TraceLine } from "../../../src/lab/run/mod.ts";
import { concretise, failoversOf, runMany, runSchedule } from "../../../src/lab/run/mod.ts";
import { scheduleOf } from "./support.ts";

const crashes = scheduleOf({
  faults: [
    { id: "f1", when: { at: 1_000 }, verb: "crash", who: "tracker" },
    { id: "f2", when: { event: "win", nth: 2 }, verb: "crash", who: "@event.peer", for: 700 },
    {
      id: "f3",
      when: { every: { min: 700, max: 1_300 }, from: 4_000 },
      verb: "crash",
      who: "minority",
      for: { min: 200, max: 900 },
    },
  ],
});

test("runSchedule() crashes the planned targets, measures every failover and passes", async () => {
  const schedule = scheduleOf({
    faults: [
      { id: "f1", when: { at: 1_000 }, verb: "crash", who: "tracker" },
      { id: "f2", when: { at: 4_000 }, verb: "crash", who: "tracker", for: 1_500 },
    ],
  });
  const result = await runSchedule(schedule, { seed: 42, mode: "sim" });
  assert.equal(result.verdict, "pass", JSON.stringify(result.checks));
  const [first, second] = result.fired;
  assert.deepEqual([first?.at, second?.at, second?.undoneAt], [1_000, 4_000, 5_500]);
  assert.deepEqual(
    result.stats.failovers.map(({ at, lost }) => [at, lost]),
    [[1_000, first?.peers[0]], [4_000, second?.peers[0]]],
  );
  for (const { detect, prevote, vote, adopt, all } of result.stats.failovers) {
    assert.ok(Math.abs(detect + prevote + vote + adopt - all) < 1e-6);
    assert.ok(detect >= 100 && all < 1_000, `detected after ${detect} ms, agreed after ${all} ms`);
  }
});

test("runSchedule() and runMany() reject an unknown mode", async () => {
  const [schedule, mode] = [scheduleOf({}), "simulation" as "sim"];
  const refused = {
    code: "invalid_option",
    message: 'mode is "simulation", expected "sim" or "live"',
  };
  await assert.rejects(runSchedule(schedule, { seed: 1, mode }), refused);
  await assert.rejects(runMany(schedule, { seeds: [1, 2], mode, jobs: 2 }), refused);
});

test("a peer stays down until its latest crash fault ends, and faults on all peers skip it", async () => {
  const ups: number[] = [];
  const { verdict, fired } = await runSchedule(
    scheduleOf({
      faults: [
        { id: "a", when: { at: 500 }, verb: "crash", who: "peer-5", for: 2_000 },
        { id: "aligned", when: { at: 700 }, verb: "timers", who: "all", with: { how: "align" } },
        { id: "b", when: { at: 1_000 }, verb: "restart", who: "peer-5" },
        { id: "c", when: { at: 1_500 }, verb: "crash", who: "peer-5", for: 4_000 },
        { id: "elected", when: { at: 1_700 }, verb: "campaign", who: "all" },
      ],
    }),
    {
      seed: 1,
      mode: "sim",
      onLine: ({ kind, peer, t }) =>
        void (kind === "peer.up" && peer === "peer-5" && t > 0 && ups.push(t)),
    },
  );
  assert.deepEqual([verdict, fired.flatMap(({ failed }) => failed ?? [])], ["pass", []]);
  assert.deepEqual(ups.map((t) => Math.floor(t / 500)), [2, 11]);
});

test("elections caused by lossy links are spurious, but a tracker crash among them is a failover", async () => {
  const faults = [
    { id: "f1", when: { at: 500 }, verb: "link", who: "all", with: { loss: 0.5 } },
  ] as const;
  let wins = 0;
  const { stats } = await runSchedule(scheduleOf({ faults, until: 15_000 }), {
    seed: 1,
    mode: "sim",
    onLine: ({ kind, t }) => void (kind === "election.win" && t > 0 && wins++),
  });
  assert.ok(wins > 2, `${wins} wins`);
  assert.deepEqual([stats.failovers, stats.spurious], [[], wins]);
  const crash = { id: "f2", when: { at: 501 }, verb: "crash", who: "tracker" } as const;
  const both = await runSchedule(scheduleOf({ faults: [...faults, crash] }), {
    seed: 1,
    mode: "sim",
  });
  assert.deepEqual(both.stats.failovers.map(({ at }) => at), [501]);
});

test("a failover after a tolerated partition is attributed to the fault that breaks the quorum", async () => {
  const schedule = scheduleOf({
    cluster: { peers: 3 },
    faults: [
      {
        id: "f1",
        when: { at: 100 },
        verb: "partition",
        who: "follower",
        for: 3_500,
        with: { shape: "isolate" },
      },
      { id: "f2", when: { at: 3_000 }, verb: "pause", who: "followers", for: 600 },
    ],
    until: 4_000,
  });
  const { stats } = await runSchedule(schedule, { seed: 1, mode: "sim" });
  assert.deepEqual([stats.failovers.map(({ at }) => at), stats.spurious], [[3_000], 0]);
});

const line = (t: number, kind: string, more: Partial<TraceLine>): TraceLine => (
  { v: 1, seq: t, t, kind, ...more }
);
const follow = (t: number, peer: string, tracker: string, epoch: number): TraceLine =>
  line(t, "peer.role", { peer, epoch, data: { tracker } });
const FIRST_ELECTION = ["peer-1", "peer-2", "peer-3"].map((peer) => follow(-1, peer, "peer-1", 1));

test("an election long after a request to resign counts as spurious", () => {
  const { failovers, spurious } = failoversOf([
    ...FIRST_ELECTION,
    line(500, "fault.resign", { data: { id: 1, peers: ["peer-1"] } }),
    follow(9_001, "peer-2", "peer-2", 2),
    follow(9_002, "peer-3", "peer-2", 2),
    follow(9_003, "peer-1", "peer-2", 2),
  ]);
  assert.deepEqual([failovers, spurious], [[], 1]);
});

test("a failover is attributed to the crash of the followers that made up the tracker's quorum", async () => {
  const schedule = scheduleOf({
    cluster: { peers: 3 },
    faults: [{ id: "f1", when: { at: 500 }, verb: "crash", who: "followers", for: 1_000 }],
    until: 2_500,
  });
  const { stats } = await runSchedule(schedule, { seed: 1, mode: "sim" });
  const [failover, ...more] = stats.failovers;
  assert.deepEqual([stats.spurious, more.length, failover?.at], [0, 0, 500]);
  assert.ok(failover!.detect < 300 && failover!.all > 1_000, JSON.stringify(failover));
  const one = { ...schedule, faults: [{ ...schedule.faults[0]!, who: "follower" }] };
  assert.deepEqual((await runSchedule(one, { seed: 1, mode: "sim" })).stats.failovers, []);
});

test("failover phases are never negative, even if threads report events out of order", () => {
  const { failovers } = failoversOf([
    ...FIRST_ELECTION,
    line(100, "fault.crash", { data: { id: 1, peers: ["peer-1"] } }),
    line(305, "tracker.registered", { peer: "peer-2", epoch: 2 }),
    follow(303, "peer-3", "peer-2", 2),
    line(300, "election.candidate", { peer: "peer-2", epoch: 2 }),
    line(301, "election.win", { peer: "peer-2", epoch: 2 }),
    follow(301, "peer-2", "peer-2", 2),
  ]);
  const phases = failovers.map(({ vote, register, adopt, all }) => [vote, register, adopt, all]);
  assert.deepEqual(phases, [[1, 4, 2, 203]]);
});

test("concretise() returns a schedule that reproduces the trace line for line", async () => {
  const lines: TraceLine[] = [];
  const onLine = (line: TraceLine): void => void lines.push(line);
  const first = await runSchedule(crashes, { seed: 7, mode: "sim", onLine });
  assert.ok(first.fired.length >= 5, `${first.fired.length} faults`);
  const told = lines.splice(0).map(withoutNames);
  const concrete = concretise(crashes, first.fired);
  for (const { when, who } of concrete.faults) {
    assert.ok("at" in when && typeof when.at === "number" && Array.isArray(who));
  }
  const again = await runSchedule(concrete, { seed: 7, mode: "sim", onLine });
  assert.deepEqual(lines.map(withoutNames), told);
  assert.deepEqual(again.stats, first.stats);
});

for (const verb of ["crash", "pause", "clock"] as const) {
  test(`a ${verb} fault skips a target that is already down, affects the others, and is undone`, async () => {
    const schedule = scheduleOf({
      until: 2_000,
      faults: [
        { id: "f1", when: { at: 200 }, verb: "crash", who: "peer-5", for: 1_000 },
        { id: "f2", when: { at: 500 }, verb, who: ["peer-4", "peer-5"], for: 200, with: {} },
      ],
    });
    const { verdict, checks, fired } = await runSchedule(schedule, { seed: 1, mode: "sim" });
    assert.equal(verdict, "pass", JSON.stringify(checks));
    assert.deepEqual(fired.map(({ undoneAt }) => undoneAt), [1_200, 700]);
  });
}

test("a permanently crashed peer stays down when an earlier crash fault ends", async () => {
  const schedule = scheduleOf({
    until: 2_000,
    faults: [
      { id: "f1", when: { at: 200 }, verb: "crash", who: "peer-5", for: 1_000 },
      { id: "f2", when: { at: 500 }, verb: "crash", who: "peer-5", with: { stay: true } },
    ],
  });
  let starts = 0;
  const onLine = ({ kind, peer, t }: TraceLine): void => {
    if (kind === "peer.up" && peer === "peer-5" && t > 0) starts++;
  };
  await runSchedule(schedule, { seed: 1, mode: "sim", onLine });
  assert.equal(starts, 0);
});

test("concretise() keeps a fault that failed on one peer but affected others", async () => {
  const schedule = scheduleOf({
    until: 2_000,
    faults: [
      { id: "down", when: { at: 500 }, verb: "crash", who: ["peer-3"], for: 1_000 },
      { id: "half", when: { at: 600 }, verb: "resign", who: "all" },
      { id: "nobody", when: { at: 700 }, verb: "crash", who: "candidate" },
    ],
  });
  const first = await runSchedule(schedule, { seed: 1, mode: "sim" });
  const failed = first.fired.filter((fault) => fault.failed !== undefined);
  assert.deepEqual(failed.map(({ id }) => id), ["half", "nobody"]);
  const concrete = concretise(schedule, first.fired);
  assert.deepEqual(concrete.faults.map(({ id }) => id), ["down", "half"]);
  const again = await runSchedule(concrete, { seed: 1, mode: "sim" });
  assert.deepEqual(again.stats, first.stats);
});

/** The account of the faults themselves names the plan, which is another one. */
function withoutNames(line: TraceLine): string {
  const { planned: _planned, id: _id, ...data } = line.data ?? {};
  return JSON.stringify({ ...line, data: line.kind.startsWith("lab.") ? data : line.data });
}

test("removing one fault does not change the random times of the other faults", async () => {
  const first = await runSchedule(crashes, { seed: 7, mode: "sim" });
  const faults = crashes.faults.filter(({ id }) => id !== "f1");
  const less = await runSchedule({ ...crashes, faults }, { seed: 7, mode: "sim" });
  const times = (result: typeof first): readonly number[] =>
    result.fired.filter(({ planned }) => planned === "f3").map(({ at }) => at);
  assert.deepEqual(times(less), times(first));
});

test("a fault that never fires makes the run inconclusive and is named in the result", async () => {
  const schedule = scheduleOf({
    until: 1_000,
    faults: [{ id: "late", when: { event: "win", nth: 9 }, verb: "crash", who: "tracker" }],
  });
  const result = await runSchedule(schedule, { seed: 1, mode: "sim" });
  assert.equal(result.verdict, "inconclusive");
  assert.match(
    result.checks.find(({ check }) => check === "faults-fired")?.message ?? "",
    /late \(crash\) never fired/,
  );
});

test("runSchedule() rejects with the signal's reason when aborted", async () => {
  const controller = new AbortController();
  const running = runSchedule(crashes, {
    seed: 1,
    mode: "sim",
    signal: controller.signal,
    onLine: ({ t }) => t > 2_000 && controller.abort(new Error("enough")),
  });
  await assert.rejects(running, /enough/);
});

test("the end of a run undoes and lists all active faults, and restarts crashed peers", async () => {
  const schedule = scheduleOf({
    cluster: { peers: 5, restart: false },
    until: 2_000,
    faults: [
      { id: "f1", when: { at: 1_000 }, verb: "crash", who: "follower" },
      {
        id: "cut",
        when: { at: 1_500 },
        verb: "partition",
        who: "tracker",
        with: { shape: "isolate" },
      },
    ],
  });
  const result = await runSchedule(schedule, { seed: 2, mode: "sim" });
  assert.equal(result.verdict, "pass", JSON.stringify(result.checks));
  assert.deepEqual(result.undone, ["cut", "f1"]);
  assert.equal(result.fired[1]?.undoneAt, 2_000);
});

test("an isolated follower sends pre-votes but starts no new epoch", async () => {
  const schedule = scheduleOf({
    faults: [{
      id: "f1",
      when: { at: 500 },
      verb: "partition",
      who: "follower",
      for: 2_000,
      with: { shape: "isolate" },
    }],
    until: 3_000,
  });
  const lines: TraceLine[] = [];
  const { stats } = await runSchedule(schedule, {
    seed: 1,
    mode: "sim",
    onLine: (line) => lines.push(line),
  });
  assert.ok(lines.some(({ kind, t }) => kind === "election.prevote" && t > 500));
  assert.deepEqual([stats.epochs, stats.failovers, stats.spurious], [1, [], 0]);
});

test("runMany() rejects with the same class and code on worker threads", async () => {
  const schedule = scheduleOf({ cluster: { peers: -1 } });
  for (const jobs of [1, 2]) {
    const error = await runMany(schedule, { seeds: [1, 2], mode: "sim", jobs }).catch((e) => e);
    assert.ok(error instanceof InvalidOptionError, `${jobs} jobs: ${error}`);
    assert.equal(error.code, "invalid_option");
  }
});

test("runMany() returns the same results with worker threads", async () => {
  const schedule = scheduleOf({ cluster: { peers: 3 }, until: 100 });
  const options = { seeds: [1, 2, 3, 4, 5, 6, 7, 8], mode: "sim" } as const;
  const timeless = (results: RunResult[]) => results.map((result) => ({ ...result, tookMs: 0 }));
  const parallel = await runMany(schedule, { ...options, jobs: 2 });
  assert.deepEqual(timeless(parallel), timeless(await runMany(schedule, options)));
});

test("runMany() accepts seeds as numbers or strings", async () => {
  const schedule = scheduleOf({ cluster: { peers: 1 }, until: 100 });
  const results = await runMany(schedule, { seeds: [3, "4"], mode: "sim" });
  assert.deepEqual(results.map(({ seed }) => seed), ["3", "4"]);
});

test("the recovery period extends to a check's time limit if that exceeds quiet", async () => {
  const schedule = scheduleOf({
    faults: [{ id: "last", when: { at: 990 }, verb: "crash", who: "tracker" }],
    checks: [{ check: "agreed", within: 2_000 }],
    until: 1_000,
    quiet: 50,
  });
  const { verdict, checks } = await runSchedule(schedule, { seed: 1, mode: "sim" });
  assert.equal(verdict, "pass", JSON.stringify(checks));
});

test("a partition without a shape isolates its target and leaves the other peers connected", async () => {
  const schedule = scheduleOf({
    faults: [
      { id: "f1", when: { at: 1_000 }, verb: "partition", who: "tracker", for: 2_000 },
      { id: "f2", when: { at: 5_000 }, verb: "partition", for: 500 },
    ],
  });
  const { fired, stats } = await runSchedule(schedule, { seed: 1, mode: "sim" });
  const [failover] = stats.failovers;
  assert.ok(failover !== undefined && failover.win < 1_000, "the others elect a tracker meanwhile");
  assert.equal(fired[1]?.peers.length, 1, "one by chance unless told whom");
});

test("a one-way partition blocks only the outgoing messages of its target", async () => {
  const schedule = scheduleOf({
    until: 500,
    faults: [{
      id: "f1",
      when: { at: 100 },
      verb: "partition",
      who: ["peer-1"],
      with: { oneWay: true },
    }],
  });
  const { fired } = await runSchedule(schedule, { seed: 1, mode: "sim" });
  assert.deepEqual(fired[0]?.with["cuts"], [["peer-1", ["peer-2", "peer-3", "peer-4", "peer-5"]]]);
});

test("trace lines link to their causes, from a win back to the pre-vote that started it", async () => {
  const lines = new Map<number, TraceLine>();
  await runSchedule(crashes, {
    seed: 7,
    mode: "sim",
    onLine: (line) => void lines.set(line.seq, line),
  });
  const win = [...lines.values()].find(({ kind, t }) => kind === "election.win" && t > 0);
  const chain: string[] = [];
  for (let line = win; line !== undefined; line = lines.get(line.cause ?? -1)) {
    if (chain.at(-1) !== line.kind) chain.push(line.kind);
  }
  const story = chain.filter((kind) => /win|grant|stored|candidate|message|forget/.test(kind));
  assert.equal(story[0], "election.win");
  // Of the first peer that missed the tracker, for its successor.
  assert.equal(story.at(-1), "election.prevote_grant");
  assert.ok(story.includes("message.sent") && story.includes("message.received"), story.join());
});

test("a permanent crash succeeds on a peer that is already down, and checks ignore that peer", async () => {
  const schedule = scheduleOf({
    faults: [
      { id: "crash", when: { at: 1_000 }, verb: "crash", who: ["peer-1"] },
      {
        id: "dead",
        when: { at: 1_100 },
        verb: "crash",
        who: ["peer-1", "peer-2"],
        with: { stay: true },
      },
    ],
    until: 2_000,
  });
  const { verdict, fired } = await runSchedule(schedule, { seed: 3, mode: "sim" });
  assert.deepEqual(fired.map(({ failed }) => failed), [undefined, undefined]);
  assert.equal(verdict, "pass");
});

test("a finished run leaves no listener on its abort signal", async () => {
  const { signal } = new AbortController();
  const schedule = scheduleOf({
    cluster: { peers: 3, files: { perPeer: 1, size: 1_024 } },
    until: 100,
  });
  await runSchedule(schedule, { seed: 1, mode: "sim", signal });
  assert.equal(getEventListeners(signal, "abort").length, 0);
});

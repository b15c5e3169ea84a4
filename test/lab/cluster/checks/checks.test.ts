import assert from "node:assert/strict";
import { test } from "node:test";
import type { Observations } from "../../../../src/lab/cluster/checks/observations.ts";
import { CHECKS, evaluateChecks } from "../../../../src/lab/cluster/checks/evaluate.ts";
import { concludeChecks } from "../../../../src/lab/core/checks/verdict.ts";
import type { Failover, TraceLine } from "../../../../src/lab/run/mod.ts";
import type { PlannedCheck } from "../../../../src/lab/scenario/mod.ts";
import { scheduleOf } from "../../run/support.ts";

const judgeRun = (seen: Observations) =>
  concludeChecks(evaluateChecks(seen), seen.schedule, seen.fired);

const FILE = { name: "a.txt", size: 3, fileId: "f1" };

/** What was seen of a run in which all went well. */
const WELL: Observations = {
  schedule: scheduleOf({ cluster: { peers: 2, files: { perPeer: 1, size: 3 } } }),
  seed: "1",
  mode: "sim",
  fired: [],
  violations: [],
  journal: [{ v: 1, seq: 1, t: 0, kind: "election.win", peer: "peer-1", epoch: 1 }],
  downloads: [{ peer: "peer-2", name: "a.txt", asked: 1, done: 2, intact: true, attempts: 1 }],
  recovery: {
    healedAt: 100,
    agreedAt: 150,
    catalogueAt: 200,
    view: ["peer-1", "peer-2"].map((id) => ({
      id,
      up: true,
      role: id === "peer-1" ? "tracker" : "follower",
      epoch: 1,
      tracker: "peer-1",
    })),
    network: [{ ...FILE, holders: ["peer-1", "peer-2"] }],
    shared: { "peer-1": [FILE], "peer-2": [FILE] },
    pending: {},
  },
  stats: {
    failovers: [],
    spurious: 0,
    epochs: 1,
    messages: {},
    unavailable: 0,
    downloads: { done: 1, failed: 0, bytes: 3 },
  },
};

function verdictOf(seen: Partial<Observations>, check: string, planned: object = {}): string {
  const judged = CHECKS.get(check)!.evaluate({ ...WELL, ...seen }, { check, ...planned });
  return `${judged.verdict}: ${judged.message}`;
}

const recovery = (changes: object): Partial<Observations> => ({
  recovery: { ...WELL.recovery, ...changes },
});

test("every check passes for a healthy run", () => {
  for (const check of CHECKS.keys()) {
    if (check === "stat") continue;
    assert.match(verdictOf({}, check), /^pass: /, check);
  }
});

test("agreed fails without agreement and reports each peer's view", () => {
  const { agreedAt: _agreedAt, ...never } = WELL.recovery;
  assert.match(
    verdictOf({ recovery: never }, "agreed", { within: 500 }),
    /^fail: .* within 500 ms: peer-1 is tracker in epoch 1, following peer-1; peer-2 /,
  );
  const quiet = { schedule: { ...WELL.schedule, quiet: 40 } };
  assert.match(verdictOf(quiet, "agreed"), /^fail: agreed 50 ms after all faults were undone/);
});

test("agreed adds a note if only the end of the run made agreement possible", () => {
  const served = (t: number, kind: string): TraceLine => ({
    v: 1,
    seq: t,
    t,
    kind,
    peer: "peer-1",
    data: { tracker: "peer-1" },
  });
  const crash = { id: "f1", planned: "f1", verb: "crash", peers: ["peer-1"], with: {} } as const;
  const judged = (lost: number): string | undefined =>
    CHECKS.get("agreed")!.evaluate(
      {
        ...WELL,
        fired: [{ ...crash, at: 10, for: 900, undoneAt: 90 }],
        journal: [served(0, "peer.role"), served(lost, "peer.down")],
        ...recovery({ undone: ["f1"] }),
      },
      { check: "agreed" },
    ).caveat;
  assert.equal(judged(10), "no tracker had served for 80 ms when the end of the run undid f1");
  assert.equal(judged(85), "no tracker had served for 5 ms when the end of the run undid f1");
  assert.equal(judged(95), undefined);
});

test("agreed measures its time limit from the last fault, regardless of the run's length", () => {
  let seq = 0;
  const follows = (t: number, peer: string, epoch: number, tracker: string): TraceLine => (
    { v: 1, seq: ++seq, t, kind: "peer.role", peer, epoch, data: { tracker } }
  );
  const seen: Partial<Observations> = {
    fired: [
      { id: "f1", planned: "f1", at: 100, undoneAt: 200, verb: "crash", peers: [], with: {} },
    ],
    journal: [
      follows(-10, "peer-1", 1, "peer-1"),
      follows(-9, "peer-2", 1, "peer-1"),
      // What the others believe until they notice is no agreement.
      { v: 1, seq: ++seq, t: 210, kind: "peer.down", peer: "peer-1" },
      follows(3_000, "peer-1", 2, "peer-2"),
      follows(3_200, "peer-2", 2, "peer-2"),
      // Nor does an election later on, which no fault called for, undo it.
      follows(7_000, "peer-1", 3, "peer-1"),
      follows(7_100, "peer-2", 3, "peer-1"),
    ],
    ...recovery({ healedAt: 9_000, agreedAt: 9_000 }),
  };
  const judged = (within: number): string => verdictOf(seen, "agreed", { within });
  assert.equal(judged(500), "fail: agreed 3000 ms after the last fault");
  assert.equal(judged(3_000), "pass: agreed 3000 ms after the last fault");
});

test("catalogue-truth requires a correct index at its deadline, not only at the end", () => {
  const inTime = { network: [], shared: WELL.recovery.shared };
  const judged = (changes: object): string =>
    verdictOf(recovery(changes), "catalogue-truth", { within: 100 });
  assert.match(judged({ inTime }), /^fail: .* within 100 ms: 1 missing/);
  assert.match(
    judged({ healedAt: 190, calmSince: 50 }),
    /^fail: 1 file indexed 150 ms after the last/,
  );
  assert.match(
    judged({ healedAt: 190, calmSince: 150 }),
    /^pass: 1 file indexed 50 ms after the last/,
  );
});

test("catalogue-truth fails for an extra file, a missing file or a wrong holder", () => {
  const listed = (...network: readonly object[]): string =>
    verdictOf(recovery({ network, catalogueAt: undefined }), "catalogue-truth");
  const right = { ...FILE, holders: ["peer-1", "peer-2"] };
  assert.match(listed(), /^fail: .*1 missing \(a\.txt\)/);
  assert.match(
    listed(right, { ...right, name: "b.txt" }),
    /^fail: .*1 listed but not shared \(b\.txt\)/,
  );
  assert.match(
    listed(right, { ...right, name: "my song.txt" }),
    /^fail: .*1 listed but not shared \(my song\.txt\)/,
  );
  assert.match(
    listed({ ...right, holders: ["peer-1"] }),
    /^fail: .*1 listed with the wrong holders/,
  );
});

test("downloads fails for a corrupt, missing or late download", () => {
  const [good] = WELL.downloads;
  assert.match(
    verdictOf({ downloads: [{ ...good!, intact: false }] }, "downloads"),
    /^fail: 1 corrupt, 0 of 1 missing: a\.txt on peer-2: content differs/,
  );
  const lost = { peer: "peer-2", name: "a.txt", asked: 1, attempts: 9, failed: "no holder" };
  assert.match(verdictOf({ downloads: [lost] }, "downloads"), /^fail: .*no holder/);
  assert.match(verdictOf({ downloads: [] }, "downloads"), /^inconclusive: /);
  const slow = { ...good!, asked: 50, done: 900 };
  assert.match(verdictOf({ downloads: [slow] }, "downloads", { within: 500 }), /^fail: .* 850 ms/);
});

test("answered fails for a pending ask, and supervision fails if a supervisor gave up", () => {
  assert.match(verdictOf(recovery({ pending: { n3: 2 } }), "answered"), /^fail: 2 .*: 2 on n3/);
  const journal = [{ v: 1, seq: 9, t: 1, kind: "supervisor.gave_up", data: { intensity: 3 } }];
  assert.match(
    verdictOf({ journal } as Partial<Observations>, "supervision"),
    /^fail: .*more than 3 restarts/,
  );
});

test("a violated invariant fails its check and reports the evidence and the invariant's ID", () => {
  const violations = [{ invariant: "I1", message: "two", evidence: [3, 4], peers: ["peer-1"] }];
  const judged = CHECKS.get("one-winner-per-epoch")!.evaluate(
    { ...WELL, violations },
    { check: "one-winner-per-epoch" },
  );
  assert.deepEqual([judged.verdict, judged.evidence, judged.culprit], ["fail", [3, 4], "I1"]);
  assert.match(verdictOf({ violations }, "votes-backed"), /^pass/);
});

test("a threshold reports its value in the statistic's unit, and missing lag counts as 0", () => {
  const failovers = [{ split: true }, ...Array.from({ length: 24 }, () => ({ split: false }))];
  const stats = { ...WELL.stats, failovers: failovers as unknown as readonly Failover[] };
  const messageOf = (stat: string): string => {
    const checks = [{ check: "stat", stat, op: "<", limit: 100 }] as const;
    const seen = { ...WELL, stats, schedule: { ...WELL.schedule, checks } };
    return judgeRun(seen).checks[0]!.message;
  };
  assert.equal(messageOf("failover.n"), "failover.n is 25 (25 samples)");
  assert.equal(messageOf("split.mean"), "split.mean is 0.04 (25 samples)");
  assert.equal(messageOf("lag"), "lag is 0 ms (1 sample)");
});

test("a threshold without samples is inconclusive, and a failed check overrides that verdict", () => {
  const checks: readonly PlannedCheck[] = [
    { check: "stat", stat: "failover.p99", op: "<", limit: 500 },
  ];
  const seen = { ...WELL, schedule: { ...WELL.schedule, checks } };
  assert.equal(judgeRun(seen).verdict, "inconclusive");
  assert.equal(judgeRun(seen).checks[0]?.check, "failover.p99 < 500");
  const worse = [...checks, { check: "stat", stat: "epochs", op: ">", limit: 1 } as const];
  assert.equal(
    judgeRun({ ...seen, schedule: { ...WELL.schedule, checks: worse } }).verdict,
    "fail",
  );
});

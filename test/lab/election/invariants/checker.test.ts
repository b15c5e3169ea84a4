import assert from "node:assert/strict";
import process from "node:process";
import { describe, it } from "node:test";
import { costly } from "../../../support/costly.ts";
import { collectGarbage } from "../../../support/garbage.ts";
import type {
  CheckerSetup,
  ObservedEvent,
  Violation,
} from "../../../../src/lab/election/invariants/mod.ts";
import {
  formatViolation,
  INVARIANTS,
  TraceChecker,
} from "../../../../src/lab/election/invariants/mod.ts";

type Line = readonly [peer: string, event: ObservedEvent, at?: number];

/** Shows a log, an event a millisecond unless told otherwise; gives what it breaks. */
function check(log: readonly Line[], setup: Partial<CheckerSetup> = {}): Violation[] {
  const found: Violation[] = [];
  const checker = new TraceChecker(
    { voters: ["a", "b", "c"], complete: true, ...setup },
    (violation) => found.push(violation),
  );
  log.forEach(([peer, event, at], i) => checker.observe(at ?? i, peer, event));
  return found;
}

const stored = (epoch: number, votedFor?: string): ObservedEvent => ({
  kind: "stored",
  epoch,
  votedFor,
});
const prevotes = (peer: string, epoch: number, ...by: string[]): Line[] =>
  by.map((voter) => [voter, { kind: "prevote_grant", epoch, candidate: peer }]);
const stand = (peer: string, epoch: number): Line[] => [
  [peer, { kind: "candidate", epoch, write: 1 }],
  [peer, stored(epoch, peer)],
  [peer, { kind: "count", epoch, from: peer, votes: 1, needed: 2 }],
];
const vote = (voter: string, peer: string, epoch: number): Line[] => [
  [voter, stored(epoch, peer)],
  [peer, { kind: "count", epoch, from: voter, votes: 2, needed: 2 }],
];
const win = (peer: string, epoch: number, ...tally: string[]): Line => [
  peer,
  { kind: "win", epoch, tally, quorum: 2 },
];

/** b wins epoch 1 with c. */
const ELECTION: readonly Line[] = [
  ...prevotes("b", 1, "a", "c"),
  ...stand("b", 1),
  ...vote("c", "b", 1),
  win("b", 1, "b", "c"),
  ["a", { kind: "adopt", epoch: 1, before: 0, why: "heartbeat" }],
  ["a", { kind: "follow", epoch: 1, tracker: "b" }],
  ["b", { kind: "lease_gained", epoch: 1, until: 100 }],
  ["b", { kind: "registered", epoch: 1, highest: 1 }],
];

/** What breaks each, and nothing else. */
const BROKEN: Readonly<Record<string, readonly Line[]>> = {
  I1: [...ELECTION, ["a", { kind: "violation", invariant: "I1", epoch: 1, peers: ["a", "b"] }]],
  I2: [...prevotes("b", 1, "a"), ...stand("b", 1), win("b", 1, "b", "b")],
  I3: [...ELECTION, ["c", stored(1, "a")]],
  I4: [
    ...prevotes("b", 1, "a"),
    ...stand("b", 1),
    ["b", { kind: "cede", epoch: 1, to: "a" }],
    ...vote("c", "b", 1),
  ],
  I5: [...ELECTION, ["b", stored(0)]],
  I6: [
    ...ELECTION,
    ["c", { kind: "lease_gained", epoch: 2, until: 900 }],
    ["b", { kind: "served", epoch: 1, until: 800 }],
  ],
  I7: [...ELECTION, ["c", { kind: "registered", epoch: 1, highest: 1 }]],
  I8: [...stand("b", 1)],
  I9: [["a", { kind: "follow", epoch: 1, tracker: "c" }]],
  I10: [
    ...prevotes("b", 1, "a"),
    ...stand("b", 1),
    ["b", { kind: "count", epoch: 1, from: "c", votes: 2, needed: 2 }],
  ],
};

describe("TraceChecker", () => {
  it("reports nothing for a correct election", () => {
    assert.deepEqual(check(ELECTION), []);
    assert.deepEqual(check(ELECTION, { complete: false }), []);
  });

  for (const { id, description: says } of INVARIANTS) {
    it(`detects a violation of ${id}: ${says}`, () => {
      const found = check(BROKEN[id] ?? []);
      assert.deepEqual(found.map(({ invariant }) => invariant), [id]);
    });
  }

  it("detects two winners of one epoch even after the first has stepped down", () => {
    const [violation] = check([
      ...ELECTION,
      ["b", { kind: "stepdown", epoch: 1, role: "tracker", why: "lease_lost" }],
      ...prevotes("a", 1, "c"),
      win("a", 1, "a", "b"),
    ], { only: ["I1"] });
    assert.match(violation!.message, /^b and a both won epoch 1$/);
    const lines = formatViolation(violation!);
    assert.ok(
      lines.some((line) => / c {2}stored {2}epoch 1, votedFor b$/.test(line)),
      lines.join("\n"),
    );
    assert.ok(lines.some((line) => / a {2}win {2}epoch 1, tally a\+b/.test(line)));
  });

  it("caps the quorum at the size of a voter set that has shrunk", () => {
    const removed: Line = [
      "b",
      { kind: "config", epoch: 0, version: 2, voters: ["b", "c"], before: ["a", "b", "c"] },
    ];
    assert.deepEqual(check([removed, ...ELECTION], { quorum: 3 }), []);
    assert.deepEqual(
      check(ELECTION, { quorum: 3, only: ["I2"] }).map(({ invariant }) => invariant),
      ["I2"],
    );
  });

  it("allows a candidate to cede once to a smaller ID, but not after its candidacy", () => {
    const ceding: Line[] = [
      ...prevotes("b", 1, "a"),
      ...stand("b", 1),
      ["b", { kind: "cede", epoch: 1, to: "a" }],
      ["b", stored(1, "a")],
    ];
    assert.deepEqual(check(ceding), []);
    const late = ceding.toSpliced(-2, 0, [
      "b",
      { kind: "stepdown", epoch: 1, role: "candidate", why: "timeout" },
    ]);
    assert.deepEqual(check(late).map(({ invariant }) => invariant), ["I3"]);
    const again: Line[] = [...ceding, ["b", stored(1, "c")]];
    assert.deepEqual(check(again).map(({ invariant }) => invariant), ["I3"]);
  });

  it("accepts a ceded vote that reached the disk just before the peer crashed", () => {
    const boot: Line = ["b", { kind: "boot", epoch: 1, incarnation: 1 }];
    const standing = [...prevotes("b", 1, "a"), ...stand("b", 1)];
    const cede: Line = ["b", { kind: "cede", epoch: 1, to: "a" }];
    const found = (log: readonly Line[], complete: boolean): readonly string[] =>
      check(log, { complete }).map(({ invariant }) => invariant);
    assert.deepEqual(found([...standing, cede, boot, ["b", stored(1, "a")]], true), []);
    const silent: Line[] = [...standing, boot, ["b", stored(1, "a")]];
    assert.deepEqual(found(silent, true), ["I3"], "nobody ceded");
    assert.deepEqual(found(silent, false), [], "a thread took the telling along");
  });

  it("waits for late events from other threads and excuses crashed peers", () => {
    const timed = ELECTION.map(([peer, event], at): Line => [peer, event, at]);
    const late = [
      ...timed.filter(([peer]) => peer !== "c"),
      ...timed.filter(([peer]) => peer === "c"),
    ];
    const live = { complete: false };
    assert.deepEqual(check(late, live), []);
    const silent = ELECTION.filter(([peer]) => peer !== "c");
    assert.deepEqual(check(silent, live), [], "c may tell it yet");
    const spoken: Line[] = [...silent, ["c", { kind: "follow", epoch: 1, tracker: "b" }]];
    assert.deepEqual(check(spoken, live).map(({ invariant }) => invariant), ["I10"]);
    const dead: Line[] = [...silent, ["c", { kind: "down" }], ["c", stored(1)]];
    assert.deepEqual(check(dead, live), [], "c took it along");
  });

  costly.test("uses bounded memory in a long run", () => {
    const checker = new TraceChecker({ voters: ["a", "b", "c"], complete: true }, () => {});
    const round = (epoch: number): void => {
      for (const [peer, event] of ELECTION) {
        const highest = event.kind === "registered" && { highest: epoch };
        checker.observe(epoch, peer, "epoch" in event ? { ...event, epoch, ...highest } : event);
      }
    };
    for (let epoch = 1; epoch < 3_000; epoch++) round(epoch);
    const before = heapAfterCollection();
    for (let epoch = 3_000; epoch < 20_000; epoch++) round(epoch);
    assert.ok(heapAfterCollection() - before < 4 * 2 ** 20);
    assert.ok(checker.events > 200_000);
    assert.equal(checker.violations, 0);
  });
});

function heapAfterCollection(): number {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

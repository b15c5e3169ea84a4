import assert from "node:assert/strict";
import { test } from "node:test";
import type { SystemEvent } from "../../../src/actor.ts";
import { concretise, runSchedule } from "../../../src/lab.ts";
import { InvariantMonitor } from "../../../src/lab/system/invariants.ts";
import { parse, runSystem, verdictsOf } from "./support.ts";

const RING = "./token_ring.ts";

test("invariants hold in a correct system, whose listeners see each actor's name", async () => {
  const result = await runSystem(RING, "until: 1s");
  assert.equal(result.verdict, "pass");
  assert.equal(verdictsOf(result)["named"], "pass");
  assert.equal(
    result.checks.find(({ check }) => check === "oneToken")?.message,
    "held in 600 states",
  );
});

test("the first violation ends the run, is its evidence, and replays", async () => {
  const { schedule, lines, ...result } = await runSystem(
    RING,
    `params: { copyAt: 20 }
faults:
  - { at: 1ms, do: slow, who: a, by: 1ms, for: 1s }
  - { at: 50s, do: crash, who: a }
until: 60s`,
  );
  assert.deepEqual(verdictsOf(result), {
    oneToken: "fail",
    inOrder: "pass",
    "faults-fired": "pass",
  });
  const evidence = lines.find(({ seq }) => seq === result.checks[0]!.evidence?.[0])!;
  assert.deepEqual(evidence.data, { actor: "c", round: 21, hasToken: true });
  assert.equal(result.ms, evidence.t);
  const again = await runSchedule(concretise(schedule, result.fired), { seed: 1, mode: "sim" });
  assert.deepEqual([again.checks, again.stats], [result.checks, result.stats]);
});

test("an allowed violation lets the run continue", async () => {
  const text = "params: { copyAt: 20 }\nexpect: { allow: [oneToken] }\nuntil: 1s";
  const result = await runSystem(RING, text);
  assert.deepEqual([result.verdict, verdictsOf(result)["named"]], ["pass", "pass"]);
  assert.match(result.checks.find(({ check }) => check === "oneToken")!.caveat!, /violated at/);
});

test("the state of a crashed actor does not count", async () => {
  const text = "params: { copyAt: 300, again: 900 }\nuntil: 1s\n";
  assert.equal((await runSystem(RING, text)).verdict, "fail");
  const crash = "faults: [{ at: 800ms, do: crash, who: c }]";
  assert.equal((await runSystem(RING, text + crash)).verdict, "pass");
});

test("an invariant that saw no state is inconclusive", async () => {
  const result = await runSystem(RING, "params: { isSilent: true }\nexpect: { allow: [named] }");
  assert.deepEqual(
    [result.verdict, verdictsOf(result)["oneToken"]],
    ["inconclusive", "inconclusive"],
  );
});

test("an invariant takes no time limit", async () => {
  await assert.rejects(parse("expect: { eventually: { oneToken: 1s } }", RING), /no time limit/);
});

const state = (name: string, at: number, data: object) =>
  ({ kind: "state", name, node: name, at, data }) as SystemEvent;

test("states that arrive out of order are checked in the order of their times", () => {
  const seen: unknown[] = [];
  const monitor = new InvariantMonitor({ log: (states) => void seen.push(states) }, [], false);
  monitor.observe(state("b", 2, { n: 2 }), 1);
  monitor.observe(state("b", 4, { n: 4 }), 2);
  monitor.observe(state("a", 1, { n: 1 }), 3);
  monitor.checkUntil(3);
  assert.deepEqual(seen, [{ a: { n: 1 } }, { a: { n: 1 }, b: { n: 2 } }]);
});

test("an async invariant fails, because its promise would always count as true", () => {
  const monitor = new InvariantMonitor({ late: (() => Promise.resolve(false)) as never }, [], true);
  monitor.observe(state("a", 1, {}), 1);
  assert.match(monitor.evaluate(0)[0]!.message, /Make it synchronous/);
});

test("an invariant that changes a state misleads no other invariant", () => {
  const monitor = new InvariantMonitor(
    {
      sorts: ({ a }) => void a.terms.sort(),
      clears: ({ a }) => void a.votes.clear(),
      isEmitted: ({ a }) => assert.deepEqual(a, { terms: [3, 1], votes: new Set(["a"]) }),
    },
    [],
    true,
  );
  const data = { terms: [3, 1], votes: new Set(["a"]) };
  for (const name of ["a", "b"]) {
    monitor.observe({ kind: "state", name, node: "t1", at: 0, data } as unknown as SystemEvent, 0);
  }
  assert.deepEqual(monitor.evaluate(0).map(({ verdict }) => verdict), ["pass", "pass", "pass"]);
});

test("an invariant sees the Buffers, errors and cycles of a state", () => {
  const createState = () => {
    const error = Object.assign(new RangeError("full"), { code: "ENOSPC" });
    const log = [{ hash: Buffer.from("ab"), at: new Date(1) }];
    const data = { log, error, byTerm: new Map([[1, new Set(log)]]), self: {} };
    return Object.assign(data, { self: data });
  };
  const monitor = new InvariantMonitor(
    {
      erases: ({ a }) => void a.log[0].hash.fill(0),
      isEmitted: ({ a }) => assert.deepEqual(a, createState()),
    },
    [],
    true,
  );
  monitor.observe(state("a", 1, createState()), 1);
  assert.deepEqual(monitor.evaluate(0).map(({ verdict }) => verdict), ["pass", "pass"]);
});

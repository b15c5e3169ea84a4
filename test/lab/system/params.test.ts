import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../../src/actor.ts";
import { parseScenario, runSchedule, writeYaml } from "../../../src/lab.ts";
import { verdictsOf } from "./support.ts";

const SYSTEM = JSON.stringify(fileURLToPath(moduleUrl("./claimants.ts", import.meta.url)));

const parse = (text: string, set = {}) =>
  parseScenario(`scenario: s\nsystem: ${SYSTEM}\nuntil: 100ms\n${text}`, { folder: ".", set });

async function fire(follows: string, ...faults: string[]) {
  const { schedule } = await parse(`params: { follows: ${follows} }\nfaults: [${faults}]`);
  return (await runSchedule(schedule, { seed: 1, mode: "sim" })).fired;
}

test("each run gets its own copy of params", async () => {
  const { schedule } = await parse("params: { follows: { a: a } }");
  for (const seed of [1, 2]) {
    const result = await runSchedule(schedule, { seed, mode: "sim" });
    assert.equal(verdictsOf(result)["untouched"], "pass");
  }
  const written = await parseScenario(await writeYaml(schedule), { folder: "." });
  assert.deepEqual(written.schedule.params, { follows: { a: "a" } });
});

test("an override changes a parameter, unless the file does not declare it", async () => {
  const right = await parse("params: { nodes: 5 }", { "params.nodes": "9" });
  assert.deepEqual([right.schedule.params, right.warnings], [{ nodes: 9 }, []]);
  const wrong = parse("params: { nodes: 5 }", { "params.nodse": "9" });
  await assert.rejects(wrong, /no key "nodse".*nodes/);
});

test("params are rejected without a system, or if they are not JSON", async () => {
  await assert.rejects(parseScenario("scenario: s\nparams: { a: 1 }"), /needs a "system"/);
  for (const value of [".inf", "[.nan]", "&loop [*loop]"]) {
    await assert.rejects(parse(`params: { a: ${value} }`), /params\.a is not JSON/);
  }
});

test("the target leader selects the running claimant with the most followers", async () => {
  const fired = await fire(
    "{ a: a, b: c, c: c, d: null }",
    "{ at: 10ms, do: partition, groups: [[leader], rest], for: 5ms }",
    "{ at: 20ms, do: crash, who: leader, hold: true }",
    "{ at: 50ms, do: pause, who: leader }",
  );
  assert.deepEqual(fired[0]!.with?.["groups"], [["c"], ["a", "b", "d"]]);
  assert.deepEqual(fired.slice(1).map(({ peers }) => peers), [["c"], ["a"]]);
});

test("the target leader fails without a leader, and yields to an actor of that name", async () => {
  const crash = "{ at: 10ms, do: crash, who: leader }";
  assert.match((await fire("{ a: b, b: null }", crash))[0]!.failed!, /no actor is the leader/);
  assert.deepEqual((await fire("{ a: a, leader: a }", crash))[0]!.peers, ["leader"]);
});

test("a root() that throws fails the run, and names the line", async () => {
  const { schedule } = await parse("params: { folows: {} }");
  const { verdict, checks } = await runSchedule(schedule, { seed: 4, mode: "sim" });
  assert.equal(verdict, "fail");
  assert.match(checks[0]!.message, /^root\(\) threw: Cannot convert.*claimants\.[jt]s:\d+/);
});

test("a system's own sample may have the name of a fraction of the cluster", async () => {
  const { schedule, warnings } = await parse('expect: { stats: { split.max: "< 5" } }');
  assert.deepEqual([schedule.checks.find(({ stat }) => stat)!.limit, warnings], [5, []]);
});

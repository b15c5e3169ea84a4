import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario, runSchedule, scenario, summarise, writeYaml } from "../../../../src/lab.ts";
import { budget } from "../../../support/budget.ts";

const TWO_TRACKERS = `scenario: two trackers
cluster: { peers: 3, mutant: endless-lease }
faults: [{ at: 100ms, do: partition, who: tracker, for: 700ms }]
until: 1s
`;

async function run(expect: string) {
  const { schedule } = await parseScenario(TWO_TRACKERS + expect);
  const result = await runSchedule(schedule, { seed: 1, mode: "sim" });
  return { schedule, result, check: result.checks.find(({ check }) => check === "single-server") };
}

test("a broken invariant fails a run although expect does not list it", async () => {
  const { result, check } = await run("expect: { eventually: { agreed: 2s } }");
  assert.deepEqual([result.verdict, check?.verdict], ["fail", "fail"]);
  const unbroken = { ...result, seed: "2", checks: result.checks.filter((one) => one !== check) };
  const row = summarise([result, unbroken]).checks.find(({ check }) => check === "single-server");
  assert.deepEqual([row?.pass, row?.fail], [1, 1]);
});

test("expect.allow lets an invariant break, and the result still shows it", async () => {
  const { schedule, result, check } = await run("expect: { allow: [single-server] }");
  assert.equal(result.verdict, "pass");
  assert.match(check?.caveat ?? "", /^allowed to break: .*both served/);
  assert.deepEqual((await parseScenario(await writeYaml(schedule))).schedule, schedule);
  await assert.rejects(run("expect: { allow: [agreed] }"), { code: "scenario" });
});

test("agreed does not blame an active fault when the run ends right after an election", async () => {
  const program = scenario("crash and wait", async (c) => {
    await c.start({ peers: 5 });
    await c.crash(await c.tracker(), { for: "1s" });
    await c.eventually.agreed({ within: "2s" });
  });
  for (let seed = 1; seed <= budget(6, 20); seed++) {
    const { result } = await program.run({ seed, mode: "sim" });
    assert.deepEqual(
      result.checks.filter(({ caveat }) => caveat !== undefined),
      [],
      `seed ${seed}`,
    );
  }
});

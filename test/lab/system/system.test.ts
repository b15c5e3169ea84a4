import assert from "node:assert/strict";
import { test } from "node:test";
import type { ScenarioError, TraceLine } from "../../../src/lab.ts";
import { concretise, fuzzSchedule, parseScenario, runSchedule } from "../../../src/lab.ts";
import { reportPage } from "../../../src/web/page/report/report_page.ts";
import { costly } from "../../support/costly.ts";
import { LOSES_WRITES, parse, verdictsOf } from "./support.ts";

async function run(text: string, seed: string | number = 1) {
  const schedule = await parse(text);
  const lines: TraceLine[] = [];
  const onLine = (line: TraceLine): void => void lines.push(line);
  return { schedule, lines, ...await runSchedule(schedule, { seed, mode: "sim", onLine }) };
}

test("a scenario crashes a named actor and runs all checks of the module by default", async () => {
  const result = await run(
    "faults: [{ at: 100ms, do: crash, who: primary, for: 100ms }]\nuntil: 300ms",
  );
  assert.deepEqual(verdictsOf(result), {
    "no-errors": "pass",
    linearizable: "pass",
    progress: "pass",
    converged: "pass",
    supervision: "pass",
    work: "pass",
    "faults-fired": "pass",
  });
  const starts = result.lines.filter(({ kind, t }) => kind === "actor.started" && t > 0);
  assert.deepEqual(starts.map(({ data, t }) => [data?.["actor"], t > 200]), [["primary", true]]);
  assert.equal(result.stats.system?.restarts, 1);
});

test("a lost write fails the run, replays exactly and is marked in the report", async () => {
  const { schedule, lines, ...result } = await run(LOSES_WRITES, 1);
  const check = result.checks.find(({ verdict }) => verdict !== "pass");
  assert.deepEqual([check?.check, check?.verdict], ["linearizable", "fail"]);
  const culprit = lines.find(({ seq }) => seq === check?.evidence?.[0]);
  assert.equal(culprit?.data?.["call"], "read()");

  const again = await runSchedule(concretise(schedule, result.fired), { seed: 1, mode: "sim" });
  assert.deepEqual([again.checks, again.stats], [result.checks, result.stats]);

  const traced = [{ why: "the run", result, lines }];
  const page = await reportPage({ schedule, results: [result], traced, commands: [], facts: {} });
  const lanes = Object.fromEntries(
    [...page.matchAll(/<g data-lane="(.*?)"([^]*?)<\/g>/g)].map(([, name, body = ""]) => [
      name,
      [...new Set([...body.matchAll(/class="(\w+)"/g)].map(([, style]) => style))].sort(),
    ]),
  );
  assert.deepEqual(lanes, {
    follower: ["fault", "up"],
    primary: ["fault", "restart", "up"],
    local: ["up"],
    "client 1": ["culprit", "ok"],
  });
  assert.match(page, new RegExp(`id="line-${culprit?.seq}" class="culprit"`));
  assert.match(page, /asks primary: write\(\d+\)/);
  assert.match(page, /tells follower: write\(\d+\) \(message blocked\)/);
  assert.match(page, /replies to primary.{1,6}s read: \d+/);
});

test("an actor's own event triggers a fault, and selectors skip main-thread actors", async () => {
  const { fired } = await run(`
faults:
  - { at: 10ms, do: restart, who: primary }
  - { when: { event: store.ready }, do: slow, who: "@event.actor", by: 1ms }
  - { at: 100ms, do: pause, who: all, for: 10ms }
until: 200ms`);
  assert.deepEqual(fired.map(({ verb, peers, failed }) => [verb, peers, failed]), [
    ["restart", ["primary"], undefined],
    ["slow", ["primary"], undefined],
    ["pause", ["follower", "primary"], undefined],
  ]);
});

test("a fault for an unknown actor makes the run inconclusive and suggests a name", async () => {
  const result = await run("faults: [{ at: 10ms, do: pause, who: primry }]\nuntil: 200ms");
  assert.equal(result.verdict, "inconclusive");
  assert.match(result.checks.at(-1)?.message ?? "", /did you mean "primary"/);
});

test("an eventually check is repeated until its time limit", async () => {
  const { checks: [_noErrors, check], ms } = await run(`
faults: [{ at: 1ms, do: link, who: primary, to: follower, block: true }]
until: 200ms
expect: { eventually: { converged: 300ms } }`);
  assert.deepEqual([check?.verdict, check?.limit, Math.round(ms / 100)], ["fail", 300, 5]);
});

test("a run does not pass if work throws, hangs or records nothing", async () => {
  const verdicts = async (seed: string) => verdictsOf(await run("until: 100ms", seed));
  assert.equal((await verdicts("throws"))["work"], "fail");
  const hung = verdictsOf(await run("until: 100ms\nexpect: { always: [answered] }", "hangs"));
  assert.deepEqual([hung["work"], hung["answered"]], ["inconclusive", "fail"]);
  assert.equal((await verdicts("idle"))["linearizable"], "inconclusive");
});

test("a run ends when the system gives up, and supervision decides the verdict", async () => {
  const faults = "faults: [{ at: every 50ms, do: crash, who: local }]\nuntil: 10s\n";
  const listed = await run(`${faults}expect: { always: [supervision] }`);
  assert.equal(verdictsOf(listed)["supervision"], "fail");
  assert.ok(listed.ms < 1_000, `${listed.ms} ms`);
  const unlisted = await run(faults);
  assert.equal(unlisted.verdict, "inconclusive");
  assert.match(unlisted.checks.find(({ check }) => check === "supervision")!.message, /intensity/);
});

test("parseScenario() rejects the cluster's faults, checks and keys with their lines", async () => {
  const error: ScenarioError = await parse(`cluster: { peers: 3 }
faults:
  - { at: 1s, do: resign, who: primary }
  - { at: 1s, do: crash, who: primary, how: hang }
expect:
  always: [single-server]`).then(() => assert.fail("accepted"), (error) => error);
  assert.deepEqual(error.problems.map(({ line }) => line), [3, 5, 6, 8]);
});

test("parseScenario() imports a module only if it is given a folder", async () => {
  const text = "scenario: x\nsystem: ./missing.js";
  await assert.rejects(parseScenario(text), /:2:9 .*cannot be loaded here/);
  await assert.rejects(parseScenario(text, { folder: "." }), /:2:9 .*does not exist/);
});

costly.test("a run of fuzzSchedule() injects the requested kinds, and its fired faults replay it", async () => {
  const scenario = await parse(LOSES_WRITES);
  const cases = [
    [undefined, ["clock", "crash", "link", "partition", "pause"]],
    [["slow", "disk", "link"], ["disk", "link", "slow"]],
  ] as const;
  for (const [faults, expected] of cases) {
    const verbs = new Set<string>();
    for (
      let seed = 1;
      seed <= 100 && (seed <= costly.rounds(8) || verbs.size < expected.length);
      seed++
    ) {
      const schedule = fuzzSchedule(seed, { scenario, ...(faults && { faults }) });
      const { fired, stats, ms } = await runSchedule(schedule, { seed, mode: "sim" });
      for (const { verb } of fired) verbs.add(verb);
      const again = await runSchedule(concretise(schedule, fired), { seed, mode: "sim" });
      assert.deepEqual([again.stats, again.ms], [stats, ms], `seed ${seed}`);
    }
    assert.deepEqual([...verbs].sort(), expected);
  }
});

test("expect adds to the module's checks, and only allow excuses a failing check", async () => {
  const faults = "faults: [{ at: 1ms, do: link, who: primary, to: follower, block: true }]\n";
  const listed = await run(`${faults}until: 200ms\nexpect: { always: [answered] }`);
  assert.deepEqual([listed.verdict, verdictsOf(listed)["converged"]], ["fail", "fail"]);
  const allowed = await run(`${faults}until: 200ms\nexpect: { allow: [converged] }`);
  const { verdict, caveat } = allowed.checks.find(({ check }) => check === "converged")!;
  assert.deepEqual([verdict, caveat], ["pass", "allowed to break: the check returned false"]);
});

import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { runSchedule } from "../../../src/lab.ts";
import { listSteps } from "../../../src/lab/report/diagram_steps.ts";
import { digestSystemRun } from "../../../src/lab/report/system_digest.ts";
import { actor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { parse, runSystem } from "./support.ts";

const scenario = (mode: string) => `params: { mode: ${mode} }\nuntil: 200ms`;

/** Returns the first argument of each call that reaches the real console. */
function recordConsole(t: TestContext): unknown[] {
  const printed: unknown[] = [];
  const original = { ...console };
  for (const method of ["log", "info", "warn", "error"]) {
    console[method] = (first) => void printed.push(first);
  }
  t.after(() => void Object.assign(console, original));
  return printed;
}

async function run(mode: string) {
  const result = await runSystem("./logging.ts", scenario(mode));
  return { ...result, logs: result.lines.filter(({ kind }) => kind === "lab.log") };
}

test("a console call is an event of its actor, in its place and with its virtual time", async (t) => {
  recordConsole(t);
  const { lines, logs, notes } = await run("talk");
  assert.deepEqual(logs.map(({ data }) => Object.values(data!).join(" ")), [
    "far info starting",
    "near info starting",
    "far log hello Ada { n: [ 1 ] }",
    "far error later",
    "far warn timer",
    "near log hello Ada { n: [ 1 ] }",
    "main error later",
    "main warn timer",
  ]);
  assert.deepEqual([3, 4].map((i) => Math.round(logs[i]!.t - logs[2]!.t)), [10, 15]);
  assert.equal(lines[lines.indexOf(logs[2]!) - 1]!.kind, "greeted");
  assert.match(notes![0]!.message, /troupe replay shows/);
});

test("the diagram shows a console call on its actor's lane", async (t) => {
  recordConsole(t);
  const result = await run("talk");
  const digest = digestSystemRun({ lines: result.lines, result }, new Set());
  const step = listSteps(digest, [], 200).find(({ label }) => label === "later");
  assert.deepEqual([step?.actors, step?.verb], [["far"], "logs"]);
});

test("console calls do not change a run", async (t) => {
  recordConsole(t);
  assert.deepEqual((await run("talk")).stats, (await run("silent")).stats);
});

test("the output of a start that fails is traced", async (t) => {
  recordConsole(t);
  const { verdict, logs } = await run("broken");
  assert.deepEqual([verdict, logs.map(({ data }) => data!.text)], ["fail", ["starting"]]);
});

test("a run's trace keeps a limited amount of output, and says so", async (t) => {
  recordConsole(t);
  const texts = (await run("flood")).logs.map(({ data }) => String(data!.text));
  assert.ok(texts.length < 2_000 && texts.every(({ length }) => length <= 10_001));
  assert.match(texts.at(-1)!, /further output is omitted/);
});

test("a test sees the output of its actors, and its own output is no event", async (t) => {
  const printed = recordConsole(t);
  const schedule = await parse(scenario("talk"), "./logging.ts");
  await runSchedule(schedule, { seed: 1, mode: "sim", onLine: ({ kind }) => console.log(kind) });
  const count = (text: string) => printed.filter((each) => each === text).length;
  assert.deepEqual([count("later"), count("lab.log")], [2, 8]);

  await using world = await simulate({ seed: 1 });
  await world.spawn(actor(() => (console.log("simulated"), {})));
  assert.equal(printed.at(-1), "simulated");
});

import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import { moduleUrl } from "../../../src/actor.ts";
import { StartFailedError, toError } from "../../../src/actors/mod.ts";
import {
  createAbortedResult,
  type RunAbortedError,
} from "../../../src/lab/core/results/aborted_run.ts";
import { explainFailedStart } from "../../../src/lab/system/failed_start.ts";
import { FuzzCoverage } from "../../../src/cli/lab/fuzz_coverage.ts";
import { parseScenario, runSchedule, summarise } from "../../../src/lab.ts";
import { ActorErrors, describeError, findPlace } from "../../../src/lab/system/actor_errors.ts";
import { runChain } from "./chain_support.ts";

const LISTED = "until: 200ms\nexpect: { always: [no-errors] }";
const ALLOWED = "until: 200ms\nexpect: { allow: [no-errors] }";
const TYPO =
  /TypeError: .*missing is not a function \((the thread of n1|n3) at \S+\.[jt]s:\d+:\d+\)/;

test("an actor's error fails a run that does not list no-errors", async () => {
  const { result, check } = await runChain({ mistake: "typo" });
  assert.equal(result.verdict, "fail");
  assert.match(check("no-errors")!.message, TYPO);
  assert.deepEqual(summarise([result]).notes, []);
});

test("a call that fails after a fault is only a note", async () => {
  const faults = [
    "do: crash, who: n1, for: 150ms",
    "do: pause, who: n1, for: 150ms",
    "do: link, who: n3, to: n1, block: true",
  ];
  for (const fault of faults) {
    for (const calls of ["n1", "head"]) {
      const text = `until: 300ms\nfaults: [{ at: 25ms, ${fault} }]`;
      const { result, check } = await runChain({ calls, latency: 1 }, text);
      assert.equal(check("no-errors")?.verdict, "pass", `${fault}: ${calls}`);
      assert.match(summarise([result]).notes.join(), /actors crashed with 1 failed call, first/);
    }
  }
});

test("a failed call is an error without a fault, or if no actor ever had the name", async () => {
  const fault = "faults: [{ at: 25ms, do: pause, who: n2, for: 10ms }]";
  for (
    const [params, more] of [
      [{ calls: "n1", latency: 30 }, ""],
      [{ calls: "n9", latency: 1 }, fault],
      [{ calls: "n9", waits: true, latency: 1 }, fault],
    ] as const
  ) {
    const { check } = await runChain(params, `until: 400ms\n${more}`);
    assert.equal(check("no-errors")?.verdict, "fail", JSON.stringify(params));
  }
});

test("an allowed error is a note of the summary and of fuzz", async () => {
  const { result } = await runChain({ mistake: "typo" }, ALLOWED);
  assert.equal(result.verdict, "pass");
  const results = [(await runChain({})).result, { ...result, seed: "7" }, result];
  const [note = ""] = summarise(results).notes;
  assert.match(note, /^In 2 of 3 runs, actors crashed with 2 errors, first with seed 7: /);
  assert.match(note, TYPO);
  const coverage = new FuzzCoverage();
  for (const each of results) coverage.add(each);
  assert.equal(coverage.warnings()[0], note);
});

test("fuzz does not count a failed run as inconclusive", async () => {
  const { result } = await runChain({});
  const checks = [{ check: "work", verdict: "inconclusive", message: "it shut down" }] as const;
  const coverage = new FuzzCoverage();
  coverage.add({ ...result, checks, verdict: "fail", seed: "1" });
  coverage.add({ ...result, checks, verdict: "inconclusive", seed: "2" });
  assert.equal(coverage.warnings().at(-1), "1 of 2 runs inconclusive (seed 2, work: it shut down)");
});

test("no-errors fails once for an error in a method or a timer, and points at the exit", async () => {
  for (const pooled of [false, true]) {
    for (const mistake of ["typo", "timer"] as const) {
      const { result, lines, check } = await runChain({ mistake, pooled }, LISTED);
      const { verdict, message, evidence } = check("no-errors")!;
      assert.deepEqual([verdict, result.stats.system?.errors?.count], ["fail", 1]);
      assert.match(message, TYPO);
      assert.equal(lines.find(({ seq }) => seq === evidence?.[0])?.kind, "actor.exited");
    }
  }
});

test("a sample that a forbidden error prevented is not called an unknown statistic", async () => {
  const explain = async (key: string): Promise<string> => {
    const text = `until: 200ms\nexpect: { ${key}: [no-errors], stats: { hops.max: "< 5" } }`;
    const { result } = await runChain({ mistake: "typo" }, text);
    return result.checks.find(({ check }) => check.includes("hops.max"))!.message;
  };
  assert.equal(await explain("always"), "hops.max: no samples, and an actor crashed");
  assert.match(await explain("allow"), /^unknown statistic/);
});

test("an error in an actor's first start fails the run, and names its place", async () => {
  const { verdict, checks: [{ check, message }] } = (await runChain({ mistake: "init" })).result;
  assert.deepEqual([verdict, check], ["fail", "run-completes"]);
  assert.match(message, /missing is not a function.*\(at \S+\.[jt]s:\d+:\d+\)$/);
});

test("no-errors ignores injected crashes and disk errors", async () => {
  const faults = `
faults:
  - { at: 0ms, do: disk, who: n3, fault: full }
  - { at: 100ms, do: crash, who: n1 }
`;
  const { result, lines, check } = await runChain({ mistake: "write" }, LISTED + faults);
  const exits = lines.filter(({ kind }) => kind === "actor.exited");
  assert.deepEqual(exits.map(({ data }) => data?.["actor"]), ["n3", "n1"]);
  assert.deepEqual([check("no-errors")?.verdict, result.stats.system?.errors], ["pass", undefined]);
});

test("no-errors still fails for another error after a disk fault", async () => {
  const faults = "\nfaults: [{ at: 0ms, do: disk, who: n3, fault: full }]";
  for (const mistake of ["typo", "assertion"] as const) {
    const { check } = await runChain({ mistake }, LISTED + faults);
    assert.equal(check("no-errors")?.verdict, "fail", mistake);
  }
});

test("a module's own check no-errors takes precedence, and can have a time limit", async () => {
  const system = JSON.stringify(fileURLToPath(moduleUrl("./own_check.ts", import.meta.url)));
  for (const expect of ["{}", "{ eventually: { no-errors: 1ms } }"]) {
    const text = `scenario: s\nsystem: ${system}\nuntil: 10ms\nexpect: ${expect}`;
    const { schedule } = await parseScenario(text, { folder: "." });
    const { checks } = await runSchedule(schedule, { seed: 1, mode: "sim" });
    const own = checks.filter(({ check }) => check === "no-errors");
    assert.deepEqual(own.map(({ verdict }) => verdict), ["fail"]);
  }
});

test("a listener that throws or rejects fails the check work", async () => {
  for (const mistake of ["listener", "async-listener"] as const) {
    const { verdict, message } = (await runChain({ mistake })).check("work")!;
    assert.deepEqual([verdict, message], ["fail", "two holders"]);
  }
});

test("describeError() returns one line of limited length", () => {
  for (
    const [error, text] of [
      [new TypeError("wrong"), "TypeError: wrong"],
      [new Error(""), "Error"],
      [new Error("not equal:\n\n  1 !== 2\n"), "Error: not equal: 1 !== 2"],
      [new Error("x".repeat(200)), `Error: ${"x".repeat(200)}`],
      [new Error("x".repeat(201)), `Error: ${"x".repeat(200)}...`],
    ] as const
  ) {
    assert.equal(describeError(error), text);
  }
});

test("findPlace() prefers the user's code to libraries and to the platform", () => {
  const folder = resolve("/project");
  const own = `${pathToFileURL(join(folder, "my node.js"))}:3:9`;
  const library = `${join(folder, "node_modules", "a.js")}:1:2`;
  const thrownAt = (...places: string[]): Error =>
    Object.assign(new Error(), { stack: ["Error", ...places].join("\n    at ") });
  for (
    const [error, place] of [
      [thrownAt("f (node:assert:1:1)", `g (${library})`, `h (${own})`), "my node.js:3:9"],
      [thrownAt(library), `${join("node_modules", "a.js")}:1:2`],
      [thrownAt("https://example.com/a.js:4:5"), "https://example.com/a.js:4:5"],
      [Object.assign(thrownAt(), { cause: thrownAt(own) }), "my node.js:3:9"],
      [thrownAt("Array.map (<anonymous>)", "f (node:assert:1:1)"), undefined],
    ] as const
  ) {
    assert.equal(findPlace(error, folder), place);
  }
});

test("the details of an error list its callers and its causes", () => {
  const folder = resolve("project");
  const withStack = (error: Error, ...lines: number[]) => {
    const frames = lines.map((line) => `    at f (${join(folder, "a.js")}:${line}:1)`);
    return Object.assign(error, { stack: [String(error), ...frames].join("\n") });
  };
  const errors = new ActorErrors(join(folder, "system.js"));
  const cause = withStack(new RangeError("inner"), 1, 2);
  assert.equal(
    errors.trace(withStack(new Error("outer", { cause }), 3)),
    "Error: outer\n  at a.js:3:1\nCaused by RangeError: inner\n  at a.js:1:1\n  at a.js:2:1",
  );
  assert.equal(errors.trace(withStack(new Error("alone"), 3)), undefined);
});

test("the details of an error list its inner errors, and the fields of a thrown object", () => {
  const errors = new ActorErrors("/system.js");
  const all = new AggregateError([new RangeError("first"), { code: 7 }], "all failed");
  assert.match(errors.trace(all)!, /Inner error 1 of 2: RangeError: first[^]*2 of 2: { ?code: 7/);
  assert.match(describeError(toError({ code: 42, id: 7 })), /thrown: { ?code: 42, id: 7/);
});

test("a failed start has the causes and places of its error", () => {
  const error = new Error("no config", { cause: new TypeError("bad port") });
  const aborted = explainFailedStart(
    new StartFailedError("s1", error),
    fileURLToPath(import.meta.url),
  );
  const run = { seed: "1", mode: "sim", tookMs: 0 } as const;
  const { checks } = createAbortedResult({} as never, run, (aborted as RunAbortedError).abort);
  assert.match(
    checks[0]!.details!,
    /no config\n +at actor_errors[^]*Caused by TypeError: bad port/,
  );
});

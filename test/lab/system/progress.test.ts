import assert from "node:assert/strict";
import { test } from "node:test";
import { fuzzSchedule, type RunResult, runSchedule } from "../../../src/lab.ts";
import { costly } from "../../support/costly.ts";
import { parse, runSystem, verdictsOf } from "./support.ts";

const run = (text: string) => runSystem("./fragile.ts", `until: 300ms\nquiet: 400ms\n${text}`);
const progressOf = ({ checks }: RunResult) => checks.find(({ check }) => check === "progress");

const CUT = "{ at: 100ms, do: partition, who: backup, for: 60ms }";
const HANGS = `params: { flaw: hangs }\nfaults: [${CUT}]\n`;
const REFUSES = `params: { flaw: refuses }\nfaults: [${CUT}]\n`;
const keepDown = (name: string, at = "200ms") =>
  `{ at: ${at}, do: crash, who: ${name}, stay: true }`;

test("progress fails for a deadlock, and names the client and its last answer", async () => {
  const result = await run(`${HANGS}expect: { always: [answered] }`);
  assert.deepEqual(result.checks.filter(({ verdict }) => verdict !== "pass"), [progressOf(result)]);
  assert.equal(result.verdict, "fail");
  assert.match(
    progressOf(result)!.message,
    /^client 1 got no answer within 400 ms .*; its last answer was a success at (\d\d|10\d) ms$/,
  );
});

test("progress passes if the answers return only after until", async () => {
  const result = await run("faults: [{ at: 100ms, do: pause, who: primary }]");
  assert.equal(result.verdict, "pass");
  assert.equal(progressOf(result)?.verdict, "pass");
  assert.ok(result.ms < 450, `the clients stop at their first answer, not at ${result.ms} ms`);
});

test("a lost call that times out just before the limit does not fail progress", async () => {
  const fault = "{ at: 285ms, do: partition, groups: [[primary], [clients]] }";
  const text = `until: 300ms\nquiet: 400ms\nparams: { timeout: 400 }\nfaults: [${fault}]`;
  const schedule = await parse(text, "./fragile.ts");
  for (let seed = 1; seed <= costly.rounds(8); seed++) {
    const result = await runSchedule(schedule, { seed, mode: "sim" });
    assert.notEqual(progressOf(result)!.verdict, "fail", `seed ${seed}`);
  }
});

test("expect.allow excuses progress, and a client that has finished needs no answer", async () => {
  assert.equal((await run(`${HANGS}expect: { allow: [progress] }`)).verdict, "pass");
  assert.equal((await run(`params: { flaw: hangs, each: 8 }\nfaults: [${CUT}]`)).verdict, "pass");
});

costly.test("a server that stays down excuses progress, unless nobody has used it", async () => {
  for (const fault of [keepDown("primary"), keepDown("backup"), keepDown("backup", "0ms")]) {
    const result = await run(`params: { flaw: hangs }\nfaults: [${fault}]`);
    assert.equal(progressOf(result)?.verdict, "pass", fault);
    assert.match(progressOf(result)!.caveat!, /^client 1 got no answer, but \w+ stays down$/);
  }
  const result = await run(`params: { flaw: hangs }\nfaults: [${CUT}, ${keepDown("bystander")}]`);
  assert.equal(progressOf(result)?.verdict, "fail");
});

test("a client that only awaits the timeout of a lost call makes progress inconclusive", async () => {
  const result = await run(`params: { timeout: 5000 }
faults: [{ at: 100ms, do: partition, who: clients, for: 60ms }]`);
  assert.equal(result.verdict, "inconclusive");
  assert.match(progressOf(result)!.message, /Shorten its timeout/);
});

const CUT_CLIENTS = "faults: [{ at: 0ms, do: partition, who: clients }]";

test("a client that goes on does not spend the rest of quiet on another pause", async () => {
  const schedule = await parse(
    `until: 10s\nquiet: 4500ms\nparams: { pause: 4000 }\n${CUT_CLIENTS}`,
    "./fragile.ts",
  );
  for (const seed of [1, 2, 3, 4, 5]) {
    const result = await runSchedule(schedule, { seed, mode: "sim" });
    assert.equal(result.verdict, "pass", `seed ${seed}`);
  }
});

test("a client that pauses for all of quiet makes progress inconclusive", async () => {
  const text = `until: 60s\nquiet: 100ms\nparams: { pause: 20000 }\n${CUT_CLIENTS}`;
  const { verdict, message } = progressOf(await runSystem("./fragile.ts", text))!;
  assert.equal(verdict, "inconclusive");
  assert.match(message, /^client 1 made no call after the faults/);
});

test("a module's own check progress replaces the built-in one", async () => {
  const judge = async (text: string) => {
    const { checks } = await runSystem("./own_progress.ts", `until: 300ms\nquiet: 400ms\n${text}`);
    return checks.filter(({ check }) => check === "progress").map(({ verdict }) => verdict);
  };
  assert.deepEqual(await judge(HANGS), ["pass"]);
  assert.deepEqual(await judge("params: { stock: 3 }"), ["fail"]);
});

test("a refusal is an answer, unless progress has a time limit", async () => {
  assert.equal((await run(REFUSES)).verdict, "pass");
  const limit = "expect: { eventually: { progress: 600ms } }";
  const result = await run(`${REFUSES}${limit}`);
  assert.equal(result.verdict, "fail");
  assert.match(progressOf(result)!.message, /no success within 600 ms.*the refusal "no leader"/);
  assert.equal((await run(`faults: [${CUT}]\n${limit}`)).verdict, "pass");
});

test("a fuzz run with only refusals is inconclusive, unless the shop sells out anyway", async () => {
  const fuzzOnce = async (params: string) => {
    const scenario = await parse(`until: 300ms\nquiet: 200ms\nparams: ${params}`, "./fragile.ts");
    const schedule = fuzzSchedule(1, { scenario, faults: ["partition"] });
    return progressOf(await runSchedule(schedule, { seed: 1, mode: "sim" }))!;
  };
  const { verdict, message } = await fuzzOnce("{ flaw: refuses }");
  assert.equal(verdict, "inconclusive");
  assert.match(message, /only refused after the faults.*"no leader"/);
  assert.equal((await fuzzOnce("{ stock: 3 }")).verdict, "pass");
  assert.equal((await fuzzOnce("{}")).verdict, "pass");
});

test("a retried operation stays in the history only if an attempt can have had an effect", async () => {
  const lostReplies = await run(`params: { retries: true }
faults: [{ at: 100ms, do: link, who: primary, to: clients, loss: 100%, for: 60ms }]`);
  assert.equal(verdictsOf(lostReplies)["linearizable"], "pass");
  assert.equal((await run("params: { retries: true, stock: 3 }")).verdict, "pass");
});

test("a fault on a client that does not exist makes the run inconclusive", async () => {
  const result = await run(
    "faults: [{ at: 100ms, do: partition, groups: [[primary], [client 2]] }]",
  );
  assert.equal(verdictsOf(result)["faults-fired"], "inconclusive");
});

test("the fuzzer spares the links of clients that call only the main thread", async () => {
  const scenario = await parse("until: 300ms", "./front.ts");
  for (let seed = 1; seed <= 4; seed++) {
    const schedule = fuzzSchedule(seed, { scenario, faults: ["pause", "loss", "partition"] });
    const { fired } = await runSchedule(schedule, { seed, mode: "sim" });
    assert.deepEqual([...new Set(fired.map(({ verb }) => verb))], ["pause"]);
  }
});

test("neverCrash accepts a group of keys, unless its name is misspelled", async () => {
  const spare = (name: string) =>
    runSystem("./carts.ts", `until: 300ms\nparams: { spared: "${name}" }`);
  const { verdict, schedule: scenario } = await spare("cart/*");
  assert.equal(verdict, "pass");
  const fuzzed = fuzzSchedule(1, { scenario, faults: ["crash"] });
  assert.deepEqual((await runSchedule(fuzzed, { seed: 1, mode: "sim" })).fired, []);
  assert.equal(verdictsOf(await spare("carts/*"))["never-crash"], "inconclusive");
});

test("a misspelled name in neverCrash makes a run inconclusive, and stops the fuzzer", async () => {
  const { schedule, ...result } = await run("params: { neverCrash: [backupp] }");
  const expected = /unknown actor "backupp" - did you mean "backup"/;
  assert.equal(result.verdict, "inconclusive");
  assert.match(result.checks.find(({ check }) => check === "never-crash")!.message, expected);
  const fuzzed = fuzzSchedule(1, { scenario: schedule });
  await assert.rejects(runSchedule(fuzzed, { seed: 1, mode: "sim" }), expected);
});

test("progress mentions mayCrash if it fails after a random crash", async () => {
  const crash = '{ at: 0ms, before: "backup: ask copy", do: crash, who: bystander }';
  const result = await run(`params: { flaw: hangs }\nfaults: [${CUT}, ${crash}]`);
  assert.match(progressOf(result)!.message, /set options\.mayCrash\.$/);
});

test("progress waits for the lease of a crashed singleton, which outlasts quiet", async () => {
  const crash = "{ at: 900ms, do: crash, who: [cron/a, cron/b] }";
  const result = await runSystem("./leased.ts", `until: 2s\nfaults: [${crash}]`);
  assert.equal(result.verdict, "pass");
});

test("a supervisor's backoff extends quiet, but not a stated time limit", async () => {
  const text = "until: 100ms\nquiet: 200ms\nfaults: [{ at: 90ms, do: crash, who: server }]\n";
  assert.equal((await runSystem("./backing_off.ts", text)).verdict, "pass");
  const limit = "expect: { eventually: { progress: 200ms } }";
  assert.equal(progressOf(await runSystem("./backing_off.ts", text + limit))?.verdict, "fail");
});

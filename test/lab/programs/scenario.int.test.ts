import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { ScenarioBody, TraceLine } from "../../../src/lab.ts";
import { compare, concretise, runSchedule, scenario } from "../../../src/lab.ts";
import { loadScenario } from "../../../src/lab/programs/mod.ts";
import { misspeltIn } from "../../support/spelling.ts";
import { tempDir } from "../../support/temp_dir.ts";

/** Everything in it happens `within` a time. */
const successor = (within: string) =>
  scenario("kill the tracker, then its successor", async (c) => {
    await c.start({ peers: 5 });
    await c.crash(await c.tracker());
    const next = await c.until.candidate({ within });
    await c.crash(next.peer, { for: "1s" });
    const { all } = await c.measure.failover({ within });
    c.expect(all, "failover").below(within);
    const cut = await c.partition.halves({ who: "tracker" });
    await c.sleep("500ms");
    await cut.undo();
    await c.eventually.agreed({ within });
  });

// Threads on a busy machine may take long.
for (const [mode, within] of [["sim", "2s"], ["live", "60s"]] as const) {
  test(`a scenario program crashes the peer that it waited for and passes its checks (${mode})`, async () => {
    const { result } = await successor(within).run({ seed: 3, mode });
    assert.equal(result.verdict, "pass", JSON.stringify(result.checks));
    assert.deepEqual(result.fired.map(({ verb }) => verb), ["crash", "crash", "partition"]);
    assert.ok(result.fired[1]!.undoneAt! > result.fired[1]!.at);
    assert.match(result.checks[0]?.check ?? "", /^failover < (2|60)000$/);
  });
}

test("after crash(), a program sees the peer's exit, and tracker() returns the successor", async () => {
  const twice = scenario("twice", async (c) => {
    await c.start({ peers: 5 });
    const first = await c.tracker();
    await c.crash(first);
    const [next, down] = await Promise.all([c.tracker(), c.until.event("peer.down")]);
    c.expect(next !== first && down.peer === first ? 1 : 0, "the successor").above(0);
  });
  const { result } = await twice.run({ seed: 1, mode: "sim" });
  assert.equal(result.verdict, "pass", JSON.stringify(result.checks));
});

test("eventually.agreed() fails while the old tracker is paused", async () => {
  const paused = scenario("paused", async (c) => {
    await c.start({ peers: 3 });
    await c.fault("pause", { who: "tracker" });
    await c.sleep("1s");
    await c.eventually.agreed({ within: "300ms" });
  });
  assert.equal((await paused.run({ seed: 1, mode: "sim" })).result.verdict, "fail");
});

test("measure.failover() returns a failover once, even after a later fault on a follower", async () => {
  const late = scenario("late", async (c) => {
    await c.start({ peers: 5 });
    const first = await c.tracker();
    await c.crash(first);
    await c.sleep("1s");
    const next = await c.tracker();
    const other = ["peer-1", "peer-2", "peer-3"].find((peer) => peer !== first && peer !== next)!;
    await c.crash(other);
    const { lost, next: won } = await c.measure.failover({ within: "1s" });
    c.expect(lost === first && won === next ? 1 : 0, "the failover").above(0);
    await c.measure.failover({ within: "100ms" });
  });
  const { result } = await late.run({ seed: 1, mode: "sim" });
  const measured = result.checks.find(({ check }) => check === "the failover > 0");
  assert.equal(measured?.verdict, "pass", JSON.stringify(result.checks));
  const again = result.checks.find(({ check }) => check === "scenario");
  assert.match(again?.message ?? "", /100 ms waiting for a failover/);
});

test("the faults of a scenario program replay as a schedule with the same elections", async () => {
  const wins: string[] = [];
  const onLine = ({ kind, peer, epoch, t }: TraceLine): void => {
    if (kind === "election.win") wins.push(`${t} ${peer} ${epoch}`);
  };
  const { result, schedule } = await successor("2s").run({ seed: 3, mode: "sim", onLine });
  const before = wins.splice(0);
  await runSchedule(concretise(schedule, result.fired), { seed: 3, mode: "sim", onLine });
  assert.deepEqual(wins, before);
});

test("a failed assertion fails the run, and a timed-out wait makes it inconclusive", async () => {
  const slow = scenario("slow", async (c) => {
    await c.start({ peers: 3 });
    c.expect(3, "three").above(4);
    await c.sleep(100);
  });
  assert.equal((await slow.run({ seed: 1, mode: "sim" })).result.verdict, "fail");
  const never = scenario("never", async (c) => {
    await c.start({ peers: 3 });
    await c.until.event("files.failed", { within: "300ms" });
  });
  const { result } = await never.run({ seed: 1, mode: "sim" });
  assert.equal(result.verdict, "inconclusive");
  assert.match(result.checks[0]?.message ?? "", /300 ms waiting for files\.failed/);
  const lost = scenario("lost", async (c) => {
    await c.start({ peers: 3 });
    await c.partition.groups([[1], [2], [3]].map((group) => group.map(String)));
    await c.sleep("1s");
    await c.eventually.agreed({ within: "300ms" });
  });
  assert.equal((await lost.run({ seed: 1, mode: "sim" })).result.verdict, "fail");
});

test("an error in a scenario program is reported with its file and line", async () => {
  const run = (body: ScenarioBody) => scenario("mine", body).run({ seed: 1, mode: "sim" });
  const oops = (): never => {
    throw new TypeError("oops");
  };
  await assert.rejects(run(() => Promise.resolve().then(oops)), {
    code: "usage",
    message: /^mine: oops \(scenario\.int\.test\.[jt]s:\d+\)$/,
  });
  await assert.rejects(run(async (c) => await c.start({ peers: 0 })), {
    code: "usage",
    message: /^mine: .*peers/,
  });
  await assert.rejects(run(() => Promise.resolve()), { code: "usage", message: /never called/ });
  const { result } = await run(async (c) => {
    await c.start({ peers: 3 });
    oops();
  });
  assert.equal(result.verdict, "fail");
  assert.match(result.checks[0]?.message ?? "", /^oops \(scenario\.int\.test\.[jt]s:\d+\)$/);
});

test("a fault that matches no peer makes the run inconclusive", async () => {
  const nobody = scenario("nobody", async (c) => {
    await c.start({ peers: 3 });
    await c.crash("candidate");
  });
  assert.equal((await nobody.run({ seed: 1, mode: "sim" })).result.verdict, "inconclusive");
});

test("a scenario program's unknown fault, parameter or action names are reported at run time", async () => {
  const messageOf = async (verb: string, details: object = {}): Promise<string> => {
    const wrong = scenario("wrong", async (c) => {
      await c.start({ peers: 3 });
      await c.fault(verb as "link", { who: "tracker", with: { ...details } });
    });
    const { result } = await wrong.run({ seed: 1, mode: "sim" });
    assert.equal(result.verdict, "inconclusive", verb);
    return result.checks[0]!.message;
  };
  assert.match(await messageOf("add-votr"), /"add-votr" - did you mean "add-voter"/);
  assert.match(await messageOf("link", { blok: true }), /"blok" - did you mean "block"/);
  assert.match(await messageOf("disk", { fault: "slw" }), /fault is "slw"/);
  assert.match(await messageOf("clock", { speed: 2 }), /"speed", expected one of .*rate, /);
  const idle = scenario("idle", async (c) => {
    await c.start({ peers: 1 });
    c.do("add-fil" as "addFile");
  });
  const { result } = await idle.run({ seed: 1, mode: "sim" });
  assert.equal(result.verdict, "fail");
  assert.match(result.checks[0]!.message, /"add-fil" - did you mean "add-file"/);
});

test("calls that a scenario program does not await still complete and affect the verdict", async () => {
  const run = async (body: ScenarioBody) =>
    (await scenario("hasty", body).run({ seed: 1, mode: "sim" })).result;
  const crashed = await run(async (c) => {
    await c.start({ peers: 3 });
    void c.crash("tracker", { for: "1s" });
    void c.sleep("3s");
  });
  assert.equal(crashed.verdict, "pass", JSON.stringify(crashed.checks));
  assert.deepEqual(crashed.fired.map(({ at, undoneAt = 0 }) => undoneAt - at), [1_000]);
  assert.equal(crashed.stats.failovers.length, 1);
  const demanded = await run(async (c) => {
    await c.start({ peers: 3 });
    await c.partition.groups(["1", "2", "3"]);
    await c.sleep("1s");
    void c.eventually.agreed({ within: "300ms" });
    await c.sleep("1s");
  });
  assert.equal(demanded.verdict, "fail");
  assert.match(demanded.checks[0]?.message ?? "", /waiting for agreement on one tracker/);
  const notStarted = run(async (c) => {
    void c.start({ peers: 3 });
    await c.crash("tracker");
  });
  await assert.rejects(notStarted, { code: "usage", message: /await c\.start\(\) first/ });
});

test("a run does not wait for the losing call of a Promise.race()", async () => {
  const either = scenario("either", async (c) => {
    await c.start({ peers: 3 });
    await Promise.race([c.sleep("100ms"), c.until.event("files.failed")]);
  });
  const { result } = await either.run({ seed: 1, mode: "sim" });
  assert.equal(result.verdict, "pass", JSON.stringify(result.checks));
});

test("a scenario program that waits forever stops when the run is aborted", async () => {
  const stop = new AbortController();
  const stuck = scenario("stuck", async (c) => {
    await c.start({ peers: 1 });
    stop.abort(new Error("enough"));
    await new Promise(() => {});
  });
  await assert.rejects(stuck.run({ seed: 1, mode: "sim", signal: stop.signal }), /enough/);
});

test("loadScenario() loads a program that was compiled to CommonJS", async () => {
  await using dir = await tempDir();
  const path = join(dir.path, "x.scenario.cjs");
  const compiled = 'Object.defineProperty(exports, "__esModule", { value: true });\n' +
    'exports.default = { kind: "scenario", name: "compiled", run() {} };\n';
  writeFileSync(path, compiled);
  const loaded = await loadScenario(path);
  assert.equal(loaded.kind === "code" && loaded.scenario.name, "compiled");
  const named = join(dir.path, "named.scenario.mjs");
  writeFileSync(named, 'export const story = { kind: "scenario", run() {} };\n');
  await assert.rejects(loadScenario(named), /is not a scenario \(exports: story\)/);
});

test("loadScenario() reports the line of a syntax error", async () => {
  await using dir = await tempDir();
  const path = join(dir.path, "cut.scenario.mjs");
  writeFileSync(path, "const peers = 3;\nexport default peers +;\n");
  await assert.rejects(loadScenario(path), /could not be loaded: [^]*cut\.scenario\.mjs:2\b/);
});

test("scenario(), runSchedule() and compare() suggest the correct name for a misspelled option", async () => {
  const story = scenario("short", (c) => c.start({ peers: 1 }));
  const { result, schedule } = await story.run({ seed: 1, mode: "sim" } as never);
  const told = await misspeltIn([
    () => scenario("short", () => {}, { quite: 100 } as object),
    () => story.run({ sed: 1, seed: 1, mode: "sim" } as never),
    () => runSchedule(schedule, { seed: 2, mode: "sim", sigal: 1 } as never),
    () => compare([result], [result], { metirc: "lag", metric: "epochs" } as object),
  ]);
  assert.deepEqual(told, [
    "quite quiet",
    "sed seed",
    "sigal signal",
    "metirc metric",
  ]);
});

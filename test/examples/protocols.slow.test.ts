import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { fuzzSchedule, readScenario, runSchedule, type TraceLine } from "../../src/lab.ts";
import { ROOT } from "../docs/troupe.ts";

async function read(file: string, params: Record<string, unknown>) {
  const set = Object.entries(params).map(([name, value]) => [`params.${name}`, String(value)]);
  const path = fileURLToPath(new URL(`examples/protocols/${file}`, ROOT));
  return (await readScenario(path, { set: Object.fromEntries(set) })).schedule;
}

async function run(file: string, params: Record<string, unknown>, seed = 1) {
  const lines: TraceLine[] = [];
  const onLine = (line: TraceLine) => void lines.push(line);
  const result = await runSchedule(await read(file, params), { seed, mode: "sim", onLine });
  const failed = result.checks.filter(({ verdict }) => verdict !== "pass").map(({ check }) =>
    check
  );
  return { ...result.stats, failed, lines };
}

test("a broadcast takes a message per edge, and the tree's diameter times the latency", async () => {
  const trees = [[6, 1, 5, 10], [7, 2, 4, 30], [25, 4, 5, 100]] as const;
  for (const [nodes, fanout, diameter, latency] of trees) {
    const { failed, messages, samples } = await run("broadcast.yaml", { nodes, fanout, latency });
    const { values } = samples!["delivery"]!;
    assert.deepEqual(
      [failed, messages["forward"], values.length, Math.max(...values)],
      [[], nodes - 1, nodes, diameter * latency],
    );
  }
});

test("a commit takes four messages for each participant", async () => {
  for (const n of [1, 3, 10]) {
    const { failed, messages, lines } = await run("commit.yaml", { participants: n });
    const { start: _start, state: _state, state_reply: _reply, ...protocol } = messages;
    assert.deepEqual([failed, protocol], [[], { prepare: n, vote: n, decide: n, ack: n }]);
    assert.match(String(lines.findLast(({ data }) => data?.["method"])!.data!["text"]), /"commit"/);
  }
});

test("participants wait for a crashed coordinator, and forever if it has the bug", async () => {
  for (const seed of [1, 2, 3]) {
    const { failed, lines } = await run("commit_crash.yaml", {}, seed);
    const crash = lines.find(({ kind }) => kind === "fault.crash")!;
    const decisions = lines.filter(({ data }) => data?.["method"] === "decide");
    assert.deepEqual([failed, decisions.length], [[], 3]);
    assert.ok(decisions.every(({ t }) => t > crash.t + 1_000));
  }
  assert.deepEqual((await run("commit_crash.yaml", { bug: true })).failed, ["unblocked"]);
});

test("random faults break the commit only if it has the bug", async () => {
  for (const bug of [false, true]) {
    const scenario = await read("commit.yaml", { bug });
    let hasFailed = false;
    for (let seed = 1; seed <= 30 && !hasFailed; seed++) {
      const { verdict } = await runSchedule(fuzzSchedule(seed, { scenario }), {
        seed,
        mode: "sim",
      });
      hasFailed = verdict === "fail";
    }
    assert.equal(hasFailed, bug);
  }
});

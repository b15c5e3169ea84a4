// What verdicts and statistics say, worked out once more from the events of odd runs.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { TraceLine } from "../../../src/lab.ts";
import { fuzzSchedule, parseScenario, runSchedule } from "../../../src/lab.ts";
import type { Schedule } from "../../../src/lab.ts";
import { budget } from "../../support/budget.ts";

async function run(schedule: Schedule, seed: number) {
  const lines: TraceLine[] = [];
  const result = await runSchedule(schedule, {
    seed,
    mode: "sim",
    onLine: (line) => lines.push(line),
  });
  const check = (name: string) => result.checks.find(({ check }) => check === name)!;
  return { ...result, check, lines: lines.sort((a, b) => a.t - b.t) };
}

test("each failover starts at a fault, ends with a real win, and is not also counted as spurious", async () => {
  for (let seed = 1; seed <= budget(3, 150); seed++) {
    const { stats: { failovers, spurious }, lines } = await run(fuzzSchedule(seed), seed);
    const wins = lines.filter(({ kind }) => kind === "election.win");
    const struck = lines.filter(({ kind }) =>
      /^(lab\.fault|fault\..*|peer\.down|election\.win)$/.test(kind)
    );
    for (const { at, win, all, epoch, next, detect, prevote, vote } of failovers) {
      const won = wins.find((line) => line.epoch === epoch);
      const told = `seed ${seed}, epoch ${epoch}`;
      assert.equal(won?.peer, next, told);
      assert.ok(Math.abs(won!.t - at - win) < 1e-6 && all >= win, told);
      assert.ok(Math.min(detect, prevote, vote) >= 0, told);
      assert.ok(struck.some(({ t }) => t === at), told);
    }
    assert.ok(failovers.length + spurious <= wins.length - 1, `seed ${seed}`);
  }
});

test("single-server reports an overlap once, with start and end times that match the trace", async () => {
  const { schedule } = await parseScenario(`
scenario: a vote against a tracker that is heard
cluster: { peers: 3, mutant: no-stickiness }
faults:
  - { at: 500ms, do: link, who: peer-1, to: peer-2, both: true, block: true }
  - { at: 500ms, do: link, who: peer-1, to: peer-3, both: true, delay: 30ms }
expect: { always: [single-server] }
until: 1500ms
`);
  let seen = 0;
  for (let seed = 1; seed <= budget(4, 100); seed++) {
    const { check, lines } = await run(schedule, seed);
    const { verdict, message } = check("single-server");
    if (verdict !== "fail") continue;
    seen++;
    const [, ...numbers] = /epoch (\d+)\) and .*epoch (\d+)\) both served .* from (\S+) to (\S+) ms/
      .exec(message)!;
    const [one, other, from, to] = numbers.map(Number);
    const offices = [one, other].map((epoch) => {
      const of = (kind: string) => lines.find((line) => line.kind === kind && line.epoch === epoch);
      const left = of("election.served");
      return [
        of("election.lease_gained")!.t,
        left ? left.t - Number(left.data!["lapsed"]) : Infinity,
      ];
    });
    assert.ok(Math.abs(Math.max(...offices.map(([begun]) => begun!)) - from!) < 0.01, message);
    assert.ok(Math.abs(Math.min(...offices.map(([, ended]) => ended!)) - to!) < 2, message);
  }
  assert.ok(seen > 0);
});

test("catalogue-truth does not count the time spent on a slow download", async () => {
  const { schedule } = await parseScenario(`
scenario: a peer dies for good while it downloads
cluster: { peers: 3, files: { per-peer: 1, size: 256KiB } }
faults:
  - { at: 400ms, do: slow, who: peer-3, by: 20ms }
  - { at: 510ms, do: crash, who: peer-3, stay: true }
work:
  - { at: 500ms, do: download, who: peer-3 }
expect: { always: [catalogue-truth] }
until: 1s
`);
  const { check, lines } = await run(schedule, 1);
  const { verdict, measured = Infinity, message } = check("catalogue-truth");
  assert.equal(verdict, "pass", message);
  assert.ok(measured < 500 && lines.length > 0, message);
});

test("catalogue-truth does not count a round trip for each peer that the lab reads", async () => {
  const { schedule } = await parseScenario(`
scenario: distant peers
cluster: { peers: 8, voters: 1, profile: wan, latency: 50ms, files: { per-peer: 1, size: 1KiB } }
expect: { always: [catalogue-truth] }
until: 3s
quiet: 600ms
`);
  const { verdict, message } = (await run(schedule, 1)).check("catalogue-truth");
  assert.equal(verdict, "pass", message);
});

test("catalogue-truth accepts a file of which only running downloads have parts", async () => {
  const { schedule } = await parseScenario(`
scenario: removed during downloads
cluster: { peers: 3, files: { per-peer: 1, size: 4MiB }, lines: [{ up: 1MiB/s }] }
work:
  - { at: 0s, do: download, who: [2, 3], file: peer-1-1.bin }
  - { at: 1s, do: remove-file, who: 1, file: peer-1-1.bin }
expect: { always: [catalogue-truth] }
until: 3s
quiet: 1s
`);
  const { verdict, message } = (await run(schedule, 1)).check("catalogue-truth");
  assert.equal(verdict, "pass", message);
});

test("elections under mild faults are spurious, but those under a delay longer than the lease are not", async () => {
  const statsOf = async (...faults: string[]) => {
    const text = `scenario: odd\ncluster: { profile: sparse }\nfaults: [${faults}]\nuntil: 5s`;
    return (await run((await parseScenario(text)).schedule, 1)).stats;
  };
  const mild = await statsOf(
    "{ at: 100ms, do: link, who: all, loss: 30%, delay: 1ms }",
    "{ at: every 500ms, do: disk, who: all, fault: slow, by: 1ms, for: 100ms }",
    "{ at: every 700ms, do: pause, who: all, for: 1ms }",
  );
  assert.ok(mild.spurious > 3);
  assert.deepEqual(mild.failovers, []);
  assert.equal((await statsOf("{ at: 100ms, do: link, who: all, delay: 40ms }")).spurious, 0);
});

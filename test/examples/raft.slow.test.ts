import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { fuzzSchedule, readScenario, runSchedule, type Schedule } from "../../src/lab.ts";
import { ROOT } from "../docs/troupe.ts";

const FILE = fileURLToPath(new URL("examples/protocols/raft.yaml", ROOT));
const MAX_SEEDS = 20;

async function read(bug: string, faults: readonly string[] = []): Promise<Schedule> {
  const set = { "params.bug": bug, until: "2s", faults: `[${faults.join(", ")}]` };
  return (await readScenario(FILE, { set })).schedule;
}

async function listFailures(schedule: Schedule, seed: number): Promise<string[]> {
  const { checks } = await runSchedule(schedule, { seed, mode: "sim" });
  return checks.filter(({ verdict }) => verdict === "fail").map(({ check }) => check);
}

/** Leaders take turns, and each appends entries that no other server receives. */
const DIVERGE = "{ at: 0ms, do: link, who: all, only: [append], loss: 100%, for: 1s }";
const AT_FIRST_COMMIT = "when: { event: state, where: { commit: 1 } }";

const BUGS = {
  "figure-8": {
    check: "leaderCompleteness",
    faults: [
      DIVERGE,
      `{ ${AT_FIRST_COMMIT}, do: partition, who: "@event.actor", for: 500ms }`,
      `{ ${AT_FIRST_COMMIT}, do: crash, who: all }`,
    ],
  },
  "forgotten-vote": {
    check: "electionSafety",
    faults: [
      DIVERGE,
      "{ at: 0ms, do: partition, groups: [[s1, s3], [s2, s3]], for: 500ms }",
      "{ when: { event: state, where: { actor: s3, term: 1 }, nth: 2 }, do: crash, who: s3 }",
    ],
  },
  "longest-log": {
    check: "leaderCompleteness",
    faults: [
      `{ ${AT_FIRST_COMMIT}, do: partition, groups: [["@event.actor", clients], [rest]], for: 1s }`,
      "{ at: 1100ms, do: crash, who: all, for: 200ms }",
    ],
  },
  "local-read": {
    check: "linearizable",
    faults: [
      `{ ${AT_FIRST_COMMIT}, do: partition, groups: [["@event.actor", client 1], [rest, client 2]] }`,
    ],
  },
};

for (const [bug, { check, faults }] of Object.entries(BUGS)) {
  test(`the Raft store violates ${check} with the bug ${bug}, and not without it`, async () => {
    const [faulty, correct] = [await read(bug, faults), await read("none", faults)];
    let seed = 1;
    while (!(await listFailures(faulty, seed)).includes(check)) {
      assert.ok(++seed <= MAX_SEEDS, "no seed exposes the bug");
    }
    assert.deepEqual(await listFailures(correct, seed), []);
  });
}

test("the Raft store passes under random faults", async () => {
  const scenario = await read("none");
  for (let seed = 1; seed <= MAX_SEEDS; seed++) {
    assert.deepEqual(
      await listFailures(fuzzSchedule(seed, { scenario }), seed),
      [],
      `seed ${seed}`,
    );
  }
});

test("the fuzzer can inject each crash that it plans for the Raft store", async () => {
  const plan = { scenario: await read("none"), faults: ["crash"] as const };
  const fired = [];
  for (let seed = 1; seed <= 5; seed++) {
    fired.push(...(await runSchedule(fuzzSchedule(seed, plan), { seed, mode: "sim" })).fired);
  }
  assert.ok(fired.length > 50, "the crashes are dense enough to meet an actor that is starting");
  assert.deepEqual(fired.filter(({ failed }) => failed !== undefined), []);
});

test("random faults expose Figure 8 of the Raft paper", async () => {
  const { schedule: scenario } = await readScenario(FILE, { set: { "params.bug": "figure-8" } });
  let seed = 1_001;
  while (
    !(await listFailures(fuzzSchedule(seed, { scenario }), seed)).includes("leaderCompleteness")
  ) {
    assert.ok(++seed <= 1_600, "no seed exposes the bug");
  }
});

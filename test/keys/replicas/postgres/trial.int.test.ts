// A part of `npm run bench -- replica-faults`. No assertion depends on the speed of the machine.

import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { budget } from "../../../support/budget.ts";
import { PHASES } from "../../../support/replicas/phases.ts";
import { Trial } from "../../../support/replicas/trial.ts";
import { startDatabase } from "../../../support/databases/databases.ts";
import { needs } from "../../../distributed/singleton/databases/requirement.ts";

const LOAD = { keys: 300, callsPerSecond: 100, timeout: 60_000 };

const FAILURES = budget(
  ["lost database replies", "paused replica", "revoked leases", "killed replica"],
  Object.keys(PHASES).filter((name) => !PHASES[name]!.isGraceful),
);

async function runPhases(t: TestContext, trial: Trial, names: readonly string[]): Promise<void> {
  for (const name of names) {
    await t.test(name, async () => {
      const { calls, failed, problems } = await trial.run(PHASES[name]!);
      assert.deepEqual(problems, []);
      assert.ok(calls > failed);
    });
  }
}

test("replica processes fail no call", needs("postgres"), async (t) => {
  await using database = await startDatabase("postgres");
  // On a busy machine, a fixed rate would overload the replicas.
  const options = { ...LOAD, maxOpenCalls: 32, ttl: 30_000, placement: "thread" } as const;
  await using trial = new Trial(database, options);
  await runPhases(t, trial, ["rolling update, slow and nested calls", "database restart"]);
  await t.test("and exit while the database is down", () =>
    database.restart(() => trial.remove(3)));
});

test("replica processes lose, repeat and reorder no write", needs("postgres"), async (t) => {
  await using database = await startDatabase("postgres");
  await using trial = new Trial(database, { ...LOAD, ttl: 3_000, placement: "local" });
  await runPhases(t, trial, FAILURES);
  await t.test("and exit while their database connections hang", async () => {
    for (const link of trial.links.values()) link.hang();
    await trial.remove(trial.serving.length);
  });
});

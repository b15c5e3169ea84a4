import assert from "node:assert/strict";
import { test } from "node:test";
import { singleton, supervisor } from "../../../src/mod.ts";
import { createSimulatedSystem } from "../../../src/simulation/mod.ts";
import { jobOf, Journal } from "./job.ts";

const PLACES = ["cron/a", "cron/b", "cron/c"];

/** Starts a singleton on three machines. Heartbeats are 100 ms apart, and time out after 400 ms. */
async function startSingleton() {
  const journal = new Journal();
  const voters = ["a", "b", "c"];
  const leaders: string[] = [];
  const system = await createSimulatedSystem({
    seed: 1,
    root: supervisor({}, [
      singleton({ name: "cron", start: jobOf(journal), voters, folder: "/state" }),
    ]),
    onEvent({ kind, data }) {
      if (kind === "singleton.elected") leaders.push(`cron/${data["voter"]}`);
    },
  });
  await system.world.until("the first action", () => journal.actions > 0);
  const followers = PLACES.filter((place) => place !== leaders[0]);
  return { system, world: system.world, journal, leaders, followers };
}

test("singleton() fails over at once with the vote of a machine that was slower than the heartbeats", async () => {
  const { system, world, journal, leaders, followers } = await startSingleton();
  await using _system = system;
  world.slow(followers[0]!, 300);
  await world.advance(15_000);
  assert.equal(journal.terms.length, 1);
  // This machine can keep up again, but would need many seconds for a backlog of heartbeats.
  world.slow(followers[0]!, 60);
  world.hang(leaders[0]!);
  await world.until("a successor", () => journal.terms.length === 2, { within: 5_000 });
  assert.deepEqual(journal.violations, []);
  world.resume(leaders[0]!);
  world.slow(followers[0]!, 0);
});

test("singleton() replaces a leader that is too slow, and never has two leases", async () => {
  const { system, world, journal, leaders } = await startSingleton();
  await using _system = system;
  const slow = leaders[0]!;
  world.slow(slow, 300);
  await world.until("a successor", () => leaders.at(-1) !== slow, { within: 5_000 });
  await world.advance(5_000);
  assert.equal(journal.holders.length, 1);
  assert.deepEqual([leaders.length, journal.violations], [2, []]);
  world.slow(slow, 0);
});

// Runs a singleton under random faults. `TROUPE_SEEDS=2000` sets the number of seeds, and
// `TROUPE_SEEDS=501-1000` selects a range.

import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import {
  keyedRandom,
  type ProtocolOf,
  type Random,
  singleton,
  supervisor,
} from "../../../src/mod.ts";
import { createSimulatedSystem } from "../../../src/simulation/mod.ts";
import type { WorldControls } from "../../../src/testing.ts";
import { budget } from "../../support/budget.ts";
import { jobOf, Journal, UNUSED_STORE } from "./job.ts";

const SEEDS = { voters: budget(15, 2_000), lease: budget(10, 2_000) };
const FAULTS_PER_RUN = 8;
const FAULTS = ["crash", "pause", "suspend", "partition", "one-way", "loss", "restart all", "wipe"];

/** Injects one fault, lets it last for a random time, and undoes it. */
async function inject(
  world: WorldControls,
  random: Random,
  fault: string,
  victim: string,
  places: readonly string[],
): Promise<void> {
  const others = places.filter((place) => place !== victim);
  const running = world.places();
  const ms = 1_500 * random.next();
  const isHeld = (fault === "pause" || fault === "suspend") && running.includes(victim);
  if (isHeld) {
    world.clock(victim, { rate: 0.98 + 0.04 * random.next() });
    world.hang(victim);
  }
  // The monotonic clock stops during a suspension, and the time of day does not.
  if (isHeld && fault === "suspend") world.clock(victim, { rate: 1e-6, wall: ms });
  // Unlike `faults.partition()`, `link()` also accepts a thread that has not started yet.
  for (const other of fault === "partition" || fault === "suspend" ? others : []) {
    world.link(victim, other, { blocked: true });
    world.link(other, victim, { blocked: true });
  }
  if (fault === "one-way") { for (const other of others) world.link(other, victim, { loss: 1 }); }
  if (fault === "loss") world.link("*", "*", { loss: 0.3, duplication: 0.1 });
  const crashed = fault === "restart all"
    ? places
    : ["crash", "wipe"].includes(fault)
    ? [victim]
    : [];
  for (const place of crashed) if (running.includes(place)) world.crash(place);
  if (fault === "wipe") world.disk(victim).wipe();
  await world.advance(ms);
  if (isHeld && fault === "suspend") world.clock(victim, { rate: 1 });
  if (isHeld) world.resume(victim);
  // A machine that wakes up needs a moment to reconnect.
  if (fault === "suspend") await world.advance(100);
  world.link("*", "*", { blocked: false, loss: 0, duplication: 0 });
}

type Form = "voters" | "lease";

async function run(
  form: Form,
  seed: number,
  options: { ignoresLease?: boolean } = {},
): Promise<Journal> {
  const random = keyedRandom(`faults ${seed}`);
  const voters = form === "voters" && seed % 4 === 0 ? ["a", "b", "c", "d", "e"] : ["a", "b", "c"];
  const places = voters.map((voter) => `cron/${voter}`);
  if (form === "lease") places.push("cron/store");
  const source = form === "lease"
    ? { lease: UNUSED_STORE, ttl: 500 }
    : { voters, folder: "/state" };
  const journal = new Journal();
  const start = jobOf(journal, options);
  let leader = "cron/a";
  await using system = await createSimulatedSystem({
    seed,
    root: supervisor({}, [singleton({ name: "cron", start, ...source })]),
    onEvent({ kind, data }) {
      if (kind === "singleton.elected") leader = `cron/${data["voter"]}`;
    },
  });
  const { world } = system;
  const cron = system.registry.via<ProtocolOf<typeof start>>("cron").with({ timeout: 60_000 });
  const calls: Promise<void>[] = [];
  let wipesLeft = form === "lease" ? 0 : (voters.length - 1) / 2;
  for (let n = 0; n < FAULTS_PER_RUN; n++) {
    // The first fault hits the first start.
    await world.advance(n === 0 ? 5 * random.next() : 1_000 * random.next());
    let fault = FAULTS[random.below(FAULTS.length)]!;
    if (fault === "wipe" && (journal.terms.length === 0 || wipesLeft-- <= 0)) fault = "crash";
    const victim = random.next() < 0.6 ? leader : places[random.below(places.length)]!;
    calls.push(
      cron.ask.record(n).then(() => {
        if (!journal.recorded.includes(n)) journal.violations.push(`call ${n} did not run`);
      }, (error) => {
        if (error.delivered !== "no" || !journal.recorded.includes(n)) return;
        journal.violations.push(`call ${n} ran but was reported as not delivered`);
      }),
    );
    await inject(world, random, fault, victim, places);
  }
  const { actions } = journal;
  await world.until(`an action after the faults of seed ${seed}`, () => journal.actions > actions, {
    within: 15_000,
  });
  await Promise.all(calls);
  if (new Set(journal.recorded).size < journal.recorded.length) {
    journal.violations.push(`a call ran twice: ${journal.recorded}`);
  }
  return journal;
}

for (const form of ["voters", "lease"] as const) {
  test(`singleton() with ${form} keeps its guarantees under crashes, pauses and partitions`, async (t) => {
    const range = (process.env["TROUPE_SEEDS"] ?? `${SEEDS[form]}`).split("-").map(Number);
    const [first = 1, last = 1] = range.length === 1 ? [1, ...range] : range;
    let terms = 0;
    for (let seed = first; seed <= last; seed++) {
      const journal = await run(form, seed);
      assert.deepEqual(journal.violations, [], `seed ${seed}`);
      terms += journal.terms.length;
    }
    const seeds = last - first + 1;
    t.diagnostic(`${seeds} seeds, ${terms} terms`);
    assert.ok(seeds < 10 || terms > 2 * seeds, "the faults must cause failovers");
  });

  test(`the same faults cause a stale action if a job with ${form} ignores holds()`, async () => {
    for (let seed = 1; seed <= 30; seed++) {
      const { violations } = await run(form, seed, { ignoresLease: true });
      if (violations.some((violation) => violation.startsWith("stale action"))) return;
    }
    assert.fail("no stale action was found");
  });
}

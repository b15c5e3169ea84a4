import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Campaign, ElectionWorld, runChaos } from "../../support/random_elections/mod.ts";
import { constant } from "../../../src/simulation/network/latency.ts";
import { budget } from "../../support/budget.ts";

/** `npm run nightly` runs 200 000. */
const SEEDS = budget(300, 1_000);

/** What random runs must make happen, or they prove nothing. */
const LIVELY = [
  "win",
  "cede",
  "yield",
  "lease_lost",
  "resign",
  "learner",
  "persist_failed",
  "forget",
  "backlog",
];

describe("the election-only simulator", () => {
  it(`keeps every invariant under random faults and recovers: ${SEEDS} seeds`, (t) => {
    const campaign = new Campaign();
    for (let seed = 1; seed <= SEEDS; seed++) campaign.run(seed);
    const { failures, events, ms, slowest, seen } = campaign.report;
    assert.deepEqual(failures, []);
    for (const kind of LIVELY) assert.ok(seen.has(kind), `${kind} happened in no run`);
    t.diagnostic(
      `${events} events in ${Math.round(ms / 1000)} virtual s, slowest recovery ${
        Math.round(slowest)
      } ms`,
    );
  });

  it("produces the same trace for the same seed on every runtime", () => {
    const hashes = [1, 2, 3, 17, 189, 3274].map((seed) => runChaos(seed).hash);
    assert.deepEqual(hashes, [1, 2, 3, 17, 189, 3274].map((seed) => runChaos(seed).hash));
    assert.deepEqual(hashes, PINNED);
  });

  it("elects one tracker among 300 peers", () => {
    const world = new ElectionWorld({
      peers: 300,
      seed: 1,
      latency: constant(0.2),
      disk: constant(0.5),
    });
    world.startAll();
    assert.ok(world.runUntil(() => world.agreed(world.voters) !== undefined, 5_000));
    assert.deepEqual(world.violations, []);
  });

  it("makes a tracker step down when it receives no replies", () => {
    const world = new ElectionWorld({ peers: 3, seed: 3, latency: constant(1), disk: constant(1) });
    world.startAll();
    assert.ok(world.runUntil(() => world.agreed(world.voters) !== undefined, 5_000));
    const tracker = world.agreed(world.voters)!;
    for (const { index } of world.voters) world.link(index, tracker.index, { blocked: true });
    world.run(world.now + 1_000);
    assert.notEqual(tracker.state.role, "tracker");
    assert.deepEqual(world.violations, []);
  });
});

/**
 * On Node and Deno alike. A change of the protocol or of the draws changes them, and
 * nothing else may.
 */
const PINNED: readonly string[] = [
  "29ea14b7a7cc8a8c",
  "86749e0876e0bf68",
  "bd49ff2e8c33eb6f",
  "f75ca8f6ef5db250",
  "385eaa6a3b3c9c9f",
  "98e8a4fa5049209c",
];

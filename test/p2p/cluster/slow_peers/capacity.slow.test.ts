// Checks the capacity that docs/reference/raft.md states under "Slow peers". `TROUPE_SEEDS=1-500` selects
// other seeds.

import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { keyedRandom } from "../../../../src/mod.ts";
import { budget } from "../../../support/budget.ts";
import { type SettledCluster, settledCluster } from "./support.ts";

/** The limit for the number of peers times the cost of a message, if all peers are slow. */
const MAX_ROUND_MS = 120;
/** The limit for the cost of a message, if one peer is slow. */
const MAX_COST_MS = 300;
/** How long after the trigger elections may continue. */
const RECOVERY_MS = 10_000;
/** The backlog that a peer may have from the time before its slowness was known. */
const CATCH_UP_MESSAGES = 100;
/** Shows that work finishes. It is not a goal for speed. */
const WORK_LIMIT_MS = 300_000;

const TRIGGERS = {
  "a pause of the tracker": ({ cluster }, tracker) => void cluster.faults.pause(tracker).after(500),
  "a pause of all peers": ({ cluster }) => {
    for (const peer of cluster.peers) cluster.faults.pause(peer).after(700);
  },
  "a crash of the tracker": ({ cluster }, tracker) => cluster.crash(tracker),
  "a partition": ({ cluster }, tracker) => {
    const others = cluster.peers.filter((peer) => peer !== tracker);
    cluster.faults.partition([[tracker], others]).after(1_000);
  },
  "lost messages": ({ cluster }) => {
    cluster.faults.link(cluster.peers, cluster.peers, { loss: 0.5 }).after(1_000);
  },
  "downloads by all peers": (run) => fetchEverywhere(run, run.followers.at(-1)!),
} satisfies Record<string, (run: SettledCluster, tracker: string) => unknown>;

function generate(seed: number) {
  const random = keyedRandom(`slow peers ${seed}`);
  const pick = <T>(values: readonly T[]): T => values[random.below(values.length)]!;
  const peers = 3 + random.below(10);
  const slow = pick(["every peer", "every peer", "the tracker", "a follower"] as const);
  const limitMs = slow === "every peer" ? MAX_ROUND_MS / peers : MAX_COST_MS;
  // Most costs for all peers are near their limit. The costs for one peer spread more widely.
  const fraction = random.next() ** (slow === "every peer" ? 0.3 : 2);
  return {
    peers,
    voters: Math.min(peers, pick([3, 5, 12])),
    slow,
    costMs: Math.max(1, Math.floor(limitMs * fraction)),
    trigger: pick(Object.keys(TRIGGERS) as (keyof typeof TRIGGERS)[]),
  };
}

function fetchEverywhere(run: SettledCluster, holder: string): Promise<void> {
  const others = run.cluster.peers.filter((peer) => peer !== holder);
  return run.within(WORK_LIMIT_MS, Promise.all(others.map((peer) => run.fetch(peer, holder))));
}

async function check(seed: number, situation: ReturnType<typeof generate>): Promise<void> {
  const { peers, voters, slow, costMs, trigger } = situation;
  await using run = await settledCluster(peers, { seed, voters });
  const { cluster } = run;
  const holder = slow === "the tracker" ? run.tracker : run.followers[0]!;
  for (const peer of slow === "every peer" ? cluster.peers : [holder]) {
    cluster.faults.slow(peer, costMs);
  }
  // A tracker that is too slow for its role is replaced during this time.
  await cluster.time.sleep(3_000 + CATCH_UP_MESSAGES * costMs);
  await TRIGGERS[trigger](run, (await cluster.tracker()).tracker);
  await cluster.time.sleep(RECOVERY_MS);
  assert.equal(await run.electionsIn(5_000), 0, "elections continue");
  // A tracker that has just restarted does not know of the slowness either.
  await cluster.time.sleep(CATCH_UP_MESSAGES * costMs / 2);
  await fetchEverywhere(run, holder);
}

const [first, last] = (process.env["TROUPE_SEEDS"] ?? `1-${budget(12, 500)}`).split("-").map(
  Number,
);
for (let seed = first!; seed <= (last ?? first!); seed++) {
  const situation = generate(seed);
  const { peers, voters, slow, costMs, trigger } = situation;
  const setting = `${peers} peers, ${voters} voters, ${slow} at ${costMs} ms`;
  test(`elections end and work finishes after ${trigger}: ${setting} (seed ${seed})`, () =>
    check(seed, situation));
}

// Checks that lag cannot keep a useless tracker in its role. The limit comes only from the timers,
// and not from the tracker's state, so the check also notices an excuse that never ends.

import { PROFILES, step, type StepFunction } from "../../src/distributed/election/mod.ts";
import { createCluster, keyedRandom } from "../../src/mod.ts";
import { peerWith } from "../../src/p2p/peer/mod.ts";

function generate(seed: number) {
  const random = keyedRandom(`stalling trackers ${seed}`);
  const pick = <T>(values: readonly T[]): T => values[random.below(values.length)]!;
  const profile = pick(["default", "lan", "wan"] as const);
  const { timeoutMin } = PROFILES[profile];
  const shareOfTimeout = (min: number, max: number): number =>
    Math.round(timeoutMin * (min + random.next() * (max - min)));
  return {
    profile,
    peers: pick([3, 5]),
    stalled: pick(["the tracker", "the tracker", "the tracker and a follower", "all"] as const),
    // Longer stalls would keep every tracker from holding a lease.
    stallMs: shareOfTimeout(0.3, 0.7),
    runMs: shareOfTimeout(0.3, 1),
    fault: pick(["receives nothing", "hears only a minority", "sends nothing"] as const),
    faultAtMs: shareOfTimeout(4, 8),
  };
}

/**
 * Stalls some peers regularly, and cuts the tracker off from its quorum in one direction. The other
 * peers are a quorum, so one of them must serve within the time that docs/internals/election.md states.
 * Returns a description of the run if none does.
 *
 * @param rules replaces the election's step function, for example with a mutant
 */
export async function findOutage(
  seed: number,
  rules: StepFunction = step,
): Promise<string | undefined> {
  const situation = generate(seed);
  const { profile, peers, stalled, stallMs, runMs, fault, faultAtMs } = situation;
  const peer = peerWith(rules);
  await using cluster = await createCluster({ runtime: "simulation", seed, peers, profile, peer });
  const { time, faults } = cluster;
  const first = (await cluster.tracker()).tracker;
  const followersOf = (tracker: string): string[] => cluster.peers.filter((id) => id !== tracker);
  const stalledPeers = {
    "the tracker": [first],
    "the tracker and a follower": [first, followersOf(first)[0]!],
    "all": cluster.peers,
  }[stalled];
  let nextStall: Disposable;
  const stall = (): void => {
    for (const id of stalledPeers) faults.pause(id).after(stallMs);
    nextStall = time.at(time.now() + stallMs + runMs, stall);
  };
  stall();
  await time.sleep(faultAtMs);

  const { tracker } = await cluster.tracker();
  const followers = followersOf(tracker);
  const unheard = fault === "hears only a minority" ? followers.slice((peers - 3) / 2) : followers;
  if (fault === "sends nothing") faults.link([tracker], followers, { blocked: true });
  else faults.link(unheard, [tracker], { blocked: true });
  let isServed = false;
  cluster.on("election.lease_gained", ({ data }) => void (isServed ||= data.peer !== tracker));

  const { timeoutMin, timeoutMax } = PROFILES[profile];
  const limitMs = 8 * timeoutMin + 8 * timeoutMax;
  const end = time.now() + limitMs;
  while (!isServed && time.now() < end) await time.sleep(timeoutMin);
  const outage = `seed ${seed}: no tracker within ${limitMs} ms in ${JSON.stringify(situation)}`;
  const result = isServed ? undefined : outage;
  nextStall![Symbol.dispose]();
  await faults.undoAll();
  return result;
}

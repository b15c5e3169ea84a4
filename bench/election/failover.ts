import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import type { SystemEvent } from "../../src/actor.ts";
import type { Cluster, ClusterOptions } from "../../src/p2p/cluster/mod.ts";
import { createCluster } from "../../src/p2p/cluster/mod.ts";
import { type Profile, PROFILES } from "../../src/distributed/election/mod.ts";
import { LagProbe } from "../lag_probe.ts";
import { quantile } from "../../test/support/statistics.ts";
import { tempFolder } from "../temp_folder.ts";
import type { FailoverPhases } from "./phases.ts";
import { computeFailoverPhases } from "./phases.ts";
import { BackgroundLoad } from "./background_load.ts";

/** The time limit for one election. */
const ELECTION_TIMEOUT_MS = 20_000;

/**
 * The time for a restarted peer to compile its code and announce its files, so that each election
 * starts in an idle cluster.
 */
const SETTLE_MS = 250;

/** The cluster configuration and the number of kills for one failover measurement. */
export interface FailoverCase {
  readonly peers: number;
  readonly profile: Profile;
  readonly kills: number;
  /** Whether the other peers are notified when the tracker's thread exits. */
  readonly assisted?: boolean;
}

/**
 * The phases of one failover. `strangers` is the CPU share of other processes during the failover.
 */
export interface Failover extends FailoverPhases {
  readonly strangers: number;
}

/** The results for one `FailoverCase`. */
export interface FailoverResults {
  readonly elections: readonly Failover[];
  /** The 99th percentile of the main thread's timer lag in milliseconds, as a measure of noise. */
  readonly lag: number;
}

/**
 * Repeatedly kills the tracker's thread at a random phase of the heartbeat, and times each
 * failover.
 */
export async function measureFailover(wanted: FailoverCase): Promise<FailoverResults> {
  const { peers, profile, kills, assisted = false } = wanted;
  await using folder = await tempFolder();
  const options: ClusterOptions = { peers, profile, downDetector: assisted };
  await using cluster = await createCluster({ ...options, folder: join(folder.path, "run") });
  await cluster.tracker({ timeout: ELECTION_TIMEOUT_MS });
  const lag = new LagProbe();
  const elections: Failover[] = [];
  while (elections.length < kills) {
    elections.push(await measureOneFailover(cluster, profile, peers - 1));
  }
  return { elections, lag: quantile(lag.stop(), 0.99) };
}

async function measureOneFailover(
  cluster: Cluster,
  profile: Profile,
  survivors: number,
): Promise<Failover> {
  const background = new BackgroundLoad();
  const { heartbeat, timeoutMax } = PROFILES[profile];
  await setTimeout(Math.max(timeoutMax, SETTLE_MS) + Math.random() * heartbeat);
  const { epoch } = await cluster.tracker({ timeout: ELECTION_TIMEOUT_MS });
  const events: SystemEvent[] = [];
  const listening = cluster.on("*", (event) => void events.push(event));
  const victim = await cluster.crash("tracker", "terminate", { hold: true });
  await cluster.tracker({ above: epoch, timeout: ELECTION_TIMEOUT_MS });
  const end = performance.now() + ELECTION_TIMEOUT_MS;
  let anatomy = computeFailoverPhases(events, epoch, survivors);
  // The tracker can register its names after all peers have agreed, so wait for that event too.
  while (anatomy === undefined && performance.now() < end) {
    await setTimeout(1);
    anatomy = computeFailoverPhases(events, epoch, survivors);
  }
  listening[Symbol.dispose]();
  if (anatomy === undefined) throw new Error(`The election after epoch ${epoch} did not finish`);
  const failover = { ...anatomy, strangers: background.share() };
  await cluster.restart(victim);
  return failover;
}

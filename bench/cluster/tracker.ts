import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import type { Cluster } from "../../src/p2p/cluster/mod.ts";
import { createCluster } from "../../src/p2p/cluster/mod.ts";
import { PROFILES } from "../../src/distributed/election/mod.ts";
import { computeFailoverFloor } from "../support/election/floor.ts";
import { measurePlatform } from "../support/election/platform.ts";
import { LagProbe } from "../support/lag_probe.ts";
import type { Section } from "../harness/section.ts";
import { mean, median, quantile } from "../../test/support/statistics.ts";
import { tempFolder } from "../support/temp_folder.ts";

const PEERS = 5;
const KILLS = 20;

const { heartbeat, timeoutMin, timeoutMax } = PROFILES.default;

/**
 * Measures the failover time of five peers after the tracker's thread is killed, against the
 * theoretical minimum for the configured timers.
 */
export const tracker: Section = {
  name: "tracker",
  title: `failover time after the tracker's thread is killed, ${PEERS} peers, ${KILLS} kills`,
  async run() {
    await using folder = await tempFolder();
    await using cluster = await createCluster({ peers: PEERS, folder: join(folder.path, "run") });
    await cluster.tracker();
    const lag = new LagProbe();
    const times: number[] = [];
    while (times.length < KILLS) times.push(await timeFailover(cluster));
    const lags = lag.stop();
    const platform = await measurePlatform();
    const floor = computeFailoverFloor(PROFILES.default, PEERS - 1, platform);
    return {
      rows: [
        {
          name: `mean failover among ${PEERS} peers`,
          unit: "ms",
          value: mean(times),
          reference: { name: "timeouts alone", value: floor },
          ratios: [mean(times) / floor],
          samples: times,
        },
        { name: "median failover", unit: "ms", value: median(times) },
        { name: "longest failover", unit: "ms", value: Math.max(...times) },
        { name: "event loop lag, median", unit: "ms", value: median(lags) },
        { name: "event loop lag, 99th percentile", unit: "ms", value: quantile(lags, 0.99) },
        { name: "event loop lag, longest", unit: "ms", value: Math.max(...lags) },
      ],
      notes: [
        `Floor: Tmin + (Tmax - Tmin) / (s + 1) - h / 2 + 4 L + W, with h ${heartbeat}, T ${timeoutMin} to ${timeoutMax}, s ${
          PEERS - 1
        } survivors, L ${platform.oneWay.toFixed(2)} ms, W ${platform.write.toFixed(2)} ms.`,
      ],
    };
  },
};

/**
 * Kills the tracker and returns the milliseconds until the other peers agree on a new tracker.
 * Restarts the killed peer before returning.
 */
async function timeFailover(cluster: Cluster): Promise<number> {
  const { epoch } = await cluster.tracker();
  // The random delay spreads the kills over all phases of the heartbeat interval.
  await setTimeout(timeoutMin + Math.random() * heartbeat);
  const startedAt = performance.now();
  const agreed = cluster.tracker({ above: epoch }).then(() => performance.now() - startedAt);
  const victim = await cluster.crash("tracker", "terminate", { hold: true });
  const time = await agreed;
  await cluster.restart(victim);
  return time;
}

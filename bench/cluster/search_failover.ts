import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { setTimeout } from "node:timers/promises";
import { type Cluster, createCluster } from "../../src/mod.ts";
import { median } from "../../test/support/statistics.ts";
import { runSelectedParts } from "../harness/parts.ts";
import type { Row, Section } from "../harness/section.ts";
import { tempFolder } from "../support/temp_folder.ts";

const PEERS = 5;
const ROUNDS = 15;
/** The pause before a fault. A random part spreads the faults over the heartbeat interval. */
const SETTLE_MS = { fixed: 400, random: 100 };

/** Injects a fault, and resolves with a function that undoes it. */
type Fault = (cluster: Cluster, tracker: string) => Promise<() => unknown>;

const crash: Fault = async (cluster, tracker) => {
  await cluster.crash(tracker, { hold: true });
  return () => cluster.restart(tracker);
};

const isolate: Fault = (cluster, tracker) => {
  const others = cluster.peers.filter((peer) => peer !== tracker);
  const partition = cluster.faults.partition([[tracker], others]);
  return Promise.resolve(() => partition.undo());
};

/** Starts a search right after the tracker fails, and compares its time with the failover. */
export const searchFailover: Section = {
  name: "search-failover",
  title: `median time from a tracker's fault to the answer of a search, ${PEERS} peers on threads`,
  async run(report) {
    const rows = await runSelectedParts(report, {
      crashed: () => measure("crashed", crash),
      silent: () => measure("silent", isolate),
    });
    return { rows };
  },
};

async function measure(state: string, fault: Fault): Promise<Row[]> {
  await using folder = await tempFolder();
  const shared = join(folder.path, "shared");
  for (let n = 1; n <= PEERS; n++) {
    mkdirSync(join(shared, `peer-${n}`), { recursive: true });
    writeFileSync(join(shared, `peer-${n}`, `peer-${n}.txt`), `${n}`);
  }
  await using cluster = await createCluster({
    peers: PEERS,
    shared,
    folder: join(folder.path, "run"),
  });
  const rounds = [];
  while (rounds.length < Number(process.env["BENCH_ROUNDS"] ?? ROUNDS)) {
    rounds.push(await runRound(cluster, fault));
  }
  return [{
    name: `search with a ${state} tracker`,
    unit: "ms",
    value: median(rounds.map(({ searchMs }) => searchMs)),
    reference: { name: "failover", value: median(rounds.map(({ failoverMs }) => failoverMs)) },
    ratios: rounds.map(({ searchMs, failoverMs }) => searchMs / failoverMs),
    aim: "<= 1.5",
  }];
}

async function runRound(
  cluster: Cluster,
  fault: Fault,
): Promise<{ searchMs: number; failoverMs: number }> {
  await cluster.tracker();
  await setTimeout(SETTLE_MS.fixed + Math.random() * SETTLE_MS.random);
  const { tracker, epoch } = await cluster.tracker();
  const [user = "", owner = ""] = cluster.peers.filter((peer) => peer !== tracker);
  const startedAt = performance.now();
  const elapsed = (): number => performance.now() - startedAt;
  const undo = await fault(cluster, tracker);
  const [failoverMs, searchMs] = await Promise.all([
    cluster.tracker({ above: epoch }).then(elapsed),
    cluster.peer(user).search(`${owner}.txt`).then((found) => {
      if (found.length !== 1) throw new Error(`${user} did not find the file of ${owner}`);
      return elapsed();
    }),
  ]);
  await undo();
  return { searchMs, failoverMs };
}

// All peers run commands throughout random crashes, pauses and partitions, with 5% message loss.
// Further seeds also draw a restart strategy, and crashes of the supervisor.
import assert from "node:assert/strict";
import { test } from "node:test";
import { keyedRandom, type Random, type Strategy } from "../../../../src/actor.ts";
import { createCluster, type SimulatedCluster } from "../../../../src/p2p/cluster/mod.ts";
import { budget } from "../../../support/budget.ts";
import { groupOf, STRATEGIES } from "../supervision/support.ts";
import { bytes, sha256 } from "../support.ts";
import { isolate, pick } from "./faults.ts";

const OWNERS = ["peer-1", "peer-2"];
const FAULTS_PER_RUN = 6;
/** Each peer downloads each folder at most once, so that every download transfers data. */
const FOLDERS = 16;
/** A command must outlast this much of its own peer's isolation. */
const MAX_ISOLATION_MS = 3_500;
/** The time that a crashed peer needs to restart and rejoin. */
const RESTART_MS = 500;
const BACKOFF_MS = 400;
const PEER_FAULTS = ["crash", "pause", "partition"] as const;

const FILES = Object.fromEntries(
  Array.from({ length: FOLDERS }, (_, n) => [
    [`d${n}/small`, bytes(100, n + 1)] as const,
    [`d${n}/large`, bytes(600_000, n + 1)] as const,
  ]).flat(),
);

interface Command {
  /** The time limit, from the moment at which the peer can reach a quorum and an owner. */
  readonly boundMs: number;
  /** Rejects if the answer is wrong. */
  run(cluster: SimulatedCluster, peer: string, folder: string): Promise<void>;
}

const COMMANDS = {
  search: {
    boundMs: 3_000,
    async run(cluster, peer, folder) {
      const found = await cluster.peer(peer).search(`${folder}/small`);
      assert.equal(found[0]?.name, `${folder}/small`);
    },
  },
  list: {
    boundMs: 4_500,
    async run(cluster, peer) {
      assert.equal((await cluster.peer(peer).network()).length, 2 * FOLDERS);
    },
  },
  file: {
    boundMs: 4_500,
    async run(cluster, peer, folder) {
      await cluster.peer(peer).download(`${folder}/large`);
      assertDownloaded(cluster, peer, `${folder}/large`);
    },
  },
  folder: {
    boundMs: 7_000,
    async run(cluster, peer, folder) {
      await cluster.peer(peer).downloadFolder(folder);
      for (const file of ["small", "large"]) assertDownloaded(cluster, peer, `${folder}/${file}`);
    },
  },
} satisfies Record<string, Command>;

function assertDownloaded(cluster: SimulatedCluster, peer: string, name: string): void {
  const saved = cluster.disk(peer).read(`${cluster.folders(peer).downloads}/${name}`);
  assert.equal(sha256(saved ?? ""), sha256(FILES[name]!), name);
}

interface Outage {
  readonly kind: typeof PEER_FAULTS[number] | "supervisor";
  readonly peers: readonly string[];
  readonly from: number;
  readonly to: number;
}

interface Outcome {
  readonly command: keyof typeof COMMANDS;
  readonly peer: string;
  readonly from: number;
  readonly to: number;
  readonly error: string | undefined;
}

/**
 * Injects one fault at a time. Every second one hits the tracker. Each leaves a quorum, unless the
 * supervisor restarts several peers.
 *
 * @param strategy the strategy of the peers' own supervisor, if they have one
 */
async function injectFaults(
  cluster: SimulatedCluster,
  random: Random,
  strategy: Strategy | undefined,
): Promise<Outage[]> {
  const outages: Outage[] = [];
  for (let i = 0; i < FAULTS_PER_RUN; i++) {
    const kind = pick<Outage["kind"]>(
      random,
      strategy === undefined ? PEER_FAULTS : [...PEER_FAULTS, "supervisor"],
    );
    const victim = i % 2 === 0 ? (await cluster.tracker()).tracker : pick(random, cluster.peers);
    const peers = kind === "partition"
      ? [...new Set([victim, pick(random, cluster.peers)])]
      : [victim];
    const [from, ms] = [cluster.time.now(), pick(random, [300, 1_000, 3_000, 7_000])];
    if (kind === "supervisor") {
      await cluster.crashSupervisor();
      outages.push({ kind, peers: cluster.peers, from, to: cluster.time.now() + RESTART_MS });
    } else {
      if (kind === "crash") await cluster.crash(victim, { for: ms });
      else if (kind === "pause") cluster.faults.pause(victim).after(ms);
      else isolate(cluster, ...peers).after(ms);
      outages.push({ kind, peers, from, to: from + ms + (kind === "crash" ? RESTART_MS : 0) });
    }
    if (kind === "crash" && strategy !== undefined) {
      const group = groupOf(cluster, strategy, victim);
      const to = cluster.time.now() + BACKOFF_MS + RESTART_MS;
      outages.push({ kind, peers: group, from, to });
    }
    await cluster.time.sleep(ms + RESTART_MS + random.below(2_000));
  }
  return outages;
}

async function runCommands(
  cluster: SimulatedCluster,
  peer: string,
  random: Random,
  isOver: () => boolean,
): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (let downloads = OWNERS.includes(peer) ? FOLDERS : 0; !isOver();) {
    const isDownload = downloads < FOLDERS && random.below(4) === 0;
    const command = pick<Outcome["command"]>(
      random,
      isDownload ? ["file", "folder"] : ["search", "list"],
    );
    const folder = `d${isDownload ? downloads++ : random.below(FOLDERS)}`;
    const from = cluster.time.now();
    const error = await COMMANDS[command].run(cluster, peer, folder).then(() => undefined, String);
    outcomes.push({ command, peer, from, to: cluster.time.now(), error });
    await cluster.time.sleep(random.below(500));
  }
  return outcomes;
}

/** Returns when the right answer is due, or `undefined` if the faults excuse the command. */
function deadlineOf(
  { command, peer, from, to }: Outcome,
  outages: readonly Outage[],
): number | undefined {
  const isolation = outages.find((outage) =>
    outage.kind === "partition" && outage.peers.includes(peer) && outage.from <= from &&
    from < outage.to
  );
  const connectedAt = isolation?.to ?? from;
  if (connectedAt - from > MAX_ISOLATION_MS || to < connectedAt) return undefined;
  const deadline = connectedAt + COMMANDS[command].boundMs;
  const isHealthy = (id: string): boolean =>
    !outages.some((outage) =>
      outage.peers.includes(id) && outage.from <= Math.min(to, deadline) && outage.to > connectedAt
    );
  return isHealthy(peer) && OWNERS.some(isHealthy) ? deadline : undefined;
}

async function checkCommands(seed: number, strategy?: Strategy): Promise<void> {
  const files = Object.fromEntries(OWNERS.map((owner) => [owner, FILES]));
  const backoff = { min: BACKOFF_MS, max: BACKOFF_MS, randomFactor: 0 };
  await using cluster = await createCluster({
    runtime: "simulation",
    peers: 5,
    seed,
    files,
    ...(strategy && { supervisor: { strategy, backoff } }),
  });
  await cluster.tracker();
  await cluster.time.sleep(3_000);
  cluster.faults.link(cluster.peers, cluster.peers, { loss: 0.05 });
  const random = keyedRandom(seed);
  let isOver = false;
  const [outages, ...outcomes] = await Promise.all([
    injectFaults(cluster, random.stream("faults"), strategy).finally(() => isOver = true),
    ...cluster.peers.map((peer) => runCommands(cluster, peer, random.stream(peer), () => isOver)),
  ]);
  const checked = outcomes.flat().flatMap((outcome) => {
    const deadline = deadlineOf(outcome, outages);
    return deadline === undefined ? [] : { ...outcome, deadline };
  });
  const wrong = checked.filter(({ error, to, deadline }) => error !== undefined || to > deadline);
  assert.equal(wrong.length, 0, JSON.stringify({ wrong, outages }));
  assert.ok(checked.length > outcomes.flat().length / 2, "most commands are checked");
}

for (let seed = 1; seed <= budget(3, 20); seed++) {
  test(`a peer that reaches a quorum and an owner gets right answers in time, seed ${seed}`, () =>
    checkCommands(seed));
}

for (let seed = 101; seed <= 100 + budget(3, 20); seed++) {
  const strategy = pick(keyedRandom(seed).stream("strategy"), STRATEGIES);
  test(`commands get right answers in time under ${strategy}, seed ${seed}`, () =>
    checkCommands(seed, strategy));
}

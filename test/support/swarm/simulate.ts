// Simulates one swarm, and checks its files, its limits and its lower bound.

import { Buffer } from "node:buffer";
import { createCipheriv } from "node:crypto";
import { createCluster, type SimulatedCluster } from "../../../src/mod.ts";
import { countChunks, Traffic, type Upload } from "../crowd.ts";
import { type Bound, boundOf, burstOf, sum } from "./bound.ts";
import type { Swarm, SwarmPeer } from "./generate.ts";

/** Times are milliseconds since the first arrival. */
export interface SwarmResult {
  readonly lastMs: number;
  readonly boundMs: number;
  /** The wasted bytes that the holders sent, as a fraction of the bytes that were needed. */
  readonly wasted: number;
  readonly requestsPerChunk: number;
  /** Wrong bytes, failed downloads, exceeded limits and times below the bound. */
  readonly failures: readonly string[];
}

type Files = readonly (readonly [name: string, bytes: Uint8Array])[];

/** A download that takes longer counts as a hang. */
const GIVE_UP_MS = 600_000;
const ANNOUNCEMENT_MS = 2_000;
/** An upload is recorded after its data has been read from the disk. */
const READ_MS = 20;
/** Peer 1 is the only voter and never leaves. Slow heartbeats save CPU time. */
const ELECTION = { voters: 1, timers: { heartbeat: 1_000, timeoutMin: 4_000, timeoutMax: 8_000 } };

export async function simulateSwarm(swarm: Swarm): Promise<SwarmResult> {
  const sets = createSets(swarm);
  const traffic = new Traffic();
  await using cluster = await startCluster(swarm, sets, traffic);
  traffic.requests.length = 0;
  const start = cluster.time.now();
  const downloaders = swarm.peers.filter(({ wants }) => wants !== undefined);
  const finishes = new Map<string, number>();
  const failures: string[] = [];
  const downloads = downloaders.map(async (peer) => {
    const { id, wants, arrivesMs, leaves } = peer;
    try {
      await cluster.time.sleep(arrivesMs);
      await download(cluster, peer, sets[wants!]!);
      finishes.set(id, cluster.time.now() - start);
      if (leaves === "stop") await cluster.stop(id);
      if (leaves === "crash") await cluster.crash(id, "terminate", { hold: true });
    } catch (error) {
      failures.push(`${id} failed: ${(error as Error).message}`);
    }
  });
  const gaveUp = cluster.time.sleep(GIVE_UP_MS).then(() => failures.push("hang"), () => {});
  await Promise.race([Promise.all(downloads), gaveUp]);
  const bound = boundOf(swarm);
  const needed = downloaders.flatMap(({ wants }) => swarm.sets[wants!]!);
  return {
    lastMs: Math.max(...downloaders.map(({ id }) => finishes.get(id) ?? GIVE_UP_MS)),
    boundMs: bound.lastMs,
    wasted: sum(traffic.uploads.map(({ bytes }) => bytes)) / sum(needed) - 1,
    requestsPerChunk: traffic.requests.length / sum(needed.map(countChunks)),
    failures: [
      ...failures,
      ...swarm.peers.flatMap((peer) => checkLimits(swarm, peer, traffic.uploads, start)),
      ...failures.length === 0 ? checkBound(bound, finishes) : [],
    ],
  };
}

/** No two chunks are equal. */
function createSets({ sets }: Swarm): Files[] {
  const noise = createCipheriv("aes-128-ctr", Buffer.alloc(16), Buffer.alloc(16));
  return sets.map((sizes, set) =>
    sizes.map((size, i) => [`set${set}/${i}.bin`, new Uint8Array(noise.update(Buffer.alloc(size)))])
  );
}

async function startCluster(
  { seed, traits: { uploads, latencyMs }, peers }: Swarm,
  sets: readonly Files[],
  traffic: Traffic,
): Promise<SimulatedCluster> {
  const owners = peers.filter(({ wants }) => wants === undefined);
  const cluster = await createCluster({
    runtime: "simulation",
    seed,
    peers: peers.length,
    ...ELECTION,
    files: Object.fromEntries(owners.map(({ id }) => [id, Object.fromEntries(sets.flat())])),
    limits: uploads === "any" ? {} : { uploads },
    ...(latencyMs > 0 && { latency: (u: number) => latencyMs * (0.8 + 0.4 * u) }),
    peer: traffic.peer,
  });
  await cluster.tracker({ timeout: 60_000 });
  for (const { id, up, down, hasLine } of peers) {
    if (!hasLine) await cluster.peer(id).limit({ upBytesPerSecond: up, downBytesPerSecond: down });
    else if (up < Infinity) {
      cluster.faults.begin("bandwidth", id, { up, ...(down < Infinity && { down }) });
    }
  }
  await cluster.time.sleep(ANNOUNCEMENT_MS);
  return cluster;
}

/** Rejects if the download fails, or saves wrong bytes. */
async function download(
  cluster: SimulatedCluster,
  { id, wants }: SwarmPeer,
  files: Files,
): Promise<void> {
  if (files.length === 1) await cluster.peer(id).download(files[0]![0]);
  else {
    const { failed: [failure] } = await cluster.peer(id).downloadFolder(`set${wants}`);
    if (failure !== undefined) throw new Error(`${failure.name}: ${failure.why}`);
  }
  for (const [name, bytes] of files) {
    const saved = cluster.disk(id).read(`${cluster.folders(id).downloads}/${name}`);
    if (saved === undefined || Buffer.compare(saved, bytes) !== 0) throw new Error(`wrong ${name}`);
  }
}

/** Checks only limits. A line has no burst, so the bound checks it closely. */
function checkLimits(
  swarm: Swarm,
  peer: SwarmPeer,
  uploads: readonly Upload[],
  start: number,
): string[] {
  const { id, up, arrivesMs, hasLine } = peer;
  if (hasLine) return [];
  const exceedsTotal = (list: readonly Upload[], direction: "up" | "down"): boolean => {
    const ms = (list.at(-1)?.at ?? Infinity) + READ_MS - start - arrivesMs;
    const allowed = peer[direction] * ms / 1_000 + burstOf(swarm, peer, direction);
    return sum(list.map(({ bytes }) => bytes)) > allowed;
  };
  const sent = uploads.filter(({ from }) => from === id);
  // A receiver's line delays the record of an upload, so such uploads count only in the total.
  const punctual = sent.filter(({ to }) =>
    !swarm.peers.some((other) => other.id === to && other.hasLine && other.down < Infinity)
  );
  const exceedsPeriod = up < Infinity &&
    findExcess(punctual, up) > burstOf(swarm, peer, "up") + up * READ_MS / 1_000;
  const failures: string[] = [];
  if (exceedsPeriod || exceedsTotal(sent, "up")) failures.push(`${id} exceeded its upload limit`);
  // The download limit paces requests, so replies can bunch. Only their total is checked.
  if (exceedsTotal(uploads.filter(({ to }) => to === id), "down")) {
    failures.push(`${id} exceeded its download limit`);
  }
  return failures;
}

/** Returns by how many bytes `uploads` exceed the rate in their worst period. */
function findExcess(uploads: readonly Upload[], bytesPerSecond: number): number {
  let [level, worst, before] = [0, 0, 0];
  for (const { at, bytes } of uploads) {
    level = Math.max(0, level - (at - before) * bytesPerSecond / 1_000) + bytes;
    [worst, before] = [Math.max(worst, level), at];
  }
  return worst;
}

function checkBound({ lastMs, eachMs }: Bound, finishes: ReadonlyMap<string, number>): string[] {
  const early = [...finishes].filter(([id, ms]) => ms < eachMs.get(id)!).map(([id]) => id);
  if (Math.max(...finishes.values()) < lastMs) early.push("the swarm");
  return early.map((who) => `${who} finished before its lower bound`);
}

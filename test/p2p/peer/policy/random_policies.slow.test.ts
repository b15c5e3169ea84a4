import assert from "node:assert/strict";
import { test } from "node:test";
import { keyedRandom, type Random } from "../../../../src/actors/mod.ts";
import type { Policy, SimulatedCluster } from "../../../../src/mod.ts";
import { createFiles, FOLDER } from "../../../support/crowd.ts";
import { InvariantAlarm } from "../../../support/invariant_alarm.ts";
import { bytes, sha256 } from "../../cluster/support.ts";
import { CHUNK, startWith } from "./support.ts";
import { budget } from "../../../support/budget.ts";

const SEEDS = budget(4, 12);
const FAULTS_PER_SEED = 10;
const PEERS = [1, 2, 3, 4, 5];
const LARGE_FILE = `${FOLDER}/large`;
const FILES = { ...createFiles(2 * CHUNK, 12), [LARGE_FILE]: bytes(6 * CHUNK + 1) };

/** Each peer has a random subset of the hooks, and its own tendency to refuse. */
const randomPolicy: Policy = ({ random }) => {
  const refusalRate = 0.6 * random();
  const pick = <T>(items: T[]): T => items[Math.floor(random() * items.length)]!;
  return {
    ...(random() < 0.8 && { chooseChunk: ({ chunks }) => pick(chunks) }),
    ...(random() < 0.8 &&
      { chooseUpload: ({ waiting }) => random() < refusalRate ? undefined : pick(waiting) }),
    ...(random() < 0.8 && { supports: () => random() >= refusalRate }),
  };
};

/** Resolves when the fault has ended. */
async function injectFault(cluster: SimulatedCluster, random: Random): Promise<void> {
  const { faults, time } = cluster;
  const peer = 1 + random.below(PEERS.length);
  const ms = 100 + random.below(900);
  const kinds = [
    () => cluster.crash(peer, { for: ms }).then(() => undefined),
    () => faults.pause(peer),
    () => faults.partition([[peer], PEERS.filter((other) => other !== peer)]),
    () => faults.link(PEERS, PEERS, { loss: 0.3, duplication: 0.2, jitter: 50 }),
    () => faults.begin("bandwidth", peer, { down: CHUNK / 8 }),
  ];
  await using _fault = await kinds[random.below(kinds.length)]!();
  await time.sleep(ms + 200);
}

for (let seed = 1; seed <= SEEDS; seed++) {
  test(`random policies keep elections safe and files intact under faults, seed ${seed}`, async () => {
    const random = keyedRandom(seed);
    const election = { peers: PEERS.length, voters: PEERS.length, profile: "default" } as const;
    const alarm = new InvariantAlarm(election);
    await using cluster = await startWith(randomPolicy, {
      ...election,
      seed,
      files: { "peer-1": FILES },
      onEvent: alarm.onEvent,
      traceMessages: true,
      ...(seed % 2 === 0 ? { lines: [{ up: CHUNK }] } : { limits: { upBytesPerSecond: CHUNK } }),
    });
    await cluster.tracker();
    const downloaders = PEERS.slice(1).map((id) => cluster.peer(id));
    const attempts = Promise.allSettled(
      downloaders.map((peer, i) =>
        i === 0 ? peer.download(LARGE_FILE) : peer.downloadFolder(FOLDER)
      ),
    );
    for (let i = 0; i < FAULTS_PER_SEED; i++) await injectFault(cluster, random);
    await attempts;
    await cluster.tracker();
    for (const peer of downloaders) {
      assert.deepEqual((await peer.downloadFolder(FOLDER)).failed, []);
      for (const [name, content] of Object.entries(FILES)) {
        const copy = cluster.disk(peer.id).read(`${cluster.folders(peer.id).downloads}/${name}`);
        assert.equal(sha256(copy), sha256(content), `${name} on ${peer.id}`);
      }
    }
    alarm.check();
  });
}

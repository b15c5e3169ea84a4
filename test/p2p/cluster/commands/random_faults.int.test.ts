// Commands during and after seeded faults under a seeded restart strategy, on real threads. The
// simulated test of the same name also checks time limits.

import assert from "node:assert/strict";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { RemoteCluster } from "../../../../src/cli/control/remote_cluster.ts";
import {
  type Cluster,
  createCluster,
  keyedRandom,
  type PeerHandle,
  type SystemEvent,
} from "../../../../src/mod.ts";
import { machineProcess, PASSPHRASE } from "../../../distributed/net/processes.ts";
import { eventually } from "../../../support/eventually.ts";
import { tempDir } from "../../../support/temp_dir.ts";
import { listDown, STRATEGIES } from "../supervision/support.ts";
import { winners } from "../support.ts";
import { isolate, pick } from "./faults.ts";

const ROUNDS = 4;
const FAULT_MS = 300;
const PATIENCE = { timeoutMs: 60_000, intervalMs: 100 };

const FAULTS: readonly ((cluster: Cluster, peer: string) => unknown)[] = [
  (cluster, peer) => cluster.crash(peer),
  (cluster, peer) => cluster.crash(peer, "throw", { for: FAULT_MS }),
  (cluster, peer) => cluster.faults.pause(peer).after(FAULT_MS),
  (cluster, peer) => isolate(cluster, peer).after(FAULT_MS),
];

/** Two files for each round, whose content is their name. */
const FILES = Object.fromEntries(
  Array.from({ length: ROUNDS }, (_, round) => [`during-${round}`, `after-${round}`]).flat()
    .map((name) => [name, name]),
);

function settingsOf(seed: number) {
  const strategy = pick(keyedRandom(seed).stream("strategy"), STRATEGIES);
  const supervisor = { strategy, backoff: { min: 100, max: 200 } };
  return { peers: 3, seed, supervisor, files: { "peer-1": FILES } };
}

type User = Pick<PeerHandle, "search" | "download">;

async function fetchAndCheck(user: User, name: string): Promise<void> {
  assert.equal(readFileSync((await user.download(name)).path, "utf8"), name);
  assert.deepEqual((await user.search(name)).map((file) => file.name), [name]);
}

/** One round, which the seed selects, crashes the supervisor. */
async function runRounds(cluster: Cluster, user: User, seed: number): Promise<void> {
  const random = keyedRandom(seed).stream("faults");
  const supervisorRound = random.below(ROUNDS);
  const wins: SystemEvent[] = [];
  cluster.on("election.win", (event) => void wins.push(event));
  for (let round = 0; round < ROUNDS; round++) {
    const { epoch } = await cluster.tracker({ timeout: PATIENCE.timeoutMs });
    // A download that the fault interrupts may fail, but it must end, and must not be wrong.
    const name = `during-${round}`;
    const during = user.download(name).then(({ path }) => readFileSync(path, "utf8"), () => name);
    if (round === supervisorRound) {
      await cluster.crashSupervisor();
      await cluster.tracker({ above: epoch, timeout: PATIENCE.timeoutMs });
    } else await pick(random, FAULTS)(cluster, pick(random, cluster.peers));
    assert.equal(await during, name);
    await eventually("the end of the fault", () => {
      return listDown(cluster).length === 0 && cluster.faults.active().length === 0;
    }, PATIENCE);
    await cluster.tracker({ all: true, timeout: PATIENCE.timeoutMs });
    await eventually("the owner's files", async () => {
      return (await user.search(`after-${round}`)).length > 0;
    }, PATIENCE);
    await fetchAndCheck(user, `after-${round}`);
  }
  for (const peers of winners(wins).values()) assert.equal(peers.size, 1);
}

for (const seed of [202, 203, 205]) {
  const settings = settingsOf(seed);
  test(`commands succeed on threads under ${settings.supervisor.strategy}, seed ${seed}`, async () => {
    await using dir = await tempDir();
    await using cluster = await createCluster({ ...settings, folder: dir.path });
    await runRounds(cluster, cluster.peer(3), seed);
  });
}

test("commands of another process succeed while this process's supervisor restarts peers", async () => {
  const seed = 204;
  await using dir = await tempDir();
  await using cluster = await createCluster({
    ...settingsOf(seed),
    profile: "lan",
    folder: join(dir.path, "run"),
    network: { passphrase: PASSPHRASE, listen: "127.0.0.1:0" },
  });
  const cwd = join(dir.path, "guest");
  mkdirSync(cwd);
  const options = ["--name=guest", "--peers=1", "--profile=lan", "--learner", "--quiet"];
  await using guest = await machineProcess(cwd, [
    ...options,
    "--join",
    ...cluster.place!.addresses,
  ]);
  await using remote = await RemoteCluster.connect(guest.socket);
  await runRounds(cluster, remote.peer("guest-1"), seed);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { keyedRandom } from "../../../src/actors/random.ts";
import { LocalFaultCommands } from "../../../src/cli/faults/fault_commands.ts";
import { assessVoters, queryPeerStatuses } from "../../../src/cli/faults/voters.ts";
import { createStatusReader } from "../../../src/cli/live_status.ts";
import { buildReplay, REPLAY_SEED } from "../../../src/lab/run/replay.ts";
import { runSchedule } from "../../../src/lab/run/mod.ts";
import { type ClusterPlan, parseScenario, writeYaml } from "../../../src/lab/scenario/mod.ts";
import { createSimulatedCluster } from "../../../src/p2p/cluster/simulated_cluster.ts";
import { EventJournal } from "../../../src/web/live/journal.ts";
import type { LiveStatus } from "../../../src/web/live/mod.ts";
import { electorateAt, type IndexedRun } from "../../../src/web/page/history/frame.ts";
import { RunHistory } from "../../../src/web/page/history/history.ts";
import { LiveTraceBuilder } from "../../../src/web/page/live/live_trace.ts";
import { findOpeningState } from "../../../src/web/page/live/opening_state.ts";

const STEPS = 10;
const FAULTS = [
  { do: "crash", who: "tracker", hold: true },
  { do: "crash", who: "tracker" },
  { do: "crash", who: "follower", for: "20s" },
  { do: "pause", who: "tracker" },
  { do: "pause", who: "follower", for: "30s" },
  { do: "partition", who: "tracker" },
  { do: "registry" },
  { do: "registry", for: "9s" },
  { do: "resign", who: "tracker" },
  { do: "wipe", who: "follower" },
  { do: "remove-voter", who: "follower" },
  { do: "restart", who: "crashed" },
  { do: "undo" },
  { do: "undo" },
];

/** Returns what a page shows when it is opened at the cluster time `now`. */
function openPage(
  journal: EventJournal,
  status: LiveStatus,
  plan: ClusterPlan,
  now: number,
): IndexedRun {
  const opening = findOpeningState(JSON.parse(journal.serializeAfter(undefined, now)), status);
  const { peers, start, events, voters = peers.length } = opening;
  const ids = peers.map(({ id }) => id);
  const history = new RunHistory(ids, [], start);
  const builder = new LiveTraceBuilder(peers, Math.min(start, events[0]?.at ?? now));
  history.add(builder.convert(events), now);
  return { run: { name: "", peers: ids, voting: { ...plan, voters } }, history };
}

for (let seed = 1; seed <= 8; seed++) {
  test(`the live page and its replay agree with a cluster under random faults, seed ${seed}`, async () => {
    const plan = {
      ...(seed % 3 === 0 && { quorum: 4 }),
      ...(seed % 4 === 0 && { restart: false }),
    };
    await using cluster = await createSimulatedCluster({ ...plan, seed: 100 + seed });
    await cluster.tracker();
    const journals = [{}, { events: 3 }].map((limits) => new EventJournal(cluster.view(), limits));
    cluster.on("*", ({ kind, at, node, data }) => {
      if (!/^(peer|fault|election)\./.test(kind)) return;
      for (const journal of journals) journal.add({ kind, at, node, data });
    });
    const commands = new LocalFaultCommands(cluster, plan);
    const readStatus = createStatusReader(cluster, commands);
    const listDown = (): string[] => cluster.view().flatMap(({ id, up }) => up ? [] : id);
    const { recording } = journals[1]!;
    /** The peers that were down before each step, by the index of the step's first fault. */
    const downBefore = new Map<number, string[]>();
    const random = keyedRandom(seed);

    for (let step = 0; step < STEPS; step++) {
      downBefore.set(recording.faults.length, listDown());
      // A fault is refused if no peer has its role.
      const injected = commands.carryOut(FAULTS[random.below(FAULTS.length)]!).catch(() => {});
      await cluster.time.wait("the fault", injected);
      await cluster.time.sleep!(step === 4 ? 70_000 : 2_000 + random.below(6_000));

      const status = await cluster.time.wait("the status", readStatus());
      const paused = status.faults.flatMap(({ verb, peers }) => verb === "pause" ? peers : []);
      const outlook = await assessVoters(cluster, await queryPeerStatuses(cluster, paused));
      for (const journal of journals) {
        const page = openPage(journal, status, plan, cluster.time.now());
        const { history } = page;
        const t = history.known;
        assert.deepEqual(
          history.peers.map((_, peer) => history.at(peer, t)?.role),
          cluster.view().map(({ role }) => role),
        );
        assert.deepEqual(
          history.faults.at(t).map(({ verb, peers }) =>
            `${verb} ${peers.map((i) => history.peers[i])}`
          ).sort(),
          cluster.faults.active().map(({ verb, peers }) => `${verb} ${peers}`).sort(),
        );
        const isCut = status.faults.some(({ verb }) => verb === "link" || verb === "partition");
        assert.equal(history.faults.blockedLinksAt(t).length > 0, isCut);
        if (outlook === undefined) continue;
        const { voters, needed } = outlook;
        assert.deepEqual(electorateAt(page, t), { voters: voters.length, quorum: needed });
      }
    }

    const { peers, faults } = recording;
    const replay = await buildReplay({ name: "replay", plan, peers, faults });
    assert.deepEqual(replay.differences, []);
    const { schedule } = await parseScenario(await writeYaml(replay.schedule));
    const down = new Set<string>();
    let compared = 0;
    await runSchedule(schedule, {
      seed: REPLAY_SEED,
      mode: "sim",
      onLine({ kind, peer, data }) {
        if (kind === "peer.down") down.add(peer!);
        if (kind === "peer.up") down.delete(peer!);
        const wanted = downBefore.get(Number(String(data?.["id"]).slice(1)) - 1);
        if (kind !== "lab.fault" || wanted === undefined) return;
        assert.deepEqual([...down].sort(), wanted, `before ${data?.["id"]}`);
        compared++;
      },
    });
    assert.ok(compared > 0);
  });
}

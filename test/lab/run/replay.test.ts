import assert from "node:assert/strict";
import { test } from "node:test";
import { FaultRecording } from "../../../src/lab/cluster/faults/fault_recording.ts";
import { buildReplay, draftReplay } from "../../../src/lab/run/replay.ts";
import { type ClusterPlan, parseScenario, writeYaml } from "../../../src/lab/scenario/mod.ts";
import type { PeerView } from "../../../src/p2p/cluster/mod.ts";
import { costly } from "../../support/costly.ts";

type Event = readonly [at: number, kind: string, data: Record<string, unknown>];
const IDS = ["peer-1", "peer-2", "peer-3", "peer-4", "peer-5"];

/** Records a cluster whose second peer is the tracker. Peers named `hall-N` are remote. */
function record(events: readonly Event[], ids: readonly string[] = IDS): FaultRecording {
  const recording = new FaultRecording(ids.map((id, index): PeerView => ({
    id,
    up: true,
    role: index === 1 ? "tracker" : "follower",
    epoch: 1,
    tracker: ids[1],
    ...(id.startsWith("hall") && { machine: "hall" }),
  })));
  for (const [at, kind, data] of events) recording.add({ at, kind, data });
  return recording;
}

function toCluster({ peers, faults }: FaultRecording, plan: ClusterPlan = {}) {
  return { name: "otter", plan, peers, faults };
}

const fault = (at: number, verb: string, id: number, ...peers: string[]): Event => [
  at,
  `fault.${verb}`,
  { id, peers },
];

test("a replay shortens idle time, keeps overlaps, and parses without a warning", async () => {
  const recording = record([
    fault(60_000.457, "crash", 1, "peer-1"),
    [60_002, "peer.down", { peer: "peer-1" }],
    fault(70_000, "pause", 2, "peer-3"),
    fault(70_000, "pause", 2, "peer-3"),
    fault(90_000.1, "restart", 3, "peer-1"),
    [90_100, "peer.up", { peer: "peer-1" }],
    fault(90_900, "undone", 2, "peer-3"),
    fault(99_000, "supervisor", 4, ...IDS),
  ]);
  const supervisor = { strategy: "one_for_all" } as const;
  const text = await writeYaml(draftReplay(toCluster(recording, { supervisor })));
  const { schedule: { cluster, faults }, warnings } = await parseScenario(text);
  assert.deepEqual([warnings, cluster.tracker, cluster.supervisor], [[], "peer-2", supervisor]);
  assert.deepEqual(faults.map(({ verb, when, for: lasts }) => [verb, when, lasts]), [
    ["crash", { at: 1_000 }, 10_000],
    ["pause", { at: 6_000 }, 5_900],
    ["supervisor", { at: 16_900 }, undefined],
  ]);
});

test("a replay includes forced elections, voter changes and graceful stops", async () => {
  const config = { version: 1, voters: IDS.slice(0, 4), before: IDS };
  const { schedule, differences } = await buildReplay(toCluster(record([
    [1_000, "election.config", { ...config, peer: "peer-2" }],
    [1_001, "election.config", { ...config, peer: "peer-3" }],
    [2_000, "election.config", { peer: "peer-2", version: 2, voters: IDS, before: config.voters }],
    [3_000, "peer.held", { peer: "peer-1" }],
    [4_000, "peer.campaign", { peer: "peer-4", win: false }],
  ])));
  assert.deepEqual(differences, []);
  assert.deepEqual(
    schedule.faults.map(({ verb, who }) => `${verb} ${who}`),
    ["removeVoter peer-5", "addVoter peer-5", "crash peer-1", "campaign peer-4"],
  );
});

costly.test("a replay hands the role to the live tracker if the simulation elects another", async () => {
  const { schedule, differences } = await buildReplay(toCluster(record([
    fault(1_000, "resign", 1, "peer-2"),
    [1_100, "peer.role", { peer: "peer-5", role: "tracker", epoch: 2 }],
    fault(3_000, "crash", 2, "peer-5"),
  ])));
  assert.deepEqual(differences, []);
  assert.deepEqual(
    schedule.faults.map(({ verb, who }) => `${verb} ${who}`),
    ["resign peer-2", "campaign peer-5", "crash peer-5"],
  );
});

test("a replay names a fault that it cannot repeat", async () => {
  const { differences } = await buildReplay(toCluster(record([
    fault(1_000, "crash", 1, "peer-1"),
    fault(2_000, "pause", 2, "peer-1"),
  ])));
  assert.match(
    differences.join(),
    /^Fault f2 \(pause\) cannot be replayed: peer-1 is already down/,
  );
});

test("a replay omits other machines, says so, and renumbers the local peers", async () => {
  const ids = ["desk-1", "desk-2", "hall-1", "desk-3"];
  const recording = record([
    fault(1, "crash", 1, "hall-1"),
    fault(2, "pause", 2, "desk-3"),
    [3, "fault.partition", { id: 3, groups: [["desk-1"], ["hall-1", "desk-2"]], peers: ids }],
    [4, "fault.partition", { id: 4, groups: [["desk-1", "desk-2"], ["hall-1"]], peers: ids }],
  ], ids);
  const { schedule: { cluster, faults }, differences } = await buildReplay(toCluster(recording));
  assert.equal(cluster.peers, 3);
  assert.deepEqual(
    faults.map(({ who, with: details }) => who ?? details?.["groups"]),
    [["peer-3"], [["peer-1"], ["peer-2"]]],
  );
  assert.match(differences.join(), /other machines/);
});

test("a recording that began late adds the faults in effect, and knows that it is incomplete", () => {
  const recording = record([[5, "peer.down", { peer: "peer-4" }], fault(9, "resign", 7, "peer-2")]);
  const faults = recording.completeWith([{ id: 3, verb: "pause", peers: ["peer-1"], since: 2 }]);
  assert.deepEqual(
    [recording.isComplete, ...faults.map(({ verb, peers }) => `${verb} ${peers}`)],
    [false, "pause peer-1", "crash peer-4", "resign peer-2"],
  );
});

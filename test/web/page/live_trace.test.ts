import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { PeerView } from "../../../src/p2p/cluster/mod.ts";
import { scenarioFromEvents } from "../../../src/web/live/recorded_scenario.ts";
import type { LiveEvent } from "../../../src/web/live/mod.ts";
import { RunHistory } from "../../../src/web/page/history/history.ts";
import { downloadsAt } from "../../../src/web/page/live/downloads.ts";
import { LiveTraceBuilder } from "../../../src/web/page/live/live_trace.ts";

const PEERS: readonly PeerView[] = ["peer-1", "peer-2", "peer-3"].map((id) => ({
  id,
  up: true,
  role: id === "peer-1" ? "tracker" : "follower",
  epoch: 4,
  tracker: "peer-1",
}));

function happens(at: number, kind: string, data: Record<string, unknown>): LiveEvent {
  return { kind, at, node: "t1", data };
}

describe("the trace of a running cluster", () => {
  it("includes the initial roles and the inferred vote messages", () => {
    const lines = new LiveTraceBuilder(PEERS, 1_000);
    const history = new RunHistory(PEERS.map(({ id }) => id));
    const vote = { peer: "peer-3", epoch: 5, candidate: "peer-2" };
    history.add(
      lines.convert([
        happens(1_100, "election.candidate", { peer: "peer-2", epoch: 5 }),
        happens(1_101, "election.grant", vote),
        happens(1_102, "peer.role", { peer: "peer-2", role: "tracker", epoch: 5 }),
      ]),
      200,
    );
    const tracker = history.at(0, 0)!;
    assert.deepEqual([tracker.role, tracker.epoch], ["tracker", 4]);
    // It was tracker before the page looked.
    assert.ok(history.predatesTrace(tracker));
    assert.ok(!history.predatesTrace(history.at(1, 200)!));
    const messages = [...history.messages.between(90, 110)].map((
      { kind, from, to },
    ) => [kind, from, to]);
    assert.deepEqual(messages, [["vote", 1, 0], ["vote", 1, 2], ["vote_reply", 2, 1]]);
  });

  it("lists each download once, with its state at the given time", () => {
    const lines = new LiveTraceBuilder(PEERS, 0);
    const file = { peer: "peer-2", id: "d1", name: "a.txt", size: 100 };
    const told = lines.convert([
      happens(10, "download.progress", { ...file, done: 40, rate: 7, holders: ["peer-1"] }),
      happens(20, "download.done", { ...file, from: { "peer-1": 100 } }),
    ]);
    const at = (t: number) =>
      downloadsAt(told, t).map(({ state, done, holders }) => [state, done, holders]);
    assert.deepEqual(at(15), [["under way", 40, ["peer-1"]]]);
    assert.deepEqual(at(25), [["done", 100, ["peer-1"]]]);
  });

  it("ends a download when its peer exits, but not a later download or another peer's", () => {
    const file = { name: "a.txt", size: 100, done: 40, rate: 7 };
    const lines = new LiveTraceBuilder(PEERS, 0).convert([
      happens(10, "download.progress", { ...file, peer: "peer-2", id: "d1" }),
      happens(11, "download.progress", { ...file, peer: "peer-3", id: "d2" }),
      happens(20, "peer.down", { peer: "peer-2" }),
      happens(30, "download.progress", { ...file, peer: "peer-2", id: "d3" }),
    ]);
    const at = (t: number) => downloadsAt(lines, t).map(({ id, state }) => `${id} ${state}`);
    assert.deepEqual(at(15), ["d2 under way", "d1 under way"]);
    assert.deepEqual(at(35), ["d3 under way", "d2 under way", "d1 failed"]);
  });

  it("reports the error code of a failed download", () => {
    const error = { code: "aborted" };
    const lines = new LiveTraceBuilder(PEERS, 0).convert([
      happens(10, "download.failed", { peer: "peer-2", id: "d1", name: "a.txt", error }),
    ]);
    assert.equal(downloadsAt(lines, 20)[0]?.why, "aborted");
  });

  it("includes remote peers, and marks them down when their machine goes down", () => {
    const lines = new LiveTraceBuilder(PEERS, 0);
    const hall = { peer: "hall-1", machine: "hall" };
    const history = new RunHistory([...PEERS.map(({ id }) => id), "hall-1"]);
    history.add(lines.convert([happens(10, "peer.up", hall)]), 10);
    assert.equal(lines.peers.at(-1)?.id, "hall-1");
    history.add(lines.convert([happens(20, "machine.down", { machine: "hall", left: true })]), 20);
    assert.deepEqual([15, 20].map((t) => history.at(3, t)?.role), ["follower", "down"]);
    assert.deepEqual(lines.peers, PEERS);
  });

  it("converts to a scenario with the injected faults and without long idle periods", () => {
    const plan = { profile: "fast", voters: 1 } as const;
    const { cluster, faults, until } = scenarioFromEvents("brisk-otter", PEERS, plan, [
      happens(60_000, "fault.crash", { id: 1, how: "exit", peer: "peer-1", peers: ["peer-1"] }),
      happens(60_002, "peer.down", { peer: "peer-1" }),
      happens(60_500, "fault.restart", { id: 2, peer: "peer-1", peers: ["peer-1"] }),
      happens(99_000, "fault.pause", { id: 3, peer: "peer-2", peers: ["peer-2"] }),
      happens(99_900, "fault.undone", { id: 3, peer: "peer-2", peers: ["peer-2"] }),
    ]);
    assert.deepEqual(cluster, { ...plan, peers: 3 });
    assert.deepEqual(faults.map(({ verb, when, who, for: lasts }) => [verb, when, who, lasts]), [
      ["crash", { at: 1_000 }, ["peer-1"], 500],
      ["pause", { at: 6_000 }, ["peer-2"], 900],
    ]);
    assert.equal(until, 9_900);
  });

  it("converts to a scenario with only the local faults, and renumbers the local peers", () => {
    const peers = [{ id: "desk-1" }, { id: "hall-1", machine: "hall" }, { id: "desk-2" }];
    const groups = [["desk-1"], ["hall-1", "desk-2"]];
    const { cluster, faults } = scenarioFromEvents("two machines", peers, {}, [
      happens(1, "fault.crash", { id: 1, how: "exit", peers: ["desk-2"] }),
      happens(2, "fault.crash", { id: 2, how: "exit", peers: ["hall-1"] }),
      happens(3, "fault.partition", { id: 3, groups, peers: ["desk-1", "hall-1", "desk-2"] }),
      happens(4, "fault.partition", {
        id: 4,
        groups: [["desk-1", "desk-2"], ["hall-1"]],
        peers: [],
      }),
    ]);
    assert.equal(cluster.peers, 2);
    assert.deepEqual(faults.map(({ verb, who }) => [verb, who]), [
      ["crash", ["peer-2"]],
      ["partition", ["peer-1", "peer-2"]],
    ]);
    assert.deepEqual(faults[1]?.with?.["groups"], [["peer-1"], ["peer-2"]]);
  });
});

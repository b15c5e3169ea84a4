import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { PeerView } from "../../../src/p2p/cluster/mod.ts";
import type { LiveEvent } from "../../../src/web/live/mod.ts";
import { RunHistory } from "../../../src/web/page/history/history.ts";
import { listEndedDownloads } from "../../../src/web/page/live/downloads.ts";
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
    const history = new RunHistory(PEERS.map(({ id }) => id), [], 1_000);
    const vote = { peer: "peer-3", epoch: 5, candidate: "peer-2", write: 7 };
    history.add(
      lines.convert([
        happens(1_100, "election.candidate", { peer: "peer-2", epoch: 5 }),
        happens(1_101, "election.grant", vote),
        happens(1_101, "election.grant", { ...vote, peer: "peer-1" }),
        happens(1_101, "election.persist_failed", { peer: "peer-1", write: 7, why: "disk full" }),
        happens(1_101, "election.persisted", { peer: "peer-3", write: 7 }),
        happens(1_102, "peer.role", { peer: "peer-2", role: "tracker", epoch: 5 }),
      ]),
      1_200,
    );
    const tracker = history.at(0, 1_000)!;
    assert.deepEqual([tracker.role, tracker.epoch], ["tracker", 4]);
    // It was tracker before the page looked.
    assert.ok(history.predatesTrace(tracker));
    assert.ok(!history.predatesTrace(history.at(1, 1_200)!));
    const messages = [...history.messages.between(1_090, 1_110)].map((
      { kind, from, to },
    ) => [kind, from, to]);
    assert.deepEqual(messages, [["vote", 1, 0], ["vote", 1, 2], ["vote_reply", 2, 1]]);
    assert.deepEqual(
      history.events.map(({ text }) => text).filter((text) => /votes? for/.test(text)),
      [
        "peer-1 cannot vote for peer-2 in epoch 5: disk full",
        "peer-3 votes for peer-2 in epoch 5",
      ],
    );
  });

  it("lists how the latest download of each file by each peer ended", () => {
    const file = (peer: string, name: string) => ({ peer, name, fileId: name, size: 100 });
    const lines = new LiveTraceBuilder(PEERS, 0).convert([
      happens(10, "download.progress", file("peer-1", "done")),
      happens(11, "download.done", { ...file("peer-1", "done"), from: { "peer-3": 100 } }),
      happens(11.5, "download.done", { ...file("peer-1", "done"), name: "twin" }),
      happens(12, "download.failed", { ...file("peer-1", "stopped"), error: { code: "aborted" } }),
      happens(13, "download.failed", { ...file("peer-1", "bad"), error: { code: "disk_failed" } }),
      happens(14, "download.progress", file("peer-2", "interrupted")),
      happens(15, "download.progress", file("peer-2", "resumed")),
      happens(16, "download.progress", file("peer-3", "running")),
      happens(20, "peer.down", { peer: "peer-2" }),
      happens(90_000, "download.progress", file("peer-2", "resumed")),
    ]);
    assert.deepEqual(listEndedDownloads(lines).map(({ name, outcome }) => [name, outcome]), [
      ["interrupted", "interrupted: peer-2 exited"],
      ["bad", "failed: it could not be written to disk"],
      ["stopped", "stopped"],
      ["twin", "done, from here"],
      ["done", "done, from peer-3"],
    ]);
  });

  it("replaces the outcome of a download with that of a later request that has no event", () => {
    const failed = (t: number, code: string) => {
      const data = { fileId: "f", name: "a.txt", error: { code } };
      return { v: 1, seq: t, t, kind: "download.failed", peer: "peer-1", data } as const;
    };
    const outcomes = (...lines: ReturnType<typeof failed>[]) =>
      listEndedDownloads(lines).map(({ outcome }) => outcome);
    assert.deepEqual(outcomes(failed(5, "disk_failed"), failed(5, "no_tracker")), [
      "failed: no tracker responded",
    ]);
    assert.deepEqual(outcomes(failed(9, "odd"), failed(5, "no_tracker")), [
      "failed: see the log of peer-1",
    ]);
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
});

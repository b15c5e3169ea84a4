import assert from "node:assert/strict";
import { test } from "node:test";
import { flowsAt } from "../../../src/web/page/history/flows.ts";
import { costly } from "../../support/costly.ts";
import { indexEvents, simulateFrames } from "./frames.ts";

const PEERS = ["a", "b", "c"];

const source = (holder: string, rest = {}) => ({ holder, bytes: 1, rate: 1, inFlight: 1, ...rest });
const progress = (peer: string, sources: object[], rest = {}) => ({
  kind: "download.progress",
  peer,
  data: { id: "d1", fileId: "f", name: "film", size: 8, done: 2, sources, ...rest },
});
const RUNNING = progress("c", [source("a"), source("b")]);

function arrowsAfter(...events: object[]): string[] {
  return flowsAt(indexEvents(PEERS, events), events.length)
    .map(({ holder, receiver }) => `${PEERS[holder]}>${PEERS[receiver]}`);
}

costly.test("the diagram shows a download from its holder to its receiver while it runs", async () => {
  const frameAt = await simulateFrames({
    cluster: { peers: 2, lines: [{ up: "16KiB/s" }] },
    work: [
      { at: "0s", do: "add-file", who: 1, file: "film", size: "4KiB" },
      { at: "200ms", do: "download", who: 2, file: "film" },
    ],
    until: "600ms",
  });
  assert.deepEqual(
    [190, 300, 590].map((t) => frameAt(t).flows),
    [[], [{ holder: 0, receiver: 1, name: "film", fraction: 0 }], []],
  );
});

test("a flow has the fraction of the file that had arrived at that time", () => {
  const history = indexEvents(PEERS, [RUNNING, progress("c", [source("a")], { done: 6 })]);
  assert.deepEqual([0, 1].map((t) => flowsAt(history, t)[0]?.fraction), [0.25, 0.75]);
});

test("a holder's crash, pause or partition removes only its flow", () => {
  assert.deepEqual(arrowsAfter(RUNNING), ["a>c", "b>c"]);
  const faults = [
    { kind: "peer.down", peer: "a" },
    { kind: "fault.pause", data: { peers: ["a"] } },
    { kind: "fault.partition", data: { peers: PEERS, groups: [["a"], ["b", "c"]] } },
  ];
  for (const fault of faults) assert.deepEqual(arrowsAfter(RUNNING, fault), ["b>c"], fault.kind);
});

test("a restarted receiver has no flow until its download resumes", () => {
  const restart = ["peer.down", "peer.up"].map((kind) => ({ kind, peer: "c" }));
  assert.deepEqual(arrowsAfter(RUNNING, ...restart), []);
  assert.deepEqual(arrowsAfter(RUNNING, ...restart, RUNNING), ["a>c", "b>c"]);
});

test("a failure ends the flows of all requests for the file", () => {
  const joined = progress("c", [source("a")], { id: "d2" });
  const failed = { kind: "download.failed", peer: "c", data: { id: "d1", fileId: "f" } };
  assert.deepEqual(arrowsAfter(RUNNING, joined, failed), []);
});

test("an idle holder and a holder that never delivers have no flow", () => {
  const report = progress("c", [source("a", { inFlight: 0 }), source("b", { bytes: 0 })]);
  assert.deepEqual(arrowsAfter(report, report), []);
});

test("two files between the same peers share one flow", () => {
  const second = progress("c", [source("a")], { fileId: "g" });
  assert.deepEqual(arrowsAfter(RUNNING, second), ["a>c", "b>c"]);
});

test("each receiver of a large swarm keeps the flow from its fastest holder", () => {
  const peers = Array.from({ length: 100 }, (_, i) => `p${i}`);
  const sources = [source("p0"), source("p1", { rate: 9 }), source("p2")];
  const history = indexEvents(peers, peers.slice(3).map((peer) => progress(peer, sources)));
  assert.deepEqual(flowsAt(history, 100).map(({ holder }) => holder), Array(97).fill(1));
});

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Cluster } from "../../../src/p2p/cluster/mod.ts";
import { ClusterTraceFormatter } from "../../../src/cli/lab/trace_text.ts";
import { makeStyle } from "../../../src/cli/io.ts";
import { createClusterInjector } from "../../../src/lab/cluster/faults/inject.ts";
import { FaultRunner } from "../../../src/lab/core/faults/fault_runner.ts";
import type { TraceLine } from "../../../src/lab/run/mod.ts";
import type { Recorder } from "../../../src/lab/core/recorder.ts";
import { cutsBetween, cutsForShape } from "../../../src/lab/core/schedule/shapes.ts";
import { keyedRandom } from "../../../src/actor.ts";

/** What is told of these lines, without their times. */
function told(...lines: readonly Omit<TraceLine, "v" | "seq" | "t">[]): string[] {
  const teller = new ClusterTraceFormatter(makeStyle(false));
  return lines.flatMap((line, i) => [...teller.format({ v: 1, seq: i, t: i, ...line })])
    .map((text) => text.replace(/^ *[\d.]+s +/, ""));
}

const fault = (verb: string, peers: readonly string[], details: object, more = {}) => ({
  kind: "lab.fault",
  data: { id: "f1", planned: "f1", verb, peers, with: details, ...more },
});

test("the trace describes a partition by the peers that cannot reach each other", () => {
  const peers = ["peer-1", "peer-2", "peer-3", "peer-4", "peer-5"];
  const text = (cuts: unknown): string =>
    told(fault("partition", [], { cuts }, { for: 1_000 }))[0]!;
  assert.equal(
    text(cutsBetween([["peer-1", "peer-4"], ["peer-2", "peer-3", "peer-5"]], peers, false)),
    "partition peer-1 peer-4 / peer-2 peer-3 peer-5 for 1.00 s",
  );
  assert.equal(
    text(cutsForShape({ shape: "one-way", peers, who: ["peer-2"] }, keyedRandom(1))),
    "partition peer-2 cannot reach peer-1 peer-3 peer-4 peer-5 for 1.00 s",
  );
  const bridge = cutsForShape({ shape: "bridge", peers, who: ["peer-3"] }, keyedRandom(1));
  assert.match(text(bridge), /^partition peer-\d peer-\d \/ peer-\d peer-\d for 1\.00 s$/);
  assert.match(
    text(cutsForShape({ shape: "ring", peers, who: [] }, keyedRandom(1))),
    /^partition peer-1 cannot reach peer-\d peer-\d, peer-2 cannot reach/,
  );
});

test("the trace describes a fault with its parameters at its start and at its end", () => {
  assert.deepEqual(
    told(
      fault("link", ["peer-1"], { to: ["peer-2"], loss: 0.1, delay: 5, both: true }, { for: 100 }),
      { kind: "lab.undone", data: { id: "f1" } },
    ),
    [
      "link peer-1 to peer-2 (loss 10 %, delay 5 ms, in both directions) for 100 ms",
      "link peer-1 to peer-2 (loss 10 %, delay 5 ms, in both directions) is over",
    ],
  );
});

test('the trace says "steps down" only for a tracker, not for a candidate', () => {
  const of = (role: string) => {
    const data = { why: "higher_epoch" };
    return told({ kind: "election.stepdown", peer: "peer-2", epoch: 3, role, data });
  };
  assert.deepEqual(
    [...of("tracker"), ...of("precandidate")],
    [
      "peer-2  steps down in epoch 3: higher epoch",
      "peer-2  is no longer a candidate in epoch 3: higher epoch",
    ],
  );
});

test("the trace shows a vote once it is on disk, and reports a failed write instead of the vote", () => {
  const step = (kind: string, data: object): Omit<TraceLine, "v" | "seq" | "t"> => ({
    kind: `election.${kind}`,
    peer: "peer-2",
    epoch: 3,
    data: { ...data },
  });
  const grant = step("grant", { candidate: "peer-1", write: 4, again: false });
  assert.deepEqual(told(grant), []);
  assert.deepEqual(told(grant, step("persisted", { write: 4 })), [
    "peer-2  votes for peer-1 in epoch 3",
  ]);
  assert.deepEqual(
    told(
      grant,
      step("persist_failed", { write: 4, why: "no room" }),
      step("persisted", { write: 5 }),
    ),
    ["peer-2  cannot vote for peer-1 in epoch 3: no room"],
  );
});

test("a fault that fails while it is being undone is recorded only once", async () => {
  const notes: string[] = [];
  const cluster = {
    view: () => [{ id: "peer-1", up: true, role: "follower", epoch: 1, tracker: undefined }],
    restart: () => Promise.reject(new Error("no")),
  };
  const desk = new FaultRunner({
    injector: createClusterInjector(cluster as unknown as Cluster),
    recorder: { record: (_t: number, kind: string) => notes.push(kind) } as unknown as Recorder,
    seed: "1",
    onNote() {},
    now: () => 0,
    at: () => ({ [Symbol.dispose]() {} }),
  });
  desk.fire({ id: "f4", when: { at: 0 }, verb: "restart", who: "peer-1" }, 1);
  await desk.undoAll();
  assert.deepEqual(notes, ["lab.fault", "lab.failed"]);
});

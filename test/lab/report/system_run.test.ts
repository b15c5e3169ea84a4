import assert from "node:assert/strict";
import { test } from "node:test";
import type { FiredFault, TraceLine } from "../../../src/lab/core/results/run_result.ts";
import { fitAxis } from "../../../src/lab/report/axes.ts";
import { renderSystemRun } from "../../../src/lab/report/system_run.ts";

type Line = Pick<TraceLine, "t" | "kind" | "data">;

function operation(outcome: string, t: number): Line {
  const data = { client: "client 1", call: "get()", begin: t - 1, outcome, result: "" };
  return { t, kind: "lab.operation", data };
}

/** Renders a run of the actors `a` and `b`, in which `client 1` calls `a`. */
function render(
  more: readonly Line[],
  fault?: Pick<FiredFault, "verb" | "peers" | "with">,
): string {
  const ask = { kind: "ask", from: "client 1", to: "a", method: "get", text: "asks a: get()" };
  const lines = [
    ...["a", "b"].map((actor) => ({ t: 0, kind: "actor.started", data: { actor } })),
    ...fault ? [{ t: 1, kind: "lab.fault", data: { ...fault, id: "f1" } }] : [],
    { t: 3, kind: "lab.message", data: { ...ask, sent: 2 } },
    operation("ok", 4),
    ...more,
  ].map((line, seq) => ({ v: 1 as const, seq, ...line }));
  const fired = fault ? [{ ...fault, id: "f1", planned: "f1", at: 1, undoneAt: 9 }] : [];
  return renderSystemRun({ why: "the run", result: { ms: 10, fired, checks: [] }, lines }).text;
}

function listDiagramLanes(page: string): string[] {
  const names = /<g font-weight="700">([^]*?<\/g>)<\/g>/.exec(page)![1]!;
  return [...names.matchAll(/<title>(.*?)<\/title>/g)].map(([, name]) => name!);
}

test("the timeline distinguishes a refusal from an operation that never ended", () => {
  const page = render([operation("error", 6), operation("pending", 8)]);
  const legendOf = (outcome: string): string => {
    const [, color] = new RegExp(`class="${outcome}"[^>]*fill="(.*?)"`).exec(page)!;
    return new RegExp(`fill="${color}" /></svg> (.*?)</span>`).exec(page)![1]!;
  };
  assert.match(legendOf("error"), /refusal/);
  assert.match(legendOf("pending"), /never ended/);
});

test("a partition into groups has a lane and a dot for each of its actors", () => {
  const page = render([], {
    verb: "partition",
    peers: [],
    with: { cuts: [["a", ["b"]], ["b", ["a"]]] },
  });
  assert.deepEqual(listDiagramLanes(page), ["a", "b", "client 1"]);
  assert.equal(/class="step-fault"[^]*?<title>/.exec(page)![0].match(/<circle/g)?.length, 2);
});

test("a fault of all clients is marked on the lane of each client", () => {
  const page = render([], { verb: "link", peers: ["clients"], with: { to: ["a"], loss: 0.5 } });
  assert.deepEqual(listDiagramLanes(page), ["a", "client 1"]);
  assert.match(/data-lane="client 1"[^]*?<\/g>/.exec(page)![0], /class="fault"/);
});

test("a line break in a log is a line break in the history, and an arrow in the diagram", () => {
  const page = render([{ t: 5, kind: "lab.log", data: { actor: "a", text: "one\ntwo\x07" } }]);
  assert.ok(page.includes("<td>logs one\ntwo\\x07</td>") && page.includes("a logs one ↵ two"));
});

test("the label of a tiny tick is short enough for the margin of a chart", () => {
  const { ticks } = fitAxis([0.00002, 0.5], "count", [0, 100]);
  assert.deepEqual(ticks.slice(0, 2).map(({ label }) => label), ["1e-5", "0.0001"]);
});

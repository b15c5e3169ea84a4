import assert from "node:assert/strict";
import { test } from "node:test";
import { MessageCounter } from "../../../src/lab/core/message_counter.ts";
import { outageSamples, overlapSamples } from "../../../src/lab/core/outage_samples.ts";
import type { Outage } from "../../../src/lab/core/outages.ts";
import { computeMatrixFigures } from "../../../src/lab/summary/matrix.ts";
import { summarise } from "../../../src/lab/summary/summarise.ts";
import { result } from "../summary/results.ts";

const END = { at: 3_000, healedAt: 2_000 };

function takeover(at: number, until: number): Outage {
  const next = { leader: "b", epoch: 2, since: until };
  return { at, until, lost: { leader: "a", epoch: 1, since: 0 }, next, wins: [next] };
}

test("an election after the run undid its faults is not measured", () => {
  const outages = [takeover(500, 600), takeover(2_080, 2_090)];
  const { spurious, unavailable } = outageSamples(outages, END, new MessageCounter());
  assert.deepEqual([spurious!.values, unavailable!.values], [[1], [100]]);
  const overlap = overlapSamples([{ at: 2_080, claiming: 2, serving: 2 }], END);
  assert.deepEqual(overlap["several-leaders"]!.values, [0]);
});

test("an open outage counts until the run undoes its faults, as a lower bound", () => {
  const { unavailable } = outageSamples([takeover(1_500, 2_400)], END, new MessageCounter());
  assert.deepEqual(unavailable, { unit: "ms", values: [], unfinished: [500] });
});

test("a rate refers to the time before the run undid its faults", () => {
  const run = result(1, [], {
    ms: 3_000,
    healedAt: 2_000,
    stats: { unavailable: 500, spurious: 1 },
  });
  const { unavailable, needless } = computeMatrixFigures([[run]])[0]!;
  assert.deepEqual([unavailable.value, needless.value], [0.25, 30]);
  assert.equal(summarise([run]).spurious.perHour, 1_800);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { culpritOf, runSchedule, shrink } from "../../../src/lab.ts";
import { runTrial } from "../../../src/lab/shrink/trial.ts";
import { costly } from "../../support/costly.ts";
import type { ChainParams } from "../system/chain.ts";
import { runChain } from "../system/chain_support.ts";

/** The token needs 300 ms to reach the last node. */
const SLOW: ChainParams = { nodes: 6, latency: 50 };
const LOSS = "faults: [{ at: 0ms, do: link, who: n1, to: n2, loss: 100%, for: 60ms }]";

async function shrinkChain(params: ChainParams, text: string) {
  const { schedule, result } = await runChain(params, text);
  const culprit = culpritOf(result)!;
  return (await shrink({ schedule, fired: result.fired, seed: "1", culprit, jobs: 1 })).schedule;
}

costly.test("shrink() keeps the fault that prevents progress, and enough time", async () => {
  const small = await shrinkChain(SLOW, `until: 400ms\n${LOSS}`);
  assert.equal(small.faults.length, 1);
  assert.ok(small.until < 400);
  const calm = await runSchedule({ ...small, faults: [] }, { seed: 1, mode: "sim" });
  assert.equal(calm.verdict, "pass");
});

test("a shortened run does not count if it fails without faults, or they only delay it", async () => {
  const delay = "faults: [{ at: 0ms, do: link, who: n1, to: n2, delay: 100ms, for: 60ms }]";
  const { result } = await runChain(SLOW, `until: 400ms\n${LOSS}`);
  for (
    const [faults, until, counts] of [
      [LOSS, 70, false],
      [LOSS, 260, true],
      [delay, 260, false],
    ] as const
  ) {
    const { schedule, check } = await runChain(SLOW, `until: ${until}ms\n${faults}`);
    assert.equal(check("arrived")?.verdict, "fail");
    const trial = { schedule, seeds: ["1"], culprit: culpritOf(result)!, fullUntil: 400, ms: 1 };
    assert.equal((await runTrial(trial)).seedIndex === 0, counts, `${faults} until ${until}`);
  }
});

costly.test("shrink() shortens a run whose failure points at an event", async () => {
  const small = await shrinkChain(
    { mistake: "assertion" },
    "until: 400ms\nexpect: { always: [no-errors] }",
  );
  assert.ok(small.until < 50, `${small.until}`);
});

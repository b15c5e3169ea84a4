import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario } from "../../../src/lab.ts";

test("a range of delays on a link is its shortest delay with jitter", async () => {
  for (const [more, jitter] of [["", 500], [", jitter: 20ms", 520]] as const) {
    const fault = `{ at: 1s, do: link, who: 1, delay: 100ms..600ms${more} }`;
    const { schedule } = await parseScenario(`scenario: s\nfaults: [${fault}]`);
    assert.deepEqual(schedule.faults[0]!.with, { delay: 100, jitter });
  }
});

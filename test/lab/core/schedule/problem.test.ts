import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario } from "../../../../src/lab/scenario/parse_scenario.ts";

test("parseScenario() asks for an integer only where fractions are invalid", async () => {
  await assert.rejects(
    parseScenario("scenario: x\nfaults: [{ at: 1s, do: clock, rate: fast }]"),
    /rate is "fast", expected a number greater than 0$/,
  );
  await assert.rejects(
    parseScenario("scenario: x\nruns: { seed: 1.5 }"),
    /seed is 1.5, expected an integer of at least 0$/,
  );
});

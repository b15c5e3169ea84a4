import assert from "node:assert/strict";
import { simulateOpening } from "../../src/web/page/opening.ts";
import { withFault } from "../../src/web/page/scenario_text.ts";
import { knownIssue } from "../support/known_issue.ts";

const SCENARIO = `scenario: s
cluster: { peers: 3, files: { per-peer: 1, size: 512KiB }, limits: { up: 1MiB/s } }
work:
  - { at: 10ms, do: download, who: all, file: peer-1-1.bin, arrivals: { interval: 100ms } }
until: 50ms
`;
const FAULT_AT_MS = 150;

async function listEarlierEvents(text: string): Promise<string[]> {
  const { lines } = await simulateOpening({ text, seed: "1" }, {
    lines: Infinity,
    ms: FAULT_AT_MS,
  });
  return lines.filter(({ t }) => t < FAULT_AT_MS).map(({ t, kind }) => `${t} ${kind}`);
}

knownIssue("In the player, a fault after `until` can change earlier downloads", {
  failsWith: /the past has changed/,
}, async () => {
  const before = await listEarlierEvents(SCENARIO);
  assert.ok(Number.parseFloat(before.at(-1)!) > 110, "the downloads outlast the next arrival");
  const edited = withFault(SCENARIO, { verb: "crash", who: "peer-2" }, FAULT_AT_MS);
  assert.deepEqual(await listEarlierEvents(edited), before, "the past has changed");
});

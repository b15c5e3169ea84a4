import assert from "node:assert/strict";
import { MBIT, startTogether, VirtualLine } from "../distributed/net/transport/virtual_line.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("Downloads slow down if the round trip varies widely", {
  failsWith: /the sender used too little of the line/,
}, () => {
  const line = new VirtualLine(20 * MBIT, 100);
  // The added delay changes to another pseudorandom value every 100 ms.
  line.jitterMs = (at) => Math.abs(Math.sin(Math.floor(at / 100)) * 1e6) % 300;
  const use = line.measureUse(300_000, ...startTogether(line, 1));
  assert.ok(use > 0.6, `the sender used too little of the line: ${use}`);
});

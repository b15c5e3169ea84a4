import assert from "node:assert/strict";
import { askWhileMoving, toRing } from "../keys/replicas/asks_at_stop.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("An ask from onTerminate can time out while its key moves", {
  failsWith: /the asks waited for the move/,
}, async () => {
  const outcomes = await askWhileMoving(([first], [second]) => toRing([first, second]));
  assert.equal(outcomes.length, 2);
  assert.ok(!outcomes.includes("timeout"), "the asks waited for the move");
});

import assert from "node:assert/strict";
import { countCleanups } from "../actors/supervision/many_children.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("A large dynamic supervisor can kill children in other threads before their cleanup", {
  failsWith: /the number of cleanups/,
}, async () => {
  assert.equal(await countCleanups(500, { pool: "shared" }), 500, "the number of cleanups");
});

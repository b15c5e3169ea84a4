import assert from "node:assert/strict";
import { actor, createSystem, dynamicSupervisor } from "../../src/mod.ts";
import { knownIssue } from "../support/known_issue.ts";

const CHILDREN = 500;

knownIssue("A large dynamic supervisor can kill children before their cleanup begins", {
  failsWith: /the number of cleanups/,
}, async () => {
  let cleanups = 0;
  const start = actor((ctx) => {
    ctx.onTerminate(() => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
      cleanups++;
    });
    return {};
  });
  await using system = await createSystem({ onCrash: () => {} });
  const { ask } = await system.spawn(dynamicSupervisor({}, { start, shutdown: 100 }));
  for (let i = 0; i < CHILDREN; i++) await ask.startChild();
  await system.shutdown();
  assert.equal(cleanups, CHILDREN, "the number of cleanups");
});

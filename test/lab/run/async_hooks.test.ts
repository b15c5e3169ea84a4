import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { parseScenario, runSchedule } from "../../../src/lab.ts";

test("a simulated cluster uses no AsyncLocalStorage, which slows down every promise", async () => {
  const { schedule } = await parseScenario("scenario: s\ncluster: { peers: 2 }\nuntil: 100ms");
  const { prototype } = AsyncLocalStorage;
  const { run } = prototype;
  let uses = 0;
  prototype.run = function (this: AsyncLocalStorage<unknown>, ...args: unknown[]) {
    uses++;
    return Reflect.apply(run, this, args);
  };
  try {
    await runSchedule(schedule, { seed: 1, mode: "sim" });
  } finally {
    prototype.run = run;
  }
  assert.equal(uses, 0);
});

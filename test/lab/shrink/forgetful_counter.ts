// A counter that a crash resets, with checks that tempt a shrinker to change the test.

import assert from "node:assert/strict";
import { actor, child, fromModule, moduleUrl, supervisor } from "../../../src/actor.ts";
import type { SystemModule } from "../../../src/lab.ts";

export const counter = actor(() => {
  let count = 0;
  return { add: () => ++count, count: () => count };
});

const start = fromModule<typeof counter>(
  moduleUrl("./forgetful_counter.ts", import.meta.url),
  "counter",
);

export const root: SystemModule["root"] = supervisor({ intensity: 100 }, [
  child({ id: "counter", name: "counter", start, placement: "thread" }),
]);

export const work: SystemModule["work"] = async (run) => {
  await run.registry.via<{ add(): number }>("counter").ask.add();
};

export const checks: SystemModule["checks"] = {
  async remembers({ registry, params }) {
    const count = await registry.via<{ count(): number }>("counter").ask.count();
    if (!params["isFixed"]) assert.equal(count, 1);
  },
  warm: (run) => run.now() >= 300,
};

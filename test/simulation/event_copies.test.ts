import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, createSystem } from "../../src/actor.ts";
import { Encoder } from "../../src/actors/codec/deep_copy.ts";

const emitter = actor((ctx) => ({
  emitAndChange() {
    const data = { probes: [1] };
    ctx.emit("probe", data);
    data.probes.push(2);
  },
}));

for (const placement of ["local", "thread"] as const) {
  test(`one copy isolates a simulated event from later changes (${placement})`, async () => {
    const received: unknown[] = [];
    await using system = await createSystem({ runtime: "simulation", seed: 1 });
    system.on("probe", ({ data }) => received.push(data));
    const ref = await system.spawn(emitter, undefined, { placement });
    const { copy } = Encoder.prototype;
    let copies = 0;
    Encoder.prototype.copy = function (value) {
      if (value?.probes !== undefined) copies++;
      return copy.call(this, value);
    };
    try {
      await ref.ask.emitAndChange();
    } finally {
      Encoder.prototype.copy = copy;
    }
    await system.shutdown();
    assert.deepEqual([received, copies], [[{ probes: [1] }], 1]);
  });
}

test("ctx.emit() in a simulated thread throws instead of dropping data", async () => {
  const received: unknown[] = [];
  await using system = await createSystem({ runtime: "simulation", seed: 1, onCrash: false });
  system.on("visited", ({ data }) => received.push(data));
  const crawler = actor((ctx) => ({
    visit: () => ctx.emit("visited", { id: 7, url: new URL("https://example.invalid/") }),
  }));
  const ref = await system.spawn(crawler, undefined, { placement: "thread" });
  await assert.rejects(ref.ask.visit(), { code: "not_cloneable", message: /data\.url/ });
  assert.deepEqual(received, []);
});

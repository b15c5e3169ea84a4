import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, supervisor } from "../../../../src/actor.ts";
import { simulate } from "../../../../src/testing.ts";

const TOTAL = 1_000;

// Otherwise an endless producer would send millions of messages in each simulated second.
test("a sender that awaits ready() pauses during a partition, and then resumes", async () => {
  let sent = 0;
  const consumer = actor(() => ({ update() {} }));
  const producer = actor((ctx) => ({
    async produce() {
      const ref = ctx.registry.via<{ update(): void }>("consumer");
      for (; sent < TOTAL; sent++) {
        await ref.ready();
        ref.tell.update();
      }
    },
  }));
  const root = supervisor({}, [
    child({ id: "consumer", name: "consumer", start: consumer, placement: "thread" }),
    child({ id: "producer", name: "producer", start: producer, placement: "thread" }),
  ]);
  await using world = await simulate({ root, seed: 1 });

  const partition = world.faults.partition([["producer"], ["consumer"]]);
  world.registry.via<{ produce(): void }>("producer").tell.produce();
  await world.advance(1_000);
  assert.equal(sent, 256);

  await partition.undo();
  await world.advance(100);
  assert.equal(sent, TOTAL);
});

import assert from "node:assert/strict";
import { actor, child, supervisor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";
import { knownIssue } from "../support/known_issue.ts";

const TOTAL = 10_000;

knownIssue("Messages that a fault with `only` holds cause no backpressure", {
  failsWith: /the sender never paused/,
}, async () => {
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
  world.faults.link(["producer"], ["consumer"], { only: ["update"], held: true });
  world.registry.via<{ produce(): void }>("producer").tell.produce();
  await world.advance(1_000);
  assert.ok(sent < TOTAL, "the sender never paused");
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";

const recorder = actor((ctx) => {
  const items: number[] = [];
  return {
    wait: (ms: number) => ctx.sleep(ms),
    startTimer: () => void ctx.after(1, () => {}),
    add: (item: number) => void items.push(item),
    list: () => items,
  };
});

for (const [overflow, kept] of [["drop_newest", [1, 2]], ["drop_oldest", [3, 4]]] as const) {
  for (const placement of ["local", "thread"] as const) {
    test(`a mailbox with ${overflow} keeps its capacity after a timer (${placement})`, async () => {
      await using world = await simulate({ seed: 1 });
      const mailbox = { capacity: 2, overflow };
      const ref = await world.spawn(recorder, undefined, { placement, mailbox });
      await ref.ask.startTimer();
      await world.advance(10);
      ref.tell.wait(1_000);
      await world.advance(10);
      for (let item = 1; item <= 4; item++) ref.tell.add(item);
      await world.advance(2_000);
      assert.deepEqual(await ref.ask.list(), kept);
    });
  }
}

costly.test("drop_oldest returns the credits of the messages that it drops", async () => {
  await using world = await simulate({ seed: 1 });
  const mailbox = { capacity: 1, overflow: "drop_oldest" } as const;
  const ref = await world.spawn(recorder, undefined, { placement: "thread", mailbox });
  ref.tell.wait(1_000);
  await world.advance(10);
  // A sending thread has at most 4,096 credits.
  for (let item = 1; item <= 5_000; item++) ref.tell.add(item);
  await world.advance(2_000);
  assert.deepEqual(await ref.ask.list(), [5_000]);
});

test("a full mailbox with stop crashes its actor", async () => {
  await using world = await simulate({ seed: 1 });
  const mailbox = { capacity: 1, overflow: "stop" } as const;
  const ref = await world.spawn(recorder, undefined, { mailbox });
  const down = world.system.down(ref);
  for (const item of [1, 2]) ref.tell.add(item);
  assert.equal((await down).reason.kind, "error");
});

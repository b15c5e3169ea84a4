import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, transfer } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";

const member = actor(() => {
  const received: number[] = [];
  return {
    take(bytes: Uint8Array) {
      received.push(...bytes);
      bytes.fill(0);
    },
    received: () => received,
  };
});

for (const placements of [["thread"], ["local", "local", "thread"]]) {
  test(`publish() delivers a transferred buffer to a group of ${placements.length}`, async () => {
    await using world = await simulate({ seed: 1 });
    const refs = await Promise.all(
      placements.map((placement) => world.spawn(member, undefined, { placement })),
    );
    for (const ref of refs) await world.registry.join("room", ref);
    // Only the first call has to wait for the list of members.
    for (const bytes of [Uint8Array.of(1, 2), Uint8Array.of(3)]) {
      assert.equal(await world.registry.publish("room", "take", transfer(bytes)), refs.length);
      assert.equal(bytes.length, 0);
    }
    for (const ref of refs) assert.deepEqual(await ref.ask.received(), [1, 2, 3]);
  });
}

test("a channel detaches a transferred buffer, and delivers it to every reader", async () => {
  await using world = await simulate({ seed: 1 });
  const camera = await world.spawn(actor((ctx) => {
    const frames = ctx.channel<Uint8Array>();
    return {
      watch: () => frames.subscribe(),
      capture() {
        const frame = Uint8Array.of(1, 2);
        frames.publish(transfer(frame));
        return frame.length;
      },
    };
  }));
  const streams = [await camera.ask.watch(), await camera.ask.watch()];
  assert.equal(await camera.ask.capture(), 0);
  for (const stream of streams) {
    assert.deepEqual((await stream[Symbol.asyncIterator]().next()).value, Uint8Array.of(1, 2));
  }
});

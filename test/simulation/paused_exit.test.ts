import assert from "node:assert/strict";
import { test } from "node:test";
import { actor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";

test("a paused thread that exits still sends the tells that it holds", async () => {
  const count = 5_000;
  let accountedFor = 0;
  await using world = await simulate({ seed: 1 });
  world.system.on("deadletter", () => accountedFor++);
  const target = await world.spawn(actor(() => ({ note: () => void accountedFor++ })));
  const sender = await world.spawn(actor(() => ({
    flood(ref) {
      for (let sent = 0; sent < count; sent++) ref.tell.note();
    },
  })));
  world.world.hang(target);
  await sender.ask.flood(target);
  world.world.hang(sender);
  world.world.exit(sender);
  world.world.resume(target);
  await world.advance(1_000);
  assert.equal(
    accountedFor,
    count,
    `${count - accountedFor} tells were neither handled nor reported`,
  );
});

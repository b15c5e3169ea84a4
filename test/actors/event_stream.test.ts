import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { test } from "node:test";
import { actor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";

test("closing a stream that waits in events.once() does not crash its actor", async () => {
  await using world = await simulate({ seed: 1 });
  const room = await world.spawn(actor((ctx) => ({
    async *watch() {
      const { signal } = ctx.request!;
      yield "ready";
      await once(new EventEmitter(), "change", { signal });
    },
    ping: () => "pong",
  })));
  const stream = await room.ask.watch();
  await stream.next();
  await world.advance(100);
  await stream.return();
  await world.advance(100);
  assert.equal(await room.ask.ping(), "pong");
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, type AnyRef, createSystem } from "../../../src/actor.ts";

const idle = actor(() => ({}));

test("spawn() keeps the signal that its options had at the call", async () => {
  await using system = await createSystem();
  const options = { signal: new AbortController().signal };
  const spawned = system.spawn(idle, undefined, options);
  options.signal = AbortSignal.abort();
  assert.equal((await system.stop(await spawned)).kind, "shutdown");
});

test("a refused spawn is no unhandled rejection if its parent stops at once", async () => {
  await using system = await createSystem();
  const parent = await system.spawn(actor((ctx) => ({
    quit() {
      void ctx.spawn(idle, undefined, { signal: AbortSignal.abort() });
      ctx.stop();
    },
  })));
  const down = system.down(parent);
  parent.tell.quit();
  assert.equal((await down).reason.kind, "normal");
});

test("an exit reaches the end of a long chain of links", async () => {
  await using system = await createSystem();
  const follower = actor((ctx, previous: AnyRef) => {
    ctx.link(previous);
    return {};
  });
  const first = await system.spawn(idle);
  let last: AnyRef = first;
  for (let n = 0; n < 2_000; n++) last = await system.spawn(follower, last);
  const down = system.down(last);
  await system.kill(first);
  assert.equal((await down).reason.kind, "killed");
});

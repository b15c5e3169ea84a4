// Tracers that keep their spans on async resources, instead of in an AsyncLocalStorage.

import assert from "node:assert/strict";
import { createHook, executionAsyncResource } from "node:async_hooks";
import { test } from "node:test";
import { actor, createSystem } from "../../src/actor.ts";

const skip = "Bun" in globalThis;

test("a tracer built on createHook() follows a tell between two actors", { skip }, async () => {
  const spans = new WeakMap();
  const readSpan = () => spans.get(executionAsyncResource());
  const hook = createHook({ init: (_id, _type, _by, resource) => spans.set(resource, readSpan()) });
  hook.enable();
  using _ = { [Symbol.dispose]: () => hook.disable() };
  await using system = await createSystem();
  const seen = Promise.withResolvers();
  const last = await system.spawn(actor(() => ({ finish: () => seen.resolve(readSpan()) })));
  const first = await system.spawn(actor(() => ({
    begin(next) {
      spans.set(executionAsyncResource(), "checkout");
      next.tell.finish();
    },
  })));
  first.tell.begin(last);
  assert.equal(await seen.promise, "checkout");
});

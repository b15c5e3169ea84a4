// An actor whose reply leaves its thread before its tells do, as happens on a busy computer.

import { actor } from "../../../src/mod.ts";

export default actor(async (ctx) => {
  const chat = await ctx.registry.waitFor<{ say(): void }>("chat.north", { timeout: 60_000 });
  return {
    ping() {},
    send(count: number) {
      queueMicrotask(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 80));
      for (let i = 0; i < count; i++) chat.tell.say();
    },
  };
});

// An actor whose thread blocks before it has posted its latest tells.

import { actor } from "../../../src/mod.ts";

/** The indexes in the shared array of `sendAndBlock`. */
export const [HAS_BLOCKED, MAY_CONTINUE] = [0, 1];

export default actor(async (ctx) => {
  const chat = await ctx.registry.waitFor<{ say(): void }>("chat.north", { timeout: 60_000 });
  return {
    greet: () => chat.ask.say(),
    sendAndBlock(count: number, flags: Int32Array) {
      for (let i = 0; i < count; i++) chat.tell.say();
      Atomics.store(flags, HAS_BLOCKED, 1);
      Atomics.wait(flags, MAY_CONTINUE, 0, 60_000);
    },
  };
});

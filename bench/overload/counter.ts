import { actor, type ActorContext } from "../../src/actor.ts";

export default actor(async (ctx: ActorContext) => {
  const count = await ctx.state(0);
  return { set: () => count.set(count.value + 1), assign: () => void count.value++ };
});

import { actor, type ActorContext, type ActorDefinition } from "../../../src/actor.ts";

const counter: ActorDefinition<string, { set(): Promise<void>; assign(): void }> = actor(
  async (ctx: ActorContext) => {
    const count = await ctx.state(0);
    return { set: () => count.set(count.value + 1), assign: () => void count.value++ };
  },
);

export default counter;

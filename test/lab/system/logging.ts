// A system whose actors write to the console.

import { actor, child, supervisor } from "../../../src/mod.ts";

const talker = actor((ctx, { mode }) => {
  if (mode !== "silent") console.info("starting");
  if (mode === "broken") throw new Error("no configuration");
  return {
    async greet() {
      ctx.emit("greeted", {});
      if (mode === "silent") return await ctx.sleep(10);
      console.log("hello %s", "Ada", { n: [1] });
      await ctx.sleep(10);
      console.error("later");
      setTimeout(() => console.warn("timer"), 5);
      if (mode === "flood") { for (let i = 0; i < 2_000; i++) console.log("x".repeat(20_000)); }
    },
  };
});

export const root = ({ params }) =>
  supervisor({}, [
    child({ id: "far", name: "far", start: talker, args: params, placement: "thread" }),
    child({ id: "near", name: "near", start: talker, args: params }),
  ]);

export async function work(run) {
  await run.registry.via("far").ask.greet();
  await run.sleep(50);
  await run.registry.via("near").ask.greet();
}

import assert from "node:assert/strict";
import { actor, keyed, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";
import { simulatedStorage } from "./simulated.ts";

costly.test("readers on all replicas keep up with 100 writers", async () => {
  const start = actor(async (ctx) => {
    const count = await ctx.state(0);
    const posts = ctx.channel();
    return { post: () => posts.publish(++count.value), watch: () => posts.subscribe() };
  });
  const root = supervisor({}, [keyed({ name: "c", start, storage: simulatedStorage(2) })]);
  await using world = await simulate({ root, seed: 1 });
  let [posted, mostBehind] = [0, 0];
  const streams = await Promise.all(
    ["c", "c.1", "c.2"].map((entry) => world.registry.via(`${entry}/a`).ask.watch()),
  );
  const readers = streams.map(async (stream) => {
    for (let read = 1; read <= 2_000; read++) {
      assert.equal((await stream.next()).value, read);
      mostBehind = Math.max(mostBehind, posted - read);
    }
  });
  const writers = Array.from({ length: 100 }, async () => {
    for (let n = 0; n < 20; n++, posted++) await world.registry.via("c/a").ask.post();
  });
  await Promise.all([...readers, ...writers]);
  assert.ok(mostBehind <= 300, `${mostBehind} behind`);
});

// Runs under Jest and Vitest, which load a test's modules themselves, with and without `--import`.
import { fromModule } from "troupe/actor";
import { everySeed, simulate } from "troupe/testing";

const counter = fromModule(new URL("./counter.js", import.meta.url));

test("each simulated thread has its own modules, which see virtual time", async () => {
  const results = [];
  await everySeed(2, async (world) => {
    for (const { ask } of [await world.spawn(counter), await world.spawn(counter)]) {
      results.push([...await ask.add(), ...await ask.years()].join());
    }
  });
  expect(results).toEqual(Array(4).fill("1,1,2,2024,2024"));
});

test("a TypeScript actor loads as in a real thread", async () => {
  const world = await simulate({ seed: 1 });
  const result = await world.spawn(fromModule(new URL("./typed_counter.ts", import.meta.url)))
    .then(async ({ ask }) => (await ask.add()).join(), (error) => error.message);
  await world.close();
  expect(result).toBe("1,1,2");
});

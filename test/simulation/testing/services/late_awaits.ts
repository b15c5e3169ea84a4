// Begins two asks and awaits the slow one; with `forget`, it never awaits the one that has failed
// meanwhile.
import process from "node:process";
import { actor } from "../../../../src/actor.ts";
import { simulate } from "../../../../src/testing.ts";

await using world = await simulate({ seed: 1, onCrash: false });
const quick = await world.spawn(
  actor(() => ({ fail: () => Promise.reject(new Error("no stamps")) })),
);
const slow = await world.spawn(actor(() => ({
  wait: () => new Promise<void>((resolve) => setTimeout(resolve, 100)),
})));
const failing = quick.ask.fail();
await slow.ask.wait();
if (!process.argv.includes("forget")) await failing.catch(() => {});

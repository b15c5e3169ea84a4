// An actor with state in an ES module and in a CommonJS file, for the tests of test runners.
import { actor } from "troupe/actor";
import legacy from "./legacy_counter.cjs";

let count = 0;
await new Promise((resolve) => setTimeout(resolve, 1_000));

export default actor(() => ({
  add: async () => [++count, legacy.add(), (await import("./legacy_counter.cjs")).add()],
  years: () => [new Date().getUTCFullYear(), legacy.year()],
}));

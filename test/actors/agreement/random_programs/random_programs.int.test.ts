// Checks the guarantees of docs/reference/semantics.md in random programs with blocked threads, slow cleanup
// and every way to exit. TROUPE_SEEDS, such as 1-30, replaces the seeds.

import process from "node:process";
import { test } from "node:test";
import { runProgram } from "./run.ts";

/** A program on real threads spends most of its time waiting. */
const CONCURRENT_PROGRAMS = 3;

function listSeeds(defaultRange: string): number[] {
  const [first, last = first] = (process.env.TROUPE_SEEDS ?? defaultRange).split("-").map(Number);
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

test("random programs keep the guarantees on real threads", async () => {
  const seeds = listSeeds("3-5");
  while (seeds.length > 0) {
    const batch = seeds.splice(0, CONCURRENT_PROGRAMS);
    await Promise.all(batch.map((seed) => runProgram(seed, "threads")));
  }
});

test("random programs keep the guarantees in simulation", async () => {
  for (const seed of listSeeds("1-15")) await runProgram(seed, "simulation");
});

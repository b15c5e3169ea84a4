import { execFile } from "node:child_process";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { moduleUrl } from "../../src/actor.ts";
import { RUNTIME } from "../../src/actors/runtime/mod.ts";
import { compare, runRounds } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";

const THREAD_COUNTS: readonly number[] = [5, 100, 500];

/** Measures the memory of an actor in its own thread, against a plain worker. */
export const memory: Section = {
  name: "memory",
  title: "memory of an actor in its own thread",
  async run() {
    const rows: Row[] = [];
    for (const count of THREAD_COUNTS) rows.push(await measurePerThread(count));
    return {
      rows,
      notes: [
        "Values are the growth of the process's RSS per thread. Each case runs in its own process.",
        "Same modules: a worker that loads the same modules as the actor's thread and waits for messages.",
      ],
    };
  },
};

async function measurePerThread(count: number): Promise<Row> {
  const results = await runRounds(1, {
    actor: () => runMemoryFixture("actors", count),
    same: () => runMemoryFixture("workers", count),
  }, 0);
  return {
    name: `per thread, ${count} alive`,
    unit: "B",
    ...compare(results, "actor", "same", "worker, same modules"),
  };
}

async function runMemoryFixture(what: "actors" | "workers", count: number): Promise<number> {
  const script = fileURLToPath(moduleUrl("../fixtures/memory.ts", import.meta.url));
  const before = RUNTIME === "deno" ? ["run", "-A"] : [];
  const args = [...before, script, what, String(count)];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  return Number(stdout);
}

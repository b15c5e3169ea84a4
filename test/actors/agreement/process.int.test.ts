// Tests what a simulation does to its process: uncaught errors, exits and warnings.

import assert from "node:assert/strict";
import { test } from "node:test";
import { runProgram } from "../runtime/run_program.ts";

const runCase = (name: string) => runProgram("simulates_process.ts", [name]);

test("an error in a main thread's timer is uncaught, and the simulation continues", async () => {
  const output = "uncaughtException failed\ncontinued\n";
  assert.deepEqual(await runCase("mainThreadTimer"), { code: 0, output });
});

test("process.exit() in a simulated thread neither ends nor fails a search", async () => {
  assert.deepEqual(await runCase("exitInSearch"), { code: 0, output: "nodedown\n".repeat(4) });
});

test("a listener for an actor's unhandled rejection can exit the process", async () => {
  assert.deepEqual(await runCase("exitInListener"), { code: 7, output: "" });
});

test("a simulation warns about each option that it ignores", async () => {
  const { code, output } = await runCase("ignoredOptions");
  const names = [...output.matchAll(/ignores the option "(\w+)"/g)].map(([, name]) => name);
  assert.deepEqual([code, names], [0, ["steps", "shutdownOnSignals", "worker", "heap"]]);
});

test("an unhandled rejection crashes a simulated thread, and is reported to the process", async () => {
  const { output } = await runCase("rejectionInWorker");
  assert.deepEqual(output.trim().split("\n").sort(), ["exited failed", "reported failed"]);
});

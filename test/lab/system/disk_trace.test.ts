import assert from "node:assert/strict";
import { test } from "node:test";
import { listSteps } from "../../../src/lab/report/diagram_steps.ts";
import { digestSystemRun } from "../../../src/lab/report/system_digest.ts";
import { runSystem } from "./support.ts";

test("a replay and a diagram show the write that a crash has lost", async () => {
  const result = await runSystem(
    "./unsynced.ts",
    "faults: [{ at: 50ms, do: crash, who: log, unsynced: lost }]\nuntil: 200ms",
  );
  const digest = digestSystemRun({ lines: result.lines, result } as never, new Set());
  const loss = "loses an unsynced write to /orders";
  const rows = digest.rows.filter(({ narration }) => narration.text === loss);
  assert.deepEqual(rows.map(({ narration }) => narration.peer), ["log"]);
  const steps = listSteps(digest, [], 200).filter(({ t }) => t >= 50);
  assert.deepEqual(steps.map(({ label }) => label), ["crashes", loss, "restarts"]);
});

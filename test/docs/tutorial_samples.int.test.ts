import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { parseScenario, runMany } from "../../src/lab.ts";
import { ROOT } from "./troupe.ts";

test("the seeds of the tutorial's scenario crash at different points of a heartbeat", async () => {
  const text = await readFile(new URL("docs/how-to/lab.md", ROOT), "utf8");
  const { schedule } = await parseScenario(/^```yaml\n([^]*?)^```$/m.exec(text)![1]!);
  const results = await runMany(schedule, { seeds: [1, 2, 3, 4], mode: "sim" });
  const times = results.map(({ stats }) => stats.failovers[0]!.all);
  assert.ok(Math.max(...times) - Math.min(...times) > 15, `${times}`);
});

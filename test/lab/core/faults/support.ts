import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../../../src/actor.ts";
import { parseScenario, runSchedule, type TraceLine } from "../../../../src/lab.ts";

const path = fileURLToPath(moduleUrl("../../system/neighbors.ts", import.meta.url));

/** The line of a scenario that selects a system in which `a` and `b` share a thread. */
export const NEIGHBORS = `system: ${JSON.stringify(path)}`;

/** Simulates `faults` for two seconds. `more` holds the other lines of the scenario. */
export async function play(faults: readonly string[], more = "", seed = 1) {
  const entries = faults.map((fault) => `{ ${fault} }`).join(", ");
  const { schedule, warnings } = await parseScenario(
    `scenario: test\nuntil: 2s\nfaults: [${entries}]\n${more}`,
    { folder: dirname(path) },
  );
  const lines: TraceLine[] = [];
  const onLine = (line: TraceLine): void => void lines.push(line);
  const result = await runSchedule(schedule, { seed, mode: "sim", onLine });
  const timesOf = (kind: string, name?: string): number[] =>
    lines.filter((line) => line.kind === kind && line.t > 0)
      .filter(({ peer, data }) => name === undefined || (peer ?? data?.["actor"]) === name)
      .map(({ t }) => t);
  return { schedule, warnings, result, lines, timesOf };
}

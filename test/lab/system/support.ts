import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../../src/actor.ts";
import {
  parseScenario,
  type RunResult,
  runSchedule,
  type Schedule,
  type TraceLine,
} from "../../../src/lab.ts";

/** Parses a scenario for a module in this folder. `text` starts at line 3 of the file. */
export async function parse(text: string, module: string = "./store.ts"): Promise<Schedule> {
  const path = fileURLToPath(moduleUrl(module, import.meta.url));
  const file = `scenario: store\nsystem: ${JSON.stringify(path)}\n${text}`;
  return (await parseScenario(file, { folder: dirname(path) })).schedule;
}

/** Runs a scenario for a module in this folder with seed 1, and keeps its trace. */
export async function runSystem(
  module: string,
  text: string,
  mode: RunResult["mode"] = "sim",
): Promise<RunResult & { schedule: Schedule; lines: TraceLine[] }> {
  const schedule = await parse(text, module);
  const lines: TraceLine[] = [];
  const onLine = (line: TraceLine): void => void lines.push(line);
  return { schedule, lines, ...await runSchedule(schedule, { seed: 1, mode, onLine }) };
}

export function verdictsOf({ checks }: RunResult): Record<string, string> {
  return Object.fromEntries(checks.map(({ check, verdict }) => [check, verdict]));
}

/** The primary loses the writes that it acknowledged during the partition. */
export const LOSES_WRITES = `
faults:
  - { at: 100ms, do: partition, groups: [[primary], [follower]], for: 200ms }
  - { at: 280ms, do: crash, who: primary, for: 50ms }
until: 400ms
expect: { always: [linearizable] }
`;

// Measures the commands of the README and of the guide "Change the rules", from start to exit.

import { join } from "node:path";
import { root } from "../../../test/root.ts";
import { median } from "../../../test/support/statistics.ts";
import { timeProcess, TROUPE } from "../../support/processes.ts";
import { runRounds } from "../../harness/rounds.ts";
import type { Row } from "../../harness/section.ts";
import { tempFolder } from "../../support/temp_folder.ts";

const ROUNDS = 3;

const COMMANDS = [
  {
    name: "tracker_crash.yaml, 1 run",
    file: "scenarios/tracker_crash.yaml",
    options: "--sim --runs 1",
  },
  {
    name: "tracker_crash.yaml, 50 runs",
    file: "scenarios/tracker_crash.yaml",
    options: "--sim --runs 50",
  },
  {
    name: "chunk_order.yaml, 6 settings of 10 runs",
    file: "policies/chunk_order.yaml",
    options:
      "--runs 10 --matrix faults.0.at=25s,7.5s --matrix params.order=sequential,random,rarest",
  },
];

/** Returns the elapsed time of each command, with the default number of jobs. */
export async function measureCommands(): Promise<Row[]> {
  const rows: Row[] = [];
  for (const { name, file, options } of COMMANDS) {
    const { samples } = await runRounds(ROUNDS, { samples: () => timeRun(file, options) }, 0);
    rows.push({ name: `time for ${name}`, value: median(samples), unit: "ms", samples });
  }
  return rows;
}

async function timeRun(file: string, options: string): Promise<number> {
  await using folder = await tempFolder();
  const scenario = join(root(), "examples", file);
  return timeProcess([...TROUPE, "run", scenario, ...options.split(" ")], folder.path);
}

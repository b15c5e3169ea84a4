// Removes the faults that a shrunk run does not inject, such as the crash of an actor that is
// already down. They would make the scenario inconclusive once its bug is fixed.

import type { RunResult } from "../core/results/run_result.ts";
import type { Schedule } from "../core/schedule/schedule.ts";
import type { Probe } from "./search.ts";
import type { FailingCase } from "./search_again.ts";

/** Returns the schedule without those faults, if it then still fails. */
export async function omitUninjected(
  { schedule, seed }: FailingCase,
  probe: Probe,
  run: (schedule: Schedule, seed: string) => Promise<RunResult>,
  ran: (runs: number) => void,
): Promise<Schedule> {
  const { fired } = await run(schedule, seed);
  ran(1);
  const injected = new Set(
    fired.filter(({ failed }) => failed === undefined).map(({ planned }) => planned),
  );
  const faults = schedule.faults.filter(({ id, verb }) => verb === "undo" || injected.has(id));
  if (faults.length === schedule.faults.length) return schedule;
  const smaller = { ...schedule, faults };
  return await probe(smaller, [seed], ran) === 0 ? smaller : schedule;
}

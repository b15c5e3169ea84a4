// The last phase of shrinking: replaces the moments of faults with the times at which they occur.
// Other seeds, or the code after a fix, can lack a moment, and their runs would be inconclusive.

import type { RunResult } from "../core/results/run_result.ts";
import { nextOnGrid, previousOnGrid } from "../core/randomness.ts";
import type { PlannedFault, Schedule } from "../core/schedule/schedule.ts";
import type { Probe } from "./search.ts";
import type { FailingCase } from "./search_again.ts";

/** This phase also runs if the budget is spent, so it has a limit of its own. */
const MAX_TRIES = 40;

/** Returns the schedule with only those moments that its failure needs. */
export async function omitMoments(
  { schedule, seed }: FailingCase,
  probe: Probe,
  run: (schedule: Schedule, seed: string) => Promise<RunResult>,
  ran: (runs: number) => void,
): Promise<Schedule> {
  const aimed = schedule.faults.filter(({ moment }) => moment !== undefined);
  if (aimed.length === 0) return schedule;
  const { fired } = await run(schedule, seed);
  ran(1);
  const times = new Map(fired.map(({ planned, at }) => [planned, at]));
  let best = schedule;
  let tries = 0;

  async function tryTimes(
    some: readonly PlannedFault[],
    shift: (time: number) => number,
  ): Promise<boolean> {
    if (++tries > MAX_TRIES) return false;
    const faults = best.faults.map((fault): PlannedFault => {
      if (!some.includes(fault)) return fault;
      const { moment: _moment, ...timed } = fault;
      const at = times.get(fault.id);
      return at === undefined ? timed : { ...timed, when: { at: Math.max(0, shift(at)) } };
    });
    if (await probe({ ...best, faults }, [seed], ran) !== 0) return false;
    best = { ...best, faults };
    return true;
  }

  async function omit(some: readonly PlannedFault[]): Promise<void> {
    if (await tryTimes(some, previousOnGrid)) return;
    // A crash with a duration first asks the supervisor, and so takes effect after its event.
    if (some.length === 1) return void await tryTimes(some, nextOnGrid);
    const half = Math.ceil(some.length / 2);
    await omit(some.slice(0, half));
    await omit(some.slice(half));
  }

  await omit(aimed);
  return best;
}

import { parseScenario, runSchedule, type TraceLine } from "../../../src/lab.ts";
import { computeFrame, type Frame } from "../../../src/web/page/history/frame.ts";
import { RunHistory } from "../../../src/web/page/history/history.ts";
import { Pace } from "../../../src/web/page/history/pace.ts";
import { describeRun } from "../../../src/web/page/opening.ts";

/** Simulates a scenario, and returns a function that computes its diagram at a time. */
export async function simulateFrames(scenario: object): Promise<(t: number) => Frame> {
  const { schedule } = await parseScenario(JSON.stringify({ scenario: "frames", ...scenario }));
  const lines: TraceLine[] = [];
  await runSchedule(schedule, { seed: 1, mode: "sim", onLine: (line) => lines.push(line) });
  const run = describeRun(schedule);
  const history = new RunHistory(run.peers, run.notes, run.earliest, run.supervisor);
  history.add(lines, lines.at(-1)!.t);
  return (t) => computeFrame({ run, history }, t, new Pace([], 1, 1));
}

/** Indexes events that are one millisecond apart, from time 0. */
export function indexEvents(peers: readonly string[], events: readonly object[]): RunHistory {
  const history = new RunHistory(peers);
  history.add(events.map((event, seq) => ({ ...event, seq, t: seq }) as TraceLine), events.length);
  return history;
}

// Injects the random faults of `everySeed` into a scenario's system. Each fault is fired at a time
// just before its event, so the run can be saved and replayed as an ordinary scenario.

import { keyedRandom, type Random } from "../../actors/mod.ts";
import { FaultPlanner } from "../../actors/simulation/nemesis/fault_planner.ts";
import { FaultTriggers } from "../../actors/simulation/nemesis/profile.ts";
import type { RandomFaultKind, ScheduledFault } from "../../actors/simulation/nemesis/schedule.ts";
import type { Experiment, ExperimentOptions } from "../run/experiment.ts";
import type { UntimedFault } from "../run/faults/resolve_fault.ts";
import { nextOnGrid } from "../run/randomness.ts";
import { type Schedule, SYSTEM_FUZZ_KINDS, type SystemFuzzKind } from "../scenario/schedule.ts";
import type { SystemSubject } from "./system_subject.ts";

type Run = Experiment<SystemSubject>;

/** Stands in for the events of a system whose actors exchange no messages between threads. */
const TICKS = Array(1_000).fill({ label: "tick", thread: "main", receivers: [] });

/** The planner of the most recent scenario, which a search reuses for all seeds. */
let latest: { readonly key: string; readonly planner: FaultPlanner; hasTicks: boolean } | undefined;

/** Starts a simulated run with `open`, and arms the random faults of its seed. */
export async function openWithRandomFaults(
  schedule: Schedule,
  options: ExperimentOptions,
  open: (options: ExperimentOptions) => Promise<Run>,
): Promise<Run> {
  const { system, params, until, randomFaults: kinds = [] } = schedule;
  const key = JSON.stringify([system, params, until, kinds]);
  if (latest?.key !== key) {
    await using run = await open({ seed: "1", mode: "sim" });
    const triggers = watchEvents(run, [], until, () => {});
    await run.play({ ...schedule, faults: [], checks: [] });
    const profile = triggers.profile(run.subject.host.system.faults.actors());
    const hasTicks = profile.moments.length === 0;
    const planned = [...new Set(kinds.flatMap((kind) => SYSTEM_FUZZ_KINDS[kind]))].sort();
    const limits = { kinds: planned as RandomFaultKind[], neverCrash: [], maxDuration: until };
    const planner = new FaultPlanner(hasTicks ? { ...profile, moments: TICKS } : profile, limits);
    latest = { key, planner, hasTicks };
  }
  const { planner, hasTicks } = latest;
  const run = await open(options);
  const random = keyedRandom(`${options.seed}/fault kinds`);
  const fireAt = (at: number, fault: ScheduledFault): void =>
    void run.at(at, () => {
      const actors = run.subject.host.system.faults.actors();
      if (at >= until || !actors.some(({ name, up }) => up && name === fault.who)) return;
      const id = `f${run.faults.fired.length + 1}`;
      const action = toScenarioFault(fault, kinds, random);
      run.faults.fire({ id, when: { at }, who: [fault.who], ...action }, 1);
    });
  const faults = planner.scheduleOf(options.seed);
  if (!hasTicks) watchEvents(run, faults, until, fireAt);
  else {for (const fault of faults) {
      fireAt(Math.floor(until * (fault.nth - 1) / TICKS.length), fault);
    }}
  return run;
}

/** Calls `onDue` with the latest time at which a fault can be fired before its event. */
function watchEvents(
  run: Run,
  faults: readonly ScheduledFault[],
  until: number,
  onDue: (at: number, fault: ScheduledFault) => void,
): FaultTriggers {
  const { resources } = run.subject.host.simulated!;
  const triggers = new FaultTriggers(resources, faults);
  const counted = new WeakSet<object>();
  resources.world.monitor = {
    timerSet: (thread, ms) => triggers.timerSet(thread, ms),
    upcoming(event, time) {
      if (event.cancelled || counted.has(event) || time - run.start >= until) return;
      counted.add(event);
      const at = Math.max(-nextOnGrid(run.start - time), nextOnGrid(run.now()));
      for (const fault of triggers.reach(event)) onDue(at, fault);
    },
  };
  return triggers;
}

/** Converts a planned fault. It becomes one of the `kinds` for which it was planned. */
function toScenarioFault(
  { do: kind, who, peer, for: ms }: ScheduledFault,
  kinds: readonly SystemFuzzKind[],
  random: Random,
): UntimedFault {
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)]!;
  const to = peer === undefined ? "rest" : [peer];
  const actions = {
    crash: { verb: "crash" },
    pause: { verb: "pause" },
    slow: { verb: "slow", with: { ms: 2 ** random.below(8) } },
    disk: { verb: "disk", with: { [pick(["failing", "full", "stalled"])]: true } },
    delay: { verb: "link", with: { to, held: true } },
    loss: { verb: "link", with: { to, loss: 1 } },
    duplicate: { verb: "link", with: { to, duplication: 1 } },
    // A reordered message takes the delay twice, so that later messages can overtake it.
    reorder: { verb: "link", with: { to, reordering: 0.5, delay: 2 ** random.below(8) } },
    partition: { verb: "partition", with: { groups: [[who], to] } },
  } as const;
  const candidates = kinds.filter((one) => SYSTEM_FUZZ_KINDS[one].some((each) => each === kind));
  const chosen = pick(candidates.sort());
  return { ...actions[chosen === "link" ? kind : chosen], ...(ms && { for: ms }) };
}

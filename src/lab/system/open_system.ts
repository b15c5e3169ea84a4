// Loads and starts a user's system, and begins a run with it.

import { Experiment, type ExperimentOptions } from "../core/experiment.ts";
import { Recorder } from "../core/recorder.ts";
import { requireMode } from "../core/run_options.ts";
import type { Schedule } from "../core/schedule/schedule.ts";
import { ActorErrors } from "./actor_errors.ts";
import { traceWorkFailure, type WorkFailure } from "./checks.ts";
import { ConsoleTrace, interceptConsole, withoutConsoleTrace } from "./console_trace.ts";
import { CurrentLeader } from "./current_leader.ts";
import { explainFailedStart } from "./failed_start.ts";
import { startHost } from "./host.ts";
import { InvariantMonitor } from "./invariants.ts";
import { loadSystemModule } from "./load_module.ts";
import { SystemMeasurements } from "./measurements.ts";
import { openWithRandomFaults } from "./random_faults.ts";
import { RunWatcher } from "./run_watcher.ts";
import { nameEvents, nameEventsForListeners } from "./system_events.ts";
import { SystemSubject } from "./system_subject.ts";

export async function openSystem(
  schedule: Schedule,
  options: ExperimentOptions,
): Promise<Experiment> {
  const open = (options: ExperimentOptions) => startRun(schedule, options);
  if (schedule.randomFaults) return await openWithRandomFaults(schedule, options, open);
  const run = await open(options);
  const { faults, until, faultsWereDrawn = false } = schedule;
  run.subject.replaysDrawnFaults = faultsWereDrawn && options.mode === "sim";
  if (options.mode === "sim" && faults.some(({ moment }) => moment)) {
    new RunWatcher(run, faults, until);
  }
  return run;
}

async function startRun(
  { system: path, params = {}, allow = [] }: Schedule,
  options: ExperimentOptions,
): Promise<Experiment<SystemSubject>> {
  if (options.mode !== undefined) requireMode(options.mode);
  options.signal?.throwIfAborted();
  // A module may keep the console's functions as it loads.
  if (options.mode === "sim") interceptConsole();
  const { module, path: modulePath } = await loadSystemModule(path!);
  const { onLine } = options;
  const measurements = new SystemMeasurements();
  const recorder = new Recorder((line) => {
    measurements.observe(line);
    if (onLine !== undefined) withoutConsoleTrace(() => onLine(line));
  });
  const output = new ConsoleTrace(recorder, onLine !== undefined);
  const strays: WorkFailure[] = [];
  let run: Experiment<SystemSubject> | undefined = undefined;
  const leader = new CurrentLeader();
  recorder.subscribe((event) => leader.observe(event));
  const errors = new ActorErrors(modulePath);
  const invariants = new InvariantMonitor(module.invariants ?? {}, allow, options.mode === "sim");
  let seq = 0;
  recorder.subscribe((_event, latest) => seq = latest);
  const record = nameEvents(recorder.see, (error) => errors.describe(error));
  const host = await startHost(
    module,
    { ...options, params: structuredClone(params) },
    {
      onEvent(event) {
        record(event);
        measurements.eventKinds.add(event.kind);
        errors.observe(event, seq);
        invariants.observe(event, seq);
      },
      onMethods: (methods) => measurements.addMethods(methods),
      onStrayError(error) {
        if (strays.length === 0) strays.push(run ? traceWorkFailure(run, error) : { error });
      },
      onSimulation(resources, { mayCrash }) {
        output.attach(resources);
        resources.onDiskLoss = (actor, text) => {
          const at = resources.world.now;
          resources.afterInstantEvents(() => recorder.annotate(at, "lab.disk", { actor, text }));
        };
        invariants.keepsStates = mayCrash !== undefined;
      },
    },
  ).catch((error) => {
    // What the actors have logged may explain the failure.
    if (output.hasOutput) recorder.abandonStart();
    throw explainFailedStart(error, modulePath);
  });
  nameEventsForListeners(host.system);
  const subject = new SystemSubject(module, host, strays, errors, leader, measurements, invariants);
  run = await Experiment.begin(subject, recorder, options);
  const trace = host.simulated?.recorder;
  if (trace) trace.isKept = onLine !== undefined;
  output.reportTo(run.notes);
  return run;
}

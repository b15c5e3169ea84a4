// Makes the built-in cluster the system under test of a run.

import type { Random, SystemEvent } from "../../actors/mod.ts";
import type { Cluster, ClusterTime, FaultVerb } from "../../p2p/cluster/mod.ts";
import type { LocalCluster } from "../../p2p/cluster/cluster.ts";
import { timersOf } from "../../distributed/election/mod.ts";
import { checkWorkFired, evaluateChecks } from "./checks/evaluate.ts";
import type { IndexSnapshot } from "./checks/observations.ts";
import { resolveFirstTracker } from "./first_tracker.ts";
import type { ClusterPlan, PlannedFault, Schedule } from "../core/schedule/schedule.ts";
import { createClusterInjector } from "./faults/inject.ts";
import { Experiment, type ExperimentOptions } from "../core/experiment.ts";
import { DownloadLog } from "./download_log.ts";
import { findCountedEpochs } from "./notes/epoch_notes.ts";
import { findMixedGroup } from "./notes/group_notes.ts";
import { findRefusedDownload } from "./notes/policy_notes.ts";
import { SelectedMessages, UNMATCHED } from "./notes/message_notes.ts";
import { describeCutDownloads } from "./notes/work_notes.ts";
import { LagMeter } from "../core/lag_meter.ts";
import { PeerLoad } from "./peer_load.ts";
import { samplePhase } from "../core/randomness.ts";
import { Recorder } from "../core/recorder.ts";
import { readIndexAtDeadline, recover } from "./recovery.ts";
import type { ResolvedFault } from "../core/faults/resolve_fault.ts";
import { SearchLog } from "./search_log.ts";
import { initialFiles, type KnownFile, openStage, planPeerIds, type Stage } from "./stage.ts";
import { CLUSTER_MEASUREMENTS, computeRunStats } from "./stats.ts";
import type { EndFault, FaultInjector, Findings, HeldDown, Subject } from "../core/subject.ts";
import { UserSamples } from "../core/user_samples.ts";
import { ViolationMonitor } from "./violation_monitor.ts";
import { Workload } from "./workload.ts";
import { inOrder } from "../core/results/run_result.ts";
import { findOverloadNotes } from "./notes/overload_notes.ts";
import { findMissingTracker } from "./notes/tracker_notes.ts";
import { findSearchNotes } from "./notes/search_notes.ts";
import { findMissingQuorum } from "./cluster_outages.ts";
import { findFaultNotes } from "./notes/fault_notes.ts";

/** The time to wait for the first tracker. If none is elected, the run begins anyway. */
const WARM_UP_MS = 5_000;

/**
 * Failed downloads are not retried during this last part of the recovery period, so that the final
 * attempt has time to finish.
 */
const LAST_RETRY_MS = 500;

/** Options of {@linkcode openCluster}. */
interface ClusterRunOptions extends ExperimentOptions {
  /** The cluster's settings. */
  readonly plan: ClusterPlan;
  /** See `StageOptions`. Default: `false`. */
  readonly skipsShutdown?: boolean;
}

/**
 * Starts a cluster, waits for its first tracker and begins a run.
 *
 * @throws NotElectedError if the tracker that the plan chooses cannot win
 */
export async function openCluster(options: ClusterRunOptions): Promise<Experiment<ClusterSubject>> {
  const { plan, seed, mode, onLine, mutant, folder, signal, skipsShutdown = false } = options;
  signal?.throwIfAborted();
  const tracker = resolveFirstTracker(plan);
  const files = new Map(initialFiles(plan, planPeerIds(plan), seed));
  const recorder = new Recorder(onLine);
  const violations = new ViolationMonitor(plan);
  recorder.subscribe((event, seq) => violations.observe(event, seq));
  const load = new PeerLoad(planPeerIds(plan));
  const stage = await openStage(mode, {
    load: load.table,
    plan,
    seed,
    files,
    mutant,
    folder,
    skipsShutdown,
    onEvent: recorder.see,
  });
  try {
    await stage.cluster.tracker({ timeout: WARM_UP_MS, ...(signal && { signal }) })
      .catch(() => signal?.throwIfAborted());
    if (tracker !== undefined) {
      await stage.cluster.peer(tracker).election({ win: true, ...(signal && { signal }) });
    }
  } catch (error) {
    await stage[Symbol.asyncDispose]();
    throw signal?.aborted ? signal.reason : error;
  }
  const subject = new ClusterSubject(options, stage, recorder, violations, files, load);
  // Time 0 falls anywhere between two heartbeats, so that a fixed time samples every phase.
  const delay = samplePhase(seed) * timersOf(plan).heartbeat;
  return await Experiment.begin(subject, recorder, options, delay);
}

/** A cluster with its file-sharing workload and the checks of its election. */
export class ClusterSubject implements Subject {
  /** Runs downloads and other workload actions. */
  readonly workload: Workload;
  /** The samples that a scenario program records. */
  readonly userSamples: UserSamples = new UserSamples(CLUSTER_MEASUREMENTS);
  readonly #options: ClusterRunOptions;
  readonly #stage: Stage;
  readonly #injector: FaultInjector;
  readonly #violations: ViolationMonitor;
  readonly #files: Map<string, KnownFile>;
  readonly #load: PeerLoad;
  readonly #downloads = new DownloadLog(() => this.#run.now());
  readonly #searches = new SearchLog(() => this.#run.now());
  readonly #selected = new SelectedMessages(() => this.#run.faults.fired);
  #run!: Experiment;
  /** Set in a live run. */
  #lagMeter: LagMeter | undefined;
  /**
   * A snapshot of the file index, taken at the deadline of the check that verifies the index
   * (`catalogue-truth`). Undefined if that check has no deadline.
   */
  #indexInTime: Promise<IndexSnapshot | undefined> | undefined;

  constructor(
    options: ClusterRunOptions,
    stage: Stage,
    recorder: Recorder,
    violations: ViolationMonitor,
    files: Map<string, KnownFile>,
    load: PeerLoad,
  ) {
    this.#load = load;
    this.#options = options;
    this.#stage = stage;
    this.#violations = violations;
    this.#files = files;
    this.#injector = createClusterInjector(stage.cluster, options.plan.restart === false);
    this.#downloads.observe(stage.cluster);
    this.#searches.observe(stage.cluster);
    this.workload = new Workload({
      stage,
      recorder,
      downloads: this.#downloads,
      seed: options.seed,
      files,
      onNote: ({ id, work }, note) => this.#run.notes.add(id, work, note),
      now: () => this.#run.now(),
      at: (time, fn) => this.#run.at(time, fn),
    });
  }

  /** The cluster's settings. */
  get plan(): ClusterPlan {
    return this.#options.plan;
  }

  get cluster(): Cluster {
    return this.#stage.cluster;
  }

  get time(): ClusterTime {
    return this.cluster.time;
  }

  refusal(verb: FaultVerb): string | undefined {
    return this.cluster.faults.refusal(verb);
  }

  resolve(fault: PlannedFault, event: SystemEvent | undefined, random: Random): ResolvedFault {
    return this.#injector.resolve(fault, event, random);
  }

  inject(fault: ResolvedFault, held: HeldDown): Promise<EndFault | undefined> {
    return this.#injector.inject(fault, held);
  }

  attach(run: Experiment): void {
    this.#run = run;
    this.#violations.startAt(run.start);
    this.#load.begin(run.start);
    this.#lagMeter = this.#options.mode === "sim" ? undefined : new LagMeter({
      now: () => run.now(),
      setTimeout: (fn, ms) => run.at(run.now() + ms, fn),
    });
    run.recorder.subscribe((event) => this.#selected.observe(event, event.at - run.start));
  }

  startWork(schedule: Schedule): Disposable {
    const armed = schedule.work.map((work) =>
      this.#run.arm(
        work.id,
        work.when,
        schedule.until,
        (count, event) => this.workload.fire(work, count, event),
      )
    );
    this.#indexInTime = this.#readIndexInTime(schedule);
    // Prevent an unhandled rejection. Reading the index fails only if the run is aborted, which the
    // runner reports separately.
    this.#indexInTime.catch(() => {});
    return { [Symbol.dispose]: () => armed.forEach((trigger) => trigger[Symbol.dispose]()) };
  }

  /**
   * Reads the file index at the deadline (`within`) of the `catalogue-truth` check, which verifies
   * the index. Returns undefined if the check has no deadline, or if the run ends before it.
   */
  async #readIndexInTime({ checks, until }: Schedule): Promise<IndexSnapshot | undefined> {
    const limits = checks.flatMap(({ check, within }) =>
      check === "catalogue-truth" && within !== undefined ? [within] : []
    );
    if (limits.length === 0) return undefined;
    const run = { ...this.#clock(), cluster: this.cluster, calmSince: () => this.#calmSince };
    return await readIndexAtDeadline(run, Math.min(...limits), until);
  }

  /** Returns functions that read the run's clock and sleep on it. */
  #clock(): { now(): number; pause(ms: number): Promise<void> } {
    const run = this.#run;
    return { now: () => run.now(), pause: (ms) => run.until(run.now() + ms) };
  }

  get #calmSince(): number {
    return Math.max(this.#run.faults.calmSince, this.workload.calmSince);
  }

  async finish(schedule: Schedule): Promise<Findings> {
    const run = this.#run;
    const missedArrivals = this.workload.cancelArrivals();
    const inTime = this.#indexInTime && await this.#indexInTime;
    const { seed, mode, signal = new AbortController().signal } = this.#options;
    const calmSince = Math.min(this.#calmSince, run.now());
    const busyUnderFaults = this.#load.readBusyShares(this.time.now());
    const receivedBefore = this.#readReceivedBytes();
    await run.heal();
    const within = Math.max(schedule.quiet, ...schedule.checks.map(({ within = 0 }) => within));
    // Keep retrying failed downloads, as a user would, until shortly before the recovery period
    // ends.
    this.workload.endAt(run.now() + Math.max(within / 2, within - LAST_RETRY_MS));
    const recovery = await recover({
      ...this.#clock(),
      cluster: this.cluster,
      within,
      gone: () => new Set([...run.faults.dead, ...this.workload.departures.keys()]),
      lastDeparture: () => Math.max(0, ...this.workload.departures.values()),
      stepDownMs: timersOf(this.plan).timeoutMax,
      files: this.#files.size > 0,
      isIndexTimed: schedule.checks.some(({ check }) => check === "catalogue-truth"),
      signal,
      busy: () => this.workload.busy,
    });
    this.workload.close();
    this.#addNotes(schedule);
    this.#noteCutDownloads(receivedBefore);
    run.recorder.close();
    const { journal, messages } = run.recorder;
    const { departures } = this.workload;
    const downloads = this.#downloads.all;
    const end = run.end();
    this.#lagMeter?.[Symbol.dispose]();
    // Like outages, busy shares are measured until the run undoes a fault.
    const busy = end.healedAt === undefined
      ? this.#load.readBusyShares(this.time.now())
      : busyUnderFaults;
    const stats = computeRunStats({
      plan: this.plan,
      journal,
      messages,
      downloads,
      running: this.#downloads.running,
      missedArrivals,
      searches: this.#searches.all,
      targets: this.#listTargets(schedule),
      traffic: (this.cluster as LocalCluster).traffic,
      load: {
        ...(this.#stage.measuresBusyTime && { busy }),
        wait: this.#load.takeWaits(),
        targets: this.#listTargets({ ...schedule, faults: [] }),
      },
      userSamples: this.userSamples.toSamples(end),
      end,
    });
    const checks = evaluateChecks({
      schedule,
      seed,
      mode,
      fired: run.faults.fired,
      violations: this.#violations.found,
      journal,
      downloads: await this.#downloads.verify(),
      recovery: {
        ...recovery,
        undone: run.undone,
        calmSince,
        ...(inTime && { inTime }),
        ...(departures.size > 0 && { departures: Object.fromEntries(departures) }),
      },
      stats,
    });
    checks.push(
      ...checkWorkFired(schedule.work.filter(({ id }) => !this.workload.targets.has(id))),
    );
    const stalledMs = this.#lagMeter?.stalledMs ?? 0;
    return {
      checks,
      stats,
      findFaultNotes: (fault, result) => findFaultNotes(fault, { schedule, result }),
      findNotes: (result) => [
        ...findOverloadNotes(result, journal, stalledMs),
        ...findMissingTracker(result, findMissingQuorum(inOrder(journal), schedule.cluster)),
        ...findSearchNotes(stats),
      ],
    };
  }

  /** Returns the file data that each peer has received so far, by peer ID. */
  #readReceivedBytes(): ReadonlyMap<string, number> {
    const { traffic } = this.cluster as LocalCluster;
    return new Map(planPeerIds(this.plan).map((peer) => [peer, traffic.read(peer, "received")]));
  }

  /** More time would not help downloads that received nothing during the recovery period. */
  #noteCutDownloads(receivedBefore: ReadonlyMap<string, number>): void {
    const received = this.#readReceivedBytes();
    const running = [...this.#downloads.running].filter(({ already, done }) =>
      !already && done === undefined
    );
    if (running.some(({ peer }) => received.get(peer)! > receivedBefore.get(peer)!)) {
      this.#run.notes.addAboutRun(describeCutDownloads(running.length));
    }
  }

  #addNotes(schedule: Schedule): void {
    const { notes, recorder } = this.#run;
    const { targets, requests } = this.workload;
    for (const action of schedule.work) {
      const peers = targets.get(action.id);
      const found = peers ? findMixedGroup(action, peers, requests, schedule) : [];
      for (const note of found) notes.add(action.id, action.work, note);
    }
    for (const id of this.#selected.listUnmatched(this.#downloads.hasRequestedFolder)) {
      notes.add(id, "link", UNMATCHED);
    }
    for (const note of findRefusedDownload(this.#downloads.all, recorder.journal)) {
      notes.add("cluster", "policy", note);
    }
    for (const note of findCountedEpochs(schedule, recorder.journal)) {
      notes.add("cluster", "tracker", note);
    }
  }

  /** Returns the peers that each action and fault selected. The list is empty if it never fired. */
  #listTargets({ work, faults }: Schedule): Record<string, string[]> {
    const injected = this.#run.faults.fired.filter(({ failed }) => failed === undefined);
    const firings = Map.groupBy(injected, ({ planned }) => planned);
    return Object.fromEntries([...work, ...faults].map(({ id }) => {
      const peers = this.workload.targets.get(id) ?? firings.get(id)?.flatMap(({ peers }) => peers);
      return [id, [...new Set(peers)]];
    }));
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.workload.close();
    this.#lagMeter?.[Symbol.dispose]();
    return Promise.resolve(this.#stage[Symbol.asyncDispose]());
  }
}

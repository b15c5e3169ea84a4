// Generates the random faults for each seed, based on the events that were recorded in a run
// without faults. Both `everySeed` and `troupe fuzz` use this planner.

import { keyedRandom, type Random } from "../../actors/mod.ts";
import { DEFAULT_ASK_TIMEOUT } from "../../actors/options.ts";
import { hasName } from "../../actors/runtime/core/faults/actor_directory.ts";
import type { FaultTarget } from "../../actors/runtime/core/faults/api.ts";
import { REAL_RESULT } from "../loop/real_work.ts";
import { type Latency, stragglers, uniform } from "../network/latency.ts";
import { formatNames } from "../trace/format_value.ts";
import { logUniform, pick } from "./choices.ts";
import { drawDrifts, drawsJumps, drawSkew } from "./clock_series.ts";
import { HELD_BACK } from "./crash_budget.ts";
import { drawSeries } from "./fault_series.ts";
import { drawVariants, listPlannedKinds } from "./link_variants.ts";
import { ANY_MOMENT, type Profile, type RecordedMoment } from "./profile.ts";
import {
  type FaultAction,
  type RandomFaultKind,
  type RandomFaults,
  REAL_PEER,
  type ScheduledFault,
} from "./schedule.ts";
import {
  countDensestSeries,
  drawDiskLoss,
  type FaultSeries,
  type SeriesSetting,
  toCrashes,
} from "./series_setting.ts";

/**
 * In a run with fewer events than the first number, dense faults would only interrupt each other.
 * The fraction of seeds that get them grows until the second number.
 */
const DENSE_MOMENTS = [150, 400] as const;
/** The largest fraction of seeds with dense faults. */
const DENSE_SHARE = 0.95;
/** That fraction if a fault may outlast the run without faults, which only sparse faults do. */
const DENSE_SHARE_WITH_LONG_FAULTS = 0.5;

/** The fraction of the seeds with sparse faults that get none at all. */
const QUIET_SHARE = 0.05;
/** The fraction of seeds with many short faults, which reorder events but cause no timeouts. */
const JITTERY_SHARE = 0.15;
/** The fraction of seeds in which one real call is slow, if the actors make such calls. */
const SLOW_CALL_SHARE = 0.3;
const MAX_JITTER_MS = 30;
const MOMENTS_PER_FAULT = 25;
/** More crashes in a run would mostly test the supervisor's restart limit. */
const MAX_CRASHES = 2;
/** The fraction of the seeds with sparse crashes in which one crash strikes every actor instead. */
const POWER_FAILURE_SHARE = 0.25;

/** `loss` and `partition` have low weights because they expose mostly the same bugs. */
const WEIGHTS: Partial<Record<RandomFaultKind, number>> = {
  pause: 3,
  delay: 2,
  loss: 1,
  partition: 1,
  crash: 4,
};

const LATENCIES: readonly Latency[] = [uniform(0.05, 0.5), uniform(0.05, 2), stragglers()];

/** The random faults of one seed. */
export interface FaultPlan {
  /** A few faults, each before a certain event. */
  readonly schedule: readonly ScheduledFault[];
  /** For a seed with dense faults, returns their source for one run. */
  readonly startSeries?: () => FaultSeries;
}

/**
 * Generates the random faults to inject for each seed. They depend only on the seed, the options,
 * and the recording of a test run without faults (`Profile`).
 */
export class FaultPlanner {
  readonly #profile: Profile;
  readonly #options: Required<RandomFaults>;
  /** Kinds of fault without targets are left out. */
  readonly #candidates = new Map<RandomFaultKind, Candidates>();
  readonly #all: MomentSet;
  readonly #realResults: MomentSet;
  readonly #denseShare: number;
  readonly #setting: SeriesSetting;

  constructor(profile: Profile, options: Required<RandomFaults>) {
    this.#profile = profile;
    this.#options = options;
    this.#all = new MomentSet(profile.moments, () => true);
    this.#realResults = new MomentSet(
      profile.moments,
      ({ label }) => options.kinds.includes("delay") && label.endsWith(REAL_RESULT),
    );
    for (const kind of this.#all.isEmpty ? [] : listPlannedKinds(options.kinds)) {
      const actors = this.#targetsOf(kind);
      const threads = new Set(actors.map(({ thread }) => thread));
      const moments = new MomentSet(
        profile.moments,
        ({ thread, receivers }) =>
          threads.has(thread) && (!isNetworkFault(kind) || receivers.length > 0),
      );
      if (actors.length > 0) this.#candidates.set(kind, { actors, moments });
    }
    const actions = new Map<string, number>();
    for (const { action } of profile.moments) actions.set(action, (actions.get(action) ?? 0) + 1);
    const targets = new Map([...this.#candidates].map(([kind, { actors }]) => [kind, actors]));
    const hasMessages = profile.moments.some(({ sender }) => sender !== undefined);
    this.#setting = { ...options, profile, actions, targets, hasMessages };
    this.#denseShare = targets.size === 0 ? 0 : findDenseShare(profile, options.maxDuration);
  }

  planOf(seed: number | string): FaultPlan {
    const drifts = this.#drawDrifts(seed);
    const startVariants = () => drawVariants(keyedRandom(`${seed}/nemesis links`), this.#options);
    if (keyedRandom(`${seed}/nemesis density`).next() >= this.#denseShare) {
      const sparse = this.#addPowerFailure(seed, this.#drawSparse(seed)).map(startVariants());
      return { schedule: [...sparse, ...this.#drawJump(seed), ...drifts] };
    }
    const startSeries = (): FaultSeries => {
      const series = drawSeries(keyedRandom(`${seed}/nemesis series`), this.#setting);
      const vary = startVariants();
      return (moment, now) => series(moment, now).map(vary);
    };
    return { schedule: drifts, startSeries };
  }

  /** Each drift begins at the first event of its thread, before which its actor may not exist. */
  #drawDrifts(seed: number | string): ScheduledFault[] {
    const drifts = drawDrifts(keyedRandom(`${seed}/nemesis drift`), this.#setting);
    return [...drifts].map(([thread, drift]) => {
      const first = this.#profile.moments.findIndex((moment) => moment.thread === thread);
      return { ...drift, ...this.#all.triggerAt(first) };
    });
  }

  /** A jump matters only together with other faults, so it does not take the place of one. */
  #drawJump(seed: number | string): ScheduledFault[] {
    const random = keyedRandom(`${seed}/nemesis jump`);
    if (!drawsJumps(random, this.#setting)) return [];
    const position = this.#drawPosition(random, "clock");
    const jump = this.#drawAction(random, "clock", position, false);
    return [{ ...jump, ...this.#all.triggerAt(position) }];
  }

  /** Whether the restart limits allow fewer crashes than some seeds would get. */
  get isHeldBack(): boolean {
    const targets = this.#setting.targets.get("crash") ?? [];
    return this.#denseShare > 0 && targets.some(({ name }) => !name.endsWith("/*")) &&
      this.#profile.toleratedCrashes < countDensestSeries(this.#profile);
  }

  latencyOf(seed: number): Latency {
    return pick(keyedRandom(`${seed}/nemesis latency`), LATENCIES);
  }

  /** Picks at most one real call whose result is held in the simulation that runs with `seed`. */
  slowCallsOf(seed: number): ScheduledFault[] {
    const random = keyedRandom(`${seed}/nemesis real`);
    if (this.#realResults.isEmpty || random.next() >= SLOW_CALL_SHARE) return [];
    const position = this.#realResults.draw(random);
    const who = this.#profile.moments[position]!.label.slice(0, -`: ${REAL_RESULT}`.length);
    const ms = this.#drawDuration(random, false);
    return [{ do: "delay", who, peer: REAL_PEER, for: ms, ...this.#all.triggerAt(position) }];
  }

  #drawSparse(seed: number | string): ScheduledFault[] {
    const random = keyedRandom(`${seed}/nemesis`);
    const style = random.next();
    if (style < QUIET_SHARE) return [];
    const isJittery = style < QUIET_SHARE + JITTERY_SHARE;
    const count = isJittery ? 3 + random.below(6) : this.#drawCount(random);
    // Use at most three kinds per seed, because one kind can hide a bug that another exposes.
    const weighted = [...this.#candidates.keys()].flatMap((kind) =>
      Array<RandomFaultKind>(WEIGHTS[kind] ?? 0).fill(kind)
    );
    if (weighted.length === 0) return [];
    let kinds = Array.from({ length: 1 + random.below(3) }, () => pick(random, weighted));
    const schedule: ScheduledFault[] = [];
    let position: number | undefined;
    while (schedule.length < count && kinds.length > 0) {
      const kind = pick(random, kinds);
      // Sometimes start a fault a few events after the previous fault, so that it hits the actors
      // while they retry or recover.
      const follows = position !== undefined && random.next() < 0.25;
      position = follows ? position! + 1 + random.below(12) : this.#drawPosition(random, kind);
      const trigger = follows
        ? { before: ANY_MOMENT, nth: position + 1 }
        : this.#all.triggerAt(position);
      schedule.push({ ...this.#drawAction(random, kind, position, isJittery), ...trigger });
      if (schedule.filter((fault) => fault.do === "crash").length === MAX_CRASHES) {
        kinds = kinds.filter((kind) => kind !== "crash");
      }
    }
    return schedule;
  }

  #addPowerFailure(seed: number | string, schedule: ScheduledFault[]): ScheduledFault[] {
    const crash = schedule.find((fault) => fault.do === "crash");
    const isChosen = keyedRandom(`${seed}/nemesis power`).next() < POWER_FAILURE_SHARE;
    if (crash === undefined || !isChosen || !this.#profile.toleratesPowerFailure) return schedule;
    const { who, except: _except, ...details } = crash;
    const others = toCrashes(this.#setting.targets.get("crash")!, {}, this.#setting)
      .flatMap((other) => other.who === who ? [] : { ...other, ...details });
    if (others.length === 0) return schedule;
    return [...schedule.filter((fault) => fault.do !== "crash"), crash, ...others];
  }

  /** Returns summary lines that name the actors that some of the requested faults cannot reach. */
  describeLimits(): string[] {
    const { kinds, neverCrash } = this.#options;
    const line = (text: string, isAffected: (actor: FaultTarget) => boolean): string[] => {
      const names = this.#profile.actors.filter(isAffected).map(({ name }) => name);
      return names.length === 0 ? [] : [`${text}: ${formatNames(names)}.`];
    };
    return [
      ...line(
        "Never crashed, because unsupervised",
        ({ name, supervised }) =>
          kinds.includes("crash") && !supervised && !neverCrash.includes(name),
      ),
      ...line(
        "Never paused or disconnected, because they run on the main thread",
        ({ thread }) => thread === undefined && kinds.some((kind) => kind !== "crash"),
      ),
      ...this.isHeldBack ? [HELD_BACK] : [],
    ];
  }

  /**
   * Picks how many faults to inject into a run. A short run gets few faults, because its faults
   * would be close together. A second fault would then often interrupt the operation that was about
   * to expose a bug caused by the first.
   */
  #drawCount(random: Random): number {
    const room = Math.min(4, Math.ceil(this.#profile.moments.length / MOMENTS_PER_FAULT));
    return 1 + random.below(room) + (random.next() < 0.3 ? 1 : 0);
  }

  /**
   * Returns the index of the recorded event before which a fault begins. Prefers events of the
   * actors that the fault can target, because the fault has the most effect there.
   */
  #drawPosition(random: Random, kind: RandomFaultKind): number {
    const { moments } = this.#candidates.get(kind)!;
    // Sometimes pick from all events, even those at which the target actor is idle. Do so more
    // often for a crash, because even an idle actor loses its state in a crash.
    const anywhere = moments.isEmpty || random.next() < (kind === "crash" ? 0.4 : 0.1);
    return (anywhere ? this.#all : moments).draw(random);
  }

  #drawAction(
    random: Random,
    kind: RandomFaultKind,
    position: number,
    isJittery: boolean,
  ): FaultAction {
    const { actors } = this.#candidates.get(kind)!;
    const { thread, actor } = this.#profile.moments[position] ?? {};
    const neighbors = actors.filter((each) => each.thread === thread);
    const stepping = neighbors.filter(({ name, alias = name }) => alias === actor);
    const active = stepping.length > 0 && random.next() < 0.7 ? stepping : neighbors;
    const target = pick(random, active.length > 0 && random.next() < 0.9 ? active : actors);
    const who = target.name;
    // Half of the loss faults last 1 ms, which drops one message and lets the retry through.
    const ms = kind === "loss" && random.next() < 0.5 ? 1 : this.#drawDuration(random, isJittery);
    if (kind === "pause") return { do: kind, who, for: ms };
    if (kind === "clock") return { do: kind, who, skew: drawSkew(random), for: ms };
    if (kind === "crash") {
      const hold = random.next() < 0.3 && { for: ms };
      return toCrashes([target], { ...hold, ...drawDiskLoss(random) }, this.#setting)[0]!;
    }
    const receivers = this.#profile.moments[position]?.receivers ?? [];
    const peers = this.#profile.actors.filter(({ thread }) =>
      thread !== undefined && thread !== target.thread && receivers.includes(thread)
    );
    const peer = peers.length > 0 && random.next() < 0.85 ? pick(random, peers).name : undefined;
    return { do: kind, who, ...(peer !== undefined && { peer }), for: ms };
  }

  /** In milliseconds. With `isJittery`, the duration is too short to cause timeouts. */
  #drawDuration(random: Random, isJittery: boolean): number {
    const { maxDuration } = this.#options;
    if (isJittery) return logUniform(random, 1, Math.min(MAX_JITTER_MS, maxDuration));
    const timers = this.#profile.timers.filter((ms) => ms < maxDuration);
    const style = random.below(4);
    if (style === 0 && timers.length > 0) {
      // Outlast one of the actors' timers, so that their timeout handling runs.
      return Math.min(Math.ceil(pick(random, timers) * (1.05 + 2 * random.next())), maxDuration);
    }
    // Also try very long faults, so that a lease (a time-limited lock) expires during the fault. An
    // actor may implement a lease by comparing timestamps, in which case no recorded timer reveals
    // its length.
    if (style === 1) return logUniform(random, Math.ceil(maxDuration / 8), maxDuration);
    if (style === 2 || maxDuration <= MAX_JITTER_MS) return logUniform(random, 1, maxDuration);
    // Pick a medium duration: long enough for the unaffected actors to finish their work, but not
    // longer than the default timeout of a request.
    return logUniform(random, MAX_JITTER_MS, Math.min(DEFAULT_ASK_TIMEOUT, maxDuration));
  }

  #targetsOf(kind: RandomFaultKind): FaultTarget[] {
    const { actors, moments, hasDurableKeys, leaseStores } = this.#profile;
    // Jobs, alarms and the leases of replicas are due on a wall clock, so a jump postpones them.
    if (kind === "clock" && hasDurableKeys) return [];
    if (kind === "crash") {
      return actors.filter((target) =>
        target.supervised && !this.#options.neverCrash.some((name) => hasName(target, name))
      );
    }
    const threads = new Set(
      moments.filter(({ receivers }) => !isNetworkFault(kind) || receivers.length > 0).map((
        { thread },
      ) => thread),
    );
    // A singleton's epochs follow the clock of its store, and must rise even if it loses its data.
    const spared = kind === "clock" ? leaseStores : [];
    return actors.filter(({ name, thread }) =>
      thread !== undefined && threads.has(thread) && !spared.includes(name)
    );
  }
}

function findDenseShare({ moments, durationMs }: Profile, maxDuration: number): number {
  const [from, to] = DENSE_MOMENTS;
  const most = maxDuration > 2 * durationMs ? DENSE_SHARE_WITH_LONG_FAULTS : DENSE_SHARE;
  return most * Math.max(0, Math.min(1, (moments.length - from) / (to - from)));
}

function isNetworkFault(kind: RandomFaultKind): boolean {
  return kind === "delay" || kind === "loss" || kind === "partition";
}

/** The actors that one kind of fault can target, and the events at which it can begin. */
interface Candidates {
  readonly actors: readonly FaultTarget[];
  readonly moments: MomentSet;
}

/**
 * A subset of the events that were recorded in the run without faults. Each event is a point at
 * which a fault can begin, and is identified by its index in the recording.
 */
class MomentSet {
  readonly #moments: readonly RecordedMoment[];
  readonly #positions: number[] = [];
  readonly #byLabel = new Map<string, number[]>();

  constructor(moments: readonly RecordedMoment[], includes: (moment: RecordedMoment) => boolean) {
    this.#moments = moments;
    moments.forEach((moment, position) => {
      if (!includes(moment)) return;
      this.#positions.push(position);
      this.#byLabel.getOrInsert(moment.label, []).push(position);
    });
  }

  get isEmpty(): boolean {
    return this.#positions.length === 0;
  }

  /**
   * Returns the index of a random event. Half of the time, first picks a kind of event and then an
   * event of that kind. This gives rare events, such as writes, a fair chance against frequent
   * events, such as heartbeats.
   */
  draw(random: Random): number {
    return pick(
      random,
      random.next() < 0.5 ? this.#positions : pick(random, [...this.#byLabel.values()]),
    );
  }

  /**
   * Identifies the recorded event at `position` in a way that also works in another run. For
   * example, `{ before: "bank: ask pay", nth: 3 }` means the third event with that label.
   */
  triggerAt(position: number): Pick<ScheduledFault, "before" | "nth"> {
    const { label } = this.#moments[position]!;
    return { before: label, nth: this.#byLabel.get(label)!.indexOf(position) + 1 };
  }
}

// Follows the events at which faults can begin: records them in a run without faults, and counts
// them to find when a scheduled fault is due.

import { REGISTRY_NAME } from "../../actors/registry/mod.ts";
import type { FaultTarget } from "../../actors/runtime/core/faults/api.ts";
import { MAIN } from "../../actors/runtime/core/kernel.ts";
import type { SharedResources } from "../shared_resources.ts";
import type { ThreadLoop, WorldEvent } from "../thread_loop.ts";
import { Arrival, type ThreadName } from "../network/network.ts";
import { CrashBudget } from "./crash_budget.ts";
import type { ScheduledFault } from "./schedule.ts";
import type { FaultSeries } from "./series_setting.ts";
import type { KnownActor, Targets } from "./targets.ts";

/** Limits memory use in a very long run. */
const MAX_MOMENTS = 100_000;

/**
 * The value of `before` that matches every moment. A fault without `before` does not count the
 * steps of actors or the main thread's timers, so that saved schedules keep their meaning.
 */
export const ANY_MOMENT = "*";

/** An event, or a step of an actor within an event, at which a fault can begin. */
export interface Moment {
  /**
   * Describes the event by its thread and action, such as `bank: ask pay` for a call of `pay` that
   * arrives at `bank`. It contains no times or IDs, so it is the same across runs and restarts.
   */
  readonly label: string;
  /** The label without the thread or actor, such as `ask pay`. */
  readonly action: string;
  /** The thread that handles the event, or `undefined` for an actor on the main thread. */
  readonly thread: ThreadName | undefined;
  /** The actor or group that takes the step, if the moment is a step. */
  readonly actor?: string;
  /** The thread that has sent the arriving message, unless it is the main thread or the registry. */
  readonly sender?: ThreadName | undefined;
  /** The number of the event in which that message was sent. */
  readonly sentIn?: number | undefined;
}

/** Matches the action of a moment at which a message arrives. */
export const RECEIPT: RegExp = /^(ask|tell|reply)/;

const THREAD_ACTIONS = /^(ask|tell|reply|timer|disk|real)/;
/** Most requests to the main thread are internal. Requests to the user's actors count as steps. */
const MAIN_THREAD_ACTIONS = /^(reply|disk|real)/;

/** Describes the first request or reply in a batch of messages, such as `ask pay`. */
function actionOfMessage({ message }: Arrival): string | undefined {
  const first = message.envelopes.find((each) => "method" in each || each.kind === "reply");
  return first !== undefined && "method" in first ? `${first.kind} ${first.method}` : first?.kind;
}

/** An event that was recorded in the run without faults. */
export interface RecordedMoment extends Moment {
  /** The threads, other than the main thread, to which messages were sent during this event. */
  readonly receivers: ThreadName[];
}

/** The recording of a run without faults, from which fault schedules are generated. */
export interface Profile {
  readonly moments: readonly RecordedMoment[];
  /** The user's actors, without supervisors. */
  readonly actors: readonly FaultTarget[];
  /** Whether a durable key ran. */
  readonly hasDurableKeys: boolean;
  /** The actors that replace the databases of singletons. */
  readonly leaseStores: readonly string[];
  /** The longest timer of the actors in each power of two, such as 64 to 127 ms. */
  readonly timers: readonly number[];
  /** The virtual time from the first moment to the last, in whole milliseconds, at least 1. */
  readonly durationMs: number;
  /** The number of random crashes that the supervisors tolerate in that time. */
  readonly toleratedCrashes: number;
  /** Whether the supervisors tolerate one crash of every actor at the same time. */
  readonly toleratesPowerFailure: boolean;
}

/** The faults of one run. */
export interface RunFaults {
  readonly schedule: readonly ScheduledFault[];
  readonly series?: FaultSeries | undefined;
  /** Whether to leave out the scheduled crashes that would exceed the root's restart limit. */
  readonly sparesRoot?: boolean | undefined;
}

/** A moment that a run has reached, and the faults that begin just before it. */
export interface ReachedMoment {
  readonly moment: Moment;
  readonly due: readonly ScheduledFault[];
}

/** Finds the faults of a run that are due. In a run without faults, builds a {@linkcode Profile}. */
export class FaultTriggers {
  readonly #resources: SharedResources;
  readonly #schedule: readonly ScheduledFault[];
  readonly #series: FaultSeries | undefined;
  /** The number of events with each label so far. See {@linkcode ANY_MOMENT} for the totals. */
  readonly #counts = new Map<string | undefined, number>();
  readonly #moments: RecordedMoment[] = [];
  readonly #latestOfThread = new Map<ThreadName | undefined, RecordedMoment>();
  readonly #timers = new Map<number, number>();
  readonly #targets: Targets;
  #firstAt: number | undefined;
  #lastAt = 0;

  constructor(resources: SharedResources, { schedule, series }: RunFaults, targets: Targets) {
    this.#resources = resources;
    this.#schedule = schedule;
    this.#series = series;
    this.#targets = targets;
  }

  /** Counts `event`, unless it is internal, and returns the faults that begin before it. */
  reach(event: WorldEvent): ReachedMoment | undefined {
    const { loop } = event;
    if (loop === undefined || loop.threadName === REGISTRY_NAME) return undefined;
    const { threadName } = loop;
    const action = (event instanceof Arrival ? actionOfMessage(event) : event.describe()) ?? "";
    const isOfMainActor = threadName === MAIN && action !== "reply" &&
      this.#targets.usesMainThread;
    const label = `${this.#targets.threadNameOf(loop)}: ${action}`;
    const message = event instanceof Arrival ? event.message : undefined;
    const from = message && this.#resources.loop(message.from);
    const sender = from?.node === MAIN || from?.threadName === REGISTRY_NAME
      ? undefined
      : from?.threadName;
    const thread = isOfMainActor ? undefined : threadName;
    const moment = { label, action, thread, sender, sentIn: message?.sentIn };
    if (isOfMainActor && action === "timer") return this.#reachLocal(moment);
    if (!(threadName === MAIN ? MAIN_THREAD_ACTIONS : THREAD_ACTIONS).test(action)) {
      return undefined;
    }
    const recorded = this.#record(moment);
    if (recorded !== undefined) {
      // Assume that a message was sent during the most recent event of the sending thread.
      if (threadName !== MAIN) {
        this.#latestOfThread.get(from?.threadName)?.receivers.push(threadName);
      }
      this.#latestOfThread.set(threadName, recorded);
    }
    const ofThread = `${threadName}: ${action}`;
    return this.#count(moment, ofThread === label ? [undefined] : [ofThread, undefined]);
  }

  /**
   * Counts a step of an actor, and returns the faults that begin there. Messages within a thread are
   * not events, so only steps let a fault begin between them.
   */
  reachStep({ name, cell, loop }: KnownActor, step: string): ReachedMoment | undefined {
    if (cell.ownsThread) return undefined;
    const thread = loop.node === MAIN ? undefined : loop.threadName;
    return this.#reachLocal({ label: `${name}: ${step}`, action: step, thread, actor: name });
  }

  reachTick(): ReachedMoment {
    return this.#reachLocal({ label: "tick", action: "tick", thread: MAIN });
  }

  #reachLocal(moment: Moment): ReachedMoment {
    this.#record(moment);
    return this.#count(moment, []);
  }

  /** @param aliases the other values of `before` that match the moment */
  #count(moment: Moment, aliases: readonly (string | undefined)[]): ReachedMoment {
    const due: ScheduledFault[] = [];
    for (const key of [moment.label, ...aliases, ANY_MOMENT]) {
      const nth = (this.#counts.get(key) ?? 0) + 1;
      this.#counts.set(key, nth);
      for (const fault of this.#schedule) {
        if (fault.nth === nth && fault.before === key) due.push(fault);
      }
    }
    for (const fault of this.#series?.(moment, this.#resources.world.now) ?? []) {
      due.push({ ...fault, before: moment.label, nth: this.#counts.get(moment.label)! });
    }
    return { moment, due };
  }

  #record(moment: Moment): RecordedMoment | undefined {
    const hasFaults = this.#schedule.length > 0 || this.#series !== undefined;
    if (hasFaults || this.#moments.length === MAX_MOMENTS) return undefined;
    this.#lastAt = this.#resources.world.now;
    this.#firstAt ??= this.#lastAt;
    const recorded = { ...moment, receivers: [] };
    this.#moments.push(recorded);
    return recorded;
  }

  /** Records the length of an actor's timer, so that generated faults can outlast it. */
  timerSet({ threadName }: ThreadLoop, ms: number): void {
    if (threadName === MAIN && !this.#targets.usesMainThread) return;
    // A fractional length is the computed time until a deadline, not a timeout that the user chose.
    if (!Number.isInteger(ms) || ms <= 1 || ms >= 2 ** 31) return;
    const magnitude = Math.clz32(ms);
    this.#timers.set(magnitude, Math.max(ms, this.#timers.get(magnitude) ?? 0));
  }

  profile(targets: readonly FaultTarget[]): Profile {
    const actors = targets.filter(({ kind }) => kind === "worker");
    const durationMs = Math.max(1, Math.ceil(this.#lastAt - (this.#firstAt ?? 0)));
    const budget = this.#moments.length === 0 ? undefined : new CrashBudget(this.#resources);
    return {
      moments: this.#moments,
      actors,
      hasDurableKeys: this.#targets.hasDurableKeys,
      leaseStores: this.#targets.leaseStores,
      timers: [...this.#timers.values()],
      durationMs,
      toleratedCrashes: budget?.countTolerated(actors, durationMs) ?? 0,
      toleratesPowerFailure: actors.every((actor) => !actor.supervised || budget?.take(actor)),
    };
  }
}

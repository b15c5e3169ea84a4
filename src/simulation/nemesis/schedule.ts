// Types and validation for the random faults of `everySeed`, and for the list of faults that one
// simulation injects.

import { InvalidOptionError } from "../../actors/mod.ts";
import type { ClockFault, LinkFault } from "../../actors/runtime/core/faults/api.ts";
import { checkKeys, checkNumber, COUNT, describeChoices } from "../../actors/validate.ts";

/** Every {@linkcode RandomFaultKind}, in the order in which summaries list them. */
export const FAULT_KINDS = [
  "pause",
  "delay",
  "loss",
  "partition",
  "crash",
  "clock",
  "duplicate",
  "reorder",
] as const;

/** Returns the kinds that are injected unless the user chooses others. */
export function listDefaultKinds(unorderedLinks: boolean = false): readonly RandomFaultKind[] {
  return FAULT_KINDS.filter((kind) =>
    unorderedLinks || (kind !== "duplicate" && kind !== "reorder")
  );
}

/** The `peer` of a `delay` fault that holds the result of a real call instead of messages. */
export const REAL_PEER = "ctx.real";

/** The `who` of a `delay` or `loss` fault on the links between all actors. */
export const EVERY_ACTOR = "*";

const DEFAULT_MAX_DURATION_MS = 60_000;
const DURATION = { unit: "a number of milliseconds", from: 1 } as const;
/** The range of a bound on clock drift. */
export const CLOCK_DRIFT = { from: 0, to: 0.5 } as const;

/**
 * A kind of fault that `everySeed` can inject.
 *
 * - `pause` suspends an actor's thread.
 * - `delay` holds the messages that an actor sends, and then delivers them in order. It can also
 *   hold the result of a `ctx.real` call.
 * - `loss` drops the messages that an actor sends.
 * - `partition` drops the messages to and from an actor.
 * - `crash` crashes a supervised actor. The actor's disk can lose unsynced data.
 * - `clock` sets the wall clock of an actor's thread ahead or back. With `maxClockDrift`, it also
 *   makes clocks and timers run fast or slow.
 * - `duplicate` delivers the messages that an actor sends twice.
 * - `reorder` lets the messages that an actor sends overtake each other.
 */
export type RandomFaultKind =
  | "pause"
  | "delay"
  | "loss"
  | "partition"
  | "crash"
  | "clock"
  | "duplicate"
  | "reorder";

/** The faults that `everySeed` injects. */
export interface RandomFaults {
  /**
   * The kinds of fault to inject. Default: all kinds, but `duplicate` and `reorder` only if the
   * option `unorderedLinks` is set.
   */
  readonly kinds?: readonly RandomFaultKind[];
  /** Supervised actors, or groups such as `cart/*`, that must not be crashed. Default: none. */
  readonly neverCrash?: readonly string[];
  /** Maximum duration of a fault in virtual milliseconds, at least 1. Default: 60,000. */
  readonly maxDuration?: number;
  /**
   * The fraction by which a `clock` fault may make the monotonic clock of a named actor's thread run
   * fast or slow, from 0 to 0.5. For example, 0.01 allows rates from 0.99 to 1.01. Default: 0.
   */
  readonly maxClockDrift?: number;
}

/** One fault of a world's `faultSchedule`. Copy these values from the message of a failed seed. */
export interface ScheduledFault {
  /** The kind of fault. */
  readonly do: RandomFaultKind;
  /**
   * Name of the affected actor, or a group such as `cart/*`, from which the seed chooses a running
   * actor. If no such actor is running at that moment, nothing happens. For a fault on
   * messages, `*` means every actor.
   */
  readonly who: string;
  /** Names of the group's actors that are never chosen. Default: none. */
  readonly except?: readonly string[];
  /** For a network fault, the actor at the other end of the link. Default: all other actors. */
  readonly peer?: string;
  /** For a fault on messages, whether the opposite direction is affected too. Default: false. */
  readonly both?: boolean;
  /** For a partition, further actors on the side of `who`. Default: none. */
  readonly alongside?: readonly string[];
  /**
   * For a fault on messages, the method whose asks and tells are affected. Later messages wait
   * behind them with `delay`, and overtake them with `reorder`. Default: all messages.
   */
  readonly only?: string;
  /** For `clock`, the offset of the wall clock in milliseconds. A negative value sets it back. */
  readonly skew?: number;
  /** For `clock`, the speed of the clock, such as 1.01 for 1 % fast. Default: 1. */
  readonly rate?: number;
  /** For `loss` and `duplicate`, the fraction of affected messages, from 0 to 1. Default: 1. */
  readonly share?: number;
  /**
   * For `delay` and `reorder`, the delay of each message, in virtual milliseconds. Without `by` and
   * `jitter`, messages are held for as long as the fault lasts.
   */
  readonly by?: number;
  /** For `delay`, `reorder` and `duplicate`, the longest random delay of each message, in ms. */
  readonly jitter?: number;
  /**
   * How long the fault lasts, in virtual milliseconds. For a crash, this is the time by which the
   * actor's restart is postponed, and it is optional.
   */
  readonly for?: number;
  /** For a crash, whether all unsynced data is lost. Default: `"chance"`, which loses a part. */
  readonly unsynced?: "lost" | "chance";
  /** The kind of event before which the fault begins, such as `bank: ask pay`. Default: any kind. */
  readonly before?: string;
  /**
   * The fault begins just before the nth event of the kind that `before` names. The first such
   * event is number 1.
   */
  readonly nth: number;
}

/** A fault without the event at which it begins. */
export type FaultAction = Omit<ScheduledFault, "before" | "nth">;

const FAULT_KEYS = Object.keys(
  {
    do: 1,
    who: 1,
    except: 1,
    peer: 1,
    both: 1,
    alongside: 1,
    only: 1,
    skew: 1,
    rate: 1,
    by: 1,
    share: 1,
    jitter: 1,
    for: 1,
    unsynced: 1,
    before: 1,
    nth: 1,
  } satisfies Record<keyof ScheduledFault, 1>,
);

/**
 * Returns the `faults` option of `everySeed` with its defaults, or undefined if faults are off.
 * @throws InvalidOptionError
 */
export function resolveRandomFaults(
  faults: boolean | readonly RandomFaultKind[] | RandomFaults = false,
  unorderedLinks: boolean = false,
): Required<RandomFaults> | undefined {
  if (faults === false) return undefined;
  if (faults !== true && (typeof faults !== "object" || faults === null)) {
    throw new InvalidOptionError("faults", faults, "true, an array of fault kinds, or an object");
  }
  const options =
    (faults === true ? {} : Array.isArray(faults) ? { kinds: faults } : faults) as RandomFaults;
  checkKeys(options, ["kinds", "neverCrash", "maxDuration", "maxClockDrift"]);
  const {
    kinds = listDefaultKinds(unorderedLinks),
    neverCrash = [],
    maxDuration = DEFAULT_MAX_DURATION_MS,
    maxClockDrift = 0,
  } = options;
  if (!Array.isArray(kinds) || kinds.length === 0) {
    throw new InvalidOptionError("faults.kinds", kinds, "an array of at least one fault kind");
  }
  for (const kind of kinds) checkKind(kind, "faults");
  if (!Array.isArray(neverCrash)) {
    throw new InvalidOptionError("faults.neverCrash", neverCrash, "an array of actor names");
  }
  checkNumber(maxDuration, "faults.maxDuration", DURATION);
  checkNumber(maxClockDrift, "faults.maxClockDrift", CLOCK_DRIFT);
  const sorted = FAULT_KINDS.filter((kind) => kinds.includes(kind));
  return { kinds: sorted, neverCrash, maxDuration, maxClockDrift };
}

/** @throws InvalidOptionError */
export function checkSchedule(schedule: readonly ScheduledFault[]): void {
  if (!Array.isArray(schedule)) {
    throw new InvalidOptionError("faultSchedule", schedule, "an array of faults");
  }
  schedule.forEach((fault: ScheduledFault, i) => {
    const field = `faultSchedule[${i}]`;
    checkKeys(fault, FAULT_KEYS);
    checkKind(fault.do, `${field}.do`);
    if (typeof fault.who !== "string") {
      throw new InvalidOptionError(`${field}.who`, fault.who, "the name of an actor");
    }
    for (const key of ["except", "alongside"] as const) {
      if (Array.isArray(fault[key] ?? [])) continue;
      throw new InvalidOptionError(`${field}.${key}`, fault[key], "an array of actor names");
    }
    if (typeof (fault.only ?? "") !== "string") {
      throw new InvalidOptionError(`${field}.only`, fault.only, "the name of a method");
    }
    if (fault.do === "clock" && fault.rate === undefined && !Number.isFinite(fault.skew)) {
      throw new InvalidOptionError(`${field}.skew`, fault.skew, "a number of milliseconds");
    }
    checkNumber(fault.share ?? 1, `${field}.share`, { from: 0, to: 1 });
    checkNumber(fault.rate ?? 1, `${field}.rate`, {
      from: 1 - CLOCK_DRIFT.to,
      to: 1 + CLOCK_DRIFT.to,
    });
    checkNumber(fault.by ?? 1, `${field}.by`, DURATION);
    checkNumber(fault.jitter ?? 1, `${field}.jitter`, DURATION);
    checkNumber(fault.nth, `${field}.nth`, COUNT);
    if (fault.do !== "crash" || fault.for !== undefined) {
      checkNumber(fault.for as number, `${field}.for`, DURATION);
    }
  });
}

function checkKind(kind: RandomFaultKind, field: string): void {
  if (FAULT_KINDS.includes(kind)) return;
  throw new InvalidOptionError(field, kind, describeChoices(FAULT_KINDS, String(kind)));
}

/** Returns the rule that a fault on messages applies to its links. */
export function toLinkRule(fault: FaultAction): LinkFault {
  const { do: kind, share = 1, by, jitter, only } = fault;
  const selection = only !== undefined && { only: [only] };
  const delays = {
    ...(by !== undefined && { delay: by }),
    ...(jitter !== undefined && { jitter }),
  };
  if (kind === "loss") return { loss: share, ...selection };
  if (kind === "duplicate") return { duplication: share, ...delays, ...selection };
  const isHeld = by === undefined && jitter === undefined;
  if (kind === "delay" && !selection) return isHeld ? { held: true } : delays;
  const late = isHeld ? { delay: fault.for ?? 0 } : delays;
  if (kind === "delay") return { ...late, ...selection, ordered: true };
  // A reordered message takes the delay twice, so that later messages can overtake it.
  return selection ? { ...late, ...selection } : { reordering: 0.5, ...late };
}

/** Returns the change that a `clock` fault applies to its clock. */
export function toClockFault({ skew, rate }: FaultAction): ClockFault {
  return { ...(skew !== undefined && { skew }), ...(rate !== undefined && { rate }) };
}

/** Returns a description such as `pause bank for 200 ms`. */
export function describeScheduledFault(fault: ScheduledFault): string {
  const { peer = "all other actors", alongside = [], share, by, jitter, only } = fault;
  const who = fault.who === EVERY_ACTOR ? "every actor" : [fault.who, ...alongside].join(", ");
  const what = only === undefined ? "messages" : `calls of ${only}`;
  const messages = fault.both
    ? `${what} between ${who} and ${peer}`
    : `${what} from ${who} to ${peer}`;
  const fixed = by === undefined ? messages : `${messages} by ${by} ms`;
  const delayed = jitter === undefined ? fixed : `${messages} by up to ${(by ?? 0) + jitter} ms`;
  const some = share === undefined ? messages : `${Math.round(100 * share)}% of the ${messages}`;
  const action = {
    pause: `pause ${who}`,
    delay: `delay ${peer === REAL_PEER ? `a real call of ${who}` : delayed}`,
    loss: `drop ${some}`,
    partition: `partition ${who} from ${peer}`,
    crash: `crash ${who}`,
    clock: describeClockFault(fault),
    duplicate: `duplicate ${some}`,
    reorder: `reorder ${delayed}`,
  }[fault.do];
  const duration = fault.for === undefined ? "" : ` for ${fault.for} ms`;
  return `${action}${duration}${fault.unsynced === "lost" ? ", losing all unsynced data" : ""}`;
}

function describeClockFault({ who, skew = 0, rate }: ScheduledFault): string {
  if (rate !== undefined) return `run the clock of ${who} at ${rate} times its speed`;
  return `set the wall clock of ${who} ${skew < 0 ? "back" : "ahead"} by ${Math.abs(skew)} ms`;
}

// Types and validation for the random faults of `everySeed`, and for the list of faults that one
// simulation injects.

import { InvalidOptionError } from "../../mod.ts";
import type { LinkFault } from "../../runtime/core/faults/api.ts";
import { checkKeys, checkNumber, COUNT, describeChoices } from "../../validate.ts";

/** Every {@linkcode RandomFaultKind}, in the order in which summaries list them. */
export const FAULT_KINDS = ["pause", "delay", "loss", "partition", "crash", "clock"] as const;

/** The kinds that `everySeed` injects unless it is given others. */
export const DEFAULT_FAULT_KINDS: readonly RandomFaultKind[] = FAULT_KINDS.filter((kind) =>
  kind !== "clock"
);

/** The `peer` of a `delay` fault that holds the result of a real call instead of messages. */
export const REAL_PEER = "ctx.real";

/** The `who` of a `delay` or `loss` fault on the links between all actors. */
export const EVERY_ACTOR = "*";

const DEFAULT_MAX_DURATION_MS = 60_000;
const DURATION = { unit: "a number of milliseconds", from: 1 } as const;

/**
 * A kind of fault that `everySeed` can inject.
 *
 * - `pause` suspends an actor's thread.
 * - `delay` holds the messages that an actor sends, and then delivers them in order. It can also
 *   hold the result of a `ctx.real` call.
 * - `loss` drops the messages that an actor sends.
 * - `partition` drops the messages to and from an actor.
 * - `crash` crashes a supervised actor. The actor's disk can lose unsynced data.
 * - `clock` sets the wall clock of an actor's thread ahead or back. Timers are not affected.
 */
export type RandomFaultKind = "pause" | "delay" | "loss" | "partition" | "crash" | "clock";

/** The faults that `everySeed` injects. */
export interface RandomFaults {
  /** The kinds of fault to inject. Default: all kinds except `clock`. */
  readonly kinds?: readonly RandomFaultKind[];
  /** Supervised actors, or groups such as `cart/*`, that must not be crashed. Default: none. */
  readonly neverCrash?: readonly string[];
  /** Maximum duration of a fault in virtual milliseconds, at least 1. Default: 60,000. */
  readonly maxDuration?: number;
}

/** One fault of a world's `faultSchedule`. Copy these values from the message of a failed seed. */
export interface ScheduledFault {
  /** The kind of fault. */
  readonly do: RandomFaultKind;
  /**
   * Name of the affected actor, or a group such as `cart/*`, from which the seed chooses a running
   * actor. If no such actor is running at that moment, nothing happens. For `delay` and `loss`,
   * `*` means every actor.
   */
  readonly who: string;
  /** Names of the group's actors that are never chosen. Default: none. */
  readonly except?: readonly string[];
  /** For a network fault, the actor at the other end of the link. Default: all other actors. */
  readonly peer?: string;
  /** For `delay` and `loss`, whether the opposite direction is affected too. Default: false. */
  readonly both?: boolean;
  /** For a partition, further actors on the side of `who`. Default: none. */
  readonly alongside?: readonly string[];
  /**
   * For `delay` and `loss`, the method whose asks and tells are affected. Other messages overtake
   * them. Default: all messages.
   */
  readonly only?: string;
  /** For `clock`, the offset of the wall clock in milliseconds. A negative value sets it back. */
  readonly skew?: number;
  /** For `loss`, the fraction of the messages that are dropped, from 0 to 1. Default: 1. */
  readonly share?: number;
  /**
   * For `delay`, the longest random delay of each message, in virtual milliseconds. Default: all
   * messages are held until the fault ends.
   */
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
): Required<RandomFaults> | undefined {
  if (faults === false) return undefined;
  if (faults !== true && (typeof faults !== "object" || faults === null)) {
    throw new InvalidOptionError("faults", faults, "true, an array of fault kinds, or an object");
  }
  const options =
    (faults === true ? {} : Array.isArray(faults) ? { kinds: faults } : faults) as RandomFaults;
  checkKeys(options, ["kinds", "neverCrash", "maxDuration"]);
  const { kinds = DEFAULT_FAULT_KINDS, neverCrash = [], maxDuration = DEFAULT_MAX_DURATION_MS } =
    options;
  if (!Array.isArray(kinds) || kinds.length === 0) {
    throw new InvalidOptionError("faults.kinds", kinds, "an array of at least one fault kind");
  }
  for (const kind of kinds) checkKind(kind, "faults");
  if (!Array.isArray(neverCrash)) {
    throw new InvalidOptionError("faults.neverCrash", neverCrash, "an array of actor names");
  }
  checkNumber(maxDuration, "faults.maxDuration", DURATION);
  return { kinds: FAULT_KINDS.filter((kind) => kinds.includes(kind)), neverCrash, maxDuration };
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
    if (fault.do === "clock" && !Number.isFinite(fault.skew)) {
      throw new InvalidOptionError(`${field}.skew`, fault.skew, "a number of milliseconds");
    }
    checkNumber(fault.share ?? 1, `${field}.share`, { from: 0, to: 1 });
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

/** Returns the rule that a `delay` or `loss` fault applies to its links. */
export function toLinkRule({ do: kind, share = 1, jitter, only }: FaultAction): LinkFault {
  const selection = only !== undefined && { only: [only] };
  if (kind === "loss") return { loss: share, ...selection };
  return { ...(jitter === undefined ? { held: true } : { jitter }), ...selection };
}

/** Returns a description such as `pause bank for 200 ms`. */
export function describeScheduledFault(fault: ScheduledFault): string {
  const { peer = "all other actors", alongside = [], share, jitter, only, skew = 0 } = fault;
  const who = fault.who === EVERY_ACTOR ? "every actor" : [fault.who, ...alongside].join(", ");
  const what = only === undefined ? "messages" : `calls of ${only}`;
  const messages = fault.both
    ? `${what} between ${who} and ${peer}`
    : `${what} from ${who} to ${peer}`;
  const delayed = jitter === undefined ? messages : `${messages} by up to ${jitter} ms`;
  const action = {
    pause: `pause ${who}`,
    delay: `delay ${peer === REAL_PEER ? `a real call of ${who}` : delayed}`,
    loss: `drop ${share === undefined ? "" : `${Math.round(100 * share)}% of the `}${messages}`,
    partition: `partition ${who} from ${peer}`,
    crash: `crash ${who}`,
    clock: `set the wall clock of ${who} ${skew < 0 ? "back" : "ahead"} by ${Math.abs(skew)} ms`,
  }[fault.do];
  const duration = fault.for === undefined ? "" : ` for ${fault.for} ms`;
  return `${action}${duration}${fault.unsynced === "lost" ? ", losing all unsynced data" : ""}`;
}

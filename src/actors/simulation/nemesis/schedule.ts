// Types and validation for the random faults of `everySeed`, and for the list of faults that one
// simulation injects.

import { InvalidOptionError } from "../../mod.ts";
import { checkKeys, checkNumber, COUNT, describeChoices } from "../../validate.ts";

/** Every {@linkcode RandomFaultKind}, in the order in which summaries list them. */
export const FAULT_KINDS = ["pause", "delay", "loss", "partition", "crash"] as const;

/** The `peer` of a `delay` fault that holds the result of a real call instead of messages. */
export const REAL_PEER = "ctx.real";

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
 */
export type RandomFaultKind = "pause" | "delay" | "loss" | "partition" | "crash";

/** The faults that `everySeed` injects. */
export interface RandomFaults {
  /** The kinds of fault to inject. Default: all kinds. */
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
   * actor. If no such actor is running at that moment, nothing happens.
   */
  readonly who: string;
  /** Names of the group's actors that are never chosen. Default: none. */
  readonly except?: readonly string[];
  /** For a network fault, the actor at the other end of the link. Default: all other actors. */
  readonly peer?: string;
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
  const { kinds = FAULT_KINDS, neverCrash = [], maxDuration = DEFAULT_MAX_DURATION_MS } = options;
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
    checkKeys(fault, ["do", "who", "except", "peer", "for", "unsynced", "before", "nth"]);
    checkKind(fault.do, `${field}.do`);
    if (typeof fault.who !== "string") {
      throw new InvalidOptionError(`${field}.who`, fault.who, "the name of an actor");
    }
    if (!Array.isArray(fault.except ?? [])) {
      throw new InvalidOptionError(`${field}.except`, fault.except, "an array of actor names");
    }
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

/** Returns a description such as `pause bank for 200 ms`. */
export function describeScheduledFault(fault: ScheduledFault): string {
  const { who, peer = "all other actors" } = fault;
  const action = {
    pause: `pause ${who}`,
    delay: `delay ${
      peer === REAL_PEER ? `a real call of ${who}` : `messages from ${who} to ${peer}`
    }`,
    loss: `drop messages from ${who} to ${peer}`,
    partition: `partition ${who} from ${peer}`,
    crash: `crash ${who}`,
  }[fault.do];
  const duration = fault.for === undefined ? "" : ` for ${fault.for} ms`;
  return `${action}${duration}${fault.unsynced === "lost" ? ", losing all unsynced data" : ""}`;
}

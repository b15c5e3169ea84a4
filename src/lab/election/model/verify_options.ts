// Defaults and validation for the options of the model checker.

import { compareNatural } from "../../../actors/util/text.ts";
import { InvalidOptionError } from "../../../actors/mod.ts";
import type { ElectionOptions, Protocol, StepFunction } from "../../../distributed/election/mod.ts";
import { PROTOCOLS } from "../../../distributed/election/mod.ts";
import { GENERATIONS } from "./leases/enabled_steps.ts";
import { MAX_FAULTS_PER_KIND } from "./protocol.ts";

/** The maximum number of peers. The lease model stores a peer's number in 3 bits. */
const MAX_PEERS = 7;

/** Search bounds and settings for the model checker. */
export interface VerifyOptions {
  /** The voting protocol to check. Default: `troupe`. */
  readonly protocol?: Protocol;
  /** Number of peers, from 1 to 7. Default: 3. */
  readonly peers?: number;
  /** Highest epoch to explore, from 1 to 9. Default: 2. */
  readonly epochs?: number;
  /** Maximum number of crashes with a restart per run, from 0 to 255. Default: 0. */
  readonly restarts?: number;
  /** Maximum number of lost disks per run, from 0 to 255. Default: 0. */
  readonly wipes?: number;
  /** Maximum number of failed writes per run, from 0 to 255. Default: 0. */
  readonly diskFaults?: number;
  /**
   * Number of concurrent writes to model for each peer, from 1 to 9. Higher values find bugs in the
   * ordering of writes, but enlarge the search. Default: 1.
   */
  readonly writes?: number;
  /**
   * Whether to model time and check leases (I6). Disk writes are then instant. Default: `true` if
   * the voter set changes or peers sleep.
   */
  readonly leases?: boolean;
  /** Maximum number of voter additions and removals per run, from 0 to 255. Default: 0. */
  readonly changes?: number;
  /**
   * Maximum number of times per run that a peer sleeps with its clock stopped, from 0 to 255.
   * Default: 0.
   */
  readonly sleeps?: number;
  /**
   * Maximum number of times per run that an operator forces a new voter set in a network, from 0 to
   * 2. Default: 0.
   */
  readonly repairs?: number;
  /**
   * Number of extra peers that start as non-voters, from 0 to 4. The total is limited to 7 peers.
   * Default: 0.
   */
  readonly newcomers?: number;
  /** IDs of the invariants to check. Default: all invariants, or only `I1` for `unsafe-voting`. */
  readonly invariants?: readonly string[];
  /** A replacement for the protocol's step function, such as a mutant's. */
  readonly step?: StepFunction;
  /** Election options for every peer, such as `quorum`. */
  readonly election?: Partial<ElectionOptions>;
}

/** Options with every default filled in. */
export interface Verify {
  readonly protocol: Protocol;
  readonly peers: number;
  readonly epochs: number;
  readonly restarts: number;
  readonly wipes: number;
  readonly diskFaults: number;
  readonly writes: number;
  readonly leases: boolean;
  readonly changes: number;
  readonly sleeps: number;
  readonly repairs: number;
  readonly newcomers: number;
  readonly invariants: readonly string[] | undefined;
  readonly step: StepFunction | undefined;
  readonly election: Partial<ElectionOptions>;
}

/**
 * The IDs of the invariants that every search checks. A search with leases also checks I6. I7 is
 * not checked, because it needs the registry.
 */
export const MODEL_INVARIANTS: readonly string[] = [
  "I1",
  "I2",
  "I3",
  "I4",
  "I5",
  "I8",
  "I9",
  "I10",
  "L4",
];

/**
 * Validates `options` and fills in the defaults.
 *
 * @throws InvalidOptionError if an option is invalid
 */
export function checkVerifyOptions(options: VerifyOptions): Verify {
  const { protocol = "troupe", step, election = {} } = options;
  if (!PROTOCOLS.includes(protocol)) {
    throw new InvalidOptionError("protocol", protocol, PROTOCOLS.join(" or "));
  }
  const peers = integerOption("peers", options.peers, 1, MAX_PEERS, 3);
  const changes = integerOption("changes", options.changes, 0, MAX_FAULTS_PER_KIND, 0);
  const newcomers = integerOption("newcomers", options.newcomers, 0, MAX_PEERS - peers, 0);
  const sleeps = integerOption("sleeps", options.sleeps, 0, MAX_FAULTS_PER_KIND, 0);
  const repairs = integerOption("repairs", options.repairs, 0, GENERATIONS.length, 0);
  const { leases = changes + newcomers + sleeps + repairs > 0 } = options;
  const { invariants = protocol === "troupe" ? undefined : ["I1"] } = options;
  const known = invariantsOf(leases);
  for (const id of invariants ?? []) {
    if (!known.includes(id)) {
      throw new InvalidOptionError("invariants", id, `one or more of ${known.join(", ")}`);
    }
  }
  if (leases) checkLeaseOptions(options);
  else if (changes + newcomers + repairs > 0) {
    throw new InvalidOptionError("leases", leases, "true when the voter set changes");
  } else if (sleeps > 0) throw new InvalidOptionError("leases", leases, "true when peers sleep");
  return {
    protocol,
    invariants,
    step,
    election,
    peers,
    leases,
    changes,
    sleeps,
    repairs,
    newcomers,
    epochs: integerOption("epochs", options.epochs, 1, 9, 2),
    restarts: integerOption("restarts", options.restarts, 0, MAX_FAULTS_PER_KIND, 0),
    wipes: integerOption("wipes", options.wipes, 0, MAX_FAULTS_PER_KIND, 0),
    diskFaults: integerOption("diskFaults", options.diskFaults, 0, MAX_FAULTS_PER_KIND, 0),
    writes: integerOption("writes", options.writes, 1, 9, 1),
  };
}

export function invariantsOf(leases: boolean): readonly string[] {
  return leases ? [...MODEL_INVARIANTS, "I6"].sort(compareNatural) : MODEL_INVARIANTS;
}

/** Throws for what the lease model does not support: other protocols, slow or failing disks. */
function checkLeaseOptions(
  { protocol = "troupe", diskFaults = 0, writes = 1 }: VerifyOptions,
): void {
  const why = (expected: string): string => `${expected} when leases are checked`;
  if (protocol !== "troupe") throw new InvalidOptionError("protocol", protocol, why("troupe"));
  if (diskFaults > 0) throw new InvalidOptionError("diskFaults", diskFaults, why("0"));
  if (writes > 1) throw new InvalidOptionError("writes", writes, why("1"));
}

/** Throws unless `value` is undefined or an integer from `min` to `max`. */
function integerOption(
  name: string,
  value: number | undefined,
  min: number,
  max: number,
  defaultValue: number,
): number {
  if (value === undefined) return defaultValue;
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw new InvalidOptionError(name, value, `an integer from ${min} to ${max}`);
}

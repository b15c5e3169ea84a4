// Computes the randomized election timeouts and the durations of election rounds.

import type { Config } from "./config.ts";
import type { Settings } from "./options.ts";
import type { State } from "./state.ts";

/** A timestamp earlier than any real time. Unlike -Infinity, it survives JSON and arithmetic. */
export const NEVER: number = Number.MIN_SAFE_INTEGER;

/** A timestamp later than any real time. */
export const FOREVER: number = Number.MAX_SAFE_INTEGER;

/** Returns a random number that is at least 0 and less than 1. */
export type Rnd = () => number;

/** The maximum time that lasting lag adds to a timeout, as a multiple of `timeoutMax`. */
const MAX_LAG_FACTOR = 16;
/** The same maximum for a single stall, and for a tracker, which must not be that slow. */
const MAX_STALL_FACTOR = 4;
const BACKOFF_FACTOR = 1.5;
const MAX_BACKOFF_FACTOR = 4;
/** Above this size, the maximum backoff grows with the voter set, because rounds cost more. */
const LARGE_VOTER_SET_SIZE = 20;
/**
 * How long a newly started cluster with many voters delays its first election. A peer waits this
 * long if some voters are not reachable yet. Every voter except the first in the list waits this
 * long again, so that the first voter can win unopposed.
 */
const LARGE_SET_STARTUP_WAIT_MS = 2_000;
/**
 * After a tracker resigns or exits, this many voters campaign one after another within
 * `timeoutMin`. The remaining voters wait for a normal election timeout.
 */
const STAGGERED_SUCCESSORS = 8;
/** The retry of a requested election is delayed by up to `timeoutMin` divided by this number. */
const CAMPAIGN_JITTER_DIVISOR = 150;
/** The approximate cost of one request and its reply. It spreads out the first candidates. */
const VOTE_REQUEST_CPU_MS = 0.3;

/**
 * Returns a follower's election timeout in milliseconds, chosen uniformly from `timeoutMin` to
 * `timeoutMax`. With many voters, half of `timeoutMin` is added so that the tracker's designated
 * successor can win first. Otherwise, several followers would time out at once and overload the
 * machine with vote requests.
 */
export function followerDelay(settings: Settings, config: Config, rnd: Rnd): number {
  const { timeoutMin, timeoutMax, successor } = settings;
  const head = successor && isLargeVoterSet(config) ? timeoutMin / 2 : 0;
  return head + uniform(timeoutMin, timeoutMax, rnd);
}

/**
 * Returns the duration of an election round, in milliseconds. The base is a random time between
 * half of `timeoutMin` and three quarters of `timeoutMax`, which separates competing candidates.
 * Each failed round multiplies the duration by 1.5, up to a factor of 4 (more in a large voter
 * set). An allowance for event loop lag is added.
 */
export function roundDelay(
  { settings, config, fails, lag }: Pick<State, "settings" | "config" | "fails" | "lag">,
  rnd: Rnd,
): number {
  const { timeoutMin, timeoutMax } = settings;
  const cap = MAX_BACKOFF_FACTOR * Math.max(1, config.voters.length / LARGE_VOTER_SET_SIZE);
  const factor = Math.min(BACKOFF_FACTOR ** fails, cap);
  return uniform(timeoutMin / 2, 0.75 * timeoutMax, rnd) * factor + lagAllowance(settings, lag);
}

/**
 * Returns how long a new peer waits before its first election, in milliseconds. The delay is short,
 * because there is no tracker to disrupt. The delay is random, and its range grows with the number
 * of voters. That spreads the peers out, so that the earliest candidate can win before many others
 * start.
 */
export function bootstrapDelay(
  { timeoutMin }: Settings,
  { voters }: Config,
  rnd: Rnd,
): number {
  const { length } = voters;
  const range = Math.max(
    0.4 * timeoutMin,
    (length / 50) * timeoutMin,
    VOTE_REQUEST_CPU_MS * length ** 2,
  );
  return timeoutMin / 10 + uniform(0, range, rnd);
}

/** Returns whether the voter set is so large that an election causes significant CPU load. */
export function isLargeVoterSet({ voters }: Pick<Config, "voters">): boolean {
  return voters.length > LARGE_VOTER_SET_SIZE;
}

/**
 * Returns how many milliseconds a peer waits before it starts an election, once `present` voters
 * are reachable. A large cluster adds two delays. It waits for missing voters, because threads that
 * are still starting would take CPU time from the election. It also lets the first voter in the
 * list go first, because each additional candidate adds load on all peers.
 */
export function arrivalDelay(
  settings: Settings,
  config: Config,
  present: number,
  rnd: Rnd,
): number {
  if (!isLargeVoterSet(config)) return bootstrapDelay(settings, config, rnd);
  const missing = present < config.voters.length ? LARGE_SET_STARTUP_WAIT_MS : 0;
  if (config.voters[0] === settings.peerId) return missing + settings.timeoutMin / 10;
  return missing + LARGE_SET_STARTUP_WAIT_MS + bootstrapDelay(settings, config, rnd);
}

/**
 * Returns how long a voter waits to campaign after the tracker has resigned or exited, in
 * milliseconds. `position` is the voter's zero-based position in the order of succession.
 *
 * The delays are staggered, so that each voter receives its predecessor's request before it would
 * campaign itself. The first voter waits half a step to collect unsolicited pre-votes. Voters too
 * far down the order use the normal election timeout.
 */
export function successionDelay(
  settings: Settings,
  config: Config,
  position: number,
  rnd: Rnd,
): number {
  if (position >= STAGGERED_SUCCESSORS) return followerDelay(settings, config, rnd);
  return Math.max(position, 0.5) / STAGGERED_SUCCESSORS * settings.timeoutMin;
}

/** The random delay in milliseconds before the retry of an election that the operator requested. */
export function campaignDelay({ timeoutMin }: Settings, rnd: Rnd): number {
  return jitter(timeoutMin, rnd);
}

function jitter(timeoutMin: number, rnd: Rnd): number {
  return uniform(0, timeoutMin / CAMPAIGN_JITTER_DIVISOR, rnd);
}

/** Returns the milliseconds to add to a timeout if the event loop lags by `lag` milliseconds. */
export function lagAllowance({ timeoutMax }: Settings, lag: number): number {
  return Math.min(Math.max(lag, 0), MAX_LAG_FACTOR * timeoutMax);
}

/** Like {@linkcode lagAllowance}, but with the lower limit for a single stall or a tracker. */
export function stallAllowance({ timeoutMax }: Settings, lag: number): number {
  return Math.min(Math.max(lag, 0), MAX_STALL_FACTOR * timeoutMax);
}

function uniform(from: number, to: number, rnd: Rnd): number {
  return from + rnd() * (to - from);
}

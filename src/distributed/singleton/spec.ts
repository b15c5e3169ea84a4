// The options of `singleton()`, with their defaults and checks.

import { resolve } from "node:path";
import {
  type ActorDefinition,
  InvalidOptionError,
  type Methods,
  type Protocol,
} from "../../actors/mod.ts";
import { checkKeys, checkNumber, describeChoices, TIMEOUT } from "../../actors/validate.ts";
import { type Profile, PROFILES } from "../election/options.ts";
import {
  type Backoff,
  checkBackoff,
  type CompleteBackoff,
} from "../../actors/supervision/backoff.ts";
import { checkSpec, type ChildOptions, type CompleteSpec } from "../../actors/supervision/spec.ts";
import { DEFAULT_TTL_MS, type LeaseStore } from "./stores/lease_store.ts";

/**
 * The argument of {@linkcode singleton}. Set either `lease`, or `voters` and `folder`. The child
 * options `placement`, `shutdown`, `startTimeout`, `mailbox`, `heap` and `worker` apply to each
 * instance of the actor.
 */
export interface SingletonSpec<A, P extends Methods<P>> extends
  Pick<
    ChildOptions,
    "placement" | "shutdown" | "startTimeout" | "mailbox" | "heap" | "worker"
  > {
  /**
   * The name under which every machine can call the actor. It is also the child's ID. Use up to 100
   * letters, digits, dots, hyphens and underscores.
   */
  readonly name: string;
  /** The definition of the actor. */
  readonly start: ActorDefinition<A, P>;
  /** The argument for the actor's `init`. Every instance receives a fresh copy. */
  readonly args?: A;
  /**
   * The store that holds the lease, such as `postgresLeases(pool)` or `redisLeases(client)`. Any
   * number of processes can take part.
   */
  readonly lease?: LeaseStore;
  /**
   * How long a lease from `lease` lasts without renewal, in milliseconds, from 100 to 86400000. A
   * failover after a crash takes about this long. Default: 10000.
   */
  readonly ttl?: number;
  /**
   * The names of the 1 to 9 machines that vote and can run the actor, as passed to
   * `connectMachines()`. Use the same list on all machines. The list cannot change later. A machine
   * that is not in the list can only call the actor.
   */
  readonly voters?: readonly string[];
  /**
   * The folder for this machine's vote record, which must survive restarts. The folder is created
   * if it is missing. A relative path starts at the current working directory.
   */
  readonly folder?: string;
  /** The election timers. Use the same profile on all machines. Default: `"lan"`. */
  readonly profile?: Profile;
  /**
   * Whether all candidates run in this actor system, without `connectMachines()`. A store in memory
   * then replaces `lease`. Never set this option on several machines, because each machine would
   * run its own instance. Default: `true` in a simulation, otherwise `false`.
   */
  readonly local?: boolean;
  /**
   * How long the instance's thread may be blocked before another machine takes over, in
   * milliseconds, or `Infinity`. Default: 5000.
   */
  readonly blockedTimeout?: number;
  /**
   * How long one method or callback may keep the instance from handling other messages before
   * another machine takes over, in milliseconds, or `Infinity`. The limit does not apply to
   * interleaving methods, which let other messages run while they wait. Default: 60000.
   */
  readonly handlerTimeout?: number;
  /**
   * How long a machine waits before it can lead again after its instance has failed. If a machine
   * exceeds `maxRestarts`, its supervisor gives up. Default: `{ min: 1000, max: 30000 }`.
   */
  readonly backoff?: Backoff;
}

/** The limits after which an instance counts as hung, in milliseconds. */
export interface InstanceLimits {
  readonly blockedTimeout: number;
  readonly handlerTimeout: number;
}

/** The settings of a singleton whose machines elect the leader. */
export interface ElectionSettings {
  readonly kind: "election";
  /** The names of the voting machines, sorted. */
  readonly voters: readonly string[];
  readonly profile: Profile;
  /**
   * The folder that stores this machine's votes, both as the user passed it (`given`) and as an
   * absolute path. A simulation uses `given`, because its results must not depend on the working
   * directory.
   */
  readonly folder: { readonly given: string; readonly absolute: string };
}

/** The settings of a singleton whose lease is in a store. */
export interface StoreSettings {
  readonly kind: "store";
  readonly store: LeaseStore;
  readonly ttl: number;
}

/** A {@linkcode SingletonSpec} with its defaults. */
export interface CompleteSingleton {
  readonly name: string;
  readonly leadership: ElectionSettings | StoreSettings;
  readonly instance: CompleteSpec;
  readonly limits: InstanceLimits;
  readonly backoff: CompleteBackoff;
  readonly local: boolean | undefined;
}

const KEYS = Object.keys(
  {
    name: true,
    start: true,
    args: true,
    lease: true,
    ttl: true,
    voters: true,
    folder: true,
    profile: true,
    local: true,
    blockedTimeout: true,
    handlerTimeout: true,
    placement: true,
    shutdown: true,
    startTimeout: true,
    mailbox: true,
    heap: true,
    worker: true,
    backoff: true,
  } satisfies Record<keyof SingletonSpec<unknown, Protocol>, true>,
);

const SINGLETON_NAME = /^[A-Za-z0-9][\w.-]{0,99}$/;
const MACHINE_NAME = /^[a-z0-9][a-z0-9-]{0,62}$/;
const MAX_VOTERS = 9;
const TTL_RANGE = { unit: "milliseconds", whole: true, from: 100, to: 86_400_000 } as const;
const DEFAULT_BACKOFF: Backoff = { min: 1_000, max: 30_000 };

/** @throws InvalidOptionError if an option is unknown or invalid */
export function checkSingleton<A, P extends Methods<P>>(
  spec: SingletonSpec<A, P>,
): CompleteSingleton {
  checkKeys(spec, KEYS, "singleton()");
  const {
    name,
    lease,
    ttl,
    voters,
    folder,
    profile,
    local,
    blockedTimeout = 5_000,
    handlerTimeout = 60_000,
    backoff = DEFAULT_BACKOFF,
    ...instance
  } = spec;
  if (typeof name !== "string" || !SINGLETON_NAME.test(name)) {
    const expected = "1 to 100 letters, digits, dots, hyphens and underscores";
    throw new InvalidOptionError("name", name, `${expected}, starting with a letter or digit`);
  }
  if (lease === undefined) rejectOptions({ ttl }, "without");
  else rejectOptions({ voters, folder, profile }, "with");
  const leadership = lease === undefined
    ? checkElection(voters, folder, profile)
    : checkStore(lease, ttl);
  if (local !== undefined && typeof local !== "boolean") {
    throw new InvalidOptionError("local", local, "true or false");
  }
  checkNumber(blockedTimeout, "blockedTimeout", TIMEOUT);
  checkNumber(handlerTimeout, "handlerTimeout", TIMEOUT);
  return {
    name,
    leadership,
    instance: checkSpec({ ...instance, id: name }, "never"),
    limits: { blockedTimeout, handlerTimeout },
    backoff: checkBackoff(backoff, "backoff"),
    local,
  };
}

/** Throws if any of `options` is set, because they have no effect with or without `lease`. */
function rejectOptions(options: Record<string, unknown>, when: "with" | "without"): void {
  for (const [field, value] of Object.entries(options)) {
    if (value === undefined) continue;
    const message = `${field} cannot be used ${when} lease. Set either lease and ttl, or voters, ` +
      "folder and profile";
    throw new InvalidOptionError(field, value, "undefined", { message });
  }
}

function checkStore(store: LeaseStore, ttl: number = DEFAULT_TTL_MS): StoreSettings {
  const methods = [store?.claim, store?.read, store?.release];
  if (methods.some((method) => typeof method !== "function")) {
    // The value is hidden, because a client or a connection string may contain a password.
    const expected = "the result of postgresLeases() or redisLeases(), or another LeaseStore";
    throw new InvalidOptionError("lease", store && "(hidden)", expected);
  }
  checkNumber(ttl, "ttl", TTL_RANGE);
  return { kind: "store", store, ttl };
}

function checkElection(
  voters: unknown,
  folder: unknown,
  profile: Profile = "lan",
): ElectionSettings {
  checkVoters(voters);
  if (typeof folder !== "string" || folder === "") {
    throw new InvalidOptionError("folder", folder, "the path of a folder for the vote record");
  }
  if (typeof profile !== "string" || !Object.hasOwn(PROFILES, profile)) {
    throw new InvalidOptionError(
      "profile",
      profile,
      describeChoices(Object.keys(PROFILES), String(profile)),
    );
  }
  return {
    kind: "election",
    voters: voters.toSorted(),
    profile,
    folder: { given: folder, absolute: resolve(folder) },
  };
}

function checkVoters(voters: unknown): asserts voters is readonly string[] {
  if (!Array.isArray(voters) || voters.length === 0 || voters.length > MAX_VOTERS) {
    const expected = `an array of 1 to ${MAX_VOTERS} machine names, such as ["a", "b", "c"]`;
    const hint = "To keep the lease in a database instead, set lease: postgresLeases(pool).";
    throw new InvalidOptionError("voters", voters, expected, voters === undefined ? { hint } : {});
  }
  for (const [index, voter] of voters.entries()) {
    if (typeof voter !== "string" || !MACHINE_NAME.test(voter)) {
      const expected = "a machine name of lowercase letters, digits and hyphens";
      throw new InvalidOptionError(`voters[${index}]`, voter, expected);
    }
    if (voters.indexOf(voter) !== index) {
      throw new InvalidOptionError(`voters[${index}]`, voter, "a name that occurs only once");
    }
  }
}

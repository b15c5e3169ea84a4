// Records the calls and replies of clients, and generates such histories with random concurrent
// clients.

import {
  ActorError,
  type AnyRef,
  type Ask,
  InvalidOptionError,
  keyedRandom,
  type Methods,
  type Random,
  Refusal,
} from "../../actors/mod.ts";
import { isRemoteMethod } from "../../actors/refs/method_proxy.ts";
import { checkKeys, checkNumber, COUNT } from "../../actors/validate.ts";
import type { TestWorld } from "../mod.ts";
import { cloneAsMessage } from "./model.ts";
import { currentObserver } from "./virtual/install.ts";

/** One call in a history, with its start time, end time and reply. */
export interface Operation {
  /** Name of the client that made the call. */
  readonly client: string;
  /** Name of the method that was called. */
  readonly name: string;
  /** Arguments of the call. */
  readonly args: readonly unknown[];
  /**
   * Start time in milliseconds. Two operations overlap if each begins no later than the other ends.
   */
  readonly begin: number;
  /**
   * End time in milliseconds, or `Infinity` if no reply arrived. An operation without a reply may
   * take effect at any time after `begin`, or never. `assertLinearizable` also accepts `null`, which
   * is how JSON stores `Infinity`.
   */
  readonly end: number;
  /** The reply, or `undefined` if no reply arrived. */
  readonly answer: unknown;
}

interface Recorded extends Operation {
  end: number;
  answer: unknown;
}

/** The smallest difference between two timestamps in a history. */
const MIN_TIME_STEP_MS = 1e-6;

/**
 * Records the calls and replies of clients, with start and end times, for
 * {@linkcode assertLinearizable}. Works both in simulation and on real threads.
 *
 * @example
 * ```ts
 * import { actor, createSystem } from "troupe/actor";
 * import { assertLinearizable, counter, History } from "troupe/testing";
 * await using system = await createSystem();
 * const ref = await system.spawn(actor(() => {
 *   let n = 0;
 *   return { add: (by: number) => n += by };
 * }));
 * const history = new History();
 * await Promise.all([history.client("Ada", ref).add(1), history.client("Bob", ref).add(2)]);
 * assertLinearizable(history.operations, counter());
 * ```
 */
export class History {
  readonly #operations: Recorded[] = [];
  readonly #now: () => number;
  #last = -Infinity;

  /** @param clock Time source in milliseconds, such as a test world. Default: the real clock. */
  /** Creates an empty history. `clock` returns milliseconds. Default: `performance.now()`. */
  constructor(clock: { readonly now: number } | (() => number) = () => performance.now()) {
    this.#now = typeof clock === "function" ? clock : () => clock.now;
  }

  /** The recorded operations, ordered by start time. Pending operations have no reply yet. */
  get operations(): readonly Operation[] {
    return this.#operations.map((operation) => ({ ...operation }));
  }

  /**
   * Returns an object that works like the actor's `ask` and also records every call in this
   * history. `client` is the client name that is stored with each call. A client may make
   * concurrent calls.
   *
   * `of` may also be an object with an `ask` of its own, such as a client that retries. Its error
   * describes only its last attempt, so each of its failed operations stays in the history without
   * a reply. Only the history of a scenario can tell that none of its attempts had an effect.
   */
  client<P extends Methods<P>>(
    client: string,
    of: Pick<AnyRef, "name"> & { readonly ask: Ask<P> },
  ): Ask<P> {
    return new Proxy(of.ask, {
      get: (ask, name, receiver) => {
        const method = Reflect.get(ask, name, receiver) as (...args: unknown[]) => Promise<unknown>;
        if (typeof name !== "string" || typeof method !== "function") return method;
        const mayRetry = !isRemoteMethod(method);
        return (...args: unknown[]) =>
          this.record(client, name, args, () => method(...args), { mayRetry });
      },
    });
  }

  /**
   * Runs `work` and records it as one operation, with copies of the arguments and the result.
   * Returns the result of `work`, or rethrows its error.
   *
   * If the actor deliberately refused the call or the request was not delivered, the operation is
   * removed from the history because it had no effect. After any other error, including a
   * `DiskError` and a refusal with `isOutcomeUnknown`, the operation is recorded without a reply, because it may have taken effect.
   *
   * @param options Set `mayRetry` if `work` can make several calls. Its last error then does not
   * prove that the operation had no effect. Default: `false`.
   */
  record<T>(
    client: string,
    name: string,
    args: readonly unknown[],
    work: () => Promise<T>,
    options: { readonly mayRetry?: boolean } = {},
  ): Promise<T> {
    return this.recordUnless(client, name, args, work, () => !options.mayRetry);
  }

  /**
   * Implements {@linkcode record}. After an error that proves that the last call had no effect,
   * removes the operation if `hadNoOtherEffect` returns `true`.
   */
  protected async recordUnless<T>(
    client: string,
    name: string,
    args: readonly unknown[],
    work: () => Promise<T>,
    hadNoOtherEffect: () => boolean,
  ): Promise<T> {
    const operations = this.#operations;
    const operation: Recorded = {
      client,
      name,
      args: cloneAsMessage(args),
      begin: this.#nextTimestamp(),
      end: Infinity,
      answer: undefined,
    };
    operations.push(operation);
    try {
      const answer = await work();
      Object.assign(operation, { end: this.#nextTimestamp(), answer: cloneAsMessage(answer) });
      return answer;
    } catch (error) {
      if (provesNoEffect(error) && hadNoOtherEffect()) {
        operations.splice(operations.indexOf(operation), 1);
        currentObserver()?.called(name, false);
      }
      throw error;
    }
  }

  /** Strictly increasing, so that events at the same clock time keep their order. */
  #nextTimestamp(): number {
    const now = this.#now();
    if (now > this.#last + MIN_TIME_STEP_MS) {
      this.#last = now;
      return now;
    }
    // At the magnitude of `Date.now()`, adding `MIN_TIME_STEP_MS` alone would be lost to rounding.
    this.#last += Math.max(MIN_TIME_STEP_MS, Math.abs(this.#last) * Number.EPSILON);
    return this.#last;
  }
}

/**
 * Built-in subclasses of `Refusal` that report a failure partway through an operation. Error classes
 * are identified by name, as in messages between threads.
 */
const PARTIAL_FAILURES: ReadonlySet<string> = new Set([
  "DiskError",
  "NetworkError",
  "FarError",
  "PeerError",
  "SharingError",
  "TaskFailure",
  "ChildStartError",
]);

/** Returns whether a call that failed with `error` certainly had no effect. */
export function provesNoEffect(error: unknown): boolean {
  if (error instanceof ActorError) return error.delivered === "no";
  if (!(error instanceof Refusal) || "isOutcomeUnknown" in error) return false;
  for (let type = error; type instanceof Refusal; type = Object.getPrototypeOf(type)) {
    if (PARTIAL_FAILURES.has(type.constructor.name)) return false;
  }
  return true;
}

/** Options of {@linkcode workload}: the concurrent clients and the operations that they run. */
export interface Workload<P extends { [M in keyof P]: (...args: never[]) => unknown }> {
  /**
   * The actor that each client calls, one entry per client. If the actors can restart, use refs
   * from `registry.via()`.
   */
  readonly clients: readonly { readonly name: string | undefined; readonly ask: Ask<P> }[];
  /** The methods to call, each with a function that generates random arguments. */
  readonly operations: {
    readonly [M in keyof P]?: (random: Random) => readonly [...Parameters<P[M]>];
  };
  /** Number of operations that each client runs in sequence. Default: 10. */
  readonly each?: number;
  /**
   * Maximum random delay before each operation, in virtual milliseconds. Default: 0.5, which equals
   * the default maximum message latency.
   */
  readonly pause?: number;
}

/**
 * Runs random operations from concurrent clients and returns the recorded history. The world's seed
 * determines the operations. A `Refusal` or a missing reply does not fail the workload (see
 * {@linkcode History}).
 *
 * @throws Any error that a method throws, except a `Refusal`.
 * @throws InvalidOptionError if an option is invalid.
 *
 * @example
 * ```ts
 * import { actor } from "troupe/actor";
 * import { assertLinearizable, everySeed, register, workload } from "troupe/testing";
 * const store = actor(() => {
 *   let value = 0;
 *   return { read: () => value, write: (next: number) => void (value = next) };
 * });
 * await everySeed(20, async (world) => {
 *   const ref = await world.spawn(store);
 *   const done = await workload(world, {
 *     clients: [ref, ref, ref],
 *     operations: { read: () => [], write: (random) => [random.below(5)] },
 *   });
 *   assertLinearizable(done, register(0));
 * });
 * ```
 */
export async function workload<P extends { [M in keyof P]: (...args: never[]) => unknown }>(
  world: TestWorld,
  options: Workload<P>,
): Promise<readonly Operation[]> {
  const history = new History(world);
  let clients = 0;
  const run = {
    history,
    random: keyedRandom(`${world.seed}/workload`),
    sleep: (ms: number) => world.advance(ms),
  };
  for (const name of Object.keys(options?.operations ?? {})) currentObserver()?.required(name);
  await runClients(run, options, { each: 10, pause: 0.5 }, () => `client ${++clients}`);
  return history.operations;
}

/** A client that goes on after the abort must not spend the run's remaining time on pauses. */
const MAX_PAUSE_AFTER_ABORT_MS = 250;

/** Follows the operations of one client, and decides when the client stops. */
export interface ClientPace {
  /** Settles like `operation`. */
  observe(operation: Promise<unknown>): Promise<unknown>;
  /** Returns whether the client runs another operation, although the run's signal is aborted. */
  goesOn(): boolean;
  /** Called when the client has run all of its operations. */
  finish(): void;
}

/** The services that the clients of a workload need. The clients stop when `signal` is aborted. */
interface ClientRun {
  readonly history: History;
  readonly random: Random;
  readonly signal?: AbortSignal;
  sleep(ms: number): Promise<void>;
  /** Runs one operation of `client`, such as on its own network links. */
  runAs?<T>(client: string, work: () => T): T;
  /** Called when `client` starts. `server` is the name of its ref. */
  follow?(client: string, server: string | undefined): ClientPace;
}

/** Runs the clients of a workload, in a test or in a scenario. */
export async function runClients<P extends { [M in keyof P]: (...args: never[]) => unknown }>(
  { history, random, signal, sleep, runAs = (_client, work) => work(), follow }: ClientRun,
  options: Workload<P>,
  defaults: { readonly each: number; readonly pause: number },
  nextClientName: () => string,
): Promise<void> {
  checkKeys(options, ["clients", "operations", "each", "pause"]);
  const { clients = [], operations = {}, each = defaults.each, pause = defaults.pause } = options;
  const generators = Object.entries<(source: Random) => readonly unknown[]>(operations);
  if (generators.length === 0) {
    throw new InvalidOptionError("operations", {}, "at least one method");
  }
  if (clients.length === 0) throw new InvalidOptionError("clients", [], "at least one client");
  if (each !== defaults.each) checkNumber(each, "each", COUNT);
  // Without a pause, an endless client whose calls fail at once would keep time from advancing.
  if (!(pause >= 0 && pause < Infinity) || (pause === 0 && signal !== undefined)) {
    const sign = signal === undefined ? "non-negative" : "positive";
    throw new InvalidOptionError("pause", pause, `a ${sign} number of milliseconds`);
  }
  await Promise.all(clients.map(async (ref) => {
    const client = nextClientName();
    const draws = random.stream(client);
    const ask = history.client(client, ref) as Record<
      string,
      (...args: unknown[]) => Promise<void>
    >;
    const pace = follow?.(client, ref.name);
    let longestPause = pause;
    for (let done = 0; done < each; done++) {
      await sleep(draws.next() * longestPause);
      const isExtra = signal?.aborted;
      if (isExtra) {
        if (!pace?.goesOn()) return;
        longestPause = Math.min(pause, MAX_PAUSE_AFTER_ABORT_MS);
      }
      const [name, generate] = generators[draws.below(generators.length)]!;
      const args = generate.call(operations, draws);
      const operation = runAs(client, () => ask[name]!(...args));
      await (pace?.observe(operation) ?? operation).catch(ignoreExpectedFailure);
      // Another pause could outlast the time in which `work` must return.
      if (isExtra && done + 1 < each && !pace?.goesOn()) return;
    }
    pace?.finish();
  }));
}

/**
 * Ignores the errors that are expected under faults: a `Refusal`, or an actor that crashed or is
 * unreachable. Rethrows all other errors, which indicate a bug and would recur on every call.
 */
function ignoreExpectedFailure(error: unknown): void {
  if (error instanceof Refusal) return;
  const mistakes = ["no_such_method", "not_cloneable"];
  if (!(error instanceof ActorError) || mistakes.includes(error.code)) throw error;
}

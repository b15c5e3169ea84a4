// Implements `everyCrash`, which runs a test once for each point at which a thread could crash.

import type { SpawnOptions } from "../../actors/mod.ts";
import { pluralize } from "../../actors/util/text.ts";
import { ActorError, InvalidOptionError, TroupeError } from "../../actors/mod.ts";
import { checkFunction, checkKeys, checkNumber, warnOnce } from "../../actors/validate.ts";
import { internalsOf } from "../simulate.ts";
import { checkCoverage, type Coverage, mergeCoverage } from "../search/coverage.ts";
import { SearchProgress } from "../search/progress.ts";
import { runTrial, type SeedTest, type Trial } from "../search/trial.ts";
import type { SimulationOptions, TestWorld, ThreadName, TraceEntry } from "../mod.ts";
import { WORLD_OPTIONS } from "../system.ts";
import { errorMessage } from "../../actors/util/is_error.ts";
import { forgetEditedFiles } from "./virtual/modules/files.ts";

const MAX_LISTED_CRASHES = 10;
/** Maximum length of each error in the list of failing crash points. */
const MAX_ERROR_CHARS = 200;

/** A crash point at which {@linkcode everyCrash} made the test fail. */
export interface FatalCrash {
  /**
   * Number of events between the actor's start and the crash, or 0 for a crash during the first
   * start. Pass this number as the `crash` option to replay the failure.
   */
  readonly crash: number;
  /**
   * Number of events between the restart and a second crash, if there was a second crash. Pass this
   * number as the `again` option to replay the failure.
   */
  readonly again?: number;
  /** Virtual time of the last crash, in milliseconds since the world was created. */
  readonly at: number;
  /** The last event before the crash, in the format of `onTrace`, such as `disk rename`. */
  readonly after: string;
  /** The error that the test threw. */
  readonly error: unknown;
}

/**
 * A test run by `everyCrash` failed at one or more crash points. To replay a single crash, pass its
 * number from the message as the `crash` option.
 */
export class CrashFailedError extends TroupeError {
  /** The error code, `crash_failed`. */
  readonly code = "crash_failed";
  /** Every crash point at which the test failed. */
  readonly crashes: readonly FatalCrash[];
  /** The event trace of the first failure as structured records, for `storyPage`. */
  readonly deeds: readonly TraceEntry[];

  /** @param story the event trace of the first failure */
  /** Creates the error for the fatal `crashes` of the thread `where`, out of `tried` crashes. */
  constructor(
    where: ThreadName,
    crashes: readonly FatalCrash[],
    tried: number,
    story: readonly string[] = [],
    entries: readonly TraceEntry[] = [],
  ) {
    const shown = crashes.slice(0, MAX_LISTED_CRASHES);
    const lines = shown.map(({ at, after, error, crash, again }) => {
      const phase = crash === 0 ? "during the first start, " : "again during the restart, ";
      const prefix = again === undefined ? "" : phase;
      return `${at.toFixed(3).padStart(10)}  ${prefix}after ${after}: ${summarizeError(error)}`;
    });
    const more = crashes.length - lines.length;
    super(
      [
        `Crashing ${where} fails the test at ${crashes.length} of ${tried} crash points ` +
        "(times in virtual ms):",
        ...lines,
        ...(more > 0 ? [`(${more} more)`] : []),
        ...(story.length > 0 ? ["Event trace of the first failure:", ...story] : []),
        "To replay a single crash, set the option crash: " +
        `${
          shown.map(({ crash, again }) =>
            again === undefined ? crash : `${crash} with again: ${again}`
          ).join(", ")
        }`,
      ].join("\n"),
      { cause: crashes[0]?.error },
    );
    this.crashes = crashes;
    this.deeds = entries;
  }
}

/** Options of {@linkcode everyCrash}: the simulation settings and the crash points to test. */
export interface EveryCrashOptions extends SimulationOptions {
  /** Seed used for every run of the test. Default: 1. */
  readonly seed?: number;
  /**
   * The number of a single crash point to test. Copy the number from the failure message to replay
   * that crash. Default: all points.
   */
  readonly crash?: number;
  /**
   * Adds a second crash during the actor's restart. The value is the number of events between the
   * restart and the second crash. Requires `crash`.
   */
  readonly again?: number;
  /**
   * Whether to also crash the actor while it starts or restarts. Setting this to `false` makes the
   * search about ten times faster. Default: `true`.
   */
  readonly starts?: boolean;
  /**
   * Name of the test step (see `TestWorld.step`) at which crashes begin. Use this option to skip
   * the test's setup. Default: crashes begin when the actor starts.
   */
  readonly from?: string;
}

/**
 * Runs `test` once for every point at which an actor's thread could crash. Every run uses a new
 * world with the same seed. The first run crashes the thread one event after the actor starts, the
 * second run crashes it after two events, and so on. The search ends when the test finishes before
 * it reaches the crash point.
 *
 * If the actor's disk has unsynced data, the crash point is tested twice: once losing a random part
 * of that data, and once losing all of it. If the test passes at every crash point, `everyCrash`
 * also tests double crashes. For each first crash, it tries a second crash after every event of the
 * actor's restart. If the test starts the actor with `world.spawn`, `everyCrash` also crashes the
 * actor during that initial start, and then retries the spawn. Keep the test short, because it runs
 * many times.
 *
 * @param where Name of an actor that runs in its own thread.
 * @param test The test, which is called with a new world for each crash point.
 * @param options Simulation settings and the crash points to test. `seed` defaults to 1.
 * @returns The number of crash points tested.
 * @throws CrashFailedError if `test` fails at any crash point. The error lists all failing points,
 * up to the first point that exceeds `stallTimeout`.
 * @throws NoAnswersError if the test checks histories, but no operation received a reply.
 * @throws InvalidOptionError if the actor never starts, or `test` finishes before the requested
 * crash.
 *
 * @example
 * ```ts
 * import { actor } from "troupe/actor";
 * import { everyCrash } from "troupe/testing";
 * const bell = actor(() => ({ ring: () => "ding" }));
 * import { test } from "node:test";
 * test("the test passes at every crash point", () =>
 *   everyCrash("bell", async (world) => {
 *     const ref = await world.spawn(bell, undefined, { name: "bell" });
 *     await ref.ask.ring().catch(() => {});
 *     await world.advance(100); // then assert your invariants
 *   }));
 * ```
 */
// `Count` is inferred as `void` if the call is the result of a callback that must not return a
// value, such as a node:test callback. Otherwise `Count` is `number`.
export function everyCrash<Count extends number | void = number>(
  where: ThreadName,
  test: SeedTest,
  options?: EveryCrashOptions,
): Promise<Count>;
/**
 * Runs `test` once for every crash point and returns the number of points tested. This overload is
 * declared last so that TypeScript's `ReturnType<typeof everyCrash>` is `Promise<number>`.
 */
export function everyCrash(
  where: ThreadName,
  test: SeedTest,
  options?: EveryCrashOptions,
): Promise<number>;
export async function everyCrash(
  where: ThreadName,
  test: SeedTest,
  options: EveryCrashOptions = {},
): Promise<number> {
  checkFunction(test, "test");
  checkKeys(options, [...WORLD_OPTIONS, "crash", "again", "starts", "from"]);
  const { seed = 1, crash: only, again, starts = true, from, ...world } = options;
  checkCrashOptions(only, again);
  forgetEditedFiles();
  const fatal: FatalCrash[] = [];
  let givenUp = 0;
  let tries = 0;
  let first: Trial | undefined;
  let coverage: Coverage | undefined;
  const progress = new SearchProgress("everyCrash");
  const createError = (): Error =>
    new CrashFailedError(where, fatal, tries, first?.story, first?.entries);
  /** Runs the test with the crashes that `crashPoint` specifies, and records any failure. */
  const attempt = async (crashPoint: CrashPoint): Promise<CrashRun> => {
    progress.update(() => `tested ${pluralize(tries, "crash point")}, ${fatal.length} failed`);
    let crashRun = new CrashRun(where, crashPoint, from, "chance");
    let trial = await crashRun.run(seed, test, world);
    // The first attempt lost only a random part of the unsynced disk data, which can hide a missing
    // `sync` call. Repeat the run, and this time lose all unsynced data.
    if (trial.failure === undefined && crashRun.wasUnsynced && crashPoint.again === undefined) {
      const { startEvents } = crashRun;
      crashRun = new CrashRun(where, crashPoint, from, "lost");
      trial = await crashRun.run(seed, test, world);
      crashRun.startEvents = startEvents;
    }
    coverage = mergeCoverage(coverage, trial.coverage);
    // A failure without any crash is an ordinary test failure, so rethrow it.
    if (crashRun.crashes === 0 && trial.failure !== undefined) throw trial.failure.error;
    if (crashRun.finalCrash === undefined) return crashRun;
    if (crashPoint.again !== undefined && gaveUpAfterSecondCrash(trial)) {
      givenUp++;
      return crashRun;
    }
    tries++;
    if (trial.failure === undefined) return crashRun;
    if (fatal.push({ ...crashPoint, ...crashRun.finalCrash, error: trial.failure.error }) === 1) {
      first = trial;
    }
    // Every later crash point could take just as long to fail.
    if (trial.hasStalled) throw createError();
    return crashRun;
  };
  let last: CrashRun;
  if (only !== undefined) {
    last = await attempt({ crash: only, ...(again !== undefined && { again }) });
  } else {
    const recoveries: [crash: number, events: number][] = [];
    for (let crash = 1;; crash++) {
      const known = fatal.length;
      last = await attempt({ crash });
      if (last.finalCrash === undefined) break;
      if (fatal.length === known) recoveries.push([crash, last.startEvents]);
    }
    if (from === undefined) recoveries.unshift([0, last.startEvents]);
    // Try double crashes only if no single crash failed, because a single crash is easier to debug.
    for (const [crash, events] of starts && fatal.length === 0 ? recoveries : []) {
      for (let again = 1; again <= events; again++) await attempt({ crash, again });
    }
  }
  if (fatal.length > 0) throw createError();
  if (givenUp > 0) {
    warnOnce(
      `everyCrash: could not check ${pluralize(givenUp, "crash", "crashes")} during a start of ` +
        `${where}, because the test or a supervisor gave up before the next restart. Allow ` +
        "more restarts, or set starts: false.",
    );
  }
  if (tries === 0) throw last.explainNoCrash(only !== undefined);
  // Unlike `everySeed`, do not require each kind of workload operation to succeed at least once.
  // All runs here use the same seed, so an operation that is rejected by chance in one run is
  // rejected in all of them.
  const gap = only === undefined &&
    checkCoverage({ ...coverage!, required: [] }, { judgesErrors: true });
  if (gap) throw gap;
  return tries;
}

/** @throws InvalidOptionError if either is out of range, or if `again` is set without `crash` */
function checkCrashOptions(crash: number | undefined, again: number | undefined): void {
  const minCrash = again === undefined ? 1 : 0;
  if (crash !== undefined) checkNumber(crash, "crash", { whole: true, from: minCrash });
  if (again !== undefined && (crash === undefined || !(Number.isSafeInteger(again) && again > 0))) {
    throw new InvalidOptionError(
      "again",
      again,
      "a positive integer, together with the crash option",
    );
  }
}

/**
 * Returns whether the test failed only because the test or a supervisor stopped retrying after the
 * second injected crash. Such a failure is not a bug in the actor. Returns false if any actor threw
 * an error of its own.
 */
function gaveUpAfterSecondCrash({ failure, happened }: Trial): boolean {
  if (failure === undefined || happened.errors > 0) return false;
  const { code } = Object(failure.error) as { readonly code?: unknown };
  const isUnanswered = failure.error instanceof ActorError && code !== "timeout";
  return isUnanswered || code === "start_failed" || (happened["supervisor.gave_up"] ?? 0) > 0;
}

/** The event counts of the first crash, and optionally of a second crash during the restart. */
type CrashPoint = Pick<FatalCrash, "crash" | "again">;

/** One run of the test, which crashes the actor at one crash point. */
class CrashRun {
  crashes = 0;
  /** Undefined until the final planned crash has happened. */
  finalCrash: Pick<FatalCrash, "at" | "after"> | undefined;
  /**
   * Number of simulation events that the actor's restart took after the first crash. In a run
   * without a crash, this is the number of events that the actor's first start by `world.spawn`
   * took.
   */
  startEvents = 0;
  /** Whether the actor's disk had unsynced data at any crash. */
  wasUnsynced = false;
  readonly #unsynced: "chance" | "lost";
  readonly #where: ThreadName;
  readonly #crashPoint: CrashPoint;
  readonly #from: string | undefined;
  /**
   * Whether the actor is running. `#wasUp` records whether it has ever run in its own thread.
   * `#hasBegun` records whether the test has reached the step of the `from` option.
   */
  #isUp = false;
  #wasUp = false;
  #hasBegun: boolean;
  #events = 0;
  #last = "";
  /** Number of `world.spawn` calls for the actor that are in progress. */
  #spawns = 0;

  constructor(
    where: ThreadName,
    crashPoint: CrashPoint,
    from: string | undefined,
    unsynced: "chance" | "lost",
  ) {
    this.#unsynced = unsynced;
    [this.#where, this.#crashPoint, this.#from] = [where, crashPoint, from];
    this.#hasBegun = from === undefined;
  }

  run(seed: number, test: SeedTest, options: SimulationOptions): Promise<Trial> {
    const onTrace = (line: string): void => {
      this.#last = line;
      options.onTrace?.(line);
    };
    return runTrial(seed, (testWorld) => {
      this.#instrument(testWorld);
      return test(testWorld);
    }, { ...options, onTrace });
  }

  /** Counts events and injects the crashes. Retries a `world.spawn` that a crash interrupted. */
  #instrument(testWorld: TestWorld): void {
    const { system, world, spawn, step } = testWorld;
    const where = this.#where;
    this.#wasUp = world.places().includes(where);
    this.#isUp = this.#wasUp;
    system.on("actor.started", ({ name }) => {
      if (name !== where) return;
      this.#isUp = true;
      this.#wasUp ||= world.places().includes(where);
    });
    world.always(() => this.#afterEvent(testWorld));
    testWorld.step = (what, act) => {
      this.#hasBegun ||= what === this.#from;
      return step(what, act);
    };
    testWorld.spawn = async (...args) => {
      const before = this.crashes;
      const targetSpawns = (args[2] as SpawnOptions | undefined)?.name === where ? 1 : 0;
      this.#spawns += targetSpawns;
      try {
        return await spawn(...args);
      } catch (error) {
        if (targetSpawns === 0 || this.crashes === before) throw error;
        return await spawn(...args);
      } finally {
        this.#spawns -= targetSpawns;
      }
    };
  }

  /** Crashes the actor when the count of events reaches the crash point. */
  #afterEvent(testWorld: TestWorld): void {
    const { crash, again } = this.#crashPoint;
    if (this.finalCrash !== undefined && again !== undefined) return;
    if (this.#isUp) {
      if (this.crashes > 0 || !this.#hasBegun || ++this.#events !== crash) return;
      this.startEvents = 0;
      return this.#crash(testWorld, again === undefined);
    }
    // During the actor's first start, inject a crash only if the test started the actor with
    // `world.spawn`, because `everyCrash` can retry that call. If another actor started it, that
    // parent would see a failed start.
    if (this.crashes === 0 && this.#spawns === 0) return;
    const { event } = internalsOf(testWorld).simulated.resources.world;
    if (event?.loop?.threadName !== this.#where) return;
    if (!testWorld.world.places().includes(this.#where)) return;
    if (++this.startEvents === again && (crash === 0 || this.crashes > 0)) {
      this.#crash(testWorld, true);
    }
  }

  /** Does nothing if the thread is not running. `isLast` marks the final crash of this run. */
  #crash(testWorld: TestWorld, isLast: boolean): void {
    const { world } = testWorld;
    const thread = internalsOf(testWorld).simulated.resources.loopAt(this.#where);
    if (thread === undefined) return;
    const { crash, again } = this.#crashPoint;
    if (isLast) this.finalCrash = { at: world.now, after: this.#last.replace(/^\d+ /, "") };
    this.#isUp = false;
    this.wasUnsynced ||= [...thread.disks].some(({ models }) =>
      models.some((one) => one.isUnsynced)
    );
    world.crash(this.#where, {
      unsynced: this.#unsynced,
      draw: this.crashes++ === 0 && crash > 0 ? crash : `${crash} ${again}`,
    });
  }

  /** @param isSinglePoint whether the caller requested one specific crash point */
  explainNoCrash(isSinglePoint: boolean): InvalidOptionError {
    if (!this.#hasBegun) {
      return new InvalidOptionError(
        "from",
        this.#from,
        "the name of a step that the test runs with world.step()",
      );
    }
    if (!this.#wasUp) {
      return new InvalidOptionError(
        "where",
        this.#where,
        "the name of an actor that the test starts in its own thread",
        { hint: 'Set placement: "thread". For keyed(), name one key, such as "cart/ada".' },
      );
    }
    return isSinglePoint
      ? new InvalidOptionError(
        "crash",
        this.#crashPoint.crash,
        "a crash point that occurs before the test finishes",
      )
      : new InvalidOptionError(
        "test",
        undefined,
        "a test that advances virtual time",
        {
          message:
            `The test finished before any crash point. Advance virtual time after ${this.#where} starts.`,
        },
      );
  }
}

/** Keeps the first line, or all lines if the first ends with a colon, as in assertion errors. */
function summarizeError(error: unknown): string {
  const message = errorMessage(error).trim();
  const [first = ""] = message.split("\n", 1);
  const text = first.endsWith(":") ? message.replace(/\s+/g, " ") : first;
  return text.length > MAX_ERROR_CHARS ? `${text.slice(0, MAX_ERROR_CHARS)}...` : text;
}

// The built-in check `progress`: decides how long the clients of a workload go on after the faults,
// and whether the system still serves them.

import { Refusal, toError } from "../../actors/mod.ts";
import type { ClientPace } from "../../simulation/testing/history.ts";
import { printable } from "../../actors/util/text.ts";
import type { CheckResult, TraceLine } from "../core/results/run_result.ts";
import { PROGRESS } from "../core/checks/built_in_checks.ts";

/** The fraction of the time limit that a client needs for a pause and one more operation. */
const MIN_TIME_LEFT = 0.1;
/** The longest failover of a singleton, as a multiple of its `ttl`. */
const FAILOVER_PER_TTL = 1.2;

/** The facts about a run on which the check depends. Times are milliseconds since its start. */
export interface ProgressFacts {
  now(): number;
  /** The time at which the last fault ended, or `Infinity` while a fault is active. */
  calmSince(): number;
  /** The actors that `stay` keeps down. */
  listDead(): readonly string[];
  /** Returns whether any client or actor may have depended on the actor `name`. */
  hasTakenPart(name: string): boolean;
  /** Returns whether the fuzzer has crashed actors without a limit by `mayCrash`. */
  hadRandomCrashes(): boolean;
  /** Returns whether `client` still waits for the timeout of an ask that it sent before `time`. */
  awaitsTimeout(client: string, time: number): boolean;
}

/** What the scenario requires of the system after its `until`. */
export interface ProgressGoal {
  /** The milliseconds for which the clients may go on after the faults were undone. */
  readonly limit: number;
  /** Whether each client needs a new success. Otherwise, it needs an answer to its last operation. */
  readonly needsSuccess: boolean;
}

interface Client {
  readonly name: string;
  /** The name of the actor that the client calls, if the client is a ref. */
  readonly server: string | undefined;
  /** Whether an operation is pending, or the latest one has ended without an answer. */
  isWaiting: boolean;
  /** Whether the client has run all of its `each` operations. */
  isFinished: boolean;
  answer?: { readonly at: number; readonly refusal?: string };
  succeededAt: number;
  /** When the latest operation ended, or `Infinity` while one is pending. */
  idleSince: number;
  /** The latest operation that ended without an answer. */
  unanswered?: { readonly begin: number; readonly end: number };
}

/** Follows the answers of each client, and keeps a client running until it has what it needs. */
export class ProgressMonitor {
  /** Whether a run in which all answers after the faults are refusals is inconclusive. */
  expectsSuccesses = false;
  readonly #facts: ProgressFacts;
  readonly #clients: Client[] = [];
  /** Undefined if the clients stop at `until`. */
  #goal: ProgressGoal | undefined;
  #until = Infinity;
  #deadline = Infinity;

  constructor(facts: ProgressFacts) {
    this.#facts = facts;
  }

  /** Adds a client of a workload. `server` is the name of its ref. */
  follow(name: string, server: string | undefined): ClientPace {
    const client: Client = {
      name,
      server,
      isWaiting: false,
      isFinished: false,
      succeededAt: -1,
      idleSince: -1,
    };
    this.#clients.push(client);
    const { now } = this.#facts;
    return {
      observe(operation) {
        const begin = now();
        client.isWaiting = true;
        client.idleSince = Infinity;
        return operation.then(() => {
          client.succeededAt = client.idleSince = now();
          Object.assign(client, { isWaiting: false, answer: { at: now() } });
        }, (error) => {
          client.idleSince = now();
          if (error instanceof Refusal) {
            const refusal = toError(error).message;
            Object.assign(client, { isWaiting: false, answer: { at: now(), refusal } });
          } else {
            client.unanswered = { begin, end: now() };
          }
          throw error;
        });
      },
      goesOn: () => this.#goesOn(client),
      finish: () => void (client.isFinished = true),
    };
  }

  /** Called at `until`, before the clients learn of it. */
  endFaultPhase(goal: ProgressGoal | undefined): void {
    this.#goal = goal;
    this.#until = this.#facts.now();
  }

  /** Starts the time limit, once the faults are undone. A restart may have changed the goal. */
  startLimit(goal: ProgressGoal | undefined): void {
    this.#goal &&= goal ?? this.#goal;
    this.#deadline = this.#facts.now() + (this.#goal?.limit ?? 0);
  }

  #goesOn(client: Client): boolean {
    if (this.#goal === undefined || this.#facts.now() >= this.#deadline) return false;
    if (this.#findExcuse(client) !== undefined) return false;
    return !this.#isServed(client) || this.#isOnlyRefused();
  }

  #isServed({ isWaiting, answer, succeededAt }: Client): boolean {
    if (this.#goal?.needsSuccess) return succeededAt > this.#until && succeededAt <= this.#deadline;
    return !isWaiting || (answer !== undefined && answer.at > this.#until);
  }

  /**
   * Returns an actor that stays down, and may be the reason why `client` is not served. A scenario
   * that demands successes says that its system tolerates the loss of any other actor.
   */
  #findExcuse({ server }: Client): string | undefined {
    const { listDead, hasTakenPart } = this.#facts;
    return listDead().find((name) =>
      name === server || (!this.#goal?.needsSuccess && hasTakenPart(name))
    );
  }

  #isOnlyRefused(): boolean {
    if (!this.expectsSuccesses) return false;
    const calm = Math.min(this.#facts.calmSince(), this.#until);
    return this.#clients.every(({ succeededAt }) => succeededAt < calm) &&
      this.#clients.some(({ answer, isFinished }) => !isFinished && answer?.refusal !== undefined);
  }

  /** Returns whether some client has succeeded since `time`, or with its latest operation. */
  hasSucceededSince(time: number): boolean {
    return this.#clients.some(({ succeededAt, answer, isFinished }) =>
      succeededAt >= time || (succeededAt === answer?.at && !isFinished)
    );
  }

  /** @param isListed whether the scenario names the check, which then needs a workload */
  evaluate(isListed: boolean): CheckResult | undefined {
    const goal = this.#goal;
    if (goal === undefined) return undefined;
    const check = PROGRESS;
    if (this.#clients.length === 0) {
      const message = "no client of run.workload() ran";
      return isListed ? { check, verdict: "inconclusive", message } : undefined;
    }
    const unserved = this.#clients.filter((one) => !one.isFinished && !this.#isServed(one));
    const stuck = unserved.filter((client) => this.#findExcuse(client) === undefined);
    const hasTried = ({ idleSince }: Client): boolean => idleSince > this.#until;
    const failure = this.#judgeStuck(stuck.filter(hasTried), goal) ?? judgePausing(stuck);
    if (failure !== undefined) return { check, ...failure, message: printable(failure.message) };
    if (this.#isOnlyRefused()) {
      const refused = this.#clients.find(({ answer }) => answer?.refusal !== undefined)!;
      const message = "the clients were only refused after the faults, unlike in a run without " +
        `faults. ${refused.name}: ${describeAnswer(refused)}`;
      return { check, verdict: "inconclusive", message: printable(message) };
    }
    const [excused] = unserved;
    if (excused !== undefined) {
      const caveat = `${excused.name} got no ${nameNeed(goal)}, but ` +
        `${this.#findExcuse(excused)} stays down`;
      return { check, verdict: "pass", message: "not required", caveat: printable(caveat) };
    }
    const message = this.#clients.every(({ isFinished }) => isFinished)
      ? "each client ran all of its operations"
      : goal.needsSuccess
      ? `each client had a success within ${goal.limit} ms after all faults were undone`
      : "no client was left without an answer";
    return { check, verdict: "pass", message };
  }

  /** A client that still waits for a message which a fault has lost shows nothing of the system. */
  #judgeStuck(
    stuck: readonly Client[],
    goal: ProgressGoal,
  ): Pick<CheckResult, "verdict" | "message"> | undefined {
    if (stuck.length === 0) return undefined;
    const client = stuck.find((one) => goal.needsSuccess || !this.#wasHeldUp(one, goal));
    if (client === undefined) {
      const message = `${stuck[0]!.name} still waits for a call from the time of the faults. ` +
        'Shorten its timeout, or raise "quiet".';
      return { verdict: "inconclusive", message };
    }
    const message = `${client.name} got no ${nameNeed(goal)} within ${goal.limit} ms after all ` +
      `faults were undone; ${describeAnswer(client)}`;
    const advice = this.#facts.hadRandomCrashes()
      ? ". If the protocol need not survive these crashes, set options.mayCrash."
      : "";
    return { verdict: "fail", message: message + advice };
  }

  /** Returns whether a call from the time of the faults has used up the client's time limit. */
  #wasHeldUp({ name, unanswered }: Client, { limit }: ProgressGoal): boolean {
    const calm = this.#facts.calmSince();
    if (this.#facts.awaitsTimeout(name, calm)) return true;
    return unanswered !== undefined && unanswered.begin < calm &&
      unanswered.end > this.#deadline - MIN_TIME_LEFT * limit;
  }
}

/** A client that has paused for the whole time limit shows nothing of the system. */
function judgePausing(
  [client]: readonly Client[],
): Pick<CheckResult, "verdict" | "message"> | undefined {
  return client && {
    verdict: "inconclusive",
    message: `${client.name} made no call after the faults. Shorten the workload's "pause".`,
  };
}

function nameNeed({ needsSuccess }: ProgressGoal): string {
  return needsSuccess ? "success" : "answer";
}

function describeAnswer({ answer }: Client): string {
  if (answer === undefined) return "it never got an answer";
  const what = answer.refusal === undefined ? "a success" : `the refusal "${answer.refusal}"`;
  return `its last answer was ${what} at ${Math.round(answer.at)} ms`;
}

/** Returns for how many milliseconds from `now` the backoff of a supervisor keeps an actor down. */
export function findRestartDelay(journal: readonly TraceLine[], now: number): number {
  return journal.reduce(
    (longest, { t, kind, data }) =>
      kind === "supervisor.restart"
        ? Math.max(longest, Math.ceil(t + Number(data?.["delay"] ?? 0) - now))
        : longest,
    0,
  );
}

/** Returns for how many milliseconds the lease of a crashed singleton can delay its successor. */
export function findLeaseDelay(journal: readonly TraceLine[]): number {
  return FAILOVER_PER_TTL * journal.reduce(
    (longest, { kind, data }) =>
      kind === "singleton.elected" ? Math.max(longest, Number(data?.["ttl"] ?? 0)) : longest,
    0,
  );
}

// `jobQueue()` and `queueControl()`: the specification of a queue's child, and its controls.

import type { JobQueue, QueueControl, QueueRate } from "../../actors/job_queue.ts";
import { BUDGET_META, QUEUE_KEY, QUEUE_META } from "../../actors/key_protocol/queues.ts";
import { keyed } from "../router/keyed.ts";
import type { KeyedStorage } from "../router/storage.ts";
import { actor, InvalidOptionError, refuse, type Registry } from "../../actors/mod.ts";
import { checkKeys, checkNumber, checkOptions, COUNT, DELAY_RANGE } from "../../actors/validate.ts";
import type { QueueLimits } from "./choice.ts";
import type { QueueMethods, startQueueKey } from "./queue_key.ts";
import { getKeyFeatures } from "../../actors/node/features.ts";

/** The part of the key features that runs a queue. */
export interface QueueFeature {
  readonly startQueueKey: typeof startQueueKey;
}

const DEFAULT_CONCURRENCY = 100;
/** A queue keeps its running jobs in memory, and one transaction can change all of them. */
const MAX_CONCURRENCY = 5_000;
const CONTROL_TIMEOUT_MS = 30_000;

/** The argument of {@linkcode jobQueue}. */
export interface JobQueueSpec {
  /** The child's ID and its name in the registry. It cannot contain a slash. */
  readonly name: string;
  /** Where the queue is stored. The keys whose jobs name the queue must use the same database. */
  readonly storage: KeyedStorage;
  /**
   * The number of attempts that may run at once, up to 5,000. After a timeout or an abort, an attempt
   * keeps its slot until `run` settles, for at most five seconds. Default: 100.
   */
  readonly concurrency?: number | undefined;
  /**
   * The number of slots, out of `concurrency`, that only a group that holds no slot may take.
   * The slow jobs of busy groups then cannot make a quiet group wait for a slot. Default: 0.
   */
  readonly reserved?: number | undefined;
  /**
   * Further milliseconds for which an attempt keeps its slot after a timeout, an abort or a crash.
   * Set it if the other service can continue, and count, an aborted request. Default: 0.
   */
  readonly holdAborted?: number | undefined;
  /** The number of attempts that may begin in any period, including retries. Default: no limit. */
  readonly rate?: QueueRate | undefined;
  /** Like `rate`, for the sum of the jobs' `cost`, such as a model's tokens. Default: no limit. */
  readonly budget?: QueueRate | undefined;
  /** Further limits for each `group` of jobs, such as a tenant or a host. Default: none. */
  readonly perGroup?: {
    readonly concurrency?: number | undefined;
    readonly rate?: QueueRate | undefined;
  } | undefined;
  /**
   * Makes an error's `retryAfter` also hold back the other jobs of the whole queue, or of the job's
   * group. Default: it delays only the job that has failed.
   */
  readonly retryAfterPauses?: "queue" | "group" | undefined;
}

/**
 * Creates a child specification for a queue, which limits the attempts of all jobs that name it as
 * their `queue`, across keys, children, threads and replicas. The limits survive restarts, and a
 * changed limit applies to the jobs that already wait.
 *
 * List the queue before the children that use it, so that it starts first and stops last.
 *
 * @throws InvalidOptionError if a field is unknown or invalid
 *
 * @example
 * ```ts
 * import { actor, jobQueue, keyed, sqliteStorage, supervisor } from "troupe";
 * declare function sendMail(to: string, signal: AbortSignal): Promise<void>;
 * const storage = sqliteStorage("mail.db");
 * const mail = jobQueue({ name: "mail", storage, rate: { max: 1, per: 120 } });
 * const campaign = actor((ctx) => {
 *   const deliver = ctx.job("deliver", {
 *     queue: mail,
 *     concurrency: Infinity, // the mails are independent
 *     run: (to: string, { signal }) => sendMail(to, signal),
 *   });
 *   return { launch: (addresses: string[]) => addresses.forEach((to) => deliver.start(to)) };
 * });
 * const root = supervisor({}, [mail, keyed({ name: "campaign", start: campaign, storage })]);
 * ```
 */
export function jobQueue(spec: JobQueueSpec): JobQueue {
  const limits = checkLimits(spec);
  const { name, storage } = spec;
  if (storage === undefined) {
    throw new InvalidOptionError("storage", storage, "the storage of the keys that use the queue");
  }
  const start = actor((ctx, key: string) => {
    if (key !== QUEUE_KEY) refuse(`"${name}" is a queue, and has no keys. Use queueControl().`);
    return getKeyFeatures<QueueFeature>().startQueueKey(ctx, name, limits);
  }, { interleaving: ["waitForReservation"] });
  // A ticket that is kept as failed would leave its job waiting forever.
  const child = keyed({ name, start, storage, maxAttempts: Infinity });
  const budget = limits.budget && { [BUDGET_META]: limits.budget.max };
  return { ...child, meta: { ...child.meta, [QUEUE_META]: true, ...budget } };
}

function checkLimits(spec: JobQueueSpec): QueueLimits {
  const known = [
    "concurrency",
    "reserved",
    "holdAborted",
    "rate",
    "budget",
    "perGroup",
    "retryAfterPauses",
  ];
  checkKeys(spec, ["name", "storage", ...known]);
  const { concurrency = DEFAULT_CONCURRENCY, reserved = 0, holdAborted = 0 } = spec;
  const { perGroup = {}, retryAfterPauses } = spec;
  checkNumber(concurrency, "concurrency", { ...COUNT, to: MAX_CONCURRENCY });
  checkNumber(reserved, "reserved", { whole: true, from: 0, to: concurrency - 1 });
  checkNumber(holdAborted, "holdAborted", DELAY_RANGE);
  checkOptions(perGroup, "perGroup");
  checkKeys(perGroup, ["concurrency", "rate"], "perGroup");
  const { concurrency: groupConcurrency = Infinity } = perGroup;
  checkNumber(groupConcurrency, "perGroup.concurrency", { ...COUNT, orInfinity: true });
  if (![undefined, "queue", "group"].includes(retryAfterPauses)) {
    throw new InvalidOptionError("retryAfterPauses", retryAfterPauses, '"queue" or "group"');
  }
  return {
    concurrency,
    reserved,
    holdAborted,
    rate: checkRate(spec.rate, "rate"),
    budget: checkRate(spec.budget, "budget"),
    perGroup: { concurrency: groupConcurrency, rate: checkRate(perGroup.rate, "perGroup.rate") },
    retryAfterPauses,
  };
}

function checkRate(rate: QueueRate | undefined, field: string): QueueRate | undefined {
  if (rate === undefined) return undefined;
  checkOptions(rate, field);
  checkKeys(rate, ["max", "per"], field);
  const { max, per } = rate;
  checkNumber(max, `${field}.max`, field === "budget" ? { above: 0 } : COUNT);
  checkNumber(per, `${field}.per`, { ...DELAY_RANGE, from: 1 });
  return { max, per };
}

/**
 * Returns the controls of a queue. Their calls time out after 30 seconds, and reject with a
 * `NoProcError` if the queue is not part of the system.
 *
 * @param queue the result of `jobQueue()`, or its name
 * @throws InvalidOptionError if `queue` is neither
 *
 * @example
 * ```ts
 * import { queueControl, type Registry } from "troupe";
 * declare const registry: Registry;
 * const mail = queueControl(registry, "mail");
 * await mail.pause();
 * const { waiting, running } = await mail.status();
 * ```
 */
export function queueControl(registry: Registry, queue: JobQueue | string): QueueControl {
  const isChild = typeof queue === "object" && queue?.meta?.[QUEUE_META] === true;
  const name = isChild ? queue.name : queue;
  if (typeof name !== "string" || name === "" || name.includes("/")) {
    throw new InvalidOptionError("queue", queue, "the result of jobQueue(), or its name");
  }
  const { ask } = registry.via<QueueMethods>(`${name}/${QUEUE_KEY}`)
    .with({ timeout: CONTROL_TIMEOUT_MS });
  // A call to any other `keyed()` child would start one of its keys.
  async function check(): Promise<void> {
    const [entry] = isChild ? [] : await registry.list({ name: name as string });
    if (entry === undefined || entry.meta[QUEUE_META] === true) return;
    throw new InvalidOptionError("queue", name, "the name of a jobQueue() child");
  }
  return {
    pause: () => check().then(() => ask.setPaused(true)),
    resume: () => check().then(() => ask.setPaused(false)),
    status: () => check().then(() => ask.status()),
  };
}

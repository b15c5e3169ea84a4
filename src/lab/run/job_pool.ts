// A pool of worker threads for simulated runs, and the message loop that each worker runs.

import { parentPort, Worker, workerData } from "node:worker_threads";
import { decodeError, encodeError } from "../../actors/codec/error_codec.ts";
import { toError } from "../../actors/mod.ts";
import { heapState } from "../../actors/runtime/core/platform.ts";
import { workerEntry } from "../../actors/runtime/threads/portability.ts";
import { collectConsole, inheritConsole } from "../../actors/runtime/threads/redirect_console.ts";
import {
  allocateOutputMemory,
  collectOutput,
  sendOutputAtOnce,
} from "../../actors/runtime/threads/thread_output.ts";
import { inheritTsx } from "../../actors/runtime/threads/tsx.ts";
import { isError } from "../../actors/util/is_error.ts";

type Reply<A> = { readonly answer: A } | { readonly error: Thrown } | { readonly report: unknown };

/** A thrown value in transit. A structured clone of an error would lose its class and its `code`. */
type Thrown = { readonly value: unknown } | { readonly encoded: Record<string, unknown> };

interface Job<T, A> {
  readonly task: T;
  readonly resolve: (answer: A) => void;
  readonly reject: (reason: unknown) => void;
  readonly onReport: ((report: unknown) => void) | undefined;
}

/** A worker thread ended before it returned a result. `cause` is the reason. */
export class WorkerEndedError extends Error {
  constructor(cause: unknown) {
    super(`A worker thread ended before it returned a result: ${toError(cause).message}`, {
      cause,
    });
  }
}

/**
 * A pool of worker threads that each run one task at a time. Workers start on demand and load
 * `module`, which must call {@linkcode serveJobs}.
 *
 * @example
 * ```ts
 * await using pool = new JobPool<number, number>(new URL("./double.ts", import.meta.url), 2);
 * await pool.run(21); // 42
 * ```
 */
export class JobPool<T, A> implements AsyncDisposable {
  readonly #module: URL;
  readonly #size: number;
  readonly #tasksPerWorker: number;
  readonly #waiting: Job<T, A>[] = [];
  /** The unfinished jobs of each worker, oldest first. */
  readonly #workers = new Map<Worker, Job<T, A>[]>();
  #closed: Error | undefined;

  /**
   * @param size maximum number of worker threads
   * @param tasksPerWorker maximum number of tasks that are running or queued on one worker
   */
  constructor(module: URL, size: number, tasksPerWorker: number = 1) {
    this.#tasksPerWorker = tasksPerWorker;
    this.#module = module;
    this.#size = size;
  }

  /**
   * Rejects if the task throws, the worker ends, or the pool is closed first.
   *
   * @param onReport called with each value that the task reports. An error rejects the task.
   */
  run(task: T, onReport?: (report: unknown) => void): Promise<A> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ task, resolve, reject, onReport });
      this.#dispatch();
    });
  }

  /** Starts the oldest waiting task. If the pool is closed, rejects all waiting tasks. */
  #dispatch(): void {
    if (this.#closed !== undefined) {
      for (const job of this.#waiting.splice(0)) job.reject(this.#closed);
      return;
    }
    const [job] = this.#waiting;
    if (job === undefined) return;
    const worker = this.#chooseWorker();
    if (worker === undefined) return;
    this.#waiting.shift();
    this.#workers.get(worker)!.push(job);
    worker.postMessage(job.task);
  }

  /** Prefers an idle worker, then a new worker, and then a worker that can queue a task. */
  #chooseWorker(): Worker | undefined {
    const findWithFewer = (tasks: number): Worker | undefined =>
      [...this.#workers].find(([, jobs]) => jobs.length < tasks)?.[0];
    return findWithFewer(1) ??
      (this.#workers.size < this.#size ? this.#startWorker() : findWithFewer(this.#tasksPerWorker));
  }

  #startWorker(): Worker {
    const output = allocateOutputMemory();
    const worker = new Worker(workerEntry(this.#module), {
      workerData: { output },
      // Without a limit of its own, a thread that exhausts its heap ends the process on Deno.
      resourceLimits: { maxOldGenerationSizeMb: Math.floor(heapState().limit / 2 ** 20) },
    });
    if (output !== undefined) collectOutput(worker, output);
    const jobs: Job<T, A>[] = [];
    this.#workers.set(worker, jobs);
    collectConsole(worker);
    worker.on("message", (reply: Reply<A>) => {
      if ("report" in reply) return passReport(jobs[0], reply.report);
      // Any other message is the worker's output.
      if (!("error" in reply || "answer" in reply)) return;
      const job = jobs.shift();
      if ("error" in reply) job?.reject(decodeThrown(reply.error));
      else job?.resolve(reply.answer);
      this.#dispatch();
    });
    const ended = (reason: unknown): void => {
      this.#workers.delete(worker);
      for (const job of jobs.splice(0)) job.reject(this.#closed ?? new WorkerEndedError(reason));
      this.#dispatch();
    };
    worker.on("error", ended);
    worker.on("exit", (code) => ended(new Error(`exit code ${code}`)));
    return worker;
  }

  /** Terminates the workers and rejects all unfinished tasks. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed ??= new Error("The job pool was closed before the task finished");
    this.#dispatch();
    await Promise.all([...this.#workers.keys()].map((worker) => worker.terminate()));
  }
}

function passReport<T, A>(job: Job<T, A> | undefined, report: unknown): void {
  try {
    job?.onReport?.(report);
  } catch (error) {
    job?.reject(error);
  }
}

/** Handles the tasks that a `JobPool` sends to the current worker thread. */
export function serveJobs<T, A>(
  work: (task: T, report: (value: unknown) => void) => A | Promise<A>,
): void {
  if (workerData.output !== undefined) sendOutputAtOnce(workerData.output);
  inheritTsx();
  inheritConsole();
  const report = (value: unknown): void => parentPort?.postMessage({ report: value });
  const serve = async (task: T): Promise<void> => {
    try {
      parentPort?.postMessage({ answer: await work(task, report) });
    } catch (error) {
      parentPort?.postMessage({ error: encodeThrown(error) });
    }
  };
  let previous = Promise.resolve();
  parentPort?.on("message", (task: T) => void (previous = previous.then(() => serve(task))));
}

/** @param outer the errors that contain `thrown`, such as through `cause` */
function encodeThrown(thrown: unknown, outer: readonly unknown[] = []): Thrown {
  if (!isError(thrown) || outer.includes(thrown)) return { value: structuredClone(thrown) };
  const encoded = encodeError(thrown, (read) => {
    try {
      return { value: encodeThrown(read(), [...outer, thrown]) };
    } catch {
      // Omit a field that cannot be read or cloned.
      return undefined;
    }
  });
  return { encoded };
}

function decodeThrown(thrown: Thrown): unknown {
  if ("value" in thrown) return thrown.value;
  return decodeError(thrown.encoded, (error) => error, (field) => decodeThrown(field as Thrown));
}

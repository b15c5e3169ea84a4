// A pool of worker threads for simulated runs, and the message loop that each worker runs.

import { parentPort, Worker } from "node:worker_threads";
import { decodeError, encodeError } from "../../actors/codec/error_codec.ts";
import { workerEntry } from "../../actors/runtime/threads/portability.ts";
import {
  collectConsole,
  inheritConsole,
  isConsoleOutput,
} from "../../actors/runtime/threads/redirect_console.ts";
import { inheritTsx } from "../../actors/runtime/threads/tsx.ts";
import { isError } from "../../actors/util/is_error.ts";

type Reply<A> = { readonly answer: A } | { readonly error: Thrown };

/** A thrown value in transit. A structured clone of an error would lose its class and its `code`. */
type Thrown = { readonly value: unknown } | { readonly encoded: Record<string, unknown> };

interface Job<T, A> {
  readonly task: T;
  readonly resolve: (answer: A) => void;
  readonly reject: (reason: unknown) => void;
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

  get size(): number {
    return this.#size;
  }

  /** Rejects if the task throws, the worker exits, or the pool is closed first. */
  run(task: T): Promise<A> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ task, resolve, reject });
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
    const worker = new Worker(workerEntry(this.#module));
    const jobs: Job<T, A>[] = [];
    this.#workers.set(worker, jobs);
    collectConsole(worker);
    worker.on("message", (reply: Reply<A>) => {
      if (isConsoleOutput(reply)) return;
      const job = jobs.shift();
      if ("error" in reply) job?.reject(decodeThrown(reply.error));
      else job?.resolve(reply.answer);
      this.#dispatch();
    });
    const ended = (reason: unknown): void => {
      this.#workers.delete(worker);
      for (const job of jobs.splice(0)) job.reject(this.#closed ?? reason);
      this.#dispatch();
    };
    worker.on("error", ended);
    worker.on("exit", () => ended(new Error("A worker thread exited before it returned a result")));
    return worker;
  }

  /** Terminates the workers and rejects all unfinished tasks. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed ??= new Error("The job pool was closed before the task finished");
    this.#dispatch();
    await Promise.all([...this.#workers.keys()].map((worker) => worker.terminate()));
  }
}

/** Handles the tasks that a `JobPool` sends to the current worker thread. */
export function serveJobs<T, A>(work: (task: T) => A | Promise<A>): void {
  inheritTsx();
  inheritConsole();
  const serve = async (task: T): Promise<void> => {
    try {
      parentPort?.postMessage({ answer: await work(task) });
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

// Streams the event trace of a run to a file.

import { AsyncResource } from "node:async_hooks";
import { createWriteStream, type WriteStream } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname } from "node:path";
import { finished } from "node:stream/promises";
import { toError } from "../../actors/mod.ts";
import { makeFolder } from "../../actors/runtime/threads/disk/make_folder.ts";
import { lineText, type RunResult, type TraceLine } from "../core/results/run_result.ts";
import type { RunOptions } from "../core/run_options.ts";

/** Trace lines are written in batches, so that a live run makes few system calls. */
const BATCH_CHARS = 64 * 1024;

export interface TracedResult extends RunResult {
  /** The reason why the trace could not be saved. */
  readonly traceError?: string;
}

/**
 * Performs a run, and saves its trace if `path` is given. A trace that cannot be written completely
 * is deleted, which leaves space for the result.
 */
export async function runWithTrace(
  path: string | undefined,
  run: (options: Pick<RunOptions, "onLine">) => Promise<RunResult>,
): Promise<TracedResult> {
  if (path === undefined) return await run({});
  const file = new TraceFile(path);
  let result: RunResult;
  let traceError: string | undefined;
  try {
    result = await run({ onLine: (line) => file.write(line) });
  } finally {
    traceError = await file.close();
  }
  return traceError === undefined ? result : { ...result, traceError };
}

/** A file to which trace lines are appended in the background. It is created on demand. */
export class TraceFile {
  readonly #path: string;
  /** A line can originate in a simulated actor, whose use of files the simulation intercepts. */
  readonly #realContext = new AsyncResource("troupe");
  #stream: WriteStream | undefined;
  #written: Promise<void> | undefined;
  #batch = "";
  #error: string | undefined;
  #isClosed = false;

  constructor(path: string) {
    this.#path = path;
  }

  write(line: TraceLine): void {
    if (this.#isClosed || this.#error !== undefined) return;
    this.#batch += `${lineText(line)}\n`;
    if (this.#batch.length > BATCH_CHARS) this.#realContext.runInAsyncScope(() => this.#flush());
  }

  /** Returns the message of the write error, if there was one. */
  async close(): Promise<string | undefined> {
    this.#isClosed = true;
    if (this.#batch !== "" && this.#error === undefined) this.#flush();
    this.#stream?.end();
    await this.#written;
    return this.#error;
  }

  #flush(): void {
    try {
      this.#stream ??= this.#open();
      this.#stream.write(this.#batch);
    } catch (error) {
      this.#written = this.#abandon(error);
    }
    this.#batch = "";
  }

  #open(): WriteStream {
    makeFolder(dirname(this.#path));
    const stream = createWriteStream(this.#path);
    this.#written = finished(stream).catch((error) => this.#abandon(error));
    return stream;
  }

  async #abandon(error: unknown): Promise<void> {
    this.#error = toError(error).message;
    await rm(this.#path, { force: true }).catch(() => {});
  }
}

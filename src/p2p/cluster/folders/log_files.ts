// Writes each peer's events to its log file as JSON lines.

import { Buffer } from "node:buffer";
import { closeSync, openSync, writeSync } from "node:fs";
import { type SystemEvent, toError } from "../../../actors/mod.ts";
import { timeOf } from "../../../actors/observer/time_of_day.ts";
import { isError } from "../../../actors/util/is_error.ts";
import { RepeatedEvents } from "../events/repeated_events.ts";
import { openIfRotated } from "./log_rotation.ts";
import { attempt } from "../../../actors/util/attempt.ts";

const LOG_FORMAT_VERSION = 1;

/**
 * Events of the same tick are written together, because one write per event would dominate the main
 * thread's work during an election.
 */
export class LogFiles {
  readonly #logs = new Map<string, LogFile>();
  #due = false;

  open(peer: string, path: string): void {
    this.#logs.set(peer, new LogFile(path));
  }

  /** Buffers `event`. Does nothing if the log of `peer` is not open. */
  write(peer: string, event: SystemEvent): void {
    const log = this.#logs.get(peer);
    if (log === undefined) return;
    log.add(event);
    if (this.#due) return;
    this.#due = true;
    // Flush before asynchronous listeners continue, because they may read the log.
    queueMicrotask(() => this.#flush());
  }

  #flush(): void {
    this.#due = false;
    for (const log of this.#logs.values()) log.flush();
  }

  close(): void {
    this.#flush();
    for (const log of this.#logs.values()) log.close();
    this.#logs.clear();
  }
}

class LogFile {
  readonly #path: string;
  readonly #repeats = new RepeatedEvents();
  #file: number;
  #lines = "";
  /** Whether a full disk has cut off the last line, which would otherwise spoil the next line. */
  #endsMidLine = false;

  constructor(path: string) {
    this.#path = path;
    this.#file = openSync(path, "a", 0o600);
  }

  add(event: SystemEvent): void {
    const skipped = this.#repeats.admit(event);
    if (skipped !== undefined) this.#lines += `${logLine(event, skipped)}\n`;
  }

  flush(): void {
    if (this.#lines === "") return;
    const next = openIfRotated(this.#file, this.#path, "a");
    if (next !== undefined) {
      this.close();
      this.#file = next;
      this.#endsMidLine = false;
    }
    const bytes = Buffer.from(this.#endsMidLine ? `\n${this.#lines}` : this.#lines);
    this.#lines = "";
    try {
      this.#endsMidLine = writeSync(this.#file, bytes) < bytes.length;
    } catch {
      // A full disk must not stop the cluster. These lines are lost, and the next write tries again.
    }
  }

  close(): void {
    // An error while closing is ignored, because the file is no longer used.
    attempt(() => closeSync(this.#file));
  }
}

/** Formats an event as a log line. Errors are reduced to their name, code and message. */
function logLine(event: SystemEvent, skipped: number): string {
  const { kind, at, data } = event;
  const time = timeOf(event).toISOString();
  return JSON.stringify(
    {
      v: LOG_FORMAT_VERSION,
      time,
      atMs: Math.round(at * 1000) / 1000,
      kind,
      ...data,
      ...(skipped > 0 && { skipped }),
    },
    serializeErrors,
  );
}

function serializeErrors(_key: string, value: unknown): unknown {
  if (isError(value)) {
    const error = toError(value) as Error & { readonly code?: unknown };
    return { name: error.name, code: error.code, message: error.message };
  }
  return value;
}

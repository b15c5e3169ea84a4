// Lets a worker thread without actors finish its file operations, and then exit by itself. Unlike a
// termination, that runs the `exit` listeners, in which loggers flush.

import process from "node:process";
import { afterEvents } from "../core/platform.ts";
import { unrefTimeout } from "./clock.ts";
import { LISTS_SOCKETS } from "./portability.ts";

/** The names under which the runtime lists a pending operation of `node:fs`. Reads count too. */
const FILE_OPERATION = /^(?:FSReq|CloseReq|FileHandleCloseReq)/;
/** Unlisted work gets this many checks, 1 ms apart, if it could be a socket, which never finishes. */
const UNLISTED_WORK_CHECKS = LISTS_SOCKETS ? Infinity : 25;

/**
 * The thread exits when its event loop is empty, or when only timers and sockets keep it alive.
 * troupe's own ports and timers must already have stopped doing that.
 *
 * @param onDrained called after the `exit` listeners if the event loop became empty, which means
 * that the thread has left nothing open
 */
export function exitAfterLastWork(onDrained: () => void): void {
  let checks = 0;
  const reportDrain = (code: number): void => {
    if (code === 0) onDrained();
  };
  // Deno would list the timer itself while its callback runs.
  const checkSoon = (): void => void unrefTimeout(() => afterEvents(check), 1);
  const check = (): void => {
    const resources = process.getActiveResourcesInfo?.() ?? [];
    if (mayHaveFileOperations(resources, ++checks < UNLISTED_WORK_CHECKS)) return checkSoon();
    process.off("exit", reportDrain);
    process.exit(0);
  };
  process.on("exit", reportDrain);
  checkSoon();
}

/**
 * Node 26 does not list `writeFile()` and `appendFile()`, and Deno lists few operations. If no
 * lasting resource is listed, such an operation may be what keeps the thread alive.
 */
export function mayHaveFileOperations(
  resources: readonly string[],
  awaitsUnlisted: boolean,
): boolean {
  if (resources.some((name) => FILE_OPERATION.test(name))) return true;
  return awaitsUnlisted && resources.every((name) => name === "Immediate");
}

// The error of a pool's task that has timed out.

import { formatMs } from "../util/units.ts";
import { adviseOnBacklog, AskTimeoutError, type Delivered, MIN_BACKLOG_CALLS } from "../errors.ts";

const LIMIT_LOAD = adviseOnBacklog("increase the pool's size, or reject the excess with maxQueue");

/**
 * @param waiting the number of tasks that have not started
 * @param outage the error that keeps all threads from starting, if any
 */
export function taskTimeoutError(
  label: string,
  method: string,
  timeout: number,
  begun: Delivered,
  waiting: number,
  outage: Error | undefined,
): AskTimeoutError {
  const start = `Task "${method}" timed out after ${formatMs(timeout)}`;
  if (begun === "no" && outage !== undefined) {
    const message = `${start} because no thread of ${label} is running: ${outage.message}`;
    return new AskTimeoutError(label, method, timeout, begun, message, { cause: outage });
  }
  const [cause, advice] = begun === "yes"
    ? [`while running in ${label}`, "Set a longer limit with pool.with({ timeout })."]
    : [`because no thread of ${label} was free`, "Increase the timeout or the pool's size."];
  const ending = waiting < MIN_BACKLOG_CALLS
    ? advice
    : `Its queue held ${waiting} tasks. ${LIMIT_LOAD}`;
  return new AskTimeoutError(label, method, timeout, begun, `${start} ${cause}. ${ending}`);
}

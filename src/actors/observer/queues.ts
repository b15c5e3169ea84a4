// Describes why the jobs of a queue wait, for the terminal and the page.

import type { QueueStatus } from "../job_queue.ts";
import { formatCount, formatDuration } from "../util/units.ts";

const LIMITS: Readonly<Record<NonNullable<QueueStatus["limitedBy"]>, string>> = {
  concurrency: "the queue is at its concurrency limit",
  reserved: "the queue's free slots are reserved for quiet groups",
  rate: "the queue is at its rate limit",
  budget: "the queue has spent its budget",
  group: "the queue holds back the groups that have jobs",
  slowGroups: "groups that time out or fail slowly hold their half of the queue's slots",
  keys: "the queue waits for keys that are busy or cannot start",
};

/** Returns the cause of a queue's delay, followed by its numbers. */
export function describeQueue(status: QueueStatus): string {
  const { waiting, running, oldestWaitMs } = status;
  const counts = `${formatCount(waiting)} waiting, ${formatCount(running)} running`;
  const wait = waiting > 0 ? `, oldest wait ${formatDuration(oldestWaitMs)}` : "";
  return `${describeCause(status)} (${counts}${wait})`;
}

function describeCause({ isPaused, retryAfterMs, limitedBy, waiting }: QueueStatus): string {
  if (isPaused) return "the queue is paused";
  if (retryAfterMs > 0) return `a retryAfter pauses the queue for ${formatDuration(retryAfterMs)}`;
  if (waiting === 0) return "the queue has no backlog";
  return limitedBy === undefined ? "the queue has a backlog" : LIMITS[limitedBy];
}

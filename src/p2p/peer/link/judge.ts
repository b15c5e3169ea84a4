// Decides whether another peer works, is slow or is silent.

import { lateAfterMs, patienceMs } from "./timing.ts";

/** What a peer knows about another peer from which it awaits a reply. */
export interface Evidence {
  /** The time without a sign of life. It excludes the time in which the judging peer was stalled. */
  readonly quietMs: number;
  /** The time that the other peer last needed for a reply, or 0 if it is unknown. */
  readonly roundTripMs: number;
}

/** `slow` means that a reply is late, and `silent` that further waiting is unlikely to help. */
export type Condition = "working" | "slow" | "silent";

/**
 * Judges a peer by its own pace, so that a peer that keeps replying is never silent.
 *
 * @param replyMs the least time after which a peer is slow
 * @param silenceMs the least time after which a peer is silent
 */
export function judge(
  { quietMs, roundTripMs }: Evidence,
  replyMs: number,
  silenceMs: number,
): Condition {
  if (quietMs >= patienceMs(roundTripMs, silenceMs)) return "silent";
  return quietMs >= lateAfterMs(roundTripMs, replyMs) ? "slow" : "working";
}

// Describes a peer's line and limits, and their changes, for the table of peers.

import { pluralize } from "../../actors/util/text.ts";
import { formatBytes, formatSeconds } from "../../actors/util/units.ts";
import type { Schedule } from "../scenario/mod.ts";
import type { PeerActivity, Timeline } from "./peer_activity.ts";

/** The most values of a changing line or limit that one cell lists. */
const MAX_LISTED_VALUES = 3;

/** The time from the first request to the end of the last download, in milliseconds. */
export interface Period {
  readonly from: number;
  readonly to: number;
}

export function describeLine({ line }: PeerActivity, period: Period): string {
  return describeChanges(line.map(([t, rates]) => [t, describeBounds({ ...rates })]), period);
}

export function describeLimits(
  { limits }: PeerActivity,
  { cluster }: Schedule,
  period: Period,
): string {
  const describe = (changes: object): string => {
    const { upBytesPerSecond, downBytesPerSecond, ...counts } = { ...cluster.limits, ...changes };
    return describeBounds({ ...counts, up: upBytesPerSecond, down: downBytesPerSecond });
  };
  const changes: Timeline<string> = limits.map(([t, action]) => [t, describe(action.limits)]);
  return describeChanges([[-Infinity, describe({})], ...changes], period);
}

/** Returns a string such as `up 1.0 MiB/s, 2 uploads`, without the values that are unlimited. */
function describeBounds({ up, down, uploads, downloads }: Record<string, unknown>): string {
  const isSet = (value: unknown): value is number => Number.isFinite(value);
  return [
    isSet(up) && `up ${formatBytes(up)}/s`,
    isSet(down) && `down ${formatBytes(down)}/s`,
    isSet(uploads) && pluralize(uploads, "upload"),
    isSet(downloads) && pluralize(downloads, "download"),
  ].filter(Boolean).join(", ");
}

/** Describes the value at the start of `period`, and its changes during the period. */
function describeChanges(values: Timeline<string>, { from, to }: Period): string {
  const byTime = new Map([[from, ""]]);
  for (const [t, text] of values) if (t < to) byTime.set(Math.max(t, from), text);
  const changes = [...byTime].filter(([, text], i, all) => text !== all[i - 1]?.[1]);
  if (changes.length === 1) return changes[0]![1] || "-";
  const listed = changes.slice(0, MAX_LISTED_VALUES)
    .map(([t, text], i) => `${i > 0 ? `from ${formatSeconds(t)}: ` : ""}${text || "unlimited"}`);
  const omitted = changes.length - listed.length;
  return [...listed, ...(omitted > 0 ? [pluralize(omitted, "more change")] : [])].join("\n");
}

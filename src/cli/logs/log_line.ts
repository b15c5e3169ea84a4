// Parses the JSON lines of a peer's log and describes them in readable text.

import { pluralize, printable } from "../../actors/util/text.ts";
import { narrate } from "../../p2p/cluster/events/narrate.ts";
import { exactTime } from "../../actors/observer/time_of_day.ts";
import { isRecord } from "../../actors/util/records.ts";

export interface LogLine {
  readonly peer: string;
  /** The wall-clock time in ISO 8601 format. */
  readonly time: string;
  /** Milliseconds since the cluster started. */
  readonly at: number;
  readonly kind: string;
  readonly data: Readonly<Record<string, unknown>>;
  /** The original text of the line. */
  readonly raw: string;
  /** A suffix that is derived from earlier lines, such as the vote count of a new tracker. */
  readonly more?: string;
  /** The description of the fault, if this line reports the end of a fault. */
  readonly fault?: string | undefined;
}

export type LogVerbosity = "headline" | "detail" | "all";

/** Returns `undefined` for an invalid line, such as one that a killed process truncated. */
export function readLogLine(raw: string, peer: string): LogLine | undefined {
  let value: unknown;
  try {
    value = JSON.parse(raw);
  } catch {
    return undefined;
  }
  if (!isRecord(value)) return undefined;
  const { v: _version, time, atMs, kind, ...data } = value;
  if (typeof time !== "string" || typeof atMs !== "number" || typeof kind !== "string") {
    return undefined;
  }
  return { peer, time, at: atMs, kind, data, raw };
}

/** Falls back to the event's kind and fields if no sentence is defined for it. */
export function describeLogLine(line: Omit<LogLine, "raw" | "peer">): string {
  const { kind, data, fault, more = "" } = line;
  return (narrate(line, fault)?.text ?? [kind, ...formatEventFields(data)].join("  ")) + more;
}

export function isShown(line: LogLine, level: LogVerbosity): boolean {
  if (level === "all") return true;
  const eventLevel = narrate(line)?.level;
  return eventLevel !== undefined && (level === "detail" || eventLevel === "headline");
}

/**
 * Recognizes role changes that read like the peer's previous one. During an election, a peer
 * without a tracker becomes a follower again after each vote and each failed candidacy.
 */
export class RepeatedRoles {
  /** The description of each peer's latest role. */
  readonly #roles = new Map<string, string>();

  /** Processes the next line, and returns whether it repeats the peer's previous role. */
  add(line: LogLine): boolean {
    if (line.kind === "peer.down") this.#roles.delete(line.peer);
    const role = line.kind === "peer.role" ? narrate(line)?.text : undefined;
    if (role === undefined) return false;
    const isRepeated = this.#roles.get(line.peer) === role;
    this.#roles.set(line.peer, role);
    return isRepeated;
  }
}

/** Formats each field as `key=value`, except for `peer`, which has its own column. */
export function formatEventFields(data: Readonly<Record<string, unknown>>): string[] {
  return Object.entries(data).filter(([key, value]) => key !== "peer" && value !== undefined)
    .map(([key, value]) =>
      `${key}=${printable(typeof value === "string" ? value : JSON.stringify(value, roundNumbers))}`
    );
}

/** A `JSON.stringify` replacer. Unrounded timings are too precise to read. */
function roundNumbers(_key: string, value: unknown): unknown {
  if (typeof value !== "number" || Number.isInteger(value)) return value;
  return Math.abs(value) >= 100 ? Math.round(value) : Number(value.toPrecision(3));
}

/** Describes the loss of a tracker for each `why` of the `election.forget` event. */
const LOSS_DESCRIPTIONS: Readonly<Record<string, string>> = {
  timeout: "stopped responding",
  down: "went down",
  resigned: "resigned",
  campaign: "was challenged",
};

/**
 * Follows log lines in order, to annotate each new tracker with its votes and with the time at
 * which the previous tracker was lost.
 */
export class TrackerChanges {
  #tracker: string | undefined;
  /** The description of the first event that showed the loss of the current tracker. */
  #loss: string | undefined;
  /** The formatted vote count of each peer's latest win. */
  readonly #votes = new Map<string, string>();
  /** The peers whose logs have been seen. */
  readonly #peers = new Set<string>();

  /** Returns a suffix if the line announces a new tracker, and otherwise an empty string. */
  add(line: LogLine): string {
    const { peer, kind, time, data } = line;
    this.#peers.add(peer);
    if (kind === "election.win") this.#votes.set(peer, formatVoteCount(data));
    if (kind === "peer.role" && data["role"] === "tracker") {
      const text = `${this.#votes.get(peer) ?? ""}${this.#loss ?? ""}`;
      this.#tracker = peer;
      this.#loss = undefined;
      return text;
    }
    const followed = kind === "peer.role" ? data["tracker"] : undefined;
    // A change of tracker normally shows in the new tracker's own log. That log is unavailable if
    // the tracker runs on another machine, so use the tracker that a follower reports.
    if (typeof followed === "string" && !this.#peers.has(followed) && followed !== this.#tracker) {
      this.#tracker = followed;
      this.#loss = undefined;
    }
    const lost = detectTrackerLoss(line);
    // If only one peer's log is read, the tracker may still be unknown here. A peer emits
    // `election.forget` when it stops following a tracker, so take the tracker's ID from that
    // event.
    if (kind === "election.forget") this.#tracker ??= lost?.tracker;
    if (lost !== undefined && lost.tracker === this.#tracker) {
      this.#loss ??= `: ${printable(lost.tracker)} ${lost.how} at ${exactTime(new Date(time))}`;
    }
    return "";
  }
}

/**
 * If the log line says that a peer went down, stepped down or was abandoned by a follower, returns
 * that peer's ID and a description. The caller must check whether that peer was the current
 * tracker.
 */
function detectTrackerLoss(
  { peer, kind, data }: LogLine,
): { readonly tracker: string; readonly how: string } | undefined {
  if (kind === "peer.down") return { tracker: peer, how: "went down" };
  if (kind === "election.stepdown") return { tracker: peer, how: "stepped down" };
  if (kind !== "election.forget") return undefined;
  return {
    tracker: String(data["tracker"]),
    how: LOSS_DESCRIPTIONS[String(data["why"])] ?? "was lost",
  };
}

/** Formats an `election.win` event as a suffix such as ` with 3 votes (3 needed)`. */
function formatVoteCount({ tally, quorum }: LogLine["data"]): string {
  if (!Array.isArray(tally)) return "";
  const needed = typeof quorum === "number" ? ` (${quorum} needed)` : "";
  return ` with ${pluralize(tally.length, "vote")}${needed}`;
}

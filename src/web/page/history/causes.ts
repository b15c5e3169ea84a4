// Traces the causes of an event, and finds the most important event of a run.

import type { Failover, TraceLine } from "../../../lab/run/mod.ts";
import type { RunHistory } from "./history.ts";

interface Cause {
  readonly seq: number;
  readonly t: number;
  readonly text: string;
}

/** Returns the trace line `seq` followed by its direct and indirect causes, newest first. */
export function getCausalChain(history: RunHistory, seq: number): readonly TraceLine[] {
  const chain = new Set<TraceLine>();
  let next = history.line(seq);
  // A truncated trace can refer to missing lines, and a corrupt trace can contain cycles.
  while (next !== undefined && !chain.has(next)) {
    chain.add(next);
    next = findDirectCause(history, next);
  }
  return [...chain];
}

/**
 * Returns the event that directly caused the event `line`. The cause of a received message is its
 * `message.sent` event. If the receiving thread reported first, that link was not recorded, so the
 * send is looked up by message ID.
 */
function findDirectCause(history: RunHistory, line: TraceLine): TraceLine | undefined {
  const { kind, cause, data } = line;
  if (cause !== undefined) return history.line(cause);
  if (kind === "message.received") return history.sent(data?.["mid"]);
  return kind.startsWith("election.") ? findDisruptionBefore(history, line) : undefined;
}

/** The event kinds that can silence a peer: crashes and faults, but not restarts or undos. */
const DISRUPTION_KINDS: RegExp = /^(peer\.down|lab\.fault|fault\.(?!undone|restart))/;

/**
 * Returns the likely cause of an election timeout at `t`: the latest crash or fault since the
 * previous election win. Returns undefined if there was none.
 */
function findDisruptionBefore({ lines }: RunHistory, { t }: TraceLine): TraceLine | undefined {
  const last = lines.findLast((line) =>
    line.t < t && (line.kind === "election.win" || DISRUPTION_KINDS.test(line.kind))
  );
  return last?.kind === "election.win" ? undefined : last;
}

/** English noun phrases for the message types whose raw names would read badly in a sentence. */
const MESSAGE_NAMES: Readonly<Record<string, string>> = {
  vote: "a vote request",
  prevote: "a pre-vote request",
  prevote_reply: "a pre-vote reply",
  resign: "a resignation",
  announce: "an announcement",
};

function nameMessage(kind: string): string {
  return MESSAGE_NAMES[kind] ?? `a ${kind.replaceAll("_", " ")}`;
}

/** Describes the events and messages that caused the trace line `seq`, newest first. */
export function describeCauses(history: RunHistory, seq: number): readonly Cause[] {
  return getCausalChain(history, seq).slice(1).flatMap(({ seq, t, kind, peer, data = {} }) => {
    const text = kind === "message.sent"
      ? `${peer} sends ${data["to"]} ${nameMessage(String(data["message"]))}`
      : history.event(seq)?.text;
    return text === undefined ? [] : [{ seq, t, text }];
  });
}

/** The event on which a report initially focuses, and the time range to show around that event. */
interface KeyEvent {
  readonly seq: number;
  readonly t: number;
  /** How many milliseconds to show around the event, on each side. */
  readonly around: number;
}

/** The minimum time to show before and after the key event. */
const MIN_MARGIN_MS = 20;

/**
 * Finds the event that a report shows first: the first evidence of a failed check, or else the win
 * that ends `failover`, or else the first election win after a fault. The returned time range
 * reaches back to the start of that failover, or else to the first fault.
 * Returns undefined if there is no such event.
 *
 * @param evidence the sequence numbers of the trace lines that prove a check failed
 */
export function findKeyEvent(
  { lines }: Pick<RunHistory, "lines">,
  evidence: readonly number[],
  failover?: Failover,
): KeyEvent | undefined {
  const proof = lines.find(({ seq }) => evidence.includes(seq));
  const win = failover &&
    lines.find(({ kind, epoch }) => kind === "election.win" && epoch === failover.epoch);
  if (!proof && win) return toKeyEvent(win, failover.win);
  const affected = lines.find(({ kind, t }) => t > 0 && DISRUPTION_KINDS.test(kind));
  const isNext = ({ kind, t }: TraceLine): boolean =>
    kind === "election.win" && affected !== undefined && t >= affected.t;
  const shown = proof ?? lines.find(isNext);
  return shown && toKeyEvent(shown, affected === undefined ? 0 : shown.t - affected.t);
}

function toKeyEvent({ seq, t }: TraceLine, msSinceCause: number): KeyEvent {
  return { seq, t, around: Math.max(MIN_MARGIN_MS, msSinceCause * 1.25) };
}

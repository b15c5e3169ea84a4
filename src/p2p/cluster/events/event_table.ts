// The table of all event kinds, assembled from the definitions in `kinds/`. It is the source for
// docs/events.md, `troupe explain`, `where` filters in scenarios, consoles, logs, replays and the
// web UI.

import type { EventRow, Fields, Rows } from "./event_row.ts";
import { MESSAGES, RUNTIME } from "./kinds/runtime.ts";
import { MACHINES } from "./kinds/machines.ts";
import { PEERS } from "./kinds/peers.ts";
import { ELECTIONS } from "./kinds/elections.ts";
import { FAULTS, LAB } from "./kinds/faults.ts";

/**
 * Fields that any event may have: the peer, its voter ID, its machine (if remote) and the causing
 * event.
 */
export const COMMON_EVENT_FIELDS: Fields = {
  peer: "peer",
  voter: "peer",
  machine: "text",
  cause: "text",
};

/** The headings of docs/events.md. */
type EventGroup =
  | "Runtime"
  | "Machines"
  | "Peers"
  | "Elections"
  | "Messages"
  | "Faults"
  | "The lab";

export const EVENT_GROUPS: Readonly<Record<EventGroup, Rows>> = {
  "Runtime": RUNTIME,
  "Machines": MACHINES,
  "Peers": PEERS,
  "Elections": ELECTIONS,
  "Messages": MESSAGES,
  "Faults": FAULTS,
  "The lab": LAB,
};

export const EVENTS: ReadonlyMap<string, EventRow> = new Map(
  Object.values(EVENT_GROUPS).flatMap((rows) => Object.entries(rows)),
);

/** Returns the event kind that a user means by `word`. The prefix `election.` is optional. */
export function resolveEventKind(word: string): string | undefined {
  return [word, `election.${word}`].find((kind) => EVENTS.has(kind));
}

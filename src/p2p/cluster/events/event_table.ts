// The table of all event kinds. It joins the definitions, which are generated from the events'
// types, with the messages in `kinds/`. It is the source for `troupe explain`, `where` filters in
// scenarios, consoles, logs, replays and the web UI.

import { EVENT_GROUPS } from "./definitions.ts";
import type { EventDefinition, EventRow, Fields } from "./event_row.ts";
import { MACHINES } from "./kinds/machines.ts";
import { PEERS } from "./kinds/peers.ts";
import { ELECTIONS } from "./kinds/elections.ts";
import { FAULTS, LAB } from "./kinds/faults.ts";

export { EVENT_GROUPS };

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

const ROWS: Readonly<Record<string, EventRow>> = {
  ...MACHINES,
  ...PEERS,
  ...ELECTIONS,
  ...FAULTS,
  ...LAB,
};

export const EVENTS: ReadonlyMap<string, EventDefinition & EventRow> = new Map(
  Object.values(EVENT_GROUPS).flatMap((group) => Object.entries(group))
    .map(([kind, definition]) => [kind, { ...definition, ...ROWS[kind] }]),
);

/** Returns the event kind that a user means by `word`. The prefix `election.` is optional. */
export function resolveEventKind(word: string): string | undefined {
  return [word, `election.${word}`].find((kind) => EVENTS.has(kind));
}

// The types that define one kind of event: its fields, documentation, message and visibility.

import type { EventFacts } from "./event_facts.ts";

/** Conditions in scenario files cannot compare fields of the type `list` or `object`. */
export type FieldType = "peer" | "text" | "number" | "flag" | "list" | "object";

export type Fields = Readonly<Record<string, FieldType>>;

/**
 * How prominently consoles and logs show an event. A `headline` is always shown. A `detail` is
 * shown only to users who are watching the peer that emitted the event.
 */
export type EventLevel = "headline" | "detail";

export type EventTone = "good" | "bad" | "plain";

/** The part of an event kind's type and doc comment that troupe needs at run time. */
export interface EventDefinition {
  /** The fields of the event's `data`, apart from the {@linkcode COMMON_EVENT_FIELDS}. */
  readonly fields: Fields;
  /** Markdown that documents when the event is emitted and what its fields mean. */
  readonly when: string;
}

/** How consoles, logs and replays show one kind of event. */
export interface EventRow {
  /** If the event needs no log message, omit this function or return undefined. */
  readonly message?: (facts: EventFacts) => string | undefined;
  /** Without a level, the event is shown only if the user asks for all events. */
  readonly level?: EventLevel | ((facts: EventFacts) => EventLevel | undefined);
  /** Default: `plain`. */
  readonly tone?: EventTone | ((facts: EventFacts) => EventTone);
  /**
   * Whether the event is part of a run's story: the event trace that replays and the web UI show.
   */
  readonly story?: true;
}

/** The rows for the kinds in the map `M`. A kind that has no message needs no row. */
export type Rows<M> = { readonly [K in keyof M]?: EventRow };

/** Returns `headline` for a tracker's events, and `detail` for the events of other peers. */
export const headlineIfTracker = ({ role }: EventFacts): EventLevel =>
  role === "tracker" ? "headline" : "detail";

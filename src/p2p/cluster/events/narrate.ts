// Converts events to readable messages, using the templates in the event table.

import {
  type DescribableEvent,
  detailsIn,
  type EventFacts,
  factsOf,
  faultText,
} from "./event_facts.ts";
import type { EventLevel, EventTone } from "./event_row.ts";
import { EVENTS } from "./event_table.ts";

export interface Narration {
  readonly text: string;
  /** If undefined, consoles and logs show the message only if the user asks for all events. */
  readonly level: EventLevel | undefined;
  readonly tone: EventTone;
  readonly peer: string;
}

/**
 * Returns the message for `event`, or undefined if the event has no message.
 *
 * @param fault the description of the fault that the event ends, if known
 * @example
 * ```ts
 * narrate({ kind: "election.candidate", data: { peer: "peer-4", epoch: 2 } })?.text;
 * // peer-4 asks for votes in epoch 2
 * ```
 */
export function narrate(event: DescribableEvent, fault?: string): Narration | undefined {
  const { message: formatMessage, level, tone = "plain" } = EVENTS.get(event.kind) ?? {};
  if (formatMessage === undefined) return undefined;
  const facts = factsOf(event, fault);
  const text = formatMessage(facts);
  if (!text) return undefined;
  return {
    text,
    level: evaluateProperty(level, facts),
    tone: evaluateProperty(tone, facts),
    peer: facts.peer,
  };
}

function evaluateProperty<T extends string | undefined>(
  property: T | ((facts: EventFacts) => T),
  facts: EventFacts,
): T {
  return typeof property === "function" ? property(facts) : property;
}

/** Remembers the description of each fault, so that the message about its end can repeat it. */
export class FaultDescriptions {
  /** The readable description of each fault, by fault ID. */
  readonly #descriptions = new Map<unknown, string | undefined>();

  /**
   * Call this method with every event. If the event starts a fault, stores the fault's description.
   * If the event reports that a fault ended or failed, returns the stored description, to be passed
   * to {@linkcode narrate}.
   */
  add(event: DescribableEvent): string | undefined {
    const { kind, data } = event;
    if (/^(fault\.undone|lab\.(undone|failed))$/.test(kind)) {
      return this.#descriptions.get(data["id"]);
    }
    if (kind.startsWith("fault.")) this.#descriptions.set(data["id"], narrate(event)?.text);
    else if (kind === "lab.fault") {
      const { text, list } = factsOf(event);
      const words = faultText(text("verb") ?? "", list("peers"), detailsIn(data["with"]));
      this.#descriptions.set(data["id"], words);
    }
    return undefined;
  }
}

/**
 * One event in the recorded trace of a run. `peer`, `epoch` and `role` are top-level fields here,
 * whereas a live event has them in `data`.
 */
interface StoryLine {
  readonly kind: string;
  readonly peer?: string;
  readonly epoch?: number;
  readonly role?: string;
  readonly data?: DescribableEvent["data"];
}

/** Converts the lines of a run's trace to messages about elections, faults and downloads. */
export class TraceNarrator {
  readonly #faults = new FaultDescriptions();
  /**
   * Whether the trace comes from a scenario (scripted fault test). A scenario reports each fault in
   * its own `lab.*` events, so the duplicate `fault.*` events are skipped.
   */
  #isScenario = false;

  /** Returns the message for a trace line, or undefined if replays omit the line. */
  describe({ kind, data = {}, peer, epoch, role }: StoryLine): Narration | undefined {
    if (EVENTS.get(kind)?.story !== true) return undefined;
    this.#isScenario ||= kind.startsWith("lab.");
    if (this.#isScenario && kind.startsWith("fault.")) return undefined;
    const event = { kind, data: { peer, epoch, role, ...data } };
    return narrate(event, this.#faults.add(event));
  }
}

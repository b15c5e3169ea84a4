// Keeps the crashes of a system and the responses of its supervisors, and folds repetitions.

import type { ExitReason, SystemEvent } from "../mod.ts";
import { listLocations } from "../runtime/core/stack_frames.ts";
import { wasTerminated } from "../runtime/core/thread_management/thread_manager.ts";
import { formatDuration } from "../util/units.ts";
import { pluralize } from "../util/text.ts";
import { describeError, truncate } from "./plain_data.ts";
import type { Incident } from "./protocol.ts";
import type { LiveEvent } from "../runtime/core/events/event_map.ts";

const MAX_INCIDENTS = 100;
const MAX_NAMED_ACTORS = 3;
const MAX_SUBJECT_LENGTH = 300;

interface Entry {
  readonly incident: Incident;
  /** The kind of the incident and the line of code that threw. */
  readonly origin: string;
}

/** Builds a log of crashes, injected faults and supervisor responses from a system's events. */
export class IncidentLog {
  readonly #findLabel: (actor: string) => string | undefined;
  /** The incidents by the key that their repetitions share, least recent first. */
  readonly #incidents = new Map<string, Entry>();
  /**
   * The labels of the running actors, by thread and actor ID. They identify the actors that a
   * thread crash kills, because a crashed thread emits no exit events.
   */
  readonly #threads = new Map<string, Map<string, string>>();
  #last = 0;
  /** The thread of each actor whose crash is recorded, until the actor has exited. */
  readonly #cleaningUp = new Map<string, string>();
  #crashes = 0;

  /** @param findLabel returns an actor's label in the table, or undefined if it is not listed */
  constructor(findLabel: (actor: string) => string | undefined) {
    this.#findLabel = findLabel;
  }

  /** The most recent incidents, oldest first. */
  get incidents(): readonly Incident[] {
    return [...this.#incidents.values()].map(({ incident }) => incident);
  }

  get crashes(): number {
    return this.#crashes;
  }

  /** Records crashes, faults and supervisor responses, and tracks the actors on each thread. */
  add(event: LiveEvent): void {
    const { node, actor = "" } = event;
    switch (event.kind) {
      case "actor.started": {
        if (node === "main") return;
        const actors = this.#threads.get(node) ?? new Map<string, string>();
        return void this.#threads.set(node, actors.set(actor, defaultLabel(event)));
      }
      case "actor.crashed":
        this.#threads.get(node)?.delete(actor);
        this.#cleaningUp.set(actor, node);
        return this.#addCrash(event, this.#labelExited(event));
      case "actor.exited":
        this.#threads.get(node)?.delete(actor);
        if (this.#cleaningUp.delete(actor) || event.data.declined) return;
        return this.#addCrash(event, this.#labelExited(event));
      case "node.down":
        for (const [id, home] of this.#cleaningUp) if (home === node) this.#cleaningUp.delete(id);
        return this.#addThreadCrash(event);
      case "fault.crash": {
        const target = String(event.data.peers);
        return this.#record(event, "injected", this.#findLabel(target) ?? target, "");
      }
      case "supervisor.restart": {
        const { delay } = event.data;
        const detail = delay > 0 ? `Backoff: ${formatDuration(delay)}` : "";
        return this.#record(event, "restart", this.#labelChild(event), detail);
      }
      case "supervisor.start_failed": {
        const { summary, stack } = describeError(event.data.error);
        return this.#record(event, "start_failed", this.#labelChild(event), summary, { stack });
      }
      case "supervisor.gave_up":
        return this.#record(event, "gave_up", this.#labelChild(event), describeLimit(event));
    }
  }

  /** Returns the label of an exited actor. The members of a group share the label of the group. */
  #labelExited(event: LiveEvent<"actor.crashed" | "actor.exited">): string {
    const { actor = "", name, data: { group } } = event;
    const label = this.#findLabel(actor);
    const hasChildId = label !== undefined && label !== name && !label.startsWith(actor);
    return group !== undefined && !hasChildId ? group : label ?? defaultLabel(event);
  }

  #labelChild(
    { actor, name, data }: LiveEvent<
      "supervisor.restart" | "supervisor.start_failed" | "supervisor.gave_up"
    >,
  ): string {
    const label = data.name ?? data.id;
    const isGenerated = data.name === undefined && /#\d+$/.test(label);
    return isGenerated ? `a child of ${name ?? this.#findLabel(String(actor)) ?? actor}` : label;
  }

  /** Records one incident that names the actors that were running on the thread. */
  #addThreadCrash(event: LiveEvent<"node.down">): void {
    const actors = [...this.#threads.get(event.node) ?? []];
    this.#threads.delete(event.node);
    if (actors.length === 0) return;
    const named = actors.slice(0, MAX_NAMED_ACTORS)
      .map(([id, label]) => this.#findLabel(id) ?? label);
    const others = actors.length - named.length;
    this.#addCrash(event, named.join(", ") + (others > 0 ? ` and ${others} more` : ""));
  }

  /** Counts and records a crash of `subject`, unless the event's exit reason is not a failure. */
  #addCrash(
    event: LiveEvent<"actor.crashed" | "actor.exited" | "node.down">,
    subject: string,
  ): void {
    const failure = describeFailure(event.data.reason);
    if (failure === undefined) return;
    this.#crashes++;
    const isKeyed = event.name !== undefined && "group" in event.data &&
      subject === event.data.group;
    const member = isKeyed ? truncate(event.name, MAX_SUBJECT_LENGTH) : undefined;
    this.#record(event, "crash", subject, failure.summary, { stack: failure.stack, member });
  }

  /** Appends an incident, or counts a repetition. Errors that differ only in IDs are the same. */
  #record(
    { time = 0 }: SystemEvent,
    kind: Incident["kind"],
    label: string,
    detail: string,
    { stack, member }: Partial<Pick<Incident, "stack" | "member">> = {},
  ): void {
    const subject = truncate(label, MAX_SUBJECT_LENGTH);
    const locations = listLocations(stack ?? "");
    // A restart is folded only with the restarts after the same crash, so that it stays beside it.
    const error = kind === "restart"
      ? this.#findLatestFailure(subject)?.number
      : detail.replace(/[\w-]+/g, (word) => /\d/.test(word) ? "0" : word);
    const key = JSON.stringify([kind, subject, error, locations[0]]);
    const { number = ++this.#last, count = 0, firstTime = time } =
      this.#incidents.get(key)?.incident ?? {};
    const incident = {
      number,
      count: count + 1,
      firstTime,
      time,
      kind,
      subject,
      member,
      detail,
      stack,
    };
    this.#incidents.delete(key);
    this.#incidents.set(key, { incident, origin: `${kind} ${locations[0]}` });
    if (this.#incidents.size > MAX_INCIDENTS) this.#dropMostCommon();
  }

  /** A supervisor may know its child by another label, in which case the latest failure counts. */
  #findLatestFailure(subject: string): Incident | undefined {
    const failures = this.incidents.filter(({ kind }) =>
      kind === "crash" || kind === "start_failed"
    );
    return failures.findLast((failure) => failure.subject === subject) ?? failures.at(-1);
  }

  /**
   * Drops the oldest incident of the most common origin and subject. A crash loop whose errors or
   * actors vary therefore displaces only its own incidents.
   */
  #dropMostCommon(): void {
    const counts = new Map<string, number>();
    for (const { origin, incident: { subject } } of this.#incidents.values()) {
      for (const trait of [origin, subject]) counts.set(trait, (counts.get(trait) ?? 0) + 1);
    }
    let [dropped, highest] = ["", 0];
    for (const [key, { origin, incident: { subject } }] of this.#incidents) {
      const count = counts.get(origin)! + counts.get(subject)!;
      if (count > highest) [dropped, highest] = [key, count];
    }
    this.#incidents.delete(dropped);
  }
}

/** Returns `undefined` if the exit is not a failure. */
function describeFailure(
  reason: ExitReason | undefined,
): ReturnType<typeof describeError> | undefined {
  // The stack of an injected crash shows only how troupe terminates a thread.
  const describe = (error: unknown): ReturnType<typeof describeError> => ({
    ...describeError(error),
    ...wasTerminated(reason!) && { stack: undefined },
  });
  switch (reason?.kind) {
    case "error":
      return describe(reason.error);
    case "killed":
      return { summary: "The actor was killed", stack: undefined };
    case "nodedown": {
      const exited = `Thread ${reason.node} exited`;
      if (reason.cause === undefined) return { summary: exited, stack: undefined };
      const { summary, stack } = describe(reason.cause);
      return { summary: `${exited}. ${summary}`, stack };
    }
    default:
      return undefined;
  }
}

function describeLimit({ data }: LiveEvent<"supervisor.gave_up">): string {
  if (data.why === "max_restarts") return "The child reached backoff.maxRestarts";
  const restarts = pluralize(data.intensity, "restart");
  return `More than ${restarts} within ${data.periodMs / 1_000} s`;
}

function defaultLabel({ actor, name, data: { module } }: SystemEvent): string {
  return name ?? (typeof module === "string" ? `${actor} (${module})` : String(actor));
}

// The simulated links between all threads, and the messages that travel on them.

import type { Envelope } from "../../actors/codec/envelope.ts";
import type { NodeId } from "../../actors/mod.ts";
import { CLEAR } from "../../actors/runtime/core/faults/fault_rules.ts";
import { constant } from "./latency.ts";
import { type LinkRules, mergeLinkRules, SimulatedLink } from "./link.ts";
import type { ThreadLoop, WorldEvent } from "../thread_loop.ts";

/**
 * The name of a simulated thread, such as `peer-1`. In link rules, `*` matches every thread except
 * `main` and the registry.
 */
export type ThreadName = string;

/** Called to schedule each message's arrival at the time `at`. `copy` is true for a duplicate. */
type OnArrival<T> = (
  from: ThreadName,
  to: ThreadName,
  at: number,
  message: T,
  copy: boolean,
) => void;

/** A rule change that applies to all matching links, including links that are created later. */
interface RuleChange {
  readonly from: ThreadName;
  readonly to: ThreadName;
  readonly rules: Partial<LinkRules>;
  /** Higher for later changes. */
  readonly order: number;
}

/**
 * The links between simulated threads, created on first use. Later rule changes override earlier
 * changes.
 */
export class Network<T> {
  readonly #seed: string;
  readonly #rules: LinkRules;
  readonly #received: OnArrival<T>;
  readonly #exempt: ReadonlySet<ThreadName>;
  readonly #links = new Map<ThreadName, Map<ThreadName, SimulatedLink<T>>>();
  /** Indexed by {@linkcode pairKey}, because a partition of 100 threads makes 5,000 changes. */
  readonly #changes = new Map<string, readonly RuleChange[]>();
  #changeCount = 0;
  /** A thread whose links have no latency. Must be set before the thread starts. */
  instantThread: ThreadName | undefined;

  /**
   * @param rules the default rules of every link
   * @param exempt the threads that `*` does not match
   */
  constructor(
    seed: string,
    rules: LinkRules,
    received: OnArrival<T>,
    exempt: Iterable<ThreadName> = [],
  ) {
    this.#seed = seed;
    this.#rules = mergeLinkRules(rules, {});
    this.#received = received;
    this.#exempt = new Set(exempt);
  }

  link(from: ThreadName, to: ThreadName): SimulatedLink<T> {
    const links = this.#links.getOrInsertComputed(from, () => new Map());
    const link = links.getOrInsertComputed(to, () =>
      new SimulatedLink(
        `${this.#seed}/link/${from}>${to}`,
        this.#rulesOf(from, to),
        (at, message, copy) => this.#received(from, to, at, message, copy),
      ));
    return link;
  }

  #defaultRulesOf(from: ThreadName, to: ThreadName): LinkRules {
    const isInstant = from === this.instantThread || to === this.instantThread;
    return isInstant ? { ...this.#rules, latency: constant(0) } : this.#rules;
  }

  #rulesOf(from: ThreadName, to: ThreadName): LinkRules {
    let rules = this.#defaultRulesOf(from, to);
    const keys = [pairKey(from, to), pairKey(from, "*"), pairKey("*", to), pairKey("*", "*")];
    for (const change of this.#listChanges(keys)) {
      if (this.#matches(change.from, from) && this.#matches(change.to, to)) {
        rules = { ...rules, ...change.rules };
      }
    }
    return rules;
  }

  /** Returns the changes with the given keys, oldest first. */
  #listChanges(keys: Iterable<string>): RuleChange[] {
    return [...keys].flatMap((key) => this.#changes.get(key) ?? []).sort((a, b) =>
      a.order - b.order
    );
  }

  /**
   * Changes one direction only. `*` matches every thread that is not exempt.
   *
   * @throws InvalidOptionError naming the invalid rule
   */
  change(from: ThreadName, to: ThreadName, rules: Partial<LinkRules>, now: number): void {
    mergeLinkRules(this.#rules, rules);
    const covered = (change: RuleChange): boolean =>
      (from === change.from || this.#matches(from, change.from)) &&
      (to === change.to || this.#matches(to, change.to)) &&
      Object.keys(change.rules).every((name) => name in rules);
    const own = pairKey(from, to);
    for (const key of from === "*" || to === "*" ? this.#changes.keys() : [own]) {
      this.#changes.set(key, this.#changes.get(key)?.filter((change) => !covered(change)) ?? []);
    }
    const added = { from, to, rules, order: this.#changeCount++ };
    this.#changes.set(own, [...this.#changes.get(own) ?? [], added]);
    for (const [start, links] of this.#links) {
      if (!this.#matches(from, start)) continue;
      for (const [end, link] of links) {
        if (this.#matches(to, end)) link.change({ ...link.rules, ...rules }, now);
      }
    }
  }

  /** Ends all link faults, but keeps changed latencies. */
  clearFaults(now: number): void {
    for (const { from, to } of this.#listChanges(this.#changes.keys())) {
      this.change(from, to, { ...CLEAR, selective: [] }, now);
    }
  }

  /** Undoes all rule changes, and releases held messages. */
  heal(now: number): void {
    this.#changes.clear();
    for (const [from, links] of this.#links) {
      for (const [to, link] of links) link.change(this.#defaultRulesOf(from, to), now);
    }
  }

  /** Drops the selected held messages, and returns the last arrival time in flight, or `now`. */
  close(
    from: ThreadName,
    to: ThreadName,
    now: number,
    shouldDrop: (message: T) => boolean,
  ): number {
    return this.#links.get(from)?.get(to)?.close(now, shouldDrop) ?? now;
  }

  #matches(pattern: ThreadName, threadName: ThreadName): boolean {
    return pattern === threadName || (pattern === "*" && !this.#exempt.has(threadName));
  }
}

function pairKey(from: ThreadName, to: ThreadName): string {
  return `${from}>${to}`;
}

/** As on real threads, all envelopes that one thread sends to another during a single event. */
export interface NetworkMessage {
  readonly envelopes: Envelope[];
  readonly from: NodeId;
  readonly to: NodeId;
  /** The sequence number of the event in which an actor's message was sent. */
  readonly sentIn?: number;
}

/** The link from one thread to another, and the latest batch of messages on it. */
export interface Route {
  readonly link: SimulatedLink<NetworkMessage>;
  /** Further messages join this batch if they are sent during the same simulated event. */
  batch: Envelope[] | undefined;
  /** The sequence number of the event that started the batch. */
  event: number;
}

/** The simulated event that delivers a message to a thread. */
export class Arrival implements WorldEvent {
  readonly loop: ThreadLoop;
  cancelled = false;
  /** The virtual time at which the message reached its thread, which may handle it later. */
  arrivedAt = 0;
  readonly message: NetworkMessage;
  readonly #receive: (message: NetworkMessage) => void;

  constructor(
    loop: ThreadLoop,
    message: NetworkMessage,
    receive: (message: NetworkMessage) => void,
  ) {
    this.loop = loop;
    this.message = message;
    this.#receive = receive;
  }

  run(): void {
    this.#receive(this.message);
  }

  describe(): string {
    const { envelopes, from } = this.message;
    const { threadName } = this.loop;
    const what = envelopes.map((each) => {
      if ("method" in each) return `${each.kind} ${each.method}`;
      return each.kind === "reply" && each.failed
        ? `reply ${describeError(each.value)}`
        : each.kind;
    });
    return `${threadName} < ${from} ${what.join(", ")}`;
  }
}

/**
 * Formats a serialized error for the event trace. Includes the message only if the error has a
 * `code`. The messages of other errors can differ between JavaScript engines, and traces must be
 * identical on all engines.
 */
function describeError(error: unknown): string {
  const { name, message, fields } = error as {
    readonly name?: unknown;
    readonly message?: unknown;
    readonly fields?: { readonly code?: unknown };
  };
  return fields?.code === undefined ? `${name}` : `${name}: ${message}`;
}

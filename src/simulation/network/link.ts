// One direction of a simulated link, and the rules by which it delays, drops and duplicates
// messages.

import { InvalidOptionError } from "../../actors/mod.ts";
import { CLEAR, type LinkRule } from "../../actors/runtime/core/faults/fault_rules.ts";
import {
  ArrivalOrder,
  type MessageRule,
  ruleFor,
  type Traffic,
} from "../../actors/runtime/core/faults/message_rule.ts";
import { Draws } from "../draws.ts";
import { checkLatency, type Latency } from "./latency.ts";

/** The `purpose` labels for `Draws.at`, which give a message independent random decisions. */
const LATENCY = 0;
const LOSS = 1;
const DUPLICATION = 2;
const SECOND_LATENCY = 3;
const REORDERING = 4;
const EXTRA_LATENCY = 5;
/** Added to the label of a latency, this gives the label of that latency's jitter. */
const JITTER_LABEL_OFFSET = 8;

/** Schedules the delivery of a message at the time `at`. `copy` is true for a duplicate. */
export type ScheduleArrival<T> = (at: number, message: T, copy: boolean) => void;

/**
 * A one-way link between two simulated threads. Messages arrive in order unless the rules enable
 * reordering. Each message's random choices depend only on its sequence number on this link.
 */
export class SimulatedLink<T> {
  readonly #draws: Draws;
  readonly #arrive: ScheduleArrival<T>;
  #rules: LinkRules;
  /** Caches `isPlain` as a fast path, because links usually have no faults. */
  #plain: boolean;
  #sent = 0;
  readonly #order = new ArrivalOrder();
  #waiting: { readonly n: number; readonly message: T; readonly traffic: Traffic }[] = [];

  /** @param key identifies the seed and the link (see {@linkcode Draws}) */
  constructor(key: string, rules: LinkRules, arrive: ScheduleArrival<T>) {
    this.#draws = new Draws(key);
    this.#rules = rules;
    this.#plain = isPlain(rules);
    this.#arrive = arrive;
  }

  get rules(): LinkRules {
    return this.#rules;
  }

  /** Whether the link delivers every message once and in order. */
  get isPlain(): boolean {
    return this.#plain;
  }

  /** The number of messages that the link is holding back. */
  get waiting(): number {
    return this.#waiting.length;
  }

  /** Also releases held messages if the new rules allow it. */
  change(rules: LinkRules, now: number): void {
    this.#rules = rules;
    this.#plain = isPlain(rules);
    if (rules.held || this.#waiting.length === 0) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const { n, message, traffic } of waiting) this.#transmit(now, n, message, traffic);
  }

  /** Sends `message` at the time `now`. Returns `false` if the message is dropped. */
  send(now: number, message: T, traffic: Traffic = "ordinary"): boolean {
    return this.#transmit(now, this.#sent++, message, traffic);
  }

  /** Sends a reliable message with the latency of the next message, whose random choices stay. */
  sendUncounted(now: number, message: T): void {
    this.#transmit(now, this.#sent, message, "reliable");
  }

  /** `n` is the message's sequence number. Returns `false` if the message is dropped. */
  #transmit(now: number, n: number, message: T, traffic: Traffic): boolean {
    if (this.#plain) {
      this.#deliverInOrder(now, n, message, this.#rules);
      return true;
    }
    const rule = ruleFor(this.#rules, traffic);
    const { held, blocked, loss } = rule;
    if (held) this.#waiting.push({ n, message, traffic });
    else if (blocked || (loss > 0 && this.#draws.at(n, LOSS) < loss)) return false;
    else this.#deliverWithFaults(now, n, message, rule);
    return true;
  }

  #deliverInOrder(now: number, n: number, message: T, rule: MessageRule): void {
    const due = now + this.#travelTime(n, LATENCY, rule);
    this.#arrive(this.#order.place(due, rule.lane), message, false);
  }

  /** Randomly reorders or duplicates the message, as `rule` requires. */
  #deliverWithFaults(now: number, n: number, message: T, rule: MessageRule): void {
    const { reordering, duplication } = rule;
    if (reordering > 0 && this.#draws.at(n, REORDERING) < reordering) {
      const extra = this.#travelTime(n, EXTRA_LATENCY, rule);
      this.#arrive(now + this.#travelTime(n, LATENCY, rule) + extra, message, false);
    } else this.#deliverInOrder(now, n, message, rule);
    if (duplication > 0 && this.#draws.at(n, DUPLICATION) < duplication) {
      const again = this.#travelTime(n, SECOND_LATENCY, rule);
      this.#arrive(now + this.#travelTime(n, LATENCY, rule) + again, message, true);
    }
  }

  /** In milliseconds. Each `purpose` gives an independent latency, such as for a duplicate. */
  #travelTime(n: number, purpose: number, { delay, jitter }: MessageRule): number {
    const { latency } = this.#rules;
    const travel = latency(this.#draws.at(n, purpose)) + delay;
    return jitter > 0 ? travel + jitter * this.#draws.at(n, purpose + JITTER_LABEL_OFFSET) : travel;
  }

  /** Drops the selected held messages, and returns the last arrival time in flight, or `now`. */
  close(now: number, shouldDrop: (message: T) => boolean): number {
    this.#waiting = this.#waiting.filter(({ message }) => !shouldDrop(message));
    return Math.max(now, this.#order.last);
  }
}

/**
 * The latency and faults of one direction of a simulated link. A reordered message takes twice its
 * normal latency, and later messages can overtake it.
 */
export interface LinkRules extends LinkRule {
  /** Message latency, before any fault is applied. */
  readonly latency: Latency;
}

export function cleanRules(latency: Latency): LinkRules {
  return { ...CLEAR, latency };
}

/**
 * Returns whether a link with these `rules` delivers every message exactly once and in order,
 * possibly with a delay. On such a link, messages that are sent together can be delivered together.
 */
function isPlain({ loss, duplication, reordering, blocked, held, selective }: LinkRules): boolean {
  return loss === 0 && duplication === 0 && reordering === 0 && !blocked && !held &&
    !selective?.length;
}

/** @throws InvalidOptionError naming the invalid rule */
export function mergeLinkRules(rules: LinkRules, changes: Partial<LinkRules>): LinkRules {
  // Copying by name is much faster than a spread, and a search runs this millions of times.
  const changed: LinkRules = {
    latency: changes.latency ?? rules.latency,
    delay: changes.delay ?? rules.delay,
    jitter: changes.jitter ?? rules.jitter,
    loss: changes.loss ?? rules.loss,
    duplication: changes.duplication ?? rules.duplication,
    reordering: changes.reordering ?? rules.reordering,
    blocked: changes.blocked ?? rules.blocked,
    held: changes.held ?? rules.held,
  };
  checkLatency(changed.latency);
  for (const name of ["blocked", "held"] as const) {
    const is = changed[name];
    if (typeof is !== "boolean") throw new InvalidOptionError(name, is, "true or false");
  }
  for (const name of ["loss", "duplication", "reordering"] as const) {
    const part = changed[name];
    if (!(part >= 0 && part <= 1)) throw new InvalidOptionError(name, part, "a number from 0 to 1");
  }
  for (const name of ["delay", "jitter"] as const) {
    const ms = changed[name];
    if (!(ms >= 0 && ms < Infinity)) {
      throw new InvalidOptionError(name, ms, "a non-negative number of milliseconds");
    }
  }
  return changed;
}

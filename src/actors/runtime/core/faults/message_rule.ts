// Decides which faults of a link apply to one message. Real threads, simulated threads and the
// connections between machines share these rules.

import { type Envelope, isReliable } from "../../../codec/envelope.ts";
import { kernelId, nodeOf } from "../../../mod.ts";
import type { LinkRule } from "./fault_rules.ts";
import { sumOf } from "./parameters.ts";

/** An ask or a tell, which a fault can select with `only`. */
interface Call {
  readonly method: string;
  readonly args: unknown;
}

/**
 * What a link must know about a message.
 *
 * - `ordinary`: subject to every fault without `only`, such as a reply.
 * - `reliable`: never dropped, duplicated or reordered. It waits while the link is blocked.
 * - `credit`: a reliable grant of flow control credits. It crosses a blocked or held link, because it
 *   serves the messages of the opposite direction.
 */
export type Traffic = Call | "ordinary" | "reliable" | "credit";

/** The combined faults that apply to one message. */
export interface MessageRule extends LinkRule {
  /** Set if a fault with `only` lets others overtake the message. See {@linkcode ArrivalOrder}. */
  readonly lane?: string | undefined;
}

const LOSSLESS = { loss: 0, duplication: 0, reordering: 0, blocked: false };

export function classify(envelope: Envelope): Traffic {
  if (envelope.kind === "credit") return "credit";
  if (isReliable(envelope)) return "reliable";
  const isCall = envelope.kind === "ask" || envelope.kind === "tell";
  return isCall && envelope.to !== kernelId(nodeOf(envelope.to)) ? envelope : "ordinary";
}

export function ruleFor(link: LinkRule, traffic: Traffic): MessageRule {
  if (traffic === "credit") return { ...link, ...LOSSLESS, held: false };
  if (traffic === "reliable") return { ...link, ...LOSSLESS, held: link.held || link.blocked };
  if (traffic === "ordinary" || !link.selective?.length) return link;
  const selectors = selectorsOf(traffic);
  const faults = link.selective.filter(({ only }) => only!.some((it) => selectors.includes(it)));
  const delaying = faults.filter(({ delay, jitter, ordered }) => (delay || jitter) && !ordered);
  const lane = delaying.length === 0 ? undefined : delaying.map(({ only }) => only).join(" ");
  return { ...sumOf("link", [link, ...faults]), lane };
}

/** Returns whether `rule` drops a message whatever the random choices are. */
export function isCertainLoss({ held, blocked, loss }: MessageRule): boolean {
  return !held && (blocked || loss === 1);
}

/** Selects the calls of `method` whose last argument has this `kind`, as election messages do. */
export function selectorOfKind(method: string, kind: string): string {
  return `${method}:${kind}`;
}

/** Returns the entries of `only` that match a call. */
function selectorsOf({ method, args }: Call): string[] {
  const kind: unknown = Array.isArray(args) ? args.at(-1)?.kind : undefined;
  return typeof kind === "string" ? [method, selectorOfKind(method, kind)] : [method];
}

/**
 * Keeps the messages of a link in order. A message in a lane holds up only the later messages of
 * that lane, so that the delay of selected messages does not spread to the others.
 */
export class ArrivalOrder {
  #lastOutsideLanes = 0;
  #lastByLane: Map<string, number> | undefined;

  /** The time at which every message so far has arrived. */
  get last(): number {
    return Math.max(this.#lastOutsideLanes, ...this.#lastByLane?.values() ?? []);
  }

  /** Returns the arrival time of the next message, which is `due` or later. */
  place(due: number, lane: string | undefined): number {
    let at = Math.max(due, this.#lastOutsideLanes);
    if (lane === undefined) {
      this.#lastOutsideLanes = at;
    } else {
      this.#lastByLane ??= new Map();
      at = Math.max(at, this.#lastByLane.get(lane) ?? 0);
      this.#lastByLane.set(lane, at);
    }
    return at;
  }
}

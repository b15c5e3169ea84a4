// Makes a planned fault concrete when it fires: chooses its target peers, the links to block and
// its duration.

import { type Random, type SystemEvent, TroupeError } from "../../../actors/mod.ts";
import { verbsWhere } from "../../../p2p/cluster/faults/fault_table.ts";
import type { FaultVerb } from "../../../p2p/cluster/mod.ts";
import { highestIn } from "../../../p2p/cluster/events/view.ts";
import type { PlannedFault, ScheduledVerb, Span, Who } from "../schedule/schedule.ts";
import { parsePeerRange } from "../../../p2p/cluster/peer_range.ts";
import { cutsBetween, cutsForShape, type PartitionShape } from "../schedule/shapes.ts";
import type { NoteDraft } from "../notes/run_notes.ts";
import { findOverlap, findRepeatedTarget, findSendersInRest } from "../notes/target_notes.ts";
import { roundToGrid, sampleSpan, shuffled } from "../randomness.ts";

/** A fault that is ready to inject, with all targets and random choices resolved. */
export interface ResolvedFault {
  readonly verb: FaultVerb;
  readonly peers: readonly string[];
  readonly with: Readonly<Record<string, unknown>>;
  /** The random rates that each target got from the ranges in `with`, in bytes per second. */
  readonly rates?: Readonly<Record<string, { readonly up?: number; readonly down?: number }>>;
  /** Duration in milliseconds. Absent if the fault has no fixed duration. */
  readonly for?: number;
  /** The entries of `peers` that the fault will not affect, because they are down. */
  readonly skipped?: readonly string[];
  /** The ways in which the fault will differ from what the scenario states. */
  readonly notes?: readonly NoteDraft[];
  /** Aborted when the fault is undone, which can happen before its injection has finished. */
  readonly signal?: AbortSignal;
}

/** A selected peer, and the entry of a list of targets that selected it. */
export interface Selection {
  readonly word: string;
  readonly id: string;
  /** Whether the entry names the peer, picks it at random, or follows the state of the run. */
  readonly by: "name" | "chance" | "state";
}

/** The peers that one entry of a list of targets selects. */
interface Match {
  readonly ids: readonly string[];
  readonly by: Selection["by"];
}

/** One of the faults from which a `nemesis` fault picks at random. The default `weight` is 1. */
interface MixEntry {
  readonly verb: Exclude<ScheduledVerb, "nemesis" | "undo">;
  readonly weight?: number;
  readonly who?: Who;
  readonly for?: Span;
  readonly with?: Readonly<Record<string, unknown>>;
}

/** A peer or actor that a fault can target. An actor's role is `tracker` or empty. */
export interface TargetView {
  readonly id: string;
  readonly up: boolean;
  readonly role: string;
  readonly epoch: number;
  /** Set for a client, which no keyword selects. */
  readonly isNamedOnly?: true;
}

export type UntimedFault = Pick<PlannedFault, "verb" | "who" | "for" | "with">;

const SKIPPING_VERBS = verbsWhere(({ upOnly, impact }) => upOnly === true && impact !== undefined);
const TARGET_ALL_VERBS = verbsWhere(({ defaultTarget }) => defaultTarget === "all");
const UNTARGETED_VERBS = verbsWhere(({ defaultTarget }) => defaultTarget === "nobody");

/** Partition shapes that need a target peer. The default target is one random peer. */
const SINGLE_TARGET_SHAPES: ReadonlySet<unknown> = new Set<PartitionShape>(["isolate", "one-way"]);

/**
 * Resolves the targets, duration and partition groups of `planned` against the current state of the
 * peers.
 *
 * @throws FaultError if no peer matches the fault's target
 */
export function resolveFault(
  planned: UntimedFault,
  peers: readonly TargetView[],
  event: SystemEvent | undefined,
  random: Random,
): ResolvedFault {
  const fault = pickFromMix(planned, random);
  const verb = fault.verb as FaultVerb;
  const targetContext = { peers, event };
  const details: Record<string, unknown> = { ...fault.with };
  if (verb === "partition" && !["shape", "groups", "cuts"].some((key) => key in details)) {
    details["shape"] = details["oneWay"] === true ? "one-way" : "isolate";
  }
  const forNone = UNTARGETED_VERBS.has(verb) && !SINGLE_TARGET_SHAPES.has(details["shape"]);
  const who = fault.who ?? (TARGET_ALL_VERBS.has(verb) ? "all" : forNone ? [] : "one");
  const notes: NoteDraft[] = [];
  const select = (words: Who, stream: string, taken: readonly string[] = []): Selection[] => {
    const selections = selectTargets(words, targetContext, random.stream(stream), taken);
    notes.push(...findRepeatedTarget(selections));
    return selections;
  };
  const chosen = idsOf(select(who, "who"));
  if (chosen.length === 0 && !UNTARGETED_VERBS.has(verb)) {
    throw new FaultError(`${verb}: no peer matches "${String(who)}" at this time`);
  }
  const ids = peers.map(({ id }) => id);
  const duration = fault.for !== undefined &&
    { for: roundToGrid(sampleSpan(fault.for, random.stream("for"))) };
  if (verb === "link") {
    const receivers = select(details["to"] as Who ?? "all", "to");
    notes.push(...findSendersInRest(chosen, receivers));
    details["to"] = idsOf(receivers);
  }
  if (verb === "partition" && details["cuts"] === undefined) {
    const { shape = "groups", groups = [], ...rest } = details as {
      readonly shape?: PartitionShape;
      readonly groups?: readonly Who[];
    };
    if (shape === "groups") {
      const members: Selection[][] = [];
      for (const [i, group] of groups.entries()) {
        members.push(select(group, `group ${i}`, idsOf(members.flat())));
      }
      notes.push(...findOverlap(members));
      const taken = members.map(idsOf);
      const oneWay = details["oneWay"] === true;
      Object.assign(details, { groups: taken, cuts: cutsBetween(taken, ids, oneWay) });
    } else {
      const cuts = cutsForShape({ shape, peers: ids, who: chosen }, random.stream("shape"));
      return checkLinks({
        verb,
        peers: chosen,
        with: { ...rest, shape, cuts },
        ...duration,
        notes,
      });
    }
  }
  const resolved = checkLinks({ verb, peers: chosen, with: details, ...duration, notes });
  if (!SKIPPING_VERBS.has(verb) || details["stay"] === true) return resolved;
  const skipped = peers.filter(({ id, up }) => !up && chosen.includes(id)).map(({ id }) => id);
  // If all targets are down, the injection fails instead.
  if (skipped.length === 0 || skipped.length === chosen.length) return resolved;
  return { ...resolved, skipped };
}

/** @throws FaultError for a ring of three peers, for example, or a link from a peer to itself */
function checkLinks(fault: ResolvedFault): ResolvedFault {
  const { verb, peers, with: { cuts, to } } = fault;
  const isIdle = verb === "partition"
    ? Array.isArray(cuts) && cuts.length === 0
    : verb === "link" && [...peers, ...[to].flat()].every((peer) => peer === peers[0]);
  if (isIdle) throw new FaultError(`${verb}: the fault affects no link between these targets`);
  return fault;
}

/** Returns a random fault from the `mix` list of a `nemesis`, or else `fault` itself. */
export function pickFromMix(fault: UntimedFault, random: Random): UntimedFault {
  if (fault.verb !== "nemesis") return fault;
  return pickWeighted((fault.with?.["mix"] ?? []) as readonly MixEntry[], random.stream("mix"));
}

function pickWeighted(mix: readonly MixEntry[], random: Random): MixEntry {
  const total = mix.reduce((sum, { weight = 1 }) => sum + weight, 0);
  let left = random.next() * total;
  for (const entry of mix) {
    left -= entry.weight ?? 1;
    if (left < 0) return entry;
  }
  throw new FaultError('nemesis: "mix" is empty. List at least one fault.');
}

/** The state of the cluster that targets are resolved against. */
interface TargetContext {
  readonly peers: readonly TargetView[];
  /** The event that triggered the fault, if any. */
  readonly event?: SystemEvent | undefined;
}

/**
 * Returns the IDs of the peers that `who` currently selects, which may be none. In a list of
 * targets, later keywords choose among the peers that earlier entries did not select.
 *
 * @param taken IDs of peers that were already selected, which keywords such as `rest` and `one`
 * exclude
 */
export function resolveTargets(
  who: Who,
  targetContext: TargetContext,
  random: Random,
  taken: readonly string[] = [],
): string[] {
  return idsOf(selectTargets(who, targetContext, random, taken));
}

/** Like {@linkcode resolveTargets}, but lists a peer once for each entry that selects it. */
function selectTargets(
  who: Who,
  targetContext: TargetContext,
  random: Random,
  taken: readonly string[],
): Selection[] {
  const selections: Selection[] = [];
  for (const word of [who].flat().map(String)) {
    const earlier = [...taken, ...idsOf(selections)];
    const { ids, by } = resolveTargetKeyword(word, targetContext, random, earlier);
    selections.push(...ids.map((id) => ({ word, id, by })));
  }
  return selections;
}

function idsOf(selections: readonly Selection[]): string[] {
  return [...new Set(selections.map(({ id }) => id))];
}

/** Returns `fault` with additional notes. */
export function addNotes(fault: ResolvedFault, more: Iterable<NoteDraft>): ResolvedFault {
  return { ...fault, notes: [...fault.notes ?? [], ...more] };
}

/** Returns the peers that one word selects, such as `tracker`, `minority` or a peer ID. */
function resolveTargetKeyword(
  word: string,
  { peers, event }: TargetContext,
  random: Random,
  taken: readonly string[],
): Match {
  const selectable = peers.filter(({ isNamedOnly }) => !isNamedOnly);
  const ids = (fits: (peer: TargetView) => boolean): string[] =>
    selectable.filter((peer) => fits(peer) && !taken.includes(peer.id)).map(({ id }) => id);
  const all = (fits: (peer: TargetView) => boolean): Match => ({ ids: ids(fits), by: "state" });
  const some = (count: number, fits = ({ up }: TargetView): boolean => up): Match => ({
    ids: shuffled(ids(fits), random).slice(0, Math.max(1, count)).sort(byNumber),
    by: "chance",
  });
  const only = (peer?: TargetView): Match => ({ ids: peer ? [peer.id] : [], by: "state" });
  const n = selectable.length;
  // Match IDs before keywords, because an actor may have a name such as "follower".
  if (peers.some(({ id }) => id === word)) return { ids: [word], by: "name" };
  switch (word) {
    case "one":
      return some(1);
    case "minority":
      return some(Math.floor((n - 1) / 2));
    case "majority":
      return some(Math.floor(n / 2) + 1);
    case "minority-third":
      return some(Math.floor((n - 1) / 3));
    case "tracker":
    case "leader":
      return only(highestIn("tracker", peers));
    case "candidate":
      return only(highestIn("candidate", peers) ?? highestIn("precandidate", peers));
    case "follower":
      return some(1, ({ role }) => role === "follower");
    case "followers":
      return all(({ role }) => role === "follower");
    case "rest":
    case "all":
      return all(() => true);
    case "crashed":
      return all(({ up }) => !up);
    default:
      return resolveNamedTarget(word, peers, event);
  }
}

/** Resolves a peer ID, a number, a range or an `@event.<field>` reference to existing peer IDs. */
function resolveNamedTarget(
  word: string,
  peers: readonly TargetView[],
  event: SystemEvent | undefined,
): Match {
  const known = (value: unknown): value is string => peers.some(({ id }) => id === value);
  if (!word.startsWith("@event.")) {
    const [first = 1, last = 0] = parsePeerRange(word) ?? [];
    const ids = peers.map(({ id }) => id).filter((id) => {
      const number = Number(/^peer-(\d+)$/.exec(id)?.[1]);
      return first <= number && number <= last;
    });
    return { ids, by: "name" };
  }
  let value: unknown = event?.data;
  for (const part of word.slice("@event.".length).split(".")) {
    value = (value as Readonly<Record<string, unknown>> | undefined)?.[part];
  }
  const values: readonly unknown[] = Array.isArray(value) ? value : [value];
  // A peer that lost its disk votes under an ID with a suffix, such as `peer-3#...`. Remove the
  // suffix to get the peer ID.
  const ids = values.map((voter) => String(voter).replace(/#.*$/, "")).filter(known);
  return { ids, by: "state" };
}

/** Orders peer IDs by their numeric suffix, so that `peer-2` comes before `peer-10`. */
function byNumber(a: string, b: string): number {
  return Number(a.slice(a.indexOf("-") + 1)) - Number(b.slice(b.indexOf("-") + 1)) ||
    (a < b ? -1 : 1);
}

/**
 * A scenario could not inject a fault, for example because no peer matched the fault's target. If
 * the target is a role such as `candidate`, trigger the fault with an event instead of at a fixed
 * time.
 */
export class FaultError extends TroupeError {
  /** The error code, `fault`. */
  readonly code = "fault";
}

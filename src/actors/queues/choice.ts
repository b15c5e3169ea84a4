// Chooses the job that gets a queue's next place. Pure.
//
// Groups take turns by start-time fair queuing. Each group that may run has a tag, and the lowest tag
// goes next. A job moves the tag of its group forward by its cost.

import type { QueueRate, QueueStatus } from "../job_queue.ts";
import { findFitTime, type Window } from "./windows.ts";

/** The number of jobs by which reserved places may put a group ahead of the group whose turn it is. */
const MAX_LEAD = 5;

/** The validated options of `jobQueue()`. */
export interface QueueLimits {
  readonly concurrency: number;
  readonly reserved: number;
  readonly holdAborted: number;
  readonly rate: QueueRate | undefined;
  readonly budget: QueueRate | undefined;
  readonly perGroup: { readonly concurrency: number; readonly rate: QueueRate | undefined };
  readonly retryAfterPauses: "queue" | "group" | undefined;
}

/** What a group or the whole queue has used of its limits. */
export interface Usage {
  /** The places that are offered or acquired, and those that are only offered. */
  readonly places: number;
  readonly offers: number;
  readonly starts: Window;
  /** No attempt begins before this time. */
  readonly heldUntil: number;
}

export interface QueueUsage extends Usage {
  readonly isPaused: boolean;
  readonly spending: Window;
  /** The sum of the costs of the offers. */
  readonly offeredCost: number;
  /** The places of the groups whose last attempt has timed out. */
  readonly slowPlaces: number;
  /** See `Rotation`. */
  readonly joined: number;
}

/** The group with the lowest tag among the slow groups, the idle groups or the others. */
export interface Candidate {
  readonly tag: number;
  readonly isSlow: boolean;
  readonly usage: Usage;
  /** The cost of the group's first job. */
  readonly cost: number;
}

/**
 * `skip` means that the group's own limits hold it back. With `wait`, the turn stays with `candidate`.
 * `until` is `Infinity` if time alone changes nothing. `isEarly` means that another group has the
 * turn, but may not take a reserved place.
 */
export type Choice<C> =
  & { readonly isEarly?: boolean }
  & (
    | { readonly kind: "offer" | "skip"; readonly candidate: C }
    | { readonly kind: "wait"; readonly until: number; readonly candidate?: C }
  );

export function chooseNext<C extends Candidate>(
  limits: QueueLimits,
  queue: QueueUsage,
  candidates: readonly C[],
  now: number,
): Choice<C> {
  const hasSlowPlace = queue.slowPlaces < Math.max(1, Math.floor(limits.concurrency / 2));
  const line = candidates.filter(({ isSlow }) => hasSlowPlace || !isSlow)
    .sort((a, b) => a.tag - b.tag);
  const candidate = hasOpenPlace(limits, queue) ? line[0] : findQuiet(line, queue.joined);
  if (candidate === undefined || queue.isPaused || queue.places >= limits.concurrency) {
    return { kind: "wait", until: Infinity };
  }
  if (findGroupTime(limits, candidate.usage) > now) return { kind: "skip", candidate };
  const until = Math.max(
    queue.heldUntil,
    findFitTime(queue.starts, limits.rate, queue.offers, 1),
    findFitTime(queue.spending, limits.budget, queue.offeredCost, candidate.cost),
  );
  const isEarly = candidate !== line[0];
  if (until > now) return { kind: "wait", until, candidate, isEarly };
  return { kind: "offer", candidate, isEarly };
}

/** Whether a place is free that is not reserved. */
function hasOpenPlace({ concurrency, reserved }: QueueLimits, queue: QueueUsage): boolean {
  return queue.places < concurrency - reserved;
}

/**
 * Returns the first group that may take a reserved place. Without a limit on its lead, a backlog of
 * fast jobs would get a larger share than a backlog of slow jobs.
 */
function findQuiet<C extends Candidate>(line: readonly C[], joined: number): C | undefined {
  const [first] = line;
  if (first === undefined) return undefined;
  return line.find(({ tag, cost, usage }) => {
    const lead = MAX_LEAD * weigh(Math.max(cost, first.cost));
    return usage.places === 0 && tag <= Math.max(joined, first.tag + lead);
  });
}

/** Returns the limit that holds back the next job, if one does. Some job must be waiting. */
export function findLimit(
  limits: QueueLimits,
  queue: QueueUsage,
  candidates: readonly Candidate[],
  now: number,
): QueueStatus["limitedBy"] {
  if (queue.isPaused || queue.heldUntil > now) return undefined;
  if (queue.places >= limits.concurrency) return "concurrency";
  const { kind, candidate } = chooseNext(limits, queue, candidates, now);
  if (kind === "offer") return undefined;
  if (kind === "skip" || candidates.length === 0) return "group";
  if (candidate === undefined) return hasOpenPlace(limits, queue) ? "group" : "reserved";
  return findFitTime(queue.starts, limits.rate, queue.offers, 1) > now ? "rate" : "budget";
}

/** Returns the time from which a group may get a place, or `Infinity` if it must use or free one. */
export function findGroupTime({ perGroup }: QueueLimits, group: Usage): number {
  if (group.places >= perGroup.concurrency) return Infinity;
  return Math.max(group.heldUntil, findFitTime(group.starts, perGroup.rate, group.offers, 1));
}

/** The progress of the turns. This JSON is part of the stored format. */
export interface Rotation {
  /** The highest tag whose turn has come, and the weight of the latest job. */
  readonly tag: number;
  readonly weight: number;
  /** The tag of the latest group that has joined. */
  readonly joined: number;
  /** For each shared turn, the number of its groups that have a tag, and the next group's tag. */
  readonly shares: Readonly<Record<string, { readonly groups: number; readonly next: number }>>;
}

export const NEW_ROTATION: Rotation = { tag: 0, weight: 0, joined: 0, shares: {} };

export interface TurnRequest {
  /** The cost of the group's first job. */
  readonly cost: number;
  /** The group's previous tag plus the weight of the job that used it. */
  readonly finish: number;
  /** Whether the group has just had its turn. */
  readonly continues: boolean;
  /** The name of the turn that the group shares with other groups. */
  readonly share: string | undefined;
}

/** Returns the tag of a group's next turn. */
export function addTurn(
  rotation: Rotation,
  { cost, finish, continues, share }: TurnRequest,
): { rotation: Rotation; tag: number } {
  let tag = finish;
  if (!continues) {
    // At the current tag, a stream of new groups would keep all later tags waiting.
    const step = Math.min(weigh(cost), rotation.weight);
    rotation = { ...rotation, joined: Math.max(rotation.joined, rotation.tag + step) };
    tag = Math.max(finish, rotation.joined);
  }
  if (share === undefined) return { rotation, tag };
  const { groups = 0, next = 0 } = rotation.shares[share] ?? {};
  tag = Math.max(tag, next);
  const shares = { ...rotation.shares, [share]: { groups: groups + 1, next: tag + weigh(cost) } };
  return { rotation: { ...rotation, shares }, tag };
}

export function removeTurn(rotation: Rotation, share: string | undefined): Rotation {
  if (share === undefined) return rotation;
  const { [share]: own, ...others } = rotation.shares;
  if (own === undefined || own.groups === 1) return { ...rotation, shares: others };
  return { ...rotation, shares: { ...others, [share]: { ...own, groups: own.groups - 1 } } };
}

/** Records that the turn with `tag` has come, so that no group joins before it. */
export function beginTurn(rotation: Rotation, tag: number, cost: number): Rotation {
  return { ...rotation, tag: Math.max(rotation.tag, tag), weight: weigh(cost) };
}

/** Returns the tag that follows a group's turn. */
export function findFinish(rotation: Rotation, tag: number, cost: number): number {
  return Math.max(rotation.tag, tag) + weigh(cost);
}

/** A job that costs nothing must still end its group's turn. */
function weigh(cost: number): number {
  return cost || 1;
}

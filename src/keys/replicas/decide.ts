// The decisions of one member after it has read the table, as a pure function. There is no
// coordinator: each member moves only free shards and its own shards.

import { assignAmong, type Member, type Move, type ShardEpoch, type Table } from "./table.ts";

/** No further shard begins to close while the closing shards have this many active keys. */
export const MAX_CLOSING_KEYS = 1_000;

/** The time that a member leaves to the other end before it dials that member itself. */
const DIAL_GRACE_MS = 2_000;

/** The time that members which start together have to connect, before each claims shards. */
const START_GRACE_MS = 1_000;

/**
 * What a replica wants for the shards of one name. With `yield`, it keeps its shards only while no
 * other member accepts them. With `release`, it gives them up in any case.
 */
export type Intent = "serve" | "yield" | "release";

/** A `draining` shard waits for its running calls, and a `stopping` shard for its actors. */
export type Phase = "open" | "draining" | "stopping" | "closed";

/** The local state of one `keyed()` child. */
export interface ChildView {
  readonly name: string;
  readonly intent: Intent;
  readonly held: ReadonlyMap<number, { readonly phase: Phase; readonly activeKeys: number }>;
}

/** Everything that a member knows. */
export interface View {
  readonly id: string;
  readonly ttl: number;
  readonly table: Table;
  readonly isAdmitted: boolean;
  readonly callsOnly: boolean;
  /** Whether this member has called `connectMachines()`. */
  readonly isConnected: boolean;
  /** Whether the members that kept this member out may still be rejoining after an outage. */
  readonly awaitsOthers: boolean;
  /** The members that this member cannot call, with the milliseconds for which that has held. */
  readonly unreached: ReadonlyMap<string, number>;
  readonly children: readonly ChildView[];
}

export interface Decision {
  /** Whether the member is connected well enough to own shards. */
  readonly isAdmitted: boolean;
  readonly removesExpired: boolean;
  readonly dial: readonly Member[];
  readonly close: readonly ShardEpoch[];
  readonly moves: readonly Move[];
}

export function decide(view: View): Decision {
  const live = view.table.members.filter(({ leftMs }) => leftMs > 0);
  const isAdmitted = !view.callsOnly && decideAdmission(view, live);
  return {
    isAdmitted,
    removesExpired: live.length < view.table.members.length || hasMissingOwner(view.table),
    dial: chooseDials(view, live),
    ...planShards(view, live, isAdmitted),
  };
}

/** Whether a member was removed without freeing its shards, such as while triggers were disabled. */
function hasMissingOwner({ members, shards }: Table): boolean {
  const ids = new Set(members.map(({ id }) => id));
  return [...shards.values()].some((list) =>
    list.some(([owner]) => owner !== null && !ids.has(owner))
  );
}

/** A member that serves is senior to one that does not. The ID breaks ties. */
function isSenior(other: Member, { id, isAdmitted }: View): boolean {
  const serves = other.serves.length > 0;
  return serves === isAdmitted ? other.id < id : serves;
}

/**
 * Of two members that cannot call each other, only the better connected member may own shards. An
 * admitted member withdraws only after `ttl`, when the lease of a crashed member would have expired.
 * Only serving members count, so that any number of newcomers cannot displace them.
 */
function decideAdmission(view: View, live: readonly Member[]): boolean {
  const { id, unreached, isAdmitted, isConnected, ttl } = view;
  const voters = live.filter((each) => each.id !== id && each.serves.length > 0);
  const missed = voters.filter((each) => unreached.has(each.id)).length;
  if (view.awaitsOthers && !isAdmitted && voters.length === missed) return false;
  return !live.some((other) => {
    const ms = unreached.get(other.id);
    if (ms === undefined || isAdmitted && ms <= ttl) return false;
    // No replica can ever join an unconnected member, so it yields to one that keeps renewing.
    const renewedAfterMs = ms - Math.max(0, ttl - other.leftMs);
    if (!isConnected && other.addresses !== "" && renewedAfterMs > ttl) return true;
    if (other.serves.length === 0) return ms < START_GRACE_MS && isSenior(other, view);
    const missedBy = 1 + voters.filter((each) => each.unreached.includes(other.id)).length;
    return missedBy === missed ? isSenior(other, view) : missedBy < missed;
  });
}

/** The junior member dials first, because simultaneous dials create duplicate connections. */
function chooseDials(view: View, live: readonly Member[]): Member[] {
  return live.filter((other) => {
    const ms = view.unreached.get(other.id);
    if (ms === undefined || other.addresses === "") return false;
    return isSenior(other, view) || ms > DIAL_GRACE_MS;
  });
}

export function countClosingKeys(children: readonly Pick<ChildView, "held">[]): number {
  return children.flatMap(({ held }) => [...held.values()])
    .reduce((sum, { phase, activeKeys }) => phase === "open" ? sum : sum + activeKeys, 0);
}

function planShards(
  { id, table, unreached, children }: View,
  live: readonly Member[],
  isAdmitted: boolean,
): Pick<Decision, "close" | "moves"> {
  const close: ShardEpoch[] = [];
  const moves: Move[] = [];
  let closingKeys = countClosingKeys(children);
  for (const { name, intent, held } of children) {
    const serving = live.filter(({ serves }) => serves.includes(name)).map((member) => member.id);
    const others = serving.filter((member) => member !== id);
    const stays = isAdmitted && (intent === "serve" || intent === "yield" && others.length === 0);
    const reached = others.filter((member) => !unreached.has(member));
    const assign = assignAmong(stays ? [...reached, id] : reached);
    const assignments = table.shards.get(name) ?? [];
    // Otherwise each process of a crash loop would take a share of the remaining shards.
    const keepsAll = stays && assignments.some(([owner]) => unreached.has(owner ?? ""));
    for (const [shard, [owner, epoch]] of assignments.entries()) {
      if (owner !== null && owner !== id) continue;
      const state = held.get(shard);
      const to = keepsAll && owner === id ? id : assign(shard);
      if (owner === null ? to === id : state === undefined || state.phase === "closed") {
        moves.push({ name, shard, epoch, to });
      } else if (state?.phase === "open" && to !== id && closingKeys < MAX_CLOSING_KEYS) {
        closingKeys += state.activeKeys;
        close.push({ name, shard, epoch });
      }
    }
  }
  return { close, moves };
}

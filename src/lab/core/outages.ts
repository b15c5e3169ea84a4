// Defines an outage for any election algorithm, from each member's leader and reachable members.
//
// A leader serves while it runs, and a quorum follows it and can exchange messages with it. An
// outage is a period in which no leader serves. A quorum below a majority lets a leader serve on
// each side of a partition. Outages then describe the largest side.

import type { TraceLine } from "./results/run_result.ts";
import { crashedBy, Reachability } from "../../p2p/cluster/faults/reachability.ts";

/** A change in one member of a group. `follows` without a `leader` means that it has no leader. */
export type MemberChange =
  | { readonly kind: "up" | "down"; readonly member: string }
  | { readonly kind: "voters"; readonly member: string; readonly voters: readonly string[] }
  | Following;

interface Following {
  readonly kind: "follows";
  readonly member: string;
  readonly leader: string | undefined;
  /** The epoch of the leader, if the algorithm reports one. */
  readonly epoch?: number | undefined;
  /** Whether the member does not count towards a quorum. */
  readonly isLearner?: boolean;
}

/** One period in which a member follows itself. It begins with the member's win at `since`. */
export interface Leadership {
  readonly leader: string;
  readonly epoch: number | undefined;
  readonly since: number;
}

/** The loss of a leader that is still running and can still reach a quorum. */
export interface Loss {
  readonly at: number;
  readonly lost: Leadership;
  readonly voters: readonly string[];
  readonly reachability: Reachability;
}

/** The members that elect a leader, and how to read their state from a trace. */
export interface Group {
  readonly members: readonly string[];
  /** The initial voters. Default: all members. */
  readonly voters?: readonly string[];
  quorumOf(voters: readonly string[]): number;
  read(line: TraceLine): MemberChange | undefined;
  /** Returns the thread of a member or fault target. Default: each has its own thread. */
  threadOf?(name: string): string;
  /** Returns false for a leadership that is known to have handled no request. */
  canServe?(leadership: Leadership): boolean;
  /** Returns the time of a fault that explains `loss`, such as a requested resignation. */
  explain?(loss: Loss): number | undefined;
}

/** The crash or fault that began an outage. */
interface Cause {
  readonly at: number;
  /** The members that could not reach the leader even before `at`. */
  readonly cutOff: readonly string[];
}

/** A period without a serving leader. Times are milliseconds since the start of the run. */
export interface Outage {
  readonly at: number;
  /** Absent until the first leader serves. */
  readonly lost?: Leadership;
  /** Absent if no crash or fault explains the outage. */
  cause?: Cause | undefined;
  /** The leaderships that began during the outage, or that first served at its end. */
  readonly wins: Leadership[];
  /** The leadership that ended the outage. It equals `lost` if that leader resumed. */
  next?: Leadership;
  /** Time from which `next` served. */
  until?: number;
  /** Time from which all members that can reach the serving leader followed it. */
  agreedAt?: number;
}

/** The number of leaders from the time `at` until the next count. */
export interface LeaderCount {
  readonly at: number;
  /** The running members that follow themselves. */
  readonly claiming: number;
  readonly serving: number;
}

/**
 * A leader that resumes after a fault can still be deposed, because its followers missed its
 * heartbeats. That loss belongs to the fault if the leader served for less time than the fault
 * lasted, and for at most this long.
 */
const MAX_AFTERMATH_MS = 1_000;

/**
 * Returns the outages in a trace, starting with the period before the first leader served.
 *
 * @param lines the trace, in time order
 */
export function findOutages(lines: readonly TraceLine[], group: Group): readonly Outage[] {
  return analyzeLeaders(lines, group).outages;
}

/** Like {@linkcode findOutages}, but also returns the number of leaders over time. */
export function analyzeLeaders(
  lines: readonly TraceLine[],
  group: Group,
): { readonly outages: readonly Outage[]; readonly leaderCounts: readonly LeaderCount[] } {
  const finder = new OutageFinder(group);
  for (const [i, line] of lines.entries()) {
    finder.observe(line);
    // One partition or one step of a member can produce several lines with the same time.
    if (lines[i + 1]?.t !== line.t) finder.settle(line.t);
  }
  return finder;
}

class OutageFinder {
  readonly outages: Outage[] = [{ at: -Infinity, wins: [] }];
  readonly leaderCounts: LeaderCount[] = [];
  readonly #group: Group;
  readonly #reachability: Reachability;
  readonly #follows = new Map<string, Following>();
  /** The voter set that each member has adopted. */
  readonly #voters = new Map<string, readonly string[]>();
  /** The members that follow themselves. */
  readonly #leaderships = new Map<string, Leadership>();
  #serving: Leadership | undefined;
  /** A leadership that serves again, such as after a partition, has not won again. */
  readonly #hasServed = new Set<Leadership>();
  /** The outages after which the members have not agreed on a leader yet. */
  #unagreed: Outage[] = [];
  /** Whether the current outage began without a cause, and its lost leader has not given up. */
  #awaitsCause = false;
  /** Whether anything changed since the last call of `settle`. */
  #hasChanged = false;
  /** Whether a member went down or a fault began since the last call of `settle`. */
  #wasStruck = false;

  constructor(group: Group) {
    this.#group = group;
    this.#reachability = new Reachability(group.threadOf);
  }

  get #latest(): Outage {
    return this.outages.at(-1)!;
  }

  observe(line: TraceLine): void {
    if (this.#reachability.observe(line)) {
      this.#hasChanged = true;
      this.#wasStruck ||= line.kind !== "fault.undone";
    }
    for (const member of crashedBy(line)) this.#apply({ kind: "down", member }, line.t);
    const change = this.#group.read(line);
    if (change !== undefined) this.#apply(change, line.t);
  }

  #apply(change: MemberChange, t: number): void {
    const { member } = change;
    if (!this.#group.members.includes(member)) return;
    this.#hasChanged = true;
    switch (change.kind) {
      case "up":
        return this.#reachability.markUp(member);
      case "down":
        this.#wasStruck = true;
        this.#follows.delete(member);
        this.#leaderships.delete(member);
        return this.#reachability.markDown(member, t);
      case "voters":
        return void this.#voters.set(member, change.voters);
      case "follows":
        return this.#follow(change, t);
    }
  }

  #follow(following: Following, t: number): void {
    const { member, leader, epoch } = following;
    this.#follows.set(member, following);
    if (leader !== member) return void this.#leaderships.delete(member);
    const current = this.#leaderships.get(member);
    if (current !== undefined && current.epoch === epoch) return;
    const leadership = { leader, epoch, since: t };
    this.#leaderships.set(member, leadership);
    if (this.#serving === undefined) this.#latest.wins.push(leadership);
  }

  /** Begins or ends an outage, after all lines of the time `t` were observed. */
  settle(t: number): void {
    if (!this.#hasChanged) return;
    const serving = [...this.#leaderships.values()].filter((one) => this.#serves(one));
    this.leaderCounts.push({ at: t, claiming: this.#leaderships.size, serving: serving.length });
    const eligible = serving.filter((one) => this.#isOnLargestSide(one));
    if (this.#serving && !eligible.includes(this.#serving)) this.#begin(this.#serving, t);
    if (this.#serving === undefined) {
      const [next] = eligible;
      if (next !== undefined) this.#end(next, t);
      else if (this.#awaitsCause) this.#reviseCause(t);
    }
    if (this.#unagreed.length > 0 && this.#isAgreed()) {
      for (const outage of this.#unagreed) outage.agreedAt = t;
      this.#unagreed = [];
    }
    this.#hasChanged = this.#wasStruck = false;
  }

  #begin(lost: Leadership, at: number): void {
    const causedAt = this.#wasStruck ? at : this.#findEarlierCause(lost, at);
    const cause = causedAt === undefined ? undefined : this.#toCause(lost, causedAt);
    const outage = { at, lost, cause, wins: [] };
    this.outages.push(outage);
    this.#unagreed.push(outage);
    this.#serving = undefined;
    this.#awaitsCause = cause === undefined;
  }

  #end(next: Leadership, until: number): void {
    const outage = Object.assign(this.#latest, { next, until });
    if (!this.#hasServed.has(next) && !outage.wins.includes(next)) outage.wins.push(next);
    this.#hasServed.add(next);
    this.#serving = next;
  }

  /** Takes over the cause of an outage from which `lost` has just resumed, or asks the group. */
  #findEarlierCause(lost: Leadership, at: number): number | undefined {
    const previous = this.#latest;
    const { cause, until = at } = previous;
    const resumed = previous.lost === lost && cause !== undefined;
    if (resumed && at - until <= Math.min(until - cause.at, MAX_AFTERMATH_MS)) {
      previous.cause = undefined;
      return cause.at;
    }
    const voters = this.#votersOf(lost);
    return this.#group.explain?.({ at, lost, voters, reachability: this.#reachability });
  }

  /**
   * Lost heartbeats can leave a leader without a quorum of followers for a moment. If a fault
   * disables that leader before it steps down or is replaced, the fault is the outage's cause.
   */
  #reviseCause(t: number): void {
    const outage = this.#latest;
    const lost = outage.lost!;
    if (outage.wins.length === 0) {
      const isDisabled = !this.#hasQuorum(lost, (voter) => this.#reaches(lost, voter));
      outage.cause = isDisabled ? outage.cause ?? this.#toCause(lost, t) : undefined;
    }
    this.#awaitsCause = this.#leaderships.get(lost.leader) === lost;
  }

  #toCause({ leader }: Leadership, at: number): Cause {
    const cutOff = this.#group.members.filter((member) =>
      this.#reachability.separatedSince(leader, member) < at
    );
    return { at, cutOff };
  }

  #serves(leadership: Leadership): boolean {
    return this.#group.canServe?.(leadership) !== false &&
      this.#hasQuorum(
        leadership,
        (voter) =>
          this.#isFollowing(voter, leadership) && this.#reaches(leadership, voter) &&
          !this.#follows.get(voter)!.isLearner,
      );
  }

  /** Always true for a leader that reaches a majority of its voters. */
  #isOnLargestSide(leadership: Leadership): boolean {
    const voters = this.#votersOf(leadership);
    const others = voters.filter((voter) => !this.#reaches(leadership, voter));
    const sideOf = (one: string): string[] =>
      others.filter((other) => this.#reachability.reaches(one, other));
    return others.every((one) => sideOf(one).length <= voters.length - others.length);
  }

  #isAgreed(): boolean {
    const serving = this.#serving;
    return serving !== undefined &&
      this.#group.members.every((member) =>
        this.#isFollowing(member, serving) || !this.#reaches(serving, member)
      );
  }

  #hasQuorum(leadership: Leadership, counts: (voter: string) => boolean): boolean {
    const voters = this.#votersOf(leadership);
    return voters.filter(counts).length >= this.#group.quorumOf(voters);
  }

  #votersOf({ leader }: Leadership): readonly string[] {
    return this.#voters.get(leader) ?? this.#group.voters ?? this.#group.members;
  }

  #isFollowing(member: string, { leader, epoch }: Leadership): boolean {
    const following = this.#follows.get(member);
    return following?.leader === leader && following.epoch === epoch;
  }

  #reaches({ leader }: Leadership, member: string): boolean {
    return this.#reachability.reaches(leader, member);
  }
}

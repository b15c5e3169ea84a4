// What the manual says that a list of faults does. The model uses no code of the lab. Its sources
// are docs/reference/scenarios.md and docs/reference/faults.md.

import { type Fault, SLOT_MS, type Subject, UNTIL_MS } from "./draw.ts";
import { MEMBERS, SHARING_MEMBERS } from "./probe.ts";

/** The time in which all members restart, unless a fault prevents that. */
const RESTART_MS = 330;
/** A cluster repeats a failed start after this time. */
const RETRY_MS = 500;
/** The first delay before the supervisor of the peers restarts. */
const SUPERVISOR_BACKOFF_MS = 500;
/** A hung peer is killed after this time. */
const HANG_MS = 2_000;

interface Period {
  readonly start: number;
  end: number;
}

export type Firing = Fault & Period;

/** A firing at one member. It is uncertain if the member may have been down, and thus skipped. */
type Hit = Firing & { readonly member: string; isCertain: boolean };

/** Lists each firing with the period that the file states, in order. */
export function listFirings(entries: readonly Fault[]): Firing[] {
  const undos = entries.filter((entry) => entry.do === "undo");
  return entries.filter((entry) => entry.do !== "undo").flatMap((entry) => {
    const fault = entry.mix?.[0] ?? entry;
    const starts = entry.from === undefined
      ? [entry.at]
      : [1, 2].map((n) => entry.from + n * SLOT_MS);
    return starts.map((start) => {
      const isInstant = endsLife(fault) && !fault.hold;
      const duration = fault.for ?? (isInstant ? 0 : Infinity);
      const undone = undos.filter(({ at, faults }) =>
        at > start && (faults?.includes(entry.id) ?? true)
      );
      const end = Math.min(start + duration, UNTIL_MS, ...undone.map(({ at }) => at));
      return { ...fault, start, end: fault.stay ? Infinity : end };
    });
  }).sort((a, b) => a.start - b.start);
}

export const isActive = ({ start, end }: Period, t: number): boolean => start <= t && t < end;

const endsLife = (fault: Fault): boolean => ["crash", "restart", "supervisor"].includes(fault.do);

export const sum = (faults: readonly Fault[], key: string): number =>
  faults.reduce((total, fault) => total + (fault[key] ?? 0), 0);

const chance = (faults: readonly Fault[], key: string): number =>
  1 - faults.reduce((spared, fault) => spared * (1 - (fault[key] ?? 0)), 1);

/** A new registry may wait for the threads that are blocked at about the time `t`. */
function resumedAt(firings: readonly Firing[], t: number): number {
  const block = firings.find((it) =>
    (it.do === "pause" || it.how === "hang") && it.start < t + RESTART_MS && t < it.end
  );
  return block === undefined ? t : resumedAt(firings, block.end);
}

/** Returns the periods in which members may be unable to stop or start. */
function listObstacles(subject: Subject, firings: readonly Firing[]): Period[] {
  if (subject !== "cluster") {
    return firings.filter((it) =>
      it.do === "pause" && SHARING_MEMBERS.some((id) => it.who.includes(id))
    );
  }
  const obstacles = firings.filter((it) =>
    it.do === "registry" || (it.do === "disk" && it.fault !== "slow")
  )
    .map(({ start, end }) => ({ start, end: resumedAt(firings, end) + RETRY_MS }));
  // The supervisor crashes only when it has started the peers, and then waits for hung peers.
  for (const [count, { start }] of firings.filter((it) => it.do === "supervisor").entries()) {
    const delays = [...obstacles, ...firings.filter(({ how }) => how === "hang")].filter((it) =>
      it.start < start + RESTART_MS
    );
    const exited = Math.max(start, ...delays.map(({ end }) => end));
    obstacles.push({ start, end: exited + SUPERVISOR_BACKOFF_MS * 2 ** count });
  }
  return obstacles;
}

export class Model {
  readonly firings: readonly Firing[];
  readonly #subject: Subject;
  readonly #obstacles: readonly Period[];
  readonly #changes: readonly number[];
  readonly #hits: Hit[] = [];

  constructor(subject: Subject, faults: readonly Fault[]) {
    this.#subject = subject;
    this.firings = listFirings(faults);
    this.#changes = this.firings.flatMap(({ start, end }) => [start, end]).sort((a, b) => a - b);
    this.#obstacles = listObstacles(subject, this.firings);
    for (const firing of this.firings) {
      const isRejected = firing.do === "supervisor" &&
        this.active("registry", MEMBERS[0], firing.start).length > 0;
      if (isRejected) continue;
      for (const member of firing.who ?? MEMBERS) this.#hit(firing, member);
    }
  }

  #hit(firing: Firing, member: string): void {
    const life = this.life(member, firing.start);
    const needsRunning = ["crash", "pause", "clock", "supervisor"].includes(firing.do) &&
      !firing.stay;
    // A hung peer does not tick, but it can be a target until it is killed.
    const mayBeHung = this.active("crash", member, firing.start)
      .some(({ how, start }) => how === "hang" && firing.start < start + HANG_MS);
    if (needsRunning && life === "down" && !mayBeHung) return;
    const isCertain = !needsRunning || life === "up";
    for (const earlier of this.#hits.filter((hit) => isActive(hit, firing.start))) {
      const endsPause = earlier.do === "pause" && endsLife(firing) &&
        this.threadOf(member).includes(earlier.member);
      const endsCrash = earlier.do === "crash" && firing.do === "restart" &&
        earlier.member === member;
      if (!endsPause && !endsCrash) continue;
      if (isCertain && !earlier.stay) earlier.end = firing.start;
      else earlier.isCertain = false;
    }
    this.#hits.push({ ...firing, member, isCertain });
  }

  /** Returns the members that run on the thread of `member`. */
  threadOf(member: string): string[] {
    return this.#subject !== "cluster" && SHARING_MEMBERS.includes(member)
      ? SHARING_MEMBERS
      : [member];
  }

  /** Returns the faults that end the actor of `member`. */
  exits(member: string): Hit[] {
    return this.#hits.filter((hit) => hit.member === member && endsLife(hit));
  }

  /** Returns the firings of `verb` that affect `member`, each of them once. */
  hits(verb: string, member: string): Hit[] {
    const isPerActor = verb === "disk" && this.#subject !== "threads";
    const targets = isPerActor ? [member] : this.threadOf(member);
    const hits = this.#hits.filter((hit) => hit.do === verb && targets.includes(hit.member));
    return hits.filter((hit, i) => hit.start !== hits[i + 1]?.start);
  }

  active(verb: string, member: string, t: number): Hit[] {
    return this.hits(verb, member).filter((hit) => isActive(hit, t));
  }

  /** A member is `unknown` while it may be stopping or starting. */
  life(member: string, t: number): "up" | "down" | "unknown" {
    const exits = this.exits(member).filter(({ start }) => start <= t);
    const isDown = exits.some(({ isCertain, how, start, end }) =>
      isCertain && t < end && (how === undefined || t >= this.#settledAt(start))
    );
    if (isDown) return "down";
    return exits.some(({ end }) => t < this.#settledAt(end)) ? "unknown" : "up";
  }

  /** Returns when a stop or start that is due at `t` is over. A supervisor runs one at a time. */
  #settledAt(t: number): number {
    const obstacle = this.#obstacles.find(({ start, end }) => start < t + RESTART_MS && t < end);
    return obstacle === undefined ? t + RESTART_MS : this.#settledAt(obstacle.end);
  }

  /** Returns whether a call by name may wait for a restarted registry to collect the names. */
  isCollectingNames(t: number): boolean {
    return this.firings.some((it) =>
      it.do === "registry" && it.end <= t && t < resumedAt(this.firings, it.end) + RESTART_MS
    );
  }

  state(member: string, t: number): "running" | "paused" | "down" | "unknown" {
    const life = this.life(member, t);
    if (life !== "up") return life;
    const pauses = this.active("pause", member, t);
    if (pauses.length === 0) return "running";
    return pauses.some(({ isCertain }) => isCertain) ? "paused" : "unknown";
  }

  /** Returns the times at which a fault begins or ends, between `from` and `to`, in order. */
  changes(from: number, to: number): number[] {
    return this.#changes.filter((t) => from <= t && t <= to);
  }

  /** Returns how far the monotonic clock of `member` advances from `from` to `to`. */
  elapsed(member: string, from: number, to: number): number {
    const jumps = this.hits("clock", member).filter(({ start }) => from < start && start <= to);
    const times = [from, ...this.changes(from, to)];
    return times.reduce((total, t, i) => {
      if (this.active("pause", member, t).some(({ asleep }) => asleep)) return total;
      const speed = this.active("clock", member, t).reduce((all, { rate = 1 }) => all * rate, 1);
      return total + speed * ((times[i + 1] ?? to) - t);
    }, sum(jumps, "jump"));
  }

  /** Returns the faults that apply to a call of `method` that is sent at the time `t`. */
  link(from: string, to: string, method: string, t: number) {
    const faults = this.firings.filter((fault) =>
      isActive(fault, t) && (fault.only?.includes(method) ?? true) &&
      this.threadOf(from).some((a) => this.threadOf(to).some((b) => this.#covers(fault, a, b)))
    );
    const isBlocked = faults.some((fault) => fault.block || fault.do === "partition");
    return {
      delay: sum(faults, "delay"),
      jitter: sum(faults, "jitter"),
      loss: isBlocked ? 1 : chance(faults, "loss"),
      duplicate: chance(faults, "duplicate"),
      reorder: chance(faults, "reorder"),
      heldUntil: faults.find(({ hold }) => hold)?.end,
    };
  }

  #covers(fault: Fault, from: string, to: string): boolean {
    const { who, to: receivers = MEMBERS, both, shape, groups, cuts } = fault;
    if (fault.do === "link") {
      return (who.includes(from) && receivers.includes(to)) ||
        (both && who.includes(to) && receivers.includes(from));
    }
    if (fault.do !== "partition") return false;
    if (shape === "isolate") return who.includes(from) !== who.includes(to);
    if (shape === "one-way") return who.includes(from);
    if (cuts) return cuts.some(([sender, others]) => sender === from && others.includes(to));
    const [a, b] = [from, to].map((member) => groups.findIndex((group) => group.includes(member)));
    // Only a cluster isolates the members that are in no group.
    if (a < 0 || b < 0) return this.#subject === "cluster";
    return fault["one-way"] ? a > b : a !== b;
  }
}

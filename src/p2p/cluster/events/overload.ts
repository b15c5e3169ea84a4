// Detects an overloaded machine from the events of a cluster.

import type { SystemEvent } from "../../../actors/mod.ts";
import { verbsWhere } from "../faults/fault_table.ts";

/** How long a peer still counts as lagging after its event loop has recovered. */
const LAG_MEMORY_MS = 10_000;
/**
 * A lease that is lost within this time after a fault is attributed to the fault, not to overload.
 */
const FAULT_GRACE_MS = 5_000;

/** The faults that stay active until they are undone, and can cause elections during that time. */
const PERSISTENT_FAULTS = verbsWhere(({ resource }) => resource !== undefined);

/** The event kinds that {@linkcode OverloadDetector} needs. */
export const OVERLOAD_EVENT_KINDS: readonly string[] = [
  "election.lag",
  "election.stepdown",
  "peer.down",
  "fault.*",
];

/**
 * Detects an overloaded machine from the events of a cluster. Two signs must coincide: a tracker
 * loses its lease although no fault was injected, and the event loops of at least two peers lag.
 */
export class OverloadDetector {
  /** Each peer's event loop lag in milliseconds, and the time at which it expires. */
  readonly #lagByPeer = new Map<string, { readonly ms: number; readonly until: number }>();
  /** The IDs of the active faults. */
  readonly #faults = new Set<unknown>();
  #lastFaultAt = -Infinity;
  #leaseLostAt = -Infinity;
  #hasWarned = false;

  /** Updates the state from `event`. Irrelevant kinds are ignored. */
  add({ kind, at, data }: SystemEvent): void {
    const peer = String(data["peer"]);
    const late = this.#lagByPeer.get(peer);
    // Stopping a peer is not a fault, but it can also cost the tracker its quorum.
    if (kind === "peer.down") this.#lastFaultAt = at;
    if (kind === "election.lag" && Number(data["ms"]) > 0) {
      this.#lagByPeer.set(peer, { ms: Number(data["ms"]), until: Infinity });
    } else if ((kind === "election.lag" || kind === "peer.down") && late?.until === Infinity) {
      this.#lagByPeer.set(peer, { ...late, until: at + LAG_MEMORY_MS });
    } else if (kind.startsWith("fault.")) {
      this.#lastFaultAt = at;
      if (PERSISTENT_FAULTS.has(kind.slice("fault.".length))) this.#faults.add(data["id"]);
      if (kind === "fault.undone") this.#faults.delete(data["id"]);
    } else if (kind === "election.stepdown" && data["why"] === "lease_lost") {
      const isBroken = this.hasActiveFaults || at - this.#lastFaultAt < FAULT_GRACE_MS;
      if (data["role"] === "tracker" && !isBroken) this.#leaseLostAt = at;
    }
  }

  /**
   * The most recent sign of an overloaded machine, or undefined if there is none. `at` is the time
   * at which a tracker lost its lease, and `lateMs` is the largest event loop lag among the peers.
   */
  get overload(): { readonly at: number; readonly lateMs: number } | undefined {
    if (this.#leaseLostAt === -Infinity) return undefined;
    const late = [...this.#lagByPeer.values()].filter(({ until }) => until > this.#leaseLostAt);
    if (late.length < 2) return undefined;
    return { at: this.#leaseLostAt, lateMs: Math.round(Math.max(...late.map(({ ms }) => ms))) };
  }

  /** Whether an injected fault is active, which can also explain lag or a lost lease. */
  get hasActiveFaults(): boolean {
    return this.#faults.size > 0;
  }

  /** The peers whose threads lag now, with the largest lag first. */
  get lagging(): readonly LaggingPeer[] {
    return [...this.#lagByPeer].filter(([, { until }]) => until === Infinity)
      .map(([peer, { ms }]) => ({ peer, ms })).sort((a, b) => b.ms - a.ms);
  }

  /** Returns the warning only the first time that overload is detected. */
  takeWarning(advice: string): string | undefined {
    const overload = this.#hasWarned ? undefined : this.overload;
    if (overload === undefined) return undefined;
    this.#hasWarned = true;
    return formatOverloadWarning(overload.lateMs, advice);
  }
}

/** A peer whose timers fire about `ms` milliseconds late. */
export interface LaggingPeer {
  readonly peer: string;
  readonly ms: number;
}

/** @param advice a sentence without a full stop */
export function formatOverloadWarning(lateMs: number, advice: string): string {
  return `this machine is overloaded: threads run ${lateMs} ms late, so healthy trackers lose ` +
    `their lease. ${advice}.`;
}

// Checks the invariants of the election while a run is in progress.

import type { SystemEvent } from "../../actors/mod.ts";
import { INVARIANT_NAMES } from "./checks/elections.ts";
import { SystemEventFeed, TraceChecker, type Violation } from "../election/invariants/mod.ts";
import type { SeenViolation } from "./checks/observations.ts";
import type { ClusterPlan } from "../core/schedule/schedule.ts";
import { planPeerIds } from "./stage.ts";

/** Maximum number of violations that are kept per run. */
const MAX_VIOLATIONS = 100;

/**
 * Checks the election invariants during a run, and links each violation to the trace lines that
 * prove it.
 */
export class ViolationMonitor {
  readonly #feed: SystemEventFeed;
  readonly #seqs = new WeakMap<object, number>();
  readonly #found: Violation[] = [];
  #origin = 0;

  constructor(plan: ClusterPlan) {
    const peers = planPeerIds(plan);
    const { voters = peers.length, quorum, unsafe } = plan;
    const checker = new TraceChecker({
      voters: peers.slice(0, voters),
      ...(quorum !== undefined && { quorum }),
      ...(unsafe !== undefined && { unsafe }),
      only: Object.values(INVARIANT_NAMES),
      origin: () => this.#origin,
    }, (violation) => this.#keep(violation));
    this.#feed = new SystemEventFeed(checker);
  }

  /**
   * Sets the start of the run to `time` on the cluster's clock, so that violation messages use the
   * same times as the trace.
   */
  startAt(time: number): void {
    this.#origin = time;
  }

  /** Keeps up to `MAX_VIOLATIONS`. A repeated report with the same key only updates the message. */
  #keep(violation: Violation): void {
    const same = this.#found.findIndex(({ key }) => key !== undefined && key === violation.key);
    if (same >= 0) this.#found[same] = { ...this.#found[same]!, message: violation.message };
    else if (this.#found.length < MAX_VIOLATIONS) this.#found.push(violation);
  }

  /**
   * Checks an event against the invariants, and remembers its trace number `seq` for use as
   * evidence.
   */
  observe(event: SystemEvent, seq: number): void {
    const observed = this.#feed.observe(event);
    if (observed !== undefined) this.#seqs.set(observed, seq);
  }

  get found(): SeenViolation[] {
    return this.#found.map(({ invariant, message, evidence }) => ({
      invariant,
      message,
      evidence: evidence.flatMap(({ event }) => this.#seqs.get(event) ?? []),
      peers: [...new Set(evidence.map(({ peer }) => peer))],
    }));
  }
}

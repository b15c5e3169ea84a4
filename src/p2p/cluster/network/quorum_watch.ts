// Warns when a network stays without a tracker because too few voters respond.

import type { ClusterContext } from "../context.ts";
import { applyEvent, currentTracker } from "../events/view.ts";
import { listVoterRejections, votersMissingForQuorum } from "../voters/lost_quorum.ts";
import type { ClusterEvent } from "../events/event_map.ts";

/** How long the network may be without a tracker before the voters are checked. */
const CHECK_DELAY_MS = 10_000;

const RELEVANT_EVENTS: readonly string[] = ["peer.up", "peer.down", "peer.role", "machine.down"];

/**
 * Emits the warning `network.no_quorum` when too few voters are available to elect a tracker
 * (leader), once per outage. This can happen without any crash: after two networks merge, the voter
 * set of the newer network applies, even if those voters no longer run.
 */
export class QuorumWatch implements Disposable {
  readonly #cluster: ClusterContext;
  /**
   * The timer for the next quorum check. After a warning, the field stays set until a tracker
   * (leader) is elected, which prevents repeated warnings.
   */
  #timer: Disposable | undefined;
  #stopped = false;

  constructor(cluster: ClusterContext) {
    this.#cluster = cluster;
  }

  /**
   * Schedules a quorum check if there is no tracker (leader), and cancels the check otherwise. Must
   * be called for every event, before the event is published.
   */
  handleEvent(event: ClusterEvent): void {
    // The network rejected this machine because it is a copy of another machine. Cancel the quorum
    // warning, because the right fix is to start as a new machine and not to repair the quorum.
    if (event.kind === "network.apart" && event.data.problem === "copy") {
      this.#timer?.[Symbol.dispose]();
    }
    if (this.#stopped || !RELEVANT_EVENTS.includes(event.kind)) return;
    const view = applyEvent(this.#cluster.events.view, event);
    if (currentTracker(view.values()) !== undefined) this.#cancel();
    else if (this.#timer === undefined) this.#schedule();
  }

  #schedule(): void {
    this.#timer = this.#cluster.backend.after(CHECK_DELAY_MS, () => void this.#check());
  }

  #cancel(): void {
    this.#timer?.[Symbol.dispose]();
    this.#timer = undefined;
  }

  /** Emits `network.no_quorum` if there is no quorum, and otherwise schedules another check. */
  async #check(): Promise<void> {
    const timer = this.#timer;
    const missing = await votersMissingForQuorum(this.#cluster);
    if (this.#timer !== timer) return;
    if (missing === undefined) return this.#schedule();
    const rejections = await listVoterRejections(this.#cluster, missing);
    if (this.#timer !== timer) return;
    const data = rejections.length === 0 ? { missing } : { missing, rejections };
    this.#cluster.announce("network.no_quorum", data);
  }

  [Symbol.dispose](): void {
    this.#stopped = true;
    this.#cancel();
  }
}

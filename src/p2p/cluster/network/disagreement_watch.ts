// A fallback for file searches. While the peers disagree about which peer is the tracker (leader),
// local peers query the other peers directly instead of the tracker's file index.

import type { ClusterContext } from "../context.ts";
import { agreement } from "../events/view.ts";
import type { ClusterEvent } from "../events/event_map.ts";

/**
 * How long the peers may disagree about which peer is the tracker (leader), such as during an
 * election. After this time, they query each other for files instead of the tracker.
 */
const TOLERANCE_MS = 2_000;
const CHECK_INTERVAL_MS = 250;

const RELEVANT_EVENTS: readonly string[] = ["peer.up", "peer.down", "peer.role", "machine.down"];

/**
 * Makes the local peers query other peers for files directly while the peers disagree about the
 * tracker. A peer that cannot reach the tracker cannot announce its files, so the tracker's index
 * is incomplete.
 */
export class DisagreementWatch implements Disposable {
  readonly #cluster: ClusterContext;
  /** The local peers that query other peers for files instead of using the tracker's index. */
  readonly #peersQueryingDirectly = new Set<string>();
  /** `undefined` while the peers agree on a tracker. */
  #disagreeingSince: number | undefined;
  #timer: Disposable | undefined;
  #stopped = false;

  constructor(cluster: ClusterContext) {
    this.#cluster = cluster;
  }

  /** Must be called for every event of the cluster. */
  handleEvent({ kind, data }: ClusterEvent): void {
    if (kind === "peer.down") this.#peersQueryingDirectly.delete(data.peer);
    if (RELEVANT_EVENTS.includes(kind)) this.#schedule();
  }

  /** Schedules a check of whether the peers agree on a tracker, unless one is already scheduled. */
  #schedule(): void {
    if (this.#stopped) return;
    this.#timer ??= this.#cluster.backend.after(CHECK_INTERVAL_MS, () => this.#check());
  }

  /**
   * Checks whether the peers agree on a tracker (leader). After `TOLERANCE_MS` of disagreement,
   * makes the local peers query other peers for files directly. Switches them back to the tracker
   * once all peers agree.
   */
  #check(): void {
    this.#timer = undefined;
    const view = this.#cluster.view();
    const now = this.#cluster.system.now();
    this.#disagreeingSince = agreement(view) === undefined
      ? this.#disagreeingSince ?? now
      : undefined;
    const direct = this.#disagreeingSince !== undefined &&
      now - this.#disagreeingSince >= TOLERANCE_MS;
    if (this.#disagreeingSince !== undefined && !direct) this.#schedule();
    for (const { id, up, machine } of view) {
      if (!up || machine !== undefined || this.#peersQueryingDirectly.has(id) === direct) continue;
      if (direct) this.#peersQueryingDirectly.add(id);
      else this.#peersQueryingDirectly.delete(id);
      this.#cluster.peer(id).tell.bypassTracker(direct);
    }
  }

  [Symbol.dispose](): void {
    this.#stopped = true;
    this.#timer?.[Symbol.dispose]();
  }
}

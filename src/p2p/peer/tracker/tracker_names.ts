// Registers the elected tracker in the name registry, as `p2p.tracker.current` and
// `p2p.tracker.epoch.<N>`.

import { backoffDelay } from "../../../actors/backoff.ts";
import {
  type ActorContext,
  AlreadyRegisteredError,
  type AnyRef,
  type Entry,
  toError,
} from "../../../actors/mod.ts";
import { CURRENT_NAME, epochName } from "../../../distributed/election/mod.ts";

/** The delays before a failed registration is retried. */
const RETRY_DELAYS = { firstMs: 100, maxMs: 2_000 };

/**
 * Registers this peer in the name registry while it is the tracker, as `p2p.tracker.current` and
 * `p2p.tracker.epoch.<N>`.
 *
 * The registry only publishes the election result. While the registry is down, the tracker keeps
 * its role and retries. Requests are sent one at a time, because a late request from an earlier
 * epoch (election term) could undo the registration for the next epoch.
 */
export class TrackerNames {
  readonly #ctx: ActorContext;
  readonly #peer: string;
  readonly #self: AnyRef;
  readonly #onHigherEpoch: (epoch: number) => void;
  /** The epoch to register for, or `undefined` if this peer should not be registered. */
  #wantedEpoch: number | undefined;
  /** The epoch of the last attempt. The registration may exist even if the attempt failed. */
  #attemptedEpoch: number | undefined;
  /** The epoch for which registration has succeeded. */
  #registeredEpoch: number | undefined;
  #busy = false;
  #retries = 0;
  #violationEpoch: number | undefined;

  /** @param onHigherEpoch called if the registry has a tracker with a higher epoch */
  constructor(ctx: ActorContext, peer: string, onHigherEpoch: (epoch: number) => void) {
    this.#ctx = ctx;
    this.#peer = peer;
    this.#self = ctx.self;
    this.#onHigherEpoch = onHigherEpoch;
  }

  /** Retries the registration until it succeeds or {@linkcode withdraw} is called. */
  claim(epoch: number): void {
    this.#wantedEpoch = epoch;
    this.#retries = 0;
    // Register in a later event loop iteration. The new tracker's first heartbeats are more
    // urgent, because the other peers are waiting for them.
    this.#ctx.after(0, () => void this.#reconcile());
  }

  withdraw(epoch: number): void {
    if (this.#wantedEpoch === epoch) this.#wantedEpoch = undefined;
    void this.#reconcile();
  }

  /** Updates the registry until it reflects `#wantedEpoch`. Only one such loop runs at a time. */
  async #reconcile(): Promise<void> {
    if (this.#busy) return;
    this.#busy = true;
    while (
      this.#wantedEpoch !== this.#registeredEpoch || this.#wantedEpoch !== this.#attemptedEpoch
    ) {
      if (!await this.#step()) break;
    }
    this.#busy = false;
  }

  /** Performs the next registration or removal. Returns whether to continue immediately. */
  async #step(): Promise<boolean> {
    const [wanted, held] = [this.#wantedEpoch, this.#attemptedEpoch];
    if (held !== undefined && held !== wanted) {
      this.#attemptedEpoch = undefined;
      this.#registeredEpoch = undefined;
      await this.#remove(held);
      return true;
    }
    if (wanted === undefined) return false;
    this.#attemptedEpoch = wanted;
    try {
      await this.#register(wanted);
      return true;
    } catch (error) {
      if (this.#ctx.signal.aborted) return false;
      if (this.#wantedEpoch !== wanted) return true;
      this.#ctx.emit("tracker.unregistered", {
        peer: this.#peer,
        epoch: wanted,
        error: toError(error),
      });
      const delayMs = backoffDelay(RETRY_DELAYS, this.#retries++, () => this.#ctx.random.next());
      this.#ctx.after(delayMs, () => void this.#reconcile());
      return false;
    }
  }

  /** Reports a conflict if another peer is registered for the same or a higher epoch. */
  async #register(epoch: number): Promise<void> {
    const { registry } = this.#ctx;
    const meta = { peer: this.#peer, epoch };
    try {
      await registry.register(epochName(epoch), this.#self, { meta });
    } catch (error) {
      if (!(error instanceof AlreadyRegisteredError)) throw error;
      const owner = await registry.lookup(epochName(epoch));
      if (owner?.ref.id !== this.#self.id) {
        this.#reportViolation(epoch, owner);
        throw error;
      }
    }
    if (this.#wantedEpoch !== epoch) return;
    const current = await registry.raise(CURRENT_NAME, this.#self, epoch, { meta });
    if (this.#wantedEpoch !== epoch) return;
    this.#registeredEpoch = epoch;
    const highest = Number(current.meta["epoch"] ?? epoch);
    this.#ctx.emit("tracker.registered", { peer: this.#peer, epoch, highest });
    if (highest > epoch) this.#ctx.post(() => this.#onHigherEpoch(highest));
    else if (current.ref.id !== this.#self.id) this.#reportViolation(epoch, current);
  }

  /**
   * Emits `election.violation` once if another peer is registered for an epoch that this peer won.
   * Invariant I7 allows only one registered tracker per epoch. The existing registration is not
   * overwritten.
   */
  #reportViolation(epoch: number, owner: Entry | undefined): void {
    const other = owner?.meta["peer"];
    // It is no violation if the name is held by this same peer from before a restart. That
    // registration is about to be removed.
    if (owner === undefined || other === this.#peer || this.#violationEpoch === epoch) return;
    this.#violationEpoch = epoch;
    const peers = [String(other), this.#peer];
    this.#ctx.emit("election.violation", { peer: this.#peer, invariant: "I7", epoch, peers });
  }

  /** Removes both of this peer's names, and ignores errors. */
  async #remove(epoch: number): Promise<void> {
    const { registry } = this.#ctx;
    try {
      await registry.unregister(epochName(epoch), this.#self);
      await registry.unregister(CURRENT_NAME, this.#self);
    } catch {
      // A failure to unregister is harmless. The registry removes both names when this peer exits,
      // and the next tracker takes over `p2p.tracker.current`.
    }
  }
}

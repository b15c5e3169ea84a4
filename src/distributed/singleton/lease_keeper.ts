// Publishes the leader's lease (the period in which it may act) in shared memory, where
// `ctx.term.holds()` reads it.

import {
  createLease,
  type Lease,
  leaseHolds,
  revokeLease,
  setDeadline,
} from "../../actors/lease.ts";
import type { Clock } from "../../actors/mod.ts";
import { leaseUntil, type State } from "../election/mod.ts";

/** These callbacks run in the middle of an election step. */
interface LeaseListener {
  granted(lease: Lease): void;
  ended(lease: Lease): void;
}

/**
 * Grants a lease (a time-limited right to run the singleton) while this machine's voter is the
 * leader. At most one lease is granted per epoch (election term).
 */
export class LeaseKeeper {
  readonly #clock: Clock;
  readonly #listener: LeaseListener;
  #current: Lease | undefined;
  #lastEpoch = 0;
  /** `clock.wall()` minus `clock.now()` at the previous step. */
  #wallOffset: number;

  constructor(clock: Clock, listener: LeaseListener) {
    this.#clock = clock;
    this.#listener = listener;
    this.#wallOffset = clock.wall() - clock.now();
  }

  /** The lease that has been granted and has not been ended. */
  get current(): Lease | undefined {
    return this.#current;
  }

  /**
   * Grants, extends or ends the lease to match `state`. Call this method after each election step,
   * before the step's messages are sent.
   *
   * @param mayGrant whether a new lease may begin
   */
  update(state: State, mayGrant: boolean): void {
    const clock = this.#clock;
    const wall = clock.wall();
    const now = clock.now();
    // The offset between the wall clock and the monotonic clock jumps if the machine was just
    // suspended. Use the smaller, earlier offset, so that the suspension does not extend the
    // lease's wall-clock deadline.
    const wallOffset = Math.min(this.#wallOffset, wall - now);
    this.#wallOffset = wall - now;
    // Cap the deadline at one lease duration from now. With only one voter, the election grants an
    // unlimited lease, but the lease must still expire if the voter's thread dies.
    const deadline = Math.min(leaseUntil(state), now + state.settings.lease);
    const current = this.#current;
    if (current === undefined) {
      if (!mayGrant || deadline <= now || state.epoch <= this.#lastEpoch) return;
      this.#lastEpoch = state.epoch;
      this.#current = createLease(state.epoch, deadline, deadline + wallOffset);
      return this.#listener.granted(this.#current);
    }
    if (current.epoch !== state.epoch || deadline <= now || !leaseHolds(current, clock)) {
      return this.end();
    }
    setDeadline(current, deadline, deadline + wallOffset);
  }

  end(): void {
    const lease = this.#current;
    if (lease === undefined) return;
    this.#current = undefined;
    revokeLease(lease);
    this.#listener.ended(lease);
  }
}

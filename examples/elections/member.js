// The parts that all three algorithms share: addresses, timers, and the `leader` event from which
// troupe measures failovers.

/**
 * @typedef {object} MemberArgs
 * @property {number} id The member's number, from 1 to `nodes`.
 * @property {number} nodes The number of members.
 * @property {number} timeout The shortest election timeout, in milliseconds.
 * @property {number} randomness The most that is added to each timeout, in milliseconds.
 * @property {string} folder A folder for persistent state.
 */

/** @param {number} id */
export const nameOf = (id) => `node-${id}`;

export class Member {
  /** @type {number | null} */
  leader = null;
  #ctx;
  #args;
  #hooks;
  /** @type {Disposable | undefined} */
  #timer;

  /**
   * @param {import("troupe").ActorContext} ctx
   * @param {MemberArgs} args
   * @param {{ onTimeout(): unknown, sendHeartbeat(id: number): void }} hooks
   */
  constructor(ctx, args, hooks) {
    this.#ctx = ctx;
    this.#args = args;
    this.#hooks = hooks;
    const { id, nodes } = args;
    /** The other members in ring order, starting with this member's successor. */
    this.others = Array.from({ length: nodes - 1 }, (_, i) => (id + i) % nodes + 1);
    ctx.emit("leader", { leader: null });
  }

  /** Starts the first election timeout. Call this method from the actor's `begin` method. */
  begin() {
    // Stagger the first timeouts, so that the first election succeeds even without randomness.
    this.#timer ??= this.#ctx.after(this.#args.timeout * this.#args.id, this.#hooks.onTimeout);
  }

  /** @param {number} id */
  to(id) {
    return this.#ctx.registry.via(nameOf(id));
  }

  /**
   * Restarts the election timeout or, if `leader` is this member, starts to send heartbeats.
   *
   * @param {number | null} leader
   * @param {number} extraMs The milliseconds to add to this election timeout.
   */
  follow(leader, extraMs = 0) {
    if (leader !== this.leader) {
      this.#ctx.emit("leader", { leader: leader === null ? null : nameOf(leader) });
    }
    this.leader = leader;
    const { id, timeout, randomness } = this.#args;
    this.#timer?.[Symbol.dispose]();
    if (leader === id) {
      for (const other of this.others) this.#hooks.sendHeartbeat(other);
      this.#timer = this.#ctx.after(timeout / 2, () => this.follow(id));
    } else {
      const ms = timeout + extraMs + randomness * this.#ctx.random.next();
      this.#timer = this.#ctx.after(ms, this.#hooks.onTimeout);
    }
  }
}

// The actor that competes for a singleton's lease in a lease store. It takes the place of the
// voter, and needs no thread, disk or list of machines.

import { INTERNAL_ACTORS } from "../../actors/cell/internal_actors.ts";
import { settledWithin } from "../../actors/clock.ts";
import {
  createLease,
  type Lease,
  leaseHolds,
  revokeLease,
  setDeadline,
} from "../../actors/lease.ts";
import {
  actor,
  type ActorContext,
  type ActorDefinition,
  type ActorRef,
  type AnyRef,
} from "../../actors/mod.ts";
import { internalsOf } from "../../actors/node/context_impl.ts";
import { describeFailure } from "../database/clients.ts";
import type { StoreView } from "./leaders.ts";
import type { CandidateProtocol, MemberProtocol } from "./member.ts";
import { type Connection, watchConnection } from "./own_machine.ts";
import type { InstanceLimits } from "./spec.ts";
import { type Holder, type HolderInfo, parseClaim, parseHolder } from "./store_replies.ts";
import { AccessDenied, type CheckedLeaseStore } from "./stores/lease_store.ts";
import { emitWarning } from "./warnings.ts";
import { CHECK_INTERVAL_MS, InstanceWatchdog } from "./watchdog.ts";

/** The fraction of `ttl` that the holder uses. The rest allows for 2% of drift on both clocks. */
const USABLE_FRACTION = 0.96;
/** The number of requests to the store in one `ttl`. */
export const REQUESTS_PER_TTL = 10;
/**
 * The number of request intervals after which a request counts as failed. Intervals are counted
 * instead of time, so that a pause of this process does not look like an outage.
 */
const MAX_PENDING_INTERVALS = 3;
/** A number of requests that clearly outlasts the lease of a crashed holder. */
const PERSISTENT_REQUESTS = 1.5 * REQUESTS_PER_TTL;
/** The number of renewals between two searches for a second lease of the same name. */
const SPLIT_CHECK_RENEWALS = 100;
/** How long a stopping campaigner waits for the store to free the lease. */
const RELEASE_TIMEOUT_MS = 1_000;

/** The settings and collaborators of a campaigner, all of which are on its thread. */
interface CampaignerOptions extends InstanceLimits {
  readonly name: string;
  /** This machine's name while it is not connected. */
  readonly machine: string;
  readonly ttl: number;
  /** The time before the first request. */
  readonly startDelayMs: number;
  readonly store: CheckedLeaseStore;
  /** Receives what the campaigner learns from the store. */
  readonly view: StoreView;
  readonly member: ActorRef<MemberProtocol>;
  /** Returns this machine's instance, once it has started. */
  instance(): AnyRef | undefined;
  /** Returns a holder ID that no process has used before. */
  newId(): string;
}

export function defineCampaigner(
  options: CampaignerOptions,
): ActorDefinition<void, CandidateProtocol> {
  return actor((ctx: ActorContext): CandidateProtocol => {
    INTERNAL_ACTORS.set(internalsOf(ctx).cell, true);
    const campaigner = new Campaigner(ctx, options);
    ctx.onTerminate(() => settledWithin(ctx.clock, campaigner.stop(), RELEASE_TIMEOUT_MS));
    return {
      stand: () => campaigner.stand(),
      abstain: () => campaigner.abstain(),
      resign: (epoch) => campaigner.resign(epoch),
    };
  });
}

class Campaigner {
  readonly #ctx: ActorContext;
  readonly #options: CampaignerOptions;
  readonly #watchdog: InstanceWatchdog;
  #connection: Connection | undefined;
  #isStanding = true;
  /**
   * The holder ID of the current term, or of the claims that may have started one. Each term has
   * its own ID, so that a late request or reply cannot affect the next term.
   */
  #id: string | undefined;
  #lease: Lease | undefined;
  /** The monotonic time at which the lease expires. */
  #deadline = 0;
  #pending: { readonly done: Promise<void>; intervals: number } | undefined;
  #released: Promise<void> = Promise.resolve();
  /** The kind of failure that has been reported since the last successful request. */
  #reported: "outage" | "denial" | undefined;
  #claims = 0;
  #renewalsUntilSplitCheck = 0;
  /** Another process's term, and for how many requests it has been unrenewed or unreachable. */
  #observed:
    | { holder: Holder; unrenewed: number; unreachable: number; wasRejected: boolean }
    | undefined;

  constructor(ctx: ActorContext, options: CampaignerOptions) {
    this.#ctx = ctx;
    this.#options = options;
    this.#watchdog = new InstanceWatchdog(options);
    watchConnection(ctx, (connection) => {
      this.#connection = connection;
      if (connection?.addresses !== "") return;
      const problem = "other processes cannot call this process, because it does not listen. " +
        'Pass listen to connectMachines(), such as "0.0.0.0:0"';
      emitWarning(ctx, options.name, connection.machine, problem);
    });
    ctx.after(options.startDelayMs, () => this.#tick());
  }

  stand(): void {
    this.#isStanding = true;
    this.#options.view.isAbstaining = false;
  }

  abstain(): void {
    this.#isStanding = false;
    this.#options.view.isAbstaining = true;
  }

  resign(epoch: number): void {
    if (this.#lease?.epoch === epoch) this.#endTerm();
  }

  /** Gives up the lease, including one that a request in progress may acquire. */
  async stop(): Promise<void> {
    this.#endTerm();
    await this.#pending?.done;
    await this.#released;
  }

  /** Sends the next request. The request runs outside the mailbox, because it may never settle. */
  #tick(): void {
    const interval = this.#options.ttl / REQUESTS_PER_TTL;
    this.#ctx.after(interval, () => this.#tick());
    if (this.#pending !== undefined) {
      if (++this.#pending.intervals < MAX_PENDING_INTERVALS) return;
      this.#report(new Error(`no reply within ${interval * MAX_PENDING_INTERVALS} ms`));
    }
    const done = this.#request().then(() => {
      // The reply to a request that has been replaced is too slow to end the outage.
      if (this.#pending?.done === done) {
        this.#options.view.failure = undefined;
        this.#reported = undefined;
      }
    }, (error) => {
      // The error of a replaced request still explains an outage that continues.
      if (this.#pending?.done === done || this.#reported !== undefined) this.#report(error);
    }).finally(() => {
      if (this.#pending?.done === done) this.#pending = undefined;
    });
    this.#pending = { done, intervals: 0 };
  }

  /** Renews the lease, or looks up its holder and claims the lease if there is none. */
  async #request(): Promise<void> {
    if (this.#lease === undefined) await this.#readHolder();
    if (this.#id !== undefined) await this.#claim(this.#id);
  }

  /** Records and dials the lease's holder. If there is none, generates the ID for a claim. */
  async #readHolder(): Promise<void> {
    const { store, name, ttl, view, newId } = this.#options;
    const { clock, signal } = this.#ctx;
    const until = clock.now() + ttl;
    const holder = parseHolder(await store.read(name, ttl));
    if (signal.aborted || this.#lease !== undefined) return;
    if (holder === undefined) {
      view.holder = undefined;
      view.staleHolder = undefined;
      if (this.#isStanding) this.#id ??= newId();
      return;
    }
    // The store still shows this machine's previous term if the release has not arrived.
    if (holder.epoch === view.ownEpoch) return;
    this.#follow(holder, () => clock.now() < until);
  }

  /** Records another process as the holder, and dials it. Warns if it stays unreachable. */
  #follow(holder: Holder, holds: () => boolean): void {
    const { view } = this.#options;
    const { machine, epoch, addresses, renewal } = holder;
    if (this.#observed?.holder.epoch !== epoch) {
      this.#observed = { holder, unrenewed: 0, unreachable: 0, wasRejected: false };
      view.dialFailure = undefined;
    }
    const observed = this.#observed;
    const isUnrenewed = renewal !== undefined && renewal === observed.holder.renewal;
    observed.unrenewed = isUnrenewed ? observed.unrenewed + 1 : 0;
    observed.holder = holder;
    const isStale = observed.unrenewed > PERSISTENT_REQUESTS;
    view.staleHolder = isStale ? machine : undefined;
    view.holder = isStale ? undefined : { machine, epoch, isLocal: false, holds };
    view.lastFailure = undefined;
    if (addresses === "") return;
    this.#connection?.gateway.with({ background: true }).ask.dial(addresses).then((failure) => {
      if (observed !== this.#observed) return;
      view.dialFailure = failure?.message;
      observed.unreachable = failure === undefined ? 0 : observed.unreachable + 1;
      if (failure === undefined || observed.unreachable < PERSISTENT_REQUESTS) return;
      // A slow handshake can reveal the real cause after the first warning.
      const isNewCause = failure.isRejection && !observed.wasRejected;
      if (observed.unreachable > PERSISTENT_REQUESTS && !isNewCause) return;
      observed.wasRejected = failure.isRejection;
      this.#warn(`this process cannot call the leader, ${machine}. ${failure.message}`);
    }, () => {});
  }

  async #claim(id: string): Promise<void> {
    const { store, name, ttl, view, member } = this.#options;
    const { clock } = this.#ctx;
    const { machine = this.#options.machine, addresses = "" } = this.#connection ?? {};
    // Count from before the request, because the store counts from some time after it.
    const usable = ttl * USABLE_FRACTION;
    const [deadline, wallDeadline] = [clock.now() + usable, clock.wall() + usable];
    const info: HolderInfo = { machine, addresses, renewal: this.#claims++ };
    const epoch = parseClaim(await store.claim(name, { id, info: JSON.stringify(info) }, ttl));
    if (id !== this.#id) return epoch === undefined ? undefined : this.#release(id);
    if (epoch === undefined && this.#lease === undefined) {
      this.#id = undefined;
      return;
    }
    if (epoch === undefined) return this.#endTerm();
    const lease = this.#lease ?? createLease(epoch, deadline, wallDeadline);
    const isWanted = this.#isStanding || lease === this.#lease;
    if (!isWanted || lease.epoch !== epoch || !leaseHolds(lease, clock)) return this.#endTerm();
    if (deadline > this.#deadline) {
      this.#deadline = deadline;
      setDeadline(lease, deadline, wallDeadline);
    }
    view.holder = { machine, epoch, isLocal: true, holds: () => leaseHolds(lease, clock) };
    view.lastFailure = undefined;
    view.staleHolder = undefined;
    if (lease === this.#lease) return this.#checkForSplit();
    this.#lease = lease;
    view.ownEpoch = epoch;
    member.tell.begin(lease, machine);
    this.#watchTerm(lease);
  }

  /** Warns once if the store finds a second lease of the same name. */
  #checkForSplit(): void {
    if (this.#renewalsUntilSplitCheck-- > 0) return;
    this.#renewalsUntilSplitCheck = SPLIT_CHECK_RENEWALS;
    const { store, name, ttl } = this.#options;
    // A ref to the simulated store has every method, but no own properties.
    if (!Object.hasOwn(store, "findSplitLease")) return;
    store.findSplitLease?.(name, ttl).then((problem) => {
      if (problem === undefined) return;
      this.#renewalsUntilSplitCheck = Infinity;
      this.#warn(problem);
    }, () => {});
  }

  /** Ends the term of `lease` as soon as the lease expires or the instance hangs. */
  #watchTerm(lease: Lease): void {
    if (lease !== this.#lease) return;
    const { clock } = this.#ctx;
    if (!leaseHolds(lease, clock)) return this.#endTerm();
    const { instance, member } = this.#options;
    const hang = this.#watchdog.check(instance() ?? member);
    if (hang !== undefined) return this.#endTerm(hang);
    const delay = Math.min(CHECK_INTERVAL_MS, this.#deadline - clock.now());
    this.#ctx.after(Math.max(1, delay), () => this.#watchTerm(lease));
  }

  /** Revokes and releases the lease, if this machine has it or may have acquired it. */
  #endTerm(hang?: string): void {
    const [lease, id] = [this.#lease, this.#id];
    this.#lease = undefined;
    this.#id = undefined;
    if (lease !== undefined) {
      revokeLease(lease);
      this.abstain();
      if (!this.#ctx.signal.aborted) this.#options.member.tell.end(hang);
    }
    if (id !== undefined) this.#release(id);
  }

  /** Frees the lease in the store. If that fails, the lease expires instead. */
  #release(id: string): void {
    const { store, name, ttl } = this.#options;
    this.#released = (async () => await store.release(name, id, ttl))().catch(() => {});
  }

  /** Warns about the first failure of an outage, and again if the store then denies access. */
  #report(error: unknown): void {
    if (this.#ctx.signal.aborted) return;
    const { view } = this.#options;
    view.lastFailure = `the lease store failed: ${describeFailure(error)}`;
    view.failure = view.lastFailure;
    const kind = error instanceof AccessDenied ? "denial" : "outage";
    if (this.#reported === kind || this.#reported === "denial") return;
    this.#reported = kind;
    this.#warn(view.failure);
  }

  #warn(problem: string): void {
    if (this.#ctx.signal.aborted) return;
    const { name, machine } = this.#options;
    emitWarning(this.#ctx, name, this.#connection?.machine ?? machine, problem);
  }
}

// Tracks which machine leads a singleton, and explains why none does or why it cannot be called.

import {
  HEALTH_CHECK,
  LEADER_QUERY,
  type SingletonLeader,
  type SingletonStatus,
} from "../../actors/lease.ts";
import type { ActorContext, AnyRef, Registry, RegistryEvent } from "../../actors/mod.ts";
import { parseSingletonName, SINGLETON_PREFIX } from "../net/singleton_names.ts";
import { type Connection, watchConnection } from "./own_machine.ts";
import type { CompleteSingleton } from "./spec.ts";
import { emitWarning, LeaderlessTimer } from "./warnings.ts";
import type { HealthProtocol } from "./watchdog.ts";

const HEALTH_CHECK_TIMEOUT_MS = 2_000;
const LEADER_CHECK_INTERVAL_MS = 1_000;
/** After this multiple of `ttl`, neither a failover nor a first start explains a missing leader. */
const OVERDUE_FACTOR = 2;

interface Instance {
  readonly ref: AnyRef;
  readonly machine: string;
  readonly epoch: number;
}

/**
 * Resolves to the leader of the singleton `name`, or to undefined if this machine knows of none.
 * Use it for health checks. After a leader has failed, the result can name it until its lease has
 * expired, so guard side effects with `ctx.term.holds()` instead.
 *
 * @param registry `system.registry` or `ctx.registry`
 * @throws NoProcError if this actor system has no singleton of that name
 */
export async function singletonLeader(
  registry: Registry,
  name: string,
): Promise<SingletonLeader | undefined> {
  type Query = { [LEADER_QUERY](): SingletonStatus };
  return (await registry.via<Query>(name).ask[LEADER_QUERY]()).leader;
}

/** What this machine knows from the lease store. The campaigner writes it. */
export interface StoreView {
  /** The latest known holder. `holds()` returns false once that knowledge is outdated. */
  holder?: (SingletonLeader & { holds(): boolean }) | undefined;
  /** The epoch of this machine's latest term. */
  ownEpoch?: number;
  /** A description of the latest request's failure. */
  failure?: string | undefined;
  /** The latest failure since a holder was last seen, even if a request has succeeded since. */
  lastFailure?: string | undefined;
  /** Why this machine cannot connect to the holder. */
  dialFailure?: string | undefined;
  /** The machine whose lease has gone unrenewed for longer than `ttl`, and has not expired. */
  staleHolder?: string | undefined;
  isAbstaining?: boolean;
}

/**
 * Resolves to the milliseconds for which a handler has blocked the mailbox of `instance`. Rejects
 * unless the instance responds and holds its lease.
 */
export function checkHealth(instance: AnyRef): Promise<number> {
  const options = { timeout: HEALTH_CHECK_TIMEOUT_MS, background: true };
  return instance.as<HealthProtocol>().with(options).ask[HEALTH_CHECK]();
}

async function filterLive(instances: readonly Instance[]): Promise<Instance[]> {
  const checks = await Promise.allSettled(instances.map(({ ref }) => checkHealth(ref)));
  return instances.filter((_, index) => checks[index]?.status === "fulfilled");
}

/** Returns why a store has no holder. Guesses only if a holder `isOverdue`. */
function explainNoHolder(view: StoreView, isOverdue: boolean): string | undefined {
  if (view.failure !== undefined) return view.failure;
  if (view.staleHolder !== undefined) {
    return `${view.staleHolder} has stopped renewing its lease, which has not expired. ` +
      "Check whether that process had a longer ttl";
  }
  if (view.isAbstaining) return "the instance has stopped and not restarted";
  if (!isOverdue) return undefined;
  return view.lastFailure ??
    "the lease store replies but grants no lease. Check whether a process had a longer ttl, " +
      "the store's clock moved backward, or the store keeps losing or evicting the record";
}

/** One actor system's knowledge of a singleton's leader. Warns if there is none, or several. */
export class Leaders {
  readonly view: StoreView = {};
  /** Called when an instance is registered or has exited. */
  onChange: () => void = () => {};
  readonly #ctx: ActorContext;
  readonly #spec: CompleteSingleton;
  readonly #isLocal: boolean;
  /** The registered instances by name. Only the instance with the highest epoch is current. */
  readonly #instances = new Map<string, Instance>();
  readonly #leaderless = new LeaderlessTimer();
  /** Whether a check for several live instances is running, or has warned about the current ones. */
  #isOverlapChecked = false;
  #connection: Connection | undefined;

  /** @param isLocal whether all candidates run in this actor system */
  constructor(ctx: ActorContext, spec: CompleteSingleton, isLocal: boolean) {
    this.#ctx = ctx;
    this.#spec = spec;
    this.#isLocal = isLocal;
    const prefix = `${SINGLETON_PREFIX}${spec.name}/`;
    ctx.registry.watch({ prefix }, (event) => this.#onRegistryEvent(event));
    if (!isLocal) {
      watchConnection(ctx, (connection) => {
        this.#connection = connection;
        if (spec.leadership.kind === "election") this.#leaderless.reset();
      });
    }
    if (!isLocal || spec.leadership.kind === "store") this.#checkLeaderLater();
  }

  /** The instance that receives calls, if one is registered on a connected machine. */
  get instance(): AnyRef | undefined {
    return this.#newest?.ref;
  }

  /** The leader as far as this machine knows, without asking the leader. */
  get current(): SingletonLeader | undefined {
    if (this.#followsStore) {
      const { holder } = this.view;
      if (!holder?.holds()) return undefined;
      return { machine: holder.machine, epoch: holder.epoch, isLocal: holder.isLocal };
    }
    const newest = this.#newest;
    if (newest === undefined) return undefined;
    const { machine, epoch } = newest;
    return { machine, epoch, isLocal: this.#isLocal || machine === this.#connection?.machine };
  }

  /** Returns the leader. If it is known only by its registered name, first checks its lease. */
  async status(): Promise<SingletonStatus> {
    const { current, instance } = this;
    const leader = this.#followsStore || instance === undefined
      ? current
      : await checkHealth(instance).then(() => current, () => undefined);
    return { name: this.#spec.name, leader };
  }

  /** Returns a sentence about the likely reason why a call has reached no instance. */
  explainUnreachable(): string {
    const { leadership } = this.#spec;
    if (leadership.kind === "election") return "Check that a majority of its voters is connected";
    const leader = this.current;
    if (this.#followsStore && leader?.isLocal === false) {
      const { dialFailure } = this.view;
      const advice = dialFailure === undefined
        ? "Check that both processes call connectMachines()"
        : `${dialFailure}. Try again`;
      return `Its leader is ${leader.machine}. ${advice}`;
    }
    const cause = this.#explainNoLeader();
    return cause === undefined
      ? `A failover or the very first start takes up to ${leadership.ttl} ms (ttl). Try again`
      : `It has no leader, because ${cause}. Try again`;
  }

  get #followsStore(): boolean {
    return this.#spec.leadership.kind === "store" && !this.#isLocal;
  }

  get #newest(): Instance | undefined {
    return [...this.#instances.values()].sort((a, b) => a.epoch - b.epoch).at(-1);
  }

  #onRegistryEvent(event: RegistryEvent): void {
    if (event.type === "synced") return;
    const { name, ref } = event.entry;
    const { machine = "", role, detail } = parseSingletonName(name) ?? {};
    if (role !== "instance") return;
    if (event.type === "registered") {
      this.#instances.set(name, { ref, machine, epoch: Number(detail) });
    } else this.#instances.delete(name);
    if (this.#instances.size < 2) this.#isOverlapChecked = false;
    this.#leaderless.reset();
    this.onChange();
  }

  #checkLeaderLater(): void {
    this.#ctx.after(LEADER_CHECK_INTERVAL_MS, () => {
      this.#checkLeaderLater();
      if (!this.#isLocal && this.#instances.size > 1) void this.#checkOverlap();
      if (this.current !== undefined) return this.#leaderless.reset();
      const cause = this.#leaderless.advance(
        LEADER_CHECK_INTERVAL_MS,
        () => this.#explainNoLeader(),
      );
      if (cause === undefined) return;
      emitWarning(
        this.#ctx,
        this.#spec.name,
        undefined,
        `${this.#leaderless.summary}, because ${cause}`,
      );
    });
  }

  /** Warns if several instances hold leases. One round of checks could span a regular handover. */
  async #checkOverlap(): Promise<void> {
    if (this.#isOverlapChecked) return;
    this.#isOverlapChecked = true;
    const live = await filterLive(await filterLive([...this.#instances.values()]));
    this.#isOverlapChecked = live.length > 1;
    if (live.length < 2 || this.#ctx.signal.aborted) return;
    const problem = `${live.length} instances run at once, in the epochs ` +
      `${
        live.map(({ epoch }) => epoch).join(" and ")
      }. Use the same lease store or voters in all ` +
      "processes, and stop all processes before you change them";
    emitWarning(this.#ctx, this.#spec.name, undefined, problem);
  }

  /**
   * Returns why there is no leader. Returns undefined on a voting machine, whose voter warns in
   * more detail, and while a new lease is not yet available.
   */
  #explainNoLeader(): string | undefined {
    const { leadership } = this.#spec;
    if (leadership.kind === "store") {
      const overdueMs = OVERDUE_FACTOR * Math.max(leadership.ttl, LEADER_CHECK_INTERVAL_MS);
      return explainNoHolder(this.view, this.#leaderless.elapsedMs >= overdueMs);
    }
    const machine = this.#connection?.machine;
    if (machine === undefined) {
      return "this system is not connected. Call connectMachines(), or set local: true to run " +
        "all voters in this process";
    }
    if (leadership.voters.includes(machine)) return undefined;
    return `this machine, ${machine}, is not one of the voters (${leadership.voters.join(", ")}) ` +
      "and reaches no leader among them. For generated machine names, use the lease option";
  }
}

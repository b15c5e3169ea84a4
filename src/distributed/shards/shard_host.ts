// Runs the keys, state and alarms of the shards that this replica owns of one `keyed()` child.

import type { Request } from "../../actors/cell/request.ts";
import type { KeyedSettings } from "../../actors/keyed/keyed.ts";
import { Router } from "../../actors/keyed/router.ts";
import type { ActorContext } from "../../actors/mod.ts";
import { AlarmScheduler } from "../../actors/durable/keeper/alarm_scheduler.ts";
import { StateKeeper } from "../../actors/durable/keeper/keeper.ts";
import { isKeeperMethod } from "../../actors/durable/protocol.ts";
import type { Commit, StateRow } from "../../actors/durable/records.ts";
import type { KeyAlarm, StateTable } from "../../actors/durable/table.ts";
import type { ServedCall } from "./calls/served_call.ts";
import { HeldShard } from "./held_shard.ts";
import type { Membership } from "./membership.ts";
import { type Assignment, shardOf } from "./table.ts";
import { notOwnerError, type Term } from "./term.ts";

/** Lives in the parent of the keys' actors, which keeps running while the child stops. */
export class ShardHost implements StateTable {
  readonly held: Map<number, HeldShard> = new Map();
  readonly router: Router;
  readonly #name: string;
  readonly #membership: Membership;
  readonly #alarms: AlarmScheduler;
  readonly #keeper: StateKeeper;
  #assignments: readonly Assignment[] = [];
  #observedAt = -Infinity;
  /** The calls whose senders have read a newer table. */
  readonly #early: ServedCall[] = [];

  constructor(ctx: ActorContext, settings: KeyedSettings, membership: Membership) {
    const { name, maxActive, idempotencyTtl } = settings;
    this.#name = name;
    this.#membership = membership;
    this.router = new Router(ctx, {
      ...settings,
      keeper: { id: ctx.self.id, targets: [name], idempotencyTtl },
    });
    const deliver = (key: string): Promise<unknown> => {
      const held = this.held.get(this.#shardOf(key));
      return held?.phase === "open" ? held.runAlarm(key) : Promise.reject(notOwnerError());
    };
    this.#alarms = new AlarmScheduler(ctx, { name, maxActive, table: this, deliver });
    this.#keeper = new StateKeeper(this, this.#alarms);
  }

  /** Handles a message of the host's actor. */
  forward(request: Request, args: unknown[]): unknown {
    if (isKeeperMethod(request.method)) return this.#keeper.serve(request, args);
    return this.router.route(request, args);
  }

  /** Applies a table. An epoch is adopted only once, so a closed shard stays closed. */
  observe(term: Term, assignments: readonly Assignment[]): void {
    this.#assignments = assignments;
    let hasGained = false;
    for (const [shard, [owner, epoch]] of assignments.entries()) {
      const held = this.held.get(shard);
      if (held !== undefined) {
        if (owner === term.id && epoch === held.lease.epoch) continue;
        // Only a manual change or a restored database can take a shard that has not been closed.
        if (held.phase !== "closed") return term.end();
        this.held.delete(shard);
      }
      if (owner !== term.id) continue;
      this.held.set(shard, new HeldShard(this.router, term, shard, epoch));
      hasGained = true;
    }
    if (hasGained) this.#alarms.rescan();
    for (const call of this.#early.splice(0)) this.serve(call);
    this.#observedAt = this.router.ctx.clock.now();
  }

  serve(call: ServedCall): void {
    const { message: { key, epoch }, arrivedAt } = call;
    const shard = this.#shardOf(key);
    const held = this.held.get(shard);
    if (held?.lease.epoch === epoch) return held.serve(call);
    // An epoch that two readings have not shown was lost when the database was restored.
    const isEarly = epoch > (this.#assignments[shard]?.[1] ?? 0) && arrivedAt >= this.#observedAt;
    if (!isEarly || !this.#membership.term) {
      return call.refuse();
    }
    // After a refusal, the sender's next call could overtake this call.
    this.#early.push(call);
    if (this.#early.length === 1) void this.#membership.refresh();
  }

  /** Stops all shards without a drain. */
  async stopAll(): Promise<void> {
    await Promise.all([...this.held.values()].map((held) => held.stop()));
  }

  /** Stops and forgets all shards, because the term has ended. */
  async reset(): Promise<void> {
    for (const call of this.#early.splice(0)) call.refuse();
    await this.stopAll();
    this.held.clear();
  }

  load(key: string, epoch?: number): Promise<StateRow | undefined> {
    return this.#find(key, epoch)?.term.data.load(this.#name, key) ??
      Promise.reject(notOwnerError());
  }

  save(key: string, { row }: Commit, epoch?: number): Promise<void> {
    return this.#find(key, epoch)?.save(key, row ?? undefined) ?? Promise.reject(notOwnerError());
  }

  async listAlarms(from: KeyAlarm, limit: number): Promise<readonly KeyAlarm[]> {
    const open = [...this.held].filter(([, { phase }]) => phase === "open").map(([shard]) => shard);
    if (open.length === 0) return [];
    return await this.#membership.options.database.listAlarms(this.#name, open, from, limit).catch(
      (error) => {
        // The scheduler then retries without a report of its own.
        this.#membership.warnOfFailure(error);
        throw notOwnerError();
      },
    );
  }

  #find(key: string, epoch: number | undefined): HeldShard | undefined {
    const held = this.held.get(this.#shardOf(key));
    return held?.lease.epoch === epoch && held?.phase !== "closed" ? held : undefined;
  }

  #shardOf(key: string): number {
    return shardOf(key, this.#membership.options.shards);
  }
}

// Acts as the load balancer of three replica processes, and checks every reply during a phase.

import { setTimeout as sleep } from "node:timers/promises";
import type { Database } from "../databases/databases.ts";
import { type StallingProxy, startProxy } from "../databases/proxy.ts";
import type { Bank } from "./bank.ts";
import { CounterHistory } from "./counter_history.ts";
import type { Call, Reply, TroupeOptions } from "./replica.ts";
import { ReplicaProcess, waitFor, waitForMessages, waitForOwners } from "./replica_process.ts";
import { TransferHistory } from "./transfer_history.ts";

const REPLICAS = 3;
const TICK_MS = 20;
/** The time for which the load continues after the replicas have recovered. */
const TAIL_MS = 500;
const WALLETS = 20;
export const HOT_KEYS = 8;

export interface TrialOptions extends TroupeOptions {
  readonly keys: number;
  readonly callsPerSecond: number;
  /** The load pauses while this many calls are open. Default: no limit. */
  readonly maxOpenCalls?: number;
}

export interface Phase {
  /** Whether a failed call is a problem. */
  readonly isGraceful?: boolean;
  readonly allowsStaleReads?: boolean;
  /** Returns a call that replaces the next ordinary call. */
  chooseCall?(trial: Trial): Call | undefined;
  run(trial: Trial): Promise<unknown>;
}

export interface PhaseResult {
  calls: number;
  failed: number;
  longestMs: number;
  readonly problems: string[];
}

export const randomBelow = (limit: number): number => Math.floor(Math.random() * limit);

export class Trial implements AsyncDisposable {
  readonly database: Database;
  readonly options: TrialOptions;
  /** The replicas that receive calls, oldest first. */
  readonly serving: ReplicaProcess[] = [];
  /** Each replica's link to the database. */
  readonly links: Map<ReplicaProcess, StallingProxy> = new Map();
  readonly #bank: Bank | undefined;
  readonly #histories = new Map<string, CounterHistory>();
  readonly #transfers = new TransferHistory();
  readonly #openTransfers = new Set<Call>();
  #current!: { readonly phase: Phase; readonly result: PhaseResult };
  #openCalls = 0;

  /**
   * @param database a server without the tables of troupe
   * @param bank if present, each transfer starts a job that calls it
   */
  constructor(database: Database, options: TrialOptions, bank?: Bank) {
    this.database = database;
    this.options = options;
    this.#bank = bank;
  }

  async add(count: number = 1): Promise<void> {
    await Promise.all(Array.from({ length: count }, async () => {
      const link = await startProxy(this.database.port);
      const bank = await this.#bank?.url();
      const replica = new ReplicaProcess({ port: link.port, troupe: this.options, bank });
      this.links.set(replica, link);
      await replica.ready();
      this.serving.push(replica);
    }));
  }

  /** Stops the oldest replicas gracefully. */
  async remove(count: number = 1): Promise<void> {
    await Promise.all(this.serving.splice(0, count).map((replica) => replica.stop()));
  }

  /** Waits until exactly the serving replicas own the shards. */
  settle(): Promise<void> {
    return waitForOwners(this.database, this.serving.length);
  }

  /** Waits for the transfers that are open now, but not for later ones. */
  finishOpenTransfers(): Promise<void> {
    const calls = [...this.#openTransfers];
    return waitFor("transfers to end", () => !calls.some((call) => this.#openTransfers.has(call)));
  }

  chooseKey(): string {
    return `k${randomBelow(Math.random() < 0.05 ? HOT_KEYS : this.options.keys)}`;
  }

  async call(replica: ReplicaProcess, call: Call): Promise<void> {
    const [{ phase, result }, startedAt] = [this.#current, performance.now()];
    const history = this.#histories.get(call.key) ?? new CounterHistory();
    this.#histories.set(call.key, history);
    const check = history.begin(replica, call.method !== "get");
    this.#openCalls++;
    const reply = await replica.send(call);
    this.#openCalls--;
    result.calls++;
    if (call.method !== "addSlowly" && this.serving.includes(replica)) {
      result.longestMs = Math.max(result.longestMs, performance.now() - startedAt);
    }
    if ("error" in reply) result.failed++;
    if ("error" in reply && phase.isGraceful) result.problems.push(reply.error);
    const violation = check(reply);
    if (violation === undefined || violation === "a stale read" && phase.allowsStaleReads) return;
    result.problems.push(`${call.key} has ${violation}`);
  }

  /**
   * A transfer must succeed despite any single fault. Some transfers are repeated, both at once and
   * afterwards.
   */
  async #transfer(): Promise<void> {
    const call: Call = {
      key: `payer${randomBelow(1 + randomBelow(WALLETS))}`,
      method: Math.random() < 0.05 ? "decline" : "transfer",
      other: `payee${randomBelow(WALLETS)}`,
      id: crypto.randomUUID(),
    };
    const attempt = async (): Promise<Reply> => {
      const replica = this.serving[randomBelow(this.serving.length)]!;
      const reply = await replica.send(call);
      return replica.hasExited && !this.serving.includes(replica) ? attempt() : reply;
    };
    this.#openCalls++;
    this.#openTransfers.add(call);
    const first = attempt();
    const repetitions = Math.random() < 0.1 ? [attempt(), first.then(attempt)] : [];
    const problem = this.#transfers.record(call, await Promise.all([first, ...repetitions]));
    if (problem !== undefined) this.#current.result.problems.push(problem);
    this.#openTransfers.delete(call);
    this.#openCalls--;
  }

  /** Starts the replicas and their keys, which a service has done long before its next deployment. */
  async warmUp(ms: number): Promise<void> {
    await this.add(REPLICAS);
    await this.settle();
    const load = { method: "get", keys: this.options.keys, callers: 16, ms } as const;
    for (const reply of await Promise.all(this.serving.map((replica) => replica.send(load)))) {
      if ("error" in reply) throw new Error(reply.error);
    }
  }

  /** Starts any missing replicas, and runs `phase` under load. */
  async run(phase: Phase): Promise<PhaseResult> {
    const result: PhaseResult = { calls: 0, failed: 0, longestMs: 0, problems: [] };
    this.#current = { phase, result };
    await this.add(REPLICAS - this.serving.length);
    await this.settle();
    const load = setInterval(() => this.#sendCalls(phase), TICK_MS);
    try {
      await phase.run(this);
      await this.settle();
      await sleep(TAIL_MS);
    } finally {
      clearInterval(load);
    }
    await waitFor("all calls to end", () => this.#openCalls === 0);
    await waitForMessages(this.database);
    result.problems.push(...await this.#transfers.checkStored(this.database));
    if (this.#bank !== undefined) {
      const { acceptedIds } = this.#transfers;
      result.problems.push(...await this.#bank.checkStored(this.database, acceptedIds));
    }
    const rows = await this.database.run(
      "SELECT key, value::int FROM troupe_state WHERE name = 'counter'",
    );
    const stored = new Map(
      (rows as { key: string; value: number }[]).map((row) => [row.key, row.value]),
    );
    for (const [key, history] of this.#histories) {
      const violation = history.checkStored(stored.get(key) ?? 0);
      if (violation !== undefined) result.problems.push(`${key} has ${violation}`);
    }
    return result;
  }

  #sendCalls(phase: Phase): void {
    if (this.#openCalls >= (this.options.maxOpenCalls ?? Infinity)) return;
    const replica = this.serving[randomBelow(this.serving.length)]!;
    for (let sent = 0; sent < this.options.callsPerSecond * TICK_MS / 1_000; sent++) {
      const method = Math.random() < 0.8 ? "add" : "get";
      void this.call(replica, phase.chooseCall?.(this) ?? { key: this.chooseKey(), method });
      if (Math.random() < 0.25) void this.#transfer();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const [replica, link] of this.links) {
      await replica[Symbol.asyncDispose]();
      link[Symbol.dispose]();
    }
  }
}

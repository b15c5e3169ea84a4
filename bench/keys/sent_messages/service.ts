// A service whose keys send messages and start jobs, in a fresh database.

import { setTimeout as sleep } from "node:timers/promises";
import {
  actor,
  type ActorContext,
  type ActorRef,
  type ActorSystem,
  connectMachines,
  createSystem,
  keyed,
  supervisor,
} from "../../../src/mod.ts";
import {
  createFreshStorage,
  type FreshStorage,
  type StorageKind,
} from "../../support/fresh_storage.ts";
import { waitForOwners } from "../../../test/support/replicas/replica_process.ts";
import { median } from "../../../test/support/statistics.ts";
import type { Database } from "../../../test/support/databases/databases.ts";

/** Messages that go to `keys` keys in turn. */
export interface Backlog {
  readonly method: "credit" | "fail";
  readonly keys: number;
  readonly delay?: number;
}

interface Account {
  debit(): void;
  transfer(to: number): void;
  credit(): void;
  fail(): void;
  /** Starts `count` jobs that do nothing. With `from`, they have consecutive IDs. */
  startJobs(count: number, delay?: number, from?: number): void;
  /** Starts `count` jobs that each wait for a random time of up to `maxMs`. */
  startSlowJobs(count: number, maxMs: number): void;
  fill(backlog: Backlog, from: number, to: number): void;
}

export const KEYS = 1_000;
const LATENCY_KEYS = 50;
const IDLE_MS = 5;
const CALLERS = 64;
const MESSAGES_PER_FILL = 1_000;
const STALL_MS = 60_000;

export class Service implements AsyncDisposable {
  /** The number of credits that have started, and the time of the latest one. */
  credits = 0;
  creditedAt = 0;
  /** The time at which the latest job began. A job counts as a credit when it is done. */
  ranAt = 0;
  readonly #storage: FreshStorage;
  readonly #replicas: ActorSystem[] = [];

  constructor(storage: FreshStorage) {
    this.#storage = storage;
  }

  static async create(kind: StorageKind): Promise<Service> {
    return new Service(await createFreshStorage(kind));
  }

  get server(): Database | undefined {
    return this.#storage.server;
  }

  /** With `feeder`, the accounts do not run, so that their messages stay in the database. */
  start(child: "account" | "feeder" = "account", jobConcurrency = 1): Promise<ActorSystem> {
    const start = actor(async (ctx: ActorContext): Promise<Account> => {
      const balance = await ctx.state(0);
      const job = ctx.job("empty", {
        run: (ms: number | null) => ms === null ? this.ranAt = performance.now() : sleep(ms),
        done: () => this.count(),
        concurrency: jobConcurrency,
      });
      return {
        startJobs(count, delay, from) {
          for (let n = 0; n < count; n++) {
            job.start(null, { delay, id: from === undefined ? undefined : from + n });
          }
        },
        startSlowJobs(count, maxMs) {
          for (let n = 0; n < count; n++) job.start(Math.round(Math.random() * maxMs));
        },
        debit: () => void balance.value--,
        transfer(to) {
          balance.value--;
          void ctx.registry.via<Account>(`account/${to}`).send.credit();
        },
        credit: () => {
          balance.value++;
          this.count();
        },
        fail() {
          throw new Error("This message always fails");
        },
        fill({ method, keys, delay }, from, to) {
          for (let n = from; n < to; n++) {
            const ref = ctx.registry.via<Account>(`account/backlog${n % keys}`);
            void (delay === undefined ? ref : ref.with({ delay })).send[method]();
          }
        },
      };
    });
    const storage = this.#storage.open();
    const children = ["account", "feeder"].map((name) => keyed({ name, start, storage }));
    const root = supervisor({}, children.filter(({ name }) => name === child));
    return createSystem({ root, onCrash: false });
  }

  count(): void {
    this.credits++;
    this.creditedAt = performance.now();
  }

  async fill(backlog: Backlog, count: number): Promise<void> {
    await using system = await this.start("feeder");
    const { ask } = system.registry.via<Account>("feeder/0").with({ timeout: STALL_MS });
    for (let from = 0; from < count; from += MESSAGES_PER_FILL) {
      await ask.fill(backlog, from, Math.min(count, from + MESSAGES_PER_FILL));
    }
  }

  async waitForCredits(count: number): Promise<void> {
    for (const began = performance.now(); this.credits < count; await sleep(1)) {
      if (performance.now() - Math.max(began, this.creditedAt) > STALL_MS) {
        throw new Error(`Only ${this.credits} of ${count} messages were delivered`);
      }
    }
  }

  /** Returns the transfers per second, including the time until their credits have started. */
  measureTransfers(system: ActorSystem, ms: number): Promise<number> {
    return this.measureCredits(ms, () => accountOf(system, pickKey()).transfer(pickKey()));
  }

  /** Like `measureTransfers()`, for any `call` that leads to one credit. */
  async measureCredits(ms: number, call: () => Promise<unknown>): Promise<number> {
    const [began, before] = [performance.now(), this.credits];
    let calls = 0;
    await Promise.all(Array.from({ length: CALLERS }, async () => {
      for (; performance.now() - began < ms; calls++) await call();
    }));
    await this.waitForCredits(before + calls);
    return 1_000 * calls / (performance.now() - began);
  }

  /** Starts three connected replicas in this process, and returns when they share the keys. */
  async startReplicas(): Promise<ActorSystem> {
    const systems = [await this.start(), await this.start(), await this.start()];
    this.#replicas.push(...systems);
    for (const [n, system] of systems.entries()) {
      const options = { machine: `replica${n}`, passphrase: "bench passphrase" };
      await connectMachines(system, { ...options, listen: "127.0.0.1:0" });
    }
    await accountOf(systems[0]!, 0).debit();
    await waitForOwners(this.server!, 3);
    return systems[0]!;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const replica of this.#replicas) await replica[Symbol.asyncDispose]();
    await this.#storage[Symbol.asyncDispose]();
  }
}

export function pickKey(): number {
  return Math.floor(Math.random() * KEYS);
}

/** Returns the median of `measure` for several keys, with idle time between the measurements. */
export async function measureWhenIdle(measure: (key: number) => Promise<number>): Promise<number> {
  const samples: number[] = [];
  for (let key = 0; key < LATENCY_KEYS; key++) {
    samples.push(await measure(key));
    await sleep(IDLE_MS);
  }
  return median(samples);
}

export function accountOf(system: ActorSystem, key: number): ActorRef<Account>["ask"] {
  return system.registry.via<Account>(`account/${key}`).with({ timeout: STALL_MS }).ask;
}

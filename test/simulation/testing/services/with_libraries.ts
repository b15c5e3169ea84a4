// Five small services that use libraries as they come. Each has a bug unless it is `mended`.
import { setTimeout as sleep } from "node:timers/promises";
import { LRUCache } from "lru-cache";
import PQueue from "p-queue";
import pRetry from "p-retry";
import { v4 as uuid } from "uuid";
import type { ActorDefinition, ActorRef } from "../../../../src/actor.ts";
import { actor } from "../../../../src/actor.ts";

interface Store {
  get(key: string): Promise<number>;
  set(key: string, value: number): Promise<void>;
}
interface Gateway {
  charge(key: string): Promise<void>;
  charges(): number;
}
interface Using {
  readonly of: ActorRef<Store>;
  readonly mended: boolean;
}

/** A database that takes up to 20 ms, before and after it does what it is asked. */
export const database: ActorDefinition<void, Store> = actor((): Store => {
  const rows = new Map<string, number>();
  const slowly = async <T>(work: () => T): Promise<T> => {
    await sleep(Math.random() * 10);
    const result = work();
    await sleep(Math.random() * 10);
    return result;
  };
  return {
    get: (key) => slowly(() => rows.get(key) ?? 0),
    set: (key, value) => slowly(() => void rows.set(key, value)),
  };
}, { interleaving: ["get", "set"] });

/** Takes each key once. Now and then it answers later than anybody waits. */
export const gateway: ActorDefinition<void, Gateway> = actor(() => {
  const charged = new Set<string>();
  return {
    async charge(key: string) {
      charged.add(key);
      await sleep(Math.random() < 0.05 ? 3_000 : 50);
    },
    charges: () => charged.size,
  };
}, { interleaving: ["charge"] });

/** Makes a new idempotency key for each attempt. */
export const checkout: ActorDefinition<
  { of: ActorRef<Gateway>; mended: boolean },
  { pay(): Promise<void> }
> = actor((_ctx, { of, mended }) => ({
  pay() {
    const key = uuid();
    const attempt = () =>
      of.with({ signal: AbortSignal.timeout(1_000) }).ask.charge(mended ? key : uuid());
    return pRetry(attempt, { retries: 9, minTimeout: 100, randomize: true });
  },
}));

/** Keeps what it has read, though that was written meanwhile. */
export const prices: ActorDefinition<Using, Store> = actor((_ctx, { of, mended }: Using) => {
  const cache = new LRUCache<string, number>({ max: 100, ttl: 60_000 });
  let writes = 0;
  return {
    async get(key: string) {
      if (cache.has(key)) return cache.get(key)!;
      const before = writes;
      const value = await of.ask.get(key);
      if (!mended || writes === before) cache.set(key, value);
      return value;
    },
    async set(key: string, value: number) {
      await of.ask.set(key, value);
      writes++;
      cache.delete(key);
    },
  };
}, { interleaving: ["get", "set"] });

/** Takes a limit of the rate for a lock. */
export const likes: ActorDefinition<Using, { like(): Promise<void> }> = actor(
  (_ctx, { of, mended }: Using) => {
    const queue = new PQueue({ interval: 20, intervalCap: 1, ...(mended && { concurrency: 1 }) });
    return { like: () => queue.add(async () => await of.ask.set("n", await of.ask.get("n") + 1)) };
  },
  { interleaving: ["like"] },
);

/** Frees a lock that has run out and is another's by now. */
export const locks: ActorDefinition<
  boolean,
  {
    take(name: string): { token: string; at: number } | undefined;
    free(name: string, token: string): void;
  }
> = actor((_ctx, mended: boolean) => {
  const held = new LRUCache<string, string>({ max: 10, ttl: 100 });
  return {
    take(name: string) {
      if (held.has(name)) return undefined;
      const token = uuid();
      held.set(name, token);
      return { token, at: Date.now() };
    },
    free(name: string, token: string) {
      if (!mended || held.get(name) === token) held.delete(name);
    },
  };
});

/** Empties its buffer after the write, with what has come meanwhile. */
export const meter: ActorDefinition<Using, { count(): void }> = actor(
  (ctx, { of, mended }: Using) => {
    let unsaved = 0;
    const flush = async () => {
      const batch = unsaved;
      if (batch === 0) return;
      await pRetry(async () => await of.ask.set("sum", await of.ask.get("sum") + batch));
      unsaved = mended ? unsaved - batch : 0;
    };
    const timer = setInterval(flush, 1_000);
    ctx.onTerminate(() => clearInterval(timer));
    return { count: () => void unsaved++ };
  },
);

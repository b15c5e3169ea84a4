// Small services with one bug each that only a fault exposes, and their fixed versions.
import assert from "node:assert/strict";
import type { ActorContext, ActorRef } from "../../../../src/actor.ts";
import { actor, child, refuse, supervisor } from "../../../../src/actor.ts";
import type { SeedOptions, SeedTest } from "../../../../src/testing.ts";
import { assertLinearizable, register, workload } from "../../../../src/testing.ts";

/** Returns a test of the service, and the options that start the service. */
export type Service = (isFixed: boolean) => { test: SeedTest; options?: SeedOptions };

const succeeds = (call: Promise<unknown>): Promise<boolean> => call.then(() => true, () => false);

const supervise = (actors: Record<string, Parameters<typeof child>[0]["start"]>) =>
  supervisor(
    { intensity: 20 },
    Object.entries(actors).map(([name, start]) =>
      child({ id: name, name, start, placement: "thread" } as never)
    ),
  );

interface Bank {
  charge(key: number): void;
}

export const retryWithoutKey: Service = (isFixed) => ({
  async test(world) {
    const charged: number[] = [];
    const bank = actor(() => ({
      charge(key: number) {
        if (!(isFixed && charged.includes(key))) charged.push(key);
      },
    }));
    const shop = actor((_ctx, bank: ActorRef<Bank>) => ({
      async buy(order: number) {
        for (let attempt = 0; attempt < 3; attempt++) {
          if (await succeeds(bank.with({ timeout: 1_000 }).ask.charge(order))) return;
        }
        refuse("the bank is unavailable");
      },
    }));
    const to = await world.spawn(bank, undefined, { name: "bank" });
    const ref = await world.spawn(shop, to, { name: "shop" });
    for (const order of [1, 2, 3]) await succeeds(ref.ask.buy(order));
    await world.calm();
    assert.equal(charged.length, new Set(charged).size, "an order was charged twice");
  },
});

interface Lock {
  acquire(): number | undefined;
  release(token: number): void;
}
interface FencedCounter {
  read(token: number): number;
  write(token: number, value: number): boolean;
}

export const leaseWithoutFencing: Service = (isFixed) => ({
  async test(world) {
    const lock = actor((): Lock => {
      let [token, expires] = [0, 0];
      return {
        acquire() {
          if (Date.now() < expires) return undefined;
          expires = Date.now() + 10_000;
          return ++token;
        },
        release: (held) => void (held === token && (expires = 0)),
      };
    });
    const counter = actor((): FencedCounter => {
      let [value, newest] = [0, 0];
      return {
        read: (token) => (newest = Math.max(newest, token), value),
        write: (token, next) => !(isFixed && token < newest) && (value = next, true),
      };
    });
    const locks = await world.spawn(lock, undefined, { name: "lock" });
    const store = await world.spawn(counter, undefined, { name: "store" });
    const worker = actor((ctx) => ({
      async increment() {
        for (;; await ctx.sleep(500)) {
          const token = await ctx.registry.via<Lock>("lock").ask.acquire().catch(() => undefined);
          if (token === undefined) continue;
          const { ask } = ctx.registry.via<FencedCounter>("store");
          const written = await ask.read(token).then((n) => ask.write(token, n + 1)).catch(() =>
            false
          );
          ctx.registry.via<Lock>("lock").tell.release(token);
          return written;
        }
      },
    }));
    const workers = [
      await world.spawn(worker, undefined, { name: "ann" }),
      await world.spawn(worker, undefined, { name: "bob" }),
    ];
    const done = (await Promise.all(workers.map(({ ask }) => ask.increment()))).filter(Boolean);
    await world.calm();
    await locks.ask.acquire();
    assert.ok(await store.ask.read(0) >= done.length, "an increment was lost");
  },
});

interface Cell {
  read(): { value: number; version: number };
  swap(expected: { value: number; version: number }, value: number): boolean;
}

/** A withdrawal is retried with compare-and-set, and a deposit restores the old balance. */
export const aba: Service = (isFixed) => ({
  async test(world) {
    let [value, version, withdrawals] = [100, 0, 0];
    const account = actor((): Cell => ({
      read: () => ({ value, version }),
      swap(expected, next) {
        if (isFixed ? expected.version !== version : expected.value !== value) return false;
        if (next < value) withdrawals++;
        [value, version] = [next, version + 1];
        return true;
      },
    }));
    const teller = actor((ctx, account: ActorRef<Cell>) => ({
      async add(amount: number, delay: number) {
        await ctx.sleep(delay);
        const { ask } = account.with({ timeout: 200 });
        const seen = await ask.read().catch(() => refuse("unavailable"));
        for (let i = 0; i < 3; i++) if (await succeeds(ask.swap(seen, seen.value + amount))) return;
      },
    }));
    const to = await world.spawn(account, undefined, { name: "account" });
    const ann = await world.spawn(teller, to, { name: "ann" });
    const bob = await world.spawn(teller, to, { name: "bob" });
    await Promise.allSettled([ann.ask.add(-50, 1), bob.ask.add(50, 50)]);
    await world.calm();
    assert.ok(withdrawals <= 1, "one withdrawal was applied twice");
  },
});

interface Replica {
  apply(version: number): void;
}

/** Updates reach a replica through two relays, so a newer update can overtake an older one. */
export const reorderedUpdates: Service = (isFixed) => ({
  async test(world) {
    const applied: number[] = [];
    const replica = actor((): Replica => ({
      apply: (version) =>
        void ((!isFixed || version > (applied.at(-1) ?? 0)) && applied.push(version)),
    }));
    const relay = actor((_ctx, to: ActorRef<Replica>): Replica => ({ apply: to.tell.apply }));
    const to = await world.spawn(replica, undefined, { name: "replica" });
    const relays = [await world.spawn(relay, to), await world.spawn(relay, to)];
    for (let version = 1; version <= 4; version++) {
      relays[version % 2]!.tell.apply(version);
      await world.advance(50);
    }
    await world.calm();
    assert.deepEqual(applied, applied.toSorted(), "the replica went back in time");
  },
});

interface Register {
  read(): number;
  write(value: number): void;
}

async function openFile(ctx: ActorContext) {
  const exists = await ctx.disk.stat("/value") !== undefined;
  const file = await ctx.disk.open("/value", exists ? "write" : "create");
  await ctx.disk.syncDirectory("/");
  return { file, value: exists ? (await ctx.disk.readFile("/value"))[0] ?? 0 : 0 };
}

const checkRegister = (name: string): SeedTest => async (world) => {
  const ref = world.registry.via<Register>(name);
  const history = await workload<Register>(world, {
    clients: [ref, ref],
    operations: { read: () => [], write: (random) => [1 + random.below(200)] },
    each: 4,
  });
  assertLinearizable(history, register(0));
};

const durableRegister = (waitsForSync: boolean) =>
  actor(async (ctx) => {
    let { file, value } = await openFile(ctx);
    // A crash may have kept a write that was never synced, and that a second crash would lose.
    await file.sync();
    return {
      read: () => value,
      async write(next: number) {
        await file.write(Uint8Array.of(next), 0);
        if (waitsForSync) await file.sync();
        else file.sync().catch(() => {});
        value = next;
      },
    };
  });

export const ackBeforeSync: Service = (isFixed) => ({
  options: { root: supervise({ store: durableRegister(isFixed) }) },
  test: checkRegister("store"),
});

interface Versioned {
  version(): string;
  get(): { value: number; version: string };
  write(value: number): void;
}

/** A cache validates its entry with a version counter that starts again after a restart. */
export const staleCacheAfterRestart: Service = (isFixed) => {
  const origin = actor(async (ctx) => {
    const store = await ctx.store("/value.json", { value: 0 });
    const epoch = isFixed ? crypto.randomUUID() : "";
    let writes = 0;
    return {
      version: () => `${epoch}${writes}`,
      get: () => ({ value: store.value.value, version: `${epoch}${writes}` }),
      async write(value: number) {
        await store.set({ value });
        writes++;
      },
    };
  });
  const cache = actor((ctx) => {
    const { ask } = ctx.registry.via<Versioned>("origin");
    let entry: { value: number; version: string } | undefined;
    return {
      async read() {
        try {
          if (entry?.version !== await ask.version()) entry = await ask.get();
          return entry!.value;
        } catch {
          refuse("the origin is unavailable");
        }
      },
      write: (value: number) => ask.write(value),
    };
  });
  return { options: { root: supervise({ origin, cache }) }, test: checkRegister("cache") };
};

interface Mutex {
  acquire(owner: ActorRef<object>): Promise<void>;
  release(owner: ActorRef<object>): void;
}

/** A lock is never released if its holder crashes, so the next caller waits forever. */
export const orphanedLock: Service = (isFixed) => {
  const mutex = actor((ctx): Mutex => {
    let holder: string | undefined;
    const release = ({ id }: ActorRef<object>): void =>
      void (holder === id && (holder = undefined));
    return {
      async acquire(owner) {
        while (holder !== undefined) await ctx.sleep(1_000);
        holder = owner.id;
        if (isFixed) ctx.monitor(owner, () => release(owner));
      },
      release,
    };
  }, { interleaving: ["acquire"] });
  const worker = actor((ctx) => ({
    async work() {
      const { ask } = ctx.registry.via<Mutex>("mutex").with({ timeout: Infinity });
      await ask.acquire(ctx.self as never);
      await ctx.sleep(10);
      await ask.release(ctx.self as never);
    },
  }));
  return {
    options: {
      root: supervise({ mutex, worker }),
      faults: { kinds: ["pause", "delay", "crash"], neverCrash: ["mutex"] },
    },
    async test(world) {
      const { ask } = world.registry.via<{ work(): void }>("worker");
      await succeeds(ask.work());
      await world.calm();
      await ask.work();
    },
  };
};

/** A read-modify-write whose callers start too far apart for message latency to overlap them. */
export const lostUpdate: Service = (isFixed) => ({
  async test(world) {
    let total = 0;
    const database = actor(() => ({
      read: () => total,
      write: (next: number) => void (total = next),
      add: () => void total++,
    }));
    const to = await world.spawn(database, undefined, { name: "database" });
    const api = actor((_ctx, { ask }: typeof to) => ({
      add: async () => isFixed ? await ask.add() : await ask.write(await ask.read() + 1),
    }));
    const calls: Promise<boolean>[] = [];
    const apis = [await world.spawn(api, to), await world.spawn(api, to)];
    for (const { ask } of apis) {
      calls.push(succeeds(ask.add()));
      await world.advance(100);
    }
    const acknowledged = (await Promise.all(calls)).filter(Boolean).length;
    await world.calm();
    assert.ok(total >= acknowledged, "an update was lost");
  },
});

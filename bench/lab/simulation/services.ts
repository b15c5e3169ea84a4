import process from "node:process";
import type { ActorContext, ActorRef } from "../../../src/actor.ts";
import { actor } from "../../../src/actor.ts";
import type { TestWorld } from "../../../src/testing.ts";
import { everySeed } from "../../../src/testing.ts";
import type { Row } from "../../harness/section.ts";
import { median } from "../../../test/support/statistics.ts";

const WORLDS = 200;
const ROUNDS = 5;

const account = actor(() => {
  let balance = 100;
  return { read: () => balance, write: (now: number) => void (balance = now) };
});
type Account = ActorRef<{ read(): number; write(now: number): void }>;
const cashier = actor((_ctx, of: Account) => ({
  async pay(sum: number) {
    const balance = await of.ask.read();
    await of.ask.write(balance - sum);
  },
}));

async function bank(world: TestWorld): Promise<void> {
  const money = await world.spawn(account, undefined, { name: "money" });
  const ann = await world.spawn(cashier, money as never);
  const bob = await world.spawn(cashier, money as never);
  for (let i = 0; i < 5; i++) await Promise.all([ann.ask.pay(1), bob.ask.pay(1)]);
}

const leaseService = actor((ctx: ActorContext) => {
  let until = 0;
  return {
    take(ms: number): boolean {
      if (ctx.clock.now() < until) return false;
      until = ctx.clock.now() + ms;
      return true;
    },
  };
});
const leader = actor((ctx: ActorContext, at: ActorRef<{ take(ms: number): boolean }>) => {
  let terms = 0;
  const run = async (): Promise<void> => {
    if (await at.ask.take(50)) terms++;
    ctx.after(20, run);
  };
  ctx.after(1, run);
  return { terms: () => terms };
});

async function lease(world: TestWorld): Promise<void> {
  const at = await world.spawn(leaseService, undefined, { name: "office" });
  const ann = await world.spawn(leader, at as never);
  await world.spawn(leader, at as never);
  await world.advance(200);
  await ann.ask.terms();
}

const store = actor((ctx: ActorContext) => ({
  read: (key: string) => `${key} ${ctx.random.below(9)}`,
}));
const cache = actor((_ctx, of: ActorRef<{ read(key: string): string }>) => {
  const known = new Map<string, string>();
  return {
    async read(key: string) {
      const value = known.get(key) ?? await of.ask.read(key);
      known.set(key, value);
      return value;
    },
  };
});

async function cached(world: TestWorld): Promise<void> {
  const slow = await world.spawn(store);
  const quick = await world.spawn(cache, slow as never);
  for (const key of "abcab") await quick.ask.read(key);
}

/**
 * Measures how many seeds per CPU second `everySeed` runs for three small example systems. Other
 * load on the machine barely affects CPU time.
 */
export async function measureSmallSystems(): Promise<Row[]> {
  const rows: Row[] = [];
  for (const [name, test] of Object.entries({ bank, lease, cache: cached })) {
    const samples: number[] = [];
    await everySeed(WORLDS, test);
    for (let round = 0; round < ROUNDS; round++) {
      const before = process.cpuUsage();
      await everySeed(WORLDS, test);
      const { user, system } = process.cpuUsage(before);
      samples.push(WORLDS / (user + system) * 1e6);
    }
    rows.push({
      name: `simulations of a small ${name}`,
      value: median(samples),
      unit: "/s",
      samples,
    });
  }
  return rows;
}

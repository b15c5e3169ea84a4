/**
 * Finds a split brain: a leader pauses for longer than its lease and then overwrites data from its
 * successor. A fencing token fixes the bug.
 */
import type { ActorContext, ActorRef } from "../src/mod.ts";
import { actor, refuse } from "../src/mod.ts";
import { everySeed, SeedFailedError, stragglers } from "../src/testing.ts";
import type { TestWorld } from "../src/testing.ts";

const LEASE_MS = 50;

/** Grants leadership to one worker at a time for 50 ms. Each lease has a higher number. */
const lease = actor((ctx: ActorContext) => {
  let [number, until] = [0, 0];
  return {
    take() {
      if (ctx.clock.now() < until) refuse("another worker holds the lease");
      until = ctx.clock.now() + LEASE_MS;
      return ++number;
    },
  };
});
type Lease = ActorRef<{ take(): number }>;

/** Deliberately broken: accepts a write from a leader whose lease has expired. */
const unfenced = actor(() => {
  const written: number[] = [];
  return { write: (by: number) => void written.push(by), written: () => written };
});

/** Fixed: rejects a write whose lease number is lower than that of the previous write. */
const fenced = actor(() => {
  const written: number[] = [];
  return {
    write: (by: number) =>
      by < (written.at(-1) ?? 0) ? refuse("stale lease") : void written.push(by),
    written: () => written,
  };
});
type Store = ActorRef<{ write(by: number): void; written(): number[] }>;

/** Takes the lease and then writes. The work may outlast the lease, like a paused thread. */
const worker = actor((ctx: ActorContext, { from, to }: { from: Lease; to: Store }) => ({
  async work() {
    const number = await from.ask.take();
    await ctx.sleep(ctx.random.below(2 * LEASE_MS));
    await to.ask.write(number);
  },
}));

/** Two workers each try three times to become the leader and write. */
const testLeases = (store: typeof unfenced) => async (world: TestWorld) => {
  const from = await world.spawn(lease, undefined, { name: "lease" });
  const to = await world.spawn(store, undefined, { name: "store" });
  await Promise.all(["Ada", "Bob"].map(async (name) => {
    const ref = await world.spawn(worker, { from, to }, { name });
    for (let i = 0; i < 3; i++) {
      await ref.ask.work().catch(() => world.advance(LEASE_MS / 2));
    }
  }));
  const written = await to.ask.written();
  const late = written.findIndex((by, i) => by < written[i - 1]!);
  if (late > 0) throw new Error(`leader ${written[late]} wrote after leader ${written[late - 1]}`);
};

for (const [name, store] of Object.entries({ unfenced, fenced })) {
  try {
    await everySeed(100, testLeases(store), { latency: stragglers() });
    console.log(`${name}: no stale write in 100 seeds`);
  } catch (error) {
    if (!(error instanceof SeedFailedError)) throw error;
    console.log(`${name}: ${error.message}`);
  }
}

import type { ActorContext, ActorRef } from "../src/actor.ts";
import { actor, refuse } from "../src/actor.ts";
import { everySeed, SeedFailedError, stragglers } from "../src/testing.ts";
import type { TestWorld } from "../src/testing.ts";

const LEASE_MS = 50;

/** Makes one worker at a time the leader, for 50 ms. Each lease has a higher number than the one before. */
const lease = actor((ctx: ActorContext) => {
  let [number, until] = [0, 0];
  return {
    take() {
      if (ctx.clock.now() < until) refuse("another one leads");
      until = ctx.clock.now() + LEASE_MS;
      return ++number;
    },
  };
});
type Lease = ActorRef<{ take(): number }>;

/** Broken on purpose: a leader that took too long still writes, over what the next one wrote. */
const trusting = actor(() => {
  const written: number[] = [];
  return { write: (by: number) => void written.push(by), written: () => written };
});

/** Mended: whoever comes with an older lease is refused. */
const fenced = actor(() => {
  const written: number[] = [];
  return {
    write: (by: number) => by < (written.at(-1) ?? 0) ? refuse("too late") : void written.push(by),
    written: () => written,
  };
});
type Store = ActorRef<{ write(by: number): void; written(): number[] }>;

/** Leads when it may. Its work may take longer than the lease, as where a thread is held up. */
const worker = actor((ctx: ActorContext, { from, to }: { from: Lease; to: Store }) => ({
  async work() {
    const number = await from.ask.take();
    await ctx.sleep(ctx.random.below(2 * LEASE_MS));
    await to.ask.write(number);
  },
}));

/** Two workers want to lead, three times each. */
const leading = (store: typeof trusting) => async (world: TestWorld) => {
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

for (const [name, store] of Object.entries({ trusting, fenced })) {
  try {
    await everySeed(100, leading(store), { latency: stragglers() });
    console.log(`${name}: no leader writes after the next one in 100 worlds`);
  } catch (error) {
    if (!(error instanceof SeedFailedError)) throw error;
    console.log(`${name}: ${error.message}`);
  }
}

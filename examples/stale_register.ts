/**
 * Checks a replicated register for linearizability, and finds a replica that serves stale reads.
 */
import type { ActorContext, ActorRef } from "../src/mod.ts";
import { actor } from "../src/mod.ts";
import {
  assertLinearizable,
  everySeed,
  register,
  SeedFailedError,
  stragglers,
  workload,
} from "../src/testing.ts";
import type { TestWorld } from "../src/testing.ts";

/** The methods that clients call on the original or on a copy. */
interface Store {
  read(): number;
  write(value: number): void;
}
type Copy = ActorRef<{ update(value: number): void }>;
type Original = ActorRef<Store & { follow(copy: Copy): void }>;

/** Holds the value and sends each change to its copies. */
const original = actor(() => {
  let value = 0;
  const copies: Copy[] = [];
  return {
    read: () => value,
    write(next: number) {
      value = next;
      for (const copy of copies) copy.tell.update(value);
    },
    follow(copy: Copy) {
      copies.push(copy);
      copy.tell.update(value);
    },
  };
});

/** Deliberately broken: returns the last value that it received, which may be stale. */
const caching = actor((ctx: ActorContext, primary: Original) => {
  let value = 0;
  primary.tell.follow(ctx.self.as());
  return {
    read: () => value,
    write: (next: number) => primary.ask.write(next),
    update: (next: number) => void (value = next),
  };
});

/** Fixed: forwards reads to the original. */
const forwarding = actor((_ctx, primary: Original) => ({
  read: () => primary.ask.read(),
  write: (next: number) => primary.ask.write(next),
}));

/** Two clients read and write at random. One uses the original, and the other uses the copy. */
const testRegister = (copy: typeof caching | typeof forwarding) => async (world: TestWorld) => {
  const first = await world.spawn(original, undefined, { name: "original" });
  const second = await world.spawn(copy as typeof forwarding, first as never, { name: "copy" });
  const history = await workload<Store>(world, {
    clients: [first.as(), second.as()],
    operations: { read: () => [], write: (random) => [random.below(10)] },
    each: 5,
  });
  assertLinearizable(history, register(0));
};

for (const [name, copy] of Object.entries({ caching, forwarding })) {
  try {
    await everySeed(100, testRegister(copy), { latency: stragglers() });
    console.log(`${name}: no stale read in 100 seeds`);
  } catch (error) {
    if (!(error instanceof SeedFailedError)) throw error;
    console.log(`${name}: ${error.message}`);
  }
}

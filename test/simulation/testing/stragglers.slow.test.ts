import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { ActorRef } from "../../../src/actor.ts";
import { actor } from "../../../src/actor.ts";
import type { Latency, TestWorld } from "../../../src/testing.ts";
import {
  assertLinearizable,
  register,
  simulate,
  stragglers,
  workload,
} from "../../../src/testing.ts";

type Value = ActorRef<{ read(): number; write(value: number): void }>;

const value = actor(() => {
  let value = 0;
  return { read: () => value, write: (next: number) => void (value = next) };
});
/** Loses an addition where another one comes between its read and its write. */
const adder = actor((_ctx, to: Value) => ({
  add: async (by: number) => await to.ask.write(await to.ask.read() + by),
}));
/** Its copy is told of what is new when the writer has its answer. */
const original = actor((_ctx, copy: Value) => {
  let value = 0;
  return { read: () => value, write: (next: number) => copy.tell.write(value = next) };
});

const RACES = {
  async "a lost update"(world: TestWorld) {
    const sum = await world.spawn(value);
    const [ann, ben] = [
      await world.spawn(adder, sum as never),
      await world.spawn(adder, sum as never),
    ];
    const adding = ann.ask.add(1);
    await world.advance(1.5);
    await ben.ask.add(1);
    await adding;
    assert.equal(await sum.ask.read(), 2);
  },
  async "a stale read"(world: TestWorld) {
    const copy = await world.spawn(value);
    const first = await world.spawn(original, copy as never);
    const writing = workload(world, {
      clients: [first],
      operations: { write: (random) => [random.below(99)] },
      each: 5,
    });
    const reading = workload(world, { clients: [copy], operations: { read: () => [] }, each: 5 });
    assertLinearizable([...await writing, ...await reading], register(0));
  },
};

/** In how many of 50 worlds `race` shows. */
async function shown(
  race: (world: TestWorld) => Promise<void>,
  options: { readonly latency?: Latency },
): Promise<number> {
  let times = 0;
  for (let seed = 1; seed <= 50; seed++) {
    await using world = await simulate({ seed, ...options });
    await race(world).catch(() => times++);
  }
  return times;
}

describe("stragglers()", () => {
  for (const [name, race] of Object.entries(RACES)) {
    it(`exposes ${name} in far more worlds than the default latency`, async (t) => {
      const [even, late] = [
        await shown(race, {}),
        await shown(race, { latency: stragglers() }),
      ];
      t.diagnostic(`${even} of 50 worlds, ${late} with stragglers`);
      assert.ok(late > 5 * even, `${late} against ${even}`);
    });
  }

  it("validates its arguments and returns latencies within its range", () => {
    assert.throws(() => stragglers(1), { code: "invalid_option" });
    assert.throws(() => stragglers(0.1, 0), { code: "invalid_option" });
    assert.deepEqual([0, 0.2, 1].map(stragglers()), [0.5, 0.05, 0.5]);
  });
});

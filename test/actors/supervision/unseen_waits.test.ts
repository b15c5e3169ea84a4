import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, supervisor } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";

const named = (name, start) => child({ id: name, name, start });

/** Calls the leaf, which starts after the subscriber, and tolerates its absence. */
const pingLeaf = (ctx) =>
  ctx.registry.via("leaf").with({ timeout: Infinity }).ask.ping().catch(() => {});

const hub = actor((ctx) => ({
  subscribe: () => pingLeaf(ctx),
  subscribeLater: () => ctx.sleep(1).then(() => pingLeaf(ctx)),
}), { interleaving: ["subscribeLater"] });
const relay = actor((ctx) => ({
  subscribe: () => ctx.registry.via("hub").with({ timeout: Infinity }).ask.subscribe(),
}));

/** The ways in which the subscriber's `init` can wait for the hub without being noticed. */
const UNSEEN_WAITS = [
  { subscribe: (ctx) => ctx.registry.via("hub").with({ background: true }).ask.subscribe() },
  { subscribe: (_ctx, world) => world.registry.via("hub").ask.subscribe() },
  { subscribe: (ctx) => ctx.registry.via("hub").ask.subscribeLater() },
  {
    downMs: 70_000,
    // After a minute, the relay waits for the hub, and the hub for the leaf.
    whileDown(world) {
      world.registry.via("relay").tell.subscribe();
    },
    subscribe: (ctx) => ctx.registry.via("relay").ask.subscribe(),
  },
];

for (const [index, { subscribe, whileDown, downMs = 10 }] of UNSEEN_WAITS.entries()) {
  test(`a nested restart recovers from an invisible wait after one timeout (${index})`, async () => {
    let isRestart = false;
    const subscriber = actor(async (ctx) => {
      if (isRestart) await subscribe(ctx, world);
      return {};
    });
    const leaf = actor(() => ({ ping() {} }));
    const inner = supervisor({}, [named("subscriber", subscriber), named("leaf", leaf)]);
    const root = supervisor({ intensity: 2 }, [
      named("hub", hub),
      named("relay", relay),
      named("inner", inner),
    ]);
    await using world = await simulate({ seed: 1, root });
    isRestart = true;
    await world.faults.crash("inner", { for: downMs });
    whileDown?.(world);
    await world.advance(downMs + 7_000);
    assert.ok(await world.registry.whereis("leaf"), "the leaf has restarted");
  });
}

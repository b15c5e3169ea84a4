// Each tell is handled once or reported, and calls keep their order, in simulated systems.

import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, child, keyed, supervisor } from "../../../src/actor.ts";
import { postgresLeases, singleton } from "../../../src/mod.ts";
import { simulate, stragglers, uniform } from "../../../src/testing.ts";
import { Processes } from "../../distributed/net/simulated_processes.ts";
import { budget } from "../../support/budget.ts";
import { job, METHODS, readLog, receiver, sender, startReceiver } from "./actors.ts";
import { forSeeds, NAME } from "./trial.ts";

const SEEDS = budget(40, 500);
const PAUSES_MS = [0, 0, 0.2, 1, 5, 30];

async function start(trial, seed, placements?) {
  return await startWith(trial, seed, trial.superviseReceiver(receiver, placements));
}

async function startWith(trial, seed, receivers, placement = "local") {
  const root = supervisor({}, [
    child({ id: "receivers", start: receivers, placement }),
    trial.superviseSender(sender),
  ]);
  const latency = trial.pick([{}, { latency: uniform(1, 5) }, { latency: stragglers() }]);
  const world = await simulate({ seed, root, threads: { shared: { size: 2 } }, ...latency });
  trial.watch(world.system);
  return world;
}

test("tells by name reach the successor in order after errors, stops and restarts", () =>
  forSeeds(SEEDS, async (trial, seed) => {
    await using world = await start(trial, seed);
    await trial.send(world, async () => {
      if (trial.chance(0.1)) world.faults.restart(NAME).catch(() => {});
      await world.advance(trial.pick(PAUSES_MS));
    });
    await world.advance(10_000);
    trial.check();
  }));

test("a killed thread's tells are reported as lost, and never run twice", async () => {
  let lost = 0;
  await forSeeds(SEEDS, async (trial, seed) => {
    await using world = await start(trial, seed, ["thread"]);
    await trial.send(world, async () => {
      if (trial.chance(0.3)) world.faults.crash(NAME).catch(() => {});
      await world.advance(trial.pick(PAUSES_MS));
    });
    await world.advance(10_000);
    trial.check({ mayLose: true });
    lost += trial.deadLetters.filter(({ why }) => why === "lost").length;
  });
  assert.ok(lost > 0);
});

test("a shutdown during restarts handles the tells by name, or rejects", () =>
  forSeeds(SEEDS, async (trial, seed) => {
    await using world = await start(trial, seed);
    await trial.send(world, () => world.advance(trial.pick(PAUSES_MS)));
    const dropped = await world.system.shutdown({ timeout: 30_000 })
      .then(() => 0, (error) => error.count);
    trial.check({ mayLose: dropped > 0, uncounted: dropped });
  }));

for (const kills of [false, true]) {
  test(`the tells of a thread that ends are handled or reported (kills: ${kills})`, () =>
    forSeeds(SEEDS, async (trial, seed) => {
      await using world = await start(trial, seed, kills ? ["thread"] : undefined);
      await trial.send(world.system, async () => {
        if (trial.chance(0.2)) world.faults[kills ? "crash" : "restart"](NAME).catch(() => {});
        await world.advance(trial.pick(PAUSES_MS));
      }, { job });
      await world.advance(10_000);
      trial.check({ mayLose: kills });
    }));
}

/** The children that forward their calls, each with the options for sending to it. */
const PROXIES = {
  "a key"(trial) {
    const args = trial.pickArgs();
    const start = actor((ctx) => startReceiver(ctx, args));
    const placement = trial.pick(["local", { pool: "shared" }]);
    return { spec: keyed({ name: "rooms", start, placement }), name: "rooms/a", owner: "rooms" };
  },
  "a singleton"(trial) {
    // A simulation uses its own store.
    const lease = postgresLeases({ query: () => Promise.reject(new Error("never called")) });
    const backoff = { min: 5, max: 10 };
    const options = { start: receiver, args: trial.pickArgs(), lease, ttl: 1_000, backoff };
    return { spec: singleton({ name: "audit", ...options }), name: "audit", owner: "audit" };
  },
};

for (const [title, create] of Object.entries(PROXIES)) {
  for (const ending of ["restarts of its router", "a shutdown"]) {
    test(`the tells to ${title} are handled in order or reported, despite ${ending}`, () =>
      forSeeds(SEEDS, async (trial, seed) => {
        const { spec, name, owner } = create(trial);
        const receivers = supervisor({ intensity: 1_000 }, [spec]);
        await using world = await startWith(
          trial,
          seed,
          receivers,
          trial.pick(["local", "thread"]),
        );
        const { system, registry } = world;
        await trial.send(system, async () => {
          const router = ending !== "a shutdown" && trial.chance(0.2) &&
            await registry.whereis(owner);
          if (router) void system[trial.pick(["stop", "kill"])](router);
          await world.advance(trial.pick([...PAUSES_MS, 1_500]));
        }, { name, owner, isDirect: false });
        if (ending !== "a shutdown") await world.advance(20_000);
        const dropped = await system.shutdown({ timeout: 30_000 })
          .then(() => 0, (error) => error.count);
        // A singleton's instance takes its mailbox with it when it fails.
        const mayLose = title === "a singleton" || dropped > 0;
        trial.check({ mayLose, hasKills: ending !== "a shutdown", uncounted: dropped });
      }));
  }
}

const BETWEEN_MACHINES = { isDirect: false, carriesRefs: false };

/** Starts the receiver on the machine "server", and returns the senders' system. */
async function connect(trial, processes) {
  const server = await processes.start("server", [], (system, world) => {
    return system.spawn(trial.superviseReceiver(world.withSource(receiver), ["local", "thread"]));
  });
  const client = await processes.start("client", ["server:1"], (system, world) => {
    const senders = [trial.superviseSender(world.withSource(sender), ["local", "thread"])];
    return system.spawn(supervisor({}, senders));
  });
  processes.network.latency = trial.pick([0, 1, 20]);
  for (const { system } of [server, client]) trial.watch(system);
  return client.system;
}

test("tells by name reach the successor on another machine in order", () =>
  forSeeds(SEEDS, async (trial, seed) => {
    using processes = new Processes(METHODS, 2 * seed);
    const client = await connect(trial, processes);
    await trial.send(client, () => processes.advance(trial.pick(PAUSES_MS)), BETWEEN_MACHINES);
    await processes.advance(10_000);
    trial.check();
  }));

test("the tells that a broken connection may have lost are reported, and never run twice", () =>
  forSeeds(SEEDS / 4, async (trial, seed) => {
    using processes = new Processes(METHODS, 2 * seed);
    const client = await connect(trial, processes);
    await trial.send(client, async () => {
      if (trial.chance(0.15)) processes.network.reset("client", "server");
      await processes.advance(trial.pick(PAUSES_MS));
    }, BETWEEN_MACHINES);
    await processes.advance(10_000);
    const counts = trial.deadLetters.map(({ count = 0 }) => count);
    trial.check({ mayLose: true, uncounted: counts.reduce((sum, count) => sum + count, 0) });
    assert.ok(readLog(trial.log).length + trial.deadLetters.length > 0);
  }));

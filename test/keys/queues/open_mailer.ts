// Starts the key of mailer.ts and its queue in a simulation.

import {
  fromModule,
  jobQueue,
  keyed,
  moduleUrl,
  queueControl,
  sqliteStorage,
  storedKeys,
  supervisor,
} from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { simulatedStorage } from "../replicas/simulated.ts";
import { mailer } from "./mailer.ts";

export const SETTINGS = {
  "on SQLite": () => ({ start: mailer, storage: sqliteStorage(":memory:") }),
  "on threads": () => ({
    start: fromModule(moduleUrl("./mailer.ts", import.meta.url), "mailer"),
    placement: { pool: "keys" },
    storage: sqliteStorage(":memory:"),
  }),
  "on replicas": () => ({ start: mailer, storage: simulatedStorage() }),
};

/** Returns `count` inputs, whose names are 0, 1 and so on. */
export const named = (count, script) =>
  Array.from({ length: count }, (_, n) => ({ name: n, ...script }));

/** Later changes to `jobOptions` apply to the keys that start afterward. `byKey` overrides them. */
export async function openMailer(setting, limits = {}, jobOptions = {}) {
  const options = setting();
  const queue = jobQueue({ name: "mail", storage: options.storage, ...limits });
  const spare = jobQueue({ name: "spare", storage: options.storage });
  const args = (key) => {
    const { byKey, ...shared } = jobOptions;
    return { key, budget: limits.budget, ...shared, ...byKey?.[key] };
  };
  const mailers = keyed({ name: "mailer", args, idleTimeout: 100, ...options });
  const world = await simulate({
    root: supervisor({ intensity: 100 }, [queue, spare, mailers]),
    threads: { keys: { size: 2 } },
    onCrash: false,
    seed: 1,
  });
  const runs = [];
  world.system.on("mailer", ({ data }) => runs.push(data));
  const keyOf = (key) => world.registry.via(mailers, key).with({ timeout: 60_000 });
  const control = queueControl(world.registry, queue);
  await control.status();
  return {
    world,
    runs,
    control,
    keyOf,
    ask: keyOf("a").ask,
    stored: storedKeys(world.registry, mailers),
    /** Returns the names of all attempts so far. */
    async runsAfter(ms) {
      await world.advance(ms);
      return runs.map(({ name }) => name);
    },
    async countAfter(ms) {
      await world.advance(ms);
      const { waiting, running } = await control.status();
      return { waiting, running };
    },
    [Symbol.asyncDispose]: () => world[Symbol.asyncDispose](),
  };
}

import { SHARDS_PER_REPLICA } from "../../../src/keys/replicas/simulation.ts";
import { shardOf } from "../../../src/keys/replicas/table.ts";
import { actor, keyed, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { KEYS, simulatedStorage } from "./simulated.ts";

/**
 * Moves keys that ask other keys from `onTerminate`, and returns the sorted outcomes of the asks.
 *
 * @param plan returns pairs of a caller and its target. It receives the keys of each replica, all
 * in different shards.
 */
export async function askWhileMoving(plan) {
  const outcomes = [];
  const start = actor((ctx) => ({
    ping: () => "pong",
    askAtStop(other) {
      ctx.onTerminate(async () => {
        const { ask } = ctx.registry.via(other).with({ timeout: 2_000 });
        outcomes.push(await ask.ping().catch(({ code }) => code));
      });
    },
  }));
  const storage = simulatedStorage(3);
  const root = supervisor({}, [keyed({ name: "c", start, storage })]);
  await using world = await simulate({ root, seed: 1 });
  const threadOf = (key) => world.faults.actors().find(({ name }) => name === key).thread;
  const byShard = new Map(KEYS.map((key) => [shardOf(key, 3 * SHARDS_PER_REPLICA), `c/${key}`]));
  const keys = [...byShard.values()];
  await world.advance(10_000);
  for (const key of keys) await world.registry.via(key).ask.ping();
  const threads = [...new Set(keys.map(threadOf))];
  const groups = threads.map((thread) => keys.filter((key) => threadOf(key) === thread));
  const asks = plan(...groups.sort((a, b) => b.length - a.length));
  for (const [caller, target] of asks) await world.registry.via(caller).ask.askAtStop(target);
  const leaving = new Set(asks.map(([caller]) => threadOf(caller)));
  const replicas = await Promise.all([...leaving].map((name) => world.registry.whereis(name)));
  await Promise.all(replicas.map((ref) => world.system.stop(ref, { timeout: Infinity })));
  await world.advance(10_000);
  return outcomes.sort();
}

export const toRing = (keys) => keys.map((key, index) => [key, keys[(index + 1) % keys.length]]);

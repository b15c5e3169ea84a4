import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, ActorError, keyed, type ProtocolOf, supervisor } from "../../../src/actor.ts";
import { everySeed } from "../../../src/testing.ts";
import { budget } from "../../support/budget.ts";

const KEYS = 500;
const CLIENTS = 4;
const BURSTS_PER_KEY = 3;

test("500 keys with stores, idle stops and crashes lose no write and reorder nothing", async () => {
  const journal = actor(async (ctx, key: string) => {
    const entries = await ctx.store<number[]>(`/journals/${key}.json`, []);
    ctx.onTerminate(() => ctx.sleep(20));
    return {
      append: (entry: number) => entries.set([...entries.value, entry]),
      read: () => entries.value,
      crash() {
        throw new Error("bug");
      },
    };
  });
  type Journal = ProtocolOf<typeof journal>;

  /** Appends rising numbers to a journal, and returns the numbers that were acknowledged. */
  const client = actor((ctx) => ({
    async write(key: string): Promise<number[]> {
      const { ask, tell } = ctx.registry.via<Journal>(`journal/${key}`).with({ timeout: 60_000 });
      const acknowledged: number[] = [];
      const calls: Promise<unknown>[] = [];
      for (let entry = 0; entry < 4 * BURSTS_PER_KEY; entry++) {
        // The pause is close to the idle timeout, so many messages meet a stopping actor.
        if (entry % 4 === 0) await ctx.sleep(ctx.random.next() * 500);
        const choice = ctx.random.next();
        if (choice < 0.05) tell.crash();
        if (choice > 0.7) tell.append(entry);
        else {
          calls.push(
            ask.append(entry).then(() => acknowledged.push(entry), (error) => {
              if (!(error instanceof ActorError) || error.code === "timeout") throw error;
            }),
          );
        }
      }
      await Promise.all(calls);
      return acknowledged;
    },
  }), { interleaving: ["write"] });

  const root = supervisor({ intensity: 0 }, [
    keyed({ name: "journal", start: journal, idleTimeout: 100, placement: { pool: "journals" } }),
  ]);
  await everySeed(budget(1, 2), async (world) => {
    const running = new Map<string, string>();
    const exits = { shutdown: 0, error: 0, killed: 0 } as Record<string, number>;
    const twice: string[] = [];
    world.system.on("actor.started", ({ name = "", actor, data }) => {
      if (data["keyed"] !== "journal") return;
      if (running.has(name)) twice.push(name);
      running.set(name, String(actor));
    });
    world.system.on("actor.exited", ({ name = "", actor, data }) => {
      if (running.get(name) !== actor) return;
      running.delete(name);
      exits[(data["reason"] as { kind: string }).kind]!++;
    });
    const clients = await Promise.all(
      Array.from(
        { length: CLIENTS },
        () => world.spawn(client, undefined, { placement: "thread" }),
      ),
    );
    const writing = Promise.all(
      Array.from(
        { length: KEYS },
        (_, key) => clients[key % CLIENTS]!.with({ timeout: Infinity }).ask.write(String(key)),
      ),
    );
    for (let round = 0; round < 50; round++) {
      await world.advance(20);
      const up = world.faults.actors().filter(({ name, up }) => up && name.startsWith("journal/"));
      const victim = up[round % up.length];
      if (victim !== undefined) await world.faults.crash(victim.name);
    }
    const acknowledged = await writing;
    await world.advance(5_000);
    assert.deepEqual([twice, running.size], [[], 0]);
    assert.ok(Object.values(exits).every((count) => count > 10), JSON.stringify(exits));
    assert.ok(acknowledged.flat().length > 7 * KEYS);
    await Promise.all(acknowledged.map(async (entries, key) => {
      const stored = await world.registry.via<Journal>(`journal/${key}`).ask.read();
      assert.deepEqual(stored, [...new Set(stored)].sort((a, b) => a - b), `order of ${key}`);
      assert.deepEqual(entries.filter((entry) => !stored.includes(entry)), [], `lost of ${key}`);
    }));
  }, { root, threads: { journals: { size: 3 } }, onCrash: false, replay: false });
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryData } from "../../../src/keys/replicas/database/memory_data.ts";
import { actor, keyed, postgresStorage, supervisor } from "../../../src/mod.ts";
import { everySeed } from "../../../src/testing.ts";
import { budget } from "../../support/budget.ts";

const start = actor(async (ctx) => {
  const seen = await ctx.state<number[]>([]);
  return {
    relay: (n: number) => ctx.registry.via("log/k").send.note(n),
    note: (n: number) => void (seen.value = [...seen.value, n]),
    read: () => seen.value,
  };
});

function search(seeds: number) {
  const storage = postgresStorage({ query: () => assert.fail("a simulation has used the pool") });
  return everySeed(seeds, async (world) => {
    const ref = world.registry.via("log/k").with({ timeout: 60_000 });
    const sender = world.registry.via("log/sender");
    const stored: number[] = [];
    for (let n = 0; n < 20; n++) await sender.ask.relay(n).then(() => stored.push(n), () => {});
    await world.calm();
    await world.advance(15_000);
    const seen = (await ref.ask.read()).filter((n) => stored.includes(n));
    assert.ok(seen.length <= stored.length, "a message ran twice");
    assert.deepEqual(seen, stored);
  }, {
    root: supervisor({}, [keyed({ name: "log", start, storage })]),
    faults: { kinds: ["loss", "partition"] },
  });
}

test("a key sends each message once although the database loses replies", async () =>
  void await search(budget(4, 30)));

test("random faults lose the reply to a commit, which exposes a blind repetition", async (t) => {
  const { serve } = MemoryData.prototype;
  t.after(() => void (MemoryData.prototype.serve = serve));
  MemoryData.prototype.serve = function (ownership) {
    const served = serve.call(this, ownership);
    return { ...served, advance: (...args) => served.advance(...args) && 0 };
  };
  await assert.rejects(search(30), /a message ran twice/);
});

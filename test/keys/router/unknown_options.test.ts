import assert from "node:assert/strict";
import { test } from "node:test";
import {
  actor,
  jobQueue,
  keyed,
  postgresStorage,
  sqliteStorage,
  storedKeys,
  supervisor,
} from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";

const INVALID = { code: "invalid_option", message: /unheardOf/ };
const UNKNOWN = { unheardOf: 1 };
const storage = sqliteStorage(":memory:");

test("keyed(), jobQueue() and postgresStorage() throw for an unknown option", () => {
  const queue = (options) => () => jobQueue({ name: "queue", storage, ...options });
  const limit = { max: 1, per: 1_000, ...UNKNOWN };
  const calls = [
    () => keyed({ name: "user", start: actor(() => ({})), ...UNKNOWN }),
    () => postgresStorage({ query() {} }, UNKNOWN),
    queue(UNKNOWN),
    queue({ rate: limit }),
    queue({ budget: limit }),
    queue({ perGroup: UNKNOWN }),
    queue({ perGroup: { rate: limit } }),
  ];
  for (const call of calls) assert.throws(call, INVALID);
});

test("the jobs, data and repairs of a key reject an unknown option", async () => {
  const start = actor(async (ctx, key) => {
    const state = await ctx.state(0);
    const job = ctx.job("job", { run() {}, ...key === "misdefined" && UNKNOWN });
    return {
      start: () => job.start(null, UNKNOWN),
      cancel: () => job.cancel(1, UNKNOWN),
      set: () => state.set(1, UNKNOWN),
      list: () => ctx.entries("items").list(UNKNOWN),
    };
  });
  const root = supervisor({}, [keyed({ name: "user", start, storage })]);
  await using world = await simulate({ seed: 1, root, onCrash: false });
  const ref = world.registry.via("user/a");
  for (const method of ["start", "cancel", "set", "list"]) {
    await assert.rejects(ref.ask[method](), INVALID);
  }
  await assert.rejects(world.registry.via("user/misdefined").ask.start(), /unheardOf/);
  assert.throws(() => ref.with(UNKNOWN), INVALID);
  const keys = storedKeys(world.registry, "user");
  for (const method of ["list", "retryAll", "discardAll"]) {
    await assert.rejects(keys[method](UNKNOWN), INVALID);
  }
});

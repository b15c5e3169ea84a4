import { simulate } from "../../src/testing.ts"; // first, to patch the clock
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { actor, keyed, sqliteStorage, supervisor } from "../../src/mod.ts";

const user = new AsyncLocalStorage();

const TRIGGERS = {
  "a crash": (world) => world.faults.crash("key/a"),
  "a kill": async (world) => world.system.kill(await world.registry.whereis("key/a")),
  "a stop": async (world) => world.system.stop(await world.registry.whereis("key/a")),
  "a shutdown": (world) => world.system.shutdown(),
  "a method that throws": (world) => world.registry.via("key/a").ask.fail().catch(() => {}),
  "an abort of the job": (world) => world.registry.via("key/a").ask.abortJob(),
  "a caller's abort": (_world, caller) => caller.abort(),
};

for (const [trigger, pull] of Object.entries(TRIGGERS)) {
  test(`the callbacks after ${trigger} see virtual time, and no other user`, async () => {
    const seen = [];
    const start = actor((ctx) => {
      const note = (place) => {
        const isVirtual = Math.abs(Date.now() - ctx.clock.wall()) < 1;
        seen.push({ place, isVirtual, isForeign: user.getStore() === "bob" });
      };
      const hang = (place, signal) =>
        new Promise((resolve) => signal.addEventListener("abort", () => resolve(note(place))));
      void hang("ctx.signal", ctx.signal);
      ctx.onTerminate(() => note("onTerminate"));
      const job = ctx.job("work", { run: (_input, { signal }) => hang("job", signal) });
      return {
        startJob: () => job.start(null, { id: 1 }),
        abortJob: () => job.cancel(1, { abort: true }),
        fail: () => assert.fail(),
        wait: () => hang("request", ctx.request.signal),
        async *watch() {
          try {
            void hang("stream's request", ctx.request.signal);
            while (true) yield 1;
          } finally {
            note("finally");
          }
        },
      };
    }, { interleaving: ["wait"] });
    const keys = keyed({ name: "key", start, storage: sqliteStorage(":memory:") });
    await using world = await simulate({ root: supervisor({}, [keys]), seed: 1 });
    const caller = new AbortController();
    const { ask } = world.registry.via("key/a").with({ signal: caller.signal, timeout: Infinity });
    await user.run("ada", async () => {
      await ask.startJob();
      ask.wait().catch(() => {});
      await (await ask.watch())[Symbol.asyncIterator]().next();
    });
    await world.advance(200);
    await user.run("bob", () => pull(world, caller));
    if (trigger !== "a shutdown") await world.advance(200);
    assert.notEqual(seen.length, 0);
    assert.deepEqual(seen.filter(({ isVirtual, isForeign }) => !isVirtual || isForeign), []);
  });
}

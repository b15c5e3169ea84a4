import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { tracingChannel } from "node:diagnostics_channel";
import { describe, it } from "node:test";
import { actor, keyed, sqliteStorage, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";
import { openOffice, SETTINGS } from "./open_office.ts";

/** Simulates a key with one job, whose specification `define` returns. */
async function open(define) {
  const start = actor(async (ctx) => {
    const status = await ctx.state("new");
    const sleep = (ms) => new Promise((resolve) => ctx.clock.setTimeout(resolve, ms));
    const set = (value) => void (status.value = value);
    const job = ctx.job("work", define({ ctx, sleep, set }));
    return {
      start: () => job.start(null, { id: 1 }),
      async abortAfter(ms) {
        await sleep(ms);
        await job.cancel(1, { abort: true });
        set("cancelled");
      },
      status: () => status.value,
    };
  });
  const keys = keyed({ name: "key", start, storage: sqliteStorage(":memory:") });
  const world = await simulate({ root: supervisor({}, [keys]), seed: 1 });
  const warnings = [];
  world.system.on("storage.warning", ({ data }) => warnings.push(data.message));
  const ref = world.registry.via(keys, "a");
  return {
    world,
    ref,
    warnings,
    async statusAfter(ms) {
      await world.advance(ms);
      return await ref.ask.status();
    },
    [Symbol.asyncDispose]: () => world[Symbol.asyncDispose](),
  };
}

describe("a transaction of run", () => {
  costly.test("is rejected if it waits behind the job's abort", async () => {
    let rejection;
    await using key = await open(({ ctx, sleep, set }) => ({
      async run() {
        await sleep(500);
        rejection = await ctx.transaction(() => set("50%")).catch((error) => error);
      },
    }));
    await key.ref.ask.start();
    await key.ref.ask.abortAfter(1_000);
    assert.equal(await key.statusAfter(1_000), "cancelled");
    assert.match(rejection.message, /cancelled/);
  });

  for (const ending of ["a timeout", "an error"]) {
    it(`is rejected after ${ending}, without a crash if it is not awaited`, async () => {
      await using key = await open(({ ctx, sleep, set }) => ({
        async run(_input, { attempt }) {
          if (attempt > 1) return;
          const late = sleep(5_000).then(() => void ctx.transaction(() => set("stale")));
          if (ending === "an error") throw new Error("down");
          await late;
        },
        done: () => set("done"),
        timeout: 100,
      }));
      await key.ref.ask.start();
      assert.equal(await key.statusAfter(10_000), "done");
    });
  }

  it("is saved if it precedes an error, or outlives a success", async () => {
    await using key = await open(({ ctx, sleep, set }) => ({
      run(_input, { attempt }) {
        if (attempt > 1) return void sleep(5_000).then(() => ctx.transaction(() => set("later")));
        void ctx.transaction(() => set("failing"));
        throw new Error("down");
      },
    }));
    await key.ref.ask.start();
    assert.deepEqual(
      [await key.statusAfter(500), await key.statusAfter(9_000)],
      ["failing", "later"],
    );
  });
});

describe("a failed attempt", () => {
  const withBrokenGetter = (name) =>
    Object.defineProperty(new Error("down"), name, { get: () => assert.fail(name) });
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  const unreadable = [proxy, ...["retryAfter", "cause", "code", "name"].map(withBrokenGetter)];

  for (const step of ["run", "done"]) {
    it(`counts if ${step} throws an unreadable value`, async () => {
      const errors = [...unreadable];
      let starts = 0;
      await using key = await open(({ set }) => (starts++, {
        run() {},
        [step]() {
          throw errors.shift();
        },
        failed: () => set("failed"),
        maxAttempts: unreadable.length,
      }));
      await key.ref.ask.start();
      assert.deepEqual([await key.statusAfter(30_000), errors.length], ["failed", 0]);
      assert.equal(starts, 1);
    });
  }

  it("outlasts a retryAfter in seconds, with one warning", async () => {
    await using key = await open(({ ctx, set }) => ({
      run() {
        if (ctx.clock.now() < 30_000) throw Object.assign(new Error("limit"), { retryAfter: 30 });
      },
      done: () => set("done"),
    }));
    await key.ref.ask.start();
    assert.equal(await key.statusAfter(120_000), "done");
    assert.equal(key.warnings.filter((text) => /in milliseconds/.test(text)).length, 1);
  });

  it("is retried after the delay of backoff", async () => {
    await using key = await open(({ set }) => ({
      run: (_input, { attempt }) => assert.equal(attempt, 3),
      done: () => set("done"),
      backoff: (attempt) => 100_000 * attempt,
    }));
    await key.ref.ask.start();
    assert.equal(await key.statusAfter(299_000), "new");
    assert.equal(await key.statusAfter(10_000), "done");
  });

  costly.test("is not retried at the same time as the jobs of other keys", async () => {
    await using office = await openOffice(SETTINGS["on threads"]);
    for (const key of "abcdef") {
      await office.world.registry.via(`office/${key}`).ask.start({ name: key, failures: 1 });
    }
    await office.logAfter(5_000);
    assert.equal(new Set(office.failures.map(({ delay }) => delay)).size, 6);
  });

  it("passes meta to run and to job.failed", async () => {
    const seen = [];
    await using key = await open(() => ({
      run: (_input, { meta }) => assert.fail(String(seen.push(meta))),
      maxAttempts: 1,
    }));
    key.world.system.on("job.failed", ({ data }) => seen.push(data.meta));
    await key.ref.with({ meta: { user: "ada" } }).ask.start();
    await key.statusAfter(1_000);
    assert.deepEqual(seen, [{ user: "ada" }, { user: "ada" }]);
  });
});

describe("failed", () => {
  it("does not see the aborted signal of a timeout", async () => {
    await using key = await open(({ ctx, sleep, set }) => ({
      run: () => sleep(1_000),
      failed: () => set(`aborted: ${ctx.request.signal.aborted}`),
      timeout: 100,
      maxAttempts: 1,
    }));
    await key.ref.ask.start();
    assert.equal(await key.statusAfter(2_000), "aborted: false");
  });

  for (const changesFirst of [false, true]) {
    it(`${changesFirst ? "cannot ask after" : "may ask before"} its first change`, async () => {
      await using key = await open(({ ctx, set }) => ({
        run: () => assert.fail(),
        async failed() {
          if (changesFirst) set("asking");
          set(`saw ${await ctx.registry.via("key/b").ask.status()}`);
        },
        maxAttempts: 1,
      }));
      await key.ref.ask.start();
      assert.equal(await key.statusAfter(2_000), changesFirst ? "new" : "saw new");
    });
  }
});

it("the tracing channel surrounds run and done, and reports timeouts and aborts", async (t) => {
  const channel = tracingChannel("troupe:job");
  const current = new AsyncLocalStorage();
  const seen = [];
  const subscribers = {
    start: ({ keyed, key, job, meta }) => seen.push(`start ${keyed}/${key} ${job} ${meta.user}`),
    asyncEnd: ({ error }) => seen.push(`end ${error?.message.match(/timed out|cancelled/)}`),
  };
  channel.subscribe(subscribers);
  channel.start.bindStore(current, ({ attempt }) => attempt);
  t.after(() => [channel.unsubscribe(subscribers), channel.start.unbindStore(current)]);
  await using key = await open(({ sleep }) => ({
    async run(_input, { attempt }) {
      await sleep(attempt === 1 ? 60_000 : 10);
      seen.push(`run ${current.getStore()}`);
    },
    done: () => seen.push(`done ${current.getStore()}`),
    timeout: 1_000,
  }));
  const { ask } = key.ref.with({ meta: { user: "ada" } });
  await ask.start();
  await key.statusAfter(5_000);
  await ask.start();
  await ask.abortAfter(100);
  await key.statusAfter(100);
  const start = "start key/a work ada";
  assert.deepEqual(seen, [
    ...[start, "end timed out"],
    ...[start, "run 2", "done 2", "end undefined"],
    ...[start, "end cancelled"],
  ]);
});

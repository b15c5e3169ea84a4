import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, keyed, sqliteStorage, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";

/** Runs the job once in each of three keys. `done` must call `record` to report a success. */
async function runJob(createSpec) {
  const start = actor(async (ctx) => {
    const outcome = await ctx.state("pending");
    const record = (value) => void (outcome.value = value);
    const failed = (error) => record(error.message);
    const job = ctx.job("hook", { maxAttempts: 2, failed, ...createSpec(record) });
    return { start: () => job.start(), outcome: () => outcome.value };
  });
  const hooks = keyed({ name: "hooks", start, storage: sqliteStorage(":memory:") });
  await using world = await simulate({ root: supervisor({}, [hooks]), onCrash: false, seed: 1 });
  const warnings = [];
  world.system.on("storage.warning", ({ data }) => warnings.push(data.message));
  for (const key of ["a", "b", "c"]) await world.registry.via(hooks, key).ask.start();
  await world.advance(10_000);
  return { outcome: await world.registry.via(hooks, "a").ask.outcome(), warnings };
}

async function* countAsync() {
  yield 1;
}

function* count() {
  yield 1;
}

describe("a generator as the result of run", () => {
  const mistakes = {
    "an async generator function": (record) => ({ run: countAsync, done: () => record("done") }),
    "a generator function": (record) => ({ run: count, done: (_result) => record("done") }),
    "a function that returns a generator": () => ({ run: () => countAsync() }),
  };
  for (const [title, createSpec] of Object.entries(mistakes)) {
    it(`fails the job if run is ${title}`, async () => {
      const { outcome } = await runJob(createSpec);
      assert.match(outcome, /"hook" returned a generator .* Make run an async function/);
    });
  }

  it("is passed to a done that takes it", async () => {
    const result = await runJob((record) => ({
      run: () => count(),
      done: (numbers) => record([...numbers]),
    }));
    assert.deepEqual(result, { outcome: [1], warnings: [] });
  });
});

describe("a Response as the result of run", () => {
  const respond = (status) => () => Promise.resolve(new Response(null, { status }));

  it("fails the attempt if its status is an error, even if done takes it", async () => {
    const { outcome } = await runJob((record) => ({
      run: respond(503),
      done: (response) => record(response.status),
    }));
    assert.match(outcome, /Response with status 503/);
  });

  it("is passed to done if it is ok", async () => {
    const result = await runJob((record) => ({
      run: respond(204),
      done: (response) => record(response.status),
    }));
    assert.deepEqual(result, { outcome: 204, warnings: [] });
  });
});
